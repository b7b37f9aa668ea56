// SPDX-License-Identifier: Apache-2.0
// Decodes single JSON values: scalars, enumerators, lists and maps. For objects, see
// json_fields.hpp. Errors: those of json_value.hpp, with the texts of Qdrant.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/json/json_value.hpp>

namespace qdrantd::model {

class JsonPath;

/// An enumerator, or a boolean, and its name in JSON. Error messages list the names in order.
struct EnumName {
    template <typename Enum>
    constexpr EnumName(std::string_view text, Enum enumerator)
        : name(text), value(static_cast<std::uint8_t>(enumerator)) {}
    std::string_view name;
    std::uint8_t value;
};
using EnumNames = std::span<const EnumName>;

Result<std::uint8_t> decode_enum(const JsonValue& value, EnumNames names);
/// Returns "unknown" for an enumerator that is not listed, such as one from a newer peer.
std::string_view enum_name(EnumNames names, std::uint8_t value);
template <typename Enum>
std::string_view enum_name(EnumNames names, Enum value) {
    return enum_name(names, static_cast<std::uint8_t>(value));
}

template <typename T>
using JsonDecoder = Result<T> (*)(const JsonValue&);

/// The types that need no decoder. A JsonValue keeps the value, for the caller to decode later.
Status read_value(const JsonValue& value, bool& out);
Status read_value(const JsonValue& value, std::uint32_t& out);
Status read_value(const JsonValue& value, std::uint64_t& out);
Status read_value(const JsonValue& value, std::int64_t& out);
Status read_value(const JsonValue& value, float& out);
Status read_value(const JsonValue& value, double& out);
Status read_value(const JsonValue& value, std::string& out);
Status read_value(const JsonValue& value, JsonPath& out);
Status read_value(const JsonValue& value, JsonValue& out);
template <typename Tag, typename Value>
Status read_value(const JsonValue& value, StrongId<Tag, Value>& out) {
    return read_value(value, out.value);
}

/// The decoder of a type that read_value() accepts.
template <typename T>
Result<T> decode_value(const JsonValue& value) {
    T decoded{};
    QD_TRY(read_value(value, decoded));
    return decoded;
}

/// Decodes each element of an array. `what` describes the array in the error for another type.
template <typename T>
Result<std::vector<T>> decode_list(const JsonValue& value, std::string_view what,
                                   JsonDecoder<T> decode) {
    if (!value.is(JsonValue::Kind::kArray)) return value.wrong_type(what);
    std::vector<T> list;
    list.reserve(value.size());
    for (const auto& element : value.elements()) {
        auto item = decode(element);
        if (!item.ok()) return std::move(item).error();
        list.push_back(*std::move(item));
    }
    return list;
}

/// Decodes each value of an object whose keys the client chooses. The last occurrence of a key
/// wins.
template <typename T>
Result<std::map<std::string, T>> decode_map(const JsonValue& value, std::string_view what,
                                            JsonDecoder<T> decode) {
    if (!value.is(JsonValue::Kind::kObject)) return value.wrong_type(what);
    std::map<std::string, T> map;
    for (const auto& entry : value.map_entries()) {
        QD_ASSIGN(map[std::string(entry.key())], decode(entry));
    }
    return map;
}

/// Parses and decodes JSON that does not come from a client.
template <typename T>
Result<T> decode_stored(std::string_view text, JsonDecoder<T> decode) {
    JsonParser parser;
    QD_ASSIGN(const auto root, parser.parse_stored(text));
    return decode(root);
}

}  // namespace qdrantd::model
