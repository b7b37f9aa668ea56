// SPDX-License-Identifier: Apache-2.0
// Shared by the JSON forms of configurations and payload indexes: enum names and optional fields.
// Thread safety: value types.
// Errors: decoders throw, and decode_guarded() converts the exceptions into an Error.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/json/json_depth.hpp>

namespace qdrantd::model {

using Json = nlohmann::ordered_json;

template <typename E, std::size_t N>
using EnumNames = std::array<std::pair<E, std::string_view>, N>;

inline constexpr EnumNames<Memory, 3> kMemoryNames{
    {{Memory::kCold, "cold"}, {Memory::kCached, "cached"}, {Memory::kPinned, "pinned"}}};

struct DecodeError {
    std::string what;
};

template <typename E, std::size_t N>
std::string_view enum_name(const EnumNames<E, N>& names, E value) {
    for (const auto& [candidate, name] : names) {
        if (candidate == value) return name;
    }
    QD_ASSERT(false);
    return {};
}

template <typename E, std::size_t N>
E enum_value(const EnumNames<E, N>& names, const Json& json) {
    const auto text = json.get<std::string>();
    for (const auto& [candidate, name] : names) {
        if (name == text) return candidate;
    }
    throw DecodeError{fmt::format("unknown value '{}'", text)};
}

/// Writes fields under their keys. Absent fields are omitted, or written as null if `nulls` is set.
struct FieldWriter {
    Json& json;
    bool nulls = false;

    template <typename T>
    void operator()(const char* key, const T& value) const {
        json[key] = value;
    }
    void operator()(const char* key, Memory value) const {
        json[key] = enum_name(kMemoryNames, value);
    }
    template <typename T>
    void operator()(const char* key, const std::optional<T>& value) const {
        if (value) {
            (*this)(key, *value);
        } else if (nulls) {
            json[key] = nullptr;
        }
    }
    template <typename E, std::size_t N>
    void operator()(const char* key, const std::optional<E>& value,
                    const EnumNames<E, N>& names) const {
        if (value) json[key] = enum_name(names, *value);
    }
};

/// Throws if an integer type T cannot hold the value, which a plain conversion would change.
template <typename T>
T value_as(const Json& json) {
    if constexpr (std::is_integral_v<T> && !std::is_same_v<T, bool>) {
        const bool fits =
            json.is_number_unsigned()
                ? std::in_range<T>(json.get<std::uint64_t>())
                : json.is_number_integer() && std::in_range<T>(json.get<std::int64_t>());
        if (!fits)
            throw DecodeError{
                fmt::format("{} is not an integer within the allowed range", json.dump())};
    }
    return json.get<T>();
}

/// Reads what FieldWriter wrote. An absent or null field leaves its target unchanged.
struct FieldReader {
    const Json& json;

    template <typename T>
    void operator()(const char* key, T& out) const {
        if (const auto* value = given(key)) out = value_as<T>(*value);
    }
    template <typename T>
    void operator()(const char* key, std::optional<T>& out) const {
        if (const auto* value = given(key)) out = value_as<T>(*value);
    }
    void operator()(const char* key, std::optional<Memory>& out) const {
        (*this)(key, out, kMemoryNames);
    }
    template <typename E, std::size_t N>
    void operator()(const char* key, std::optional<E>& out, const EnumNames<E, N>& names) const {
        if (const auto* value = given(key)) out = enum_value(names, *value);
    }
    [[nodiscard]] const Json* given(const char* key) const {
        const auto found = json.find(key);
        return found == json.end() || found->is_null() ? nullptr : &*found;
    }
};

template <typename T, typename Decode>
Result<T> decode_guarded(std::string_view text, Decode decode) {
    if (!is_depth_within(text)) return Error{ErrorCode::kFormat, "the JSON is nested too deeply"};
    try {
        return decode(Json::parse(text));
    } catch (const DecodeError& error) {
        return Error{ErrorCode::kFormat, error.what};
    } catch (const Json::exception& error) {
        return Error{ErrorCode::kFormat, error.what()};
    }
}

}  // namespace qdrantd::model
