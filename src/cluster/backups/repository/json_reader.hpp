// SPDX-License-Identifier: Apache-2.0
// Reads the JSON records of backups without exceptions. Thread safety: one thread per reader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include <qdrantd/model/json/json_depth.hpp>

namespace qdrantd::cluster {

/// Reads members of objects. A member that is missing or has the wrong type makes ok() false.
class JsonReader {
  public:
    [[nodiscard]] bool ok() const { return ok_; }
    void fail() { ok_ = false; }

    std::uint64_t number(const nlohmann::json& object, const char* name) {
        const auto* value = find(object, name);
        if (value == nullptr || !value->is_number_unsigned()) return fail(), 0;
        return value->get<std::uint64_t>();
    }
    /// For members that earlier versions did not write: 0 if it is absent.
    std::uint64_t optional_number(const nlohmann::json& object, const char* name) {
        return find(object, name) == nullptr ? 0 : number(object, name);
    }
    /// False if it is absent.
    bool flag(const nlohmann::json& object, const char* name) {
        const auto* value = find(object, name);
        if (value == nullptr) return false;
        if (!value->is_boolean()) return fail(), false;
        return value->get<bool>();
    }
    std::string text(const nlohmann::json& object, const char* name) {
        const auto* value = find(object, name);
        if (value == nullptr || !value->is_string()) return fail(), std::string();
        return value->get<std::string>();
    }
    /// Returns an empty array on failure.
    const nlohmann::json& list(const nlohmann::json& object, const char* name) {
        static const nlohmann::json kNone = nlohmann::json::array();
        const auto* value = find(object, name);
        if (value == nullptr || !value->is_array()) return fail(), kNone;
        return *value;
    }

  private:
    static const nlohmann::json* find(const nlohmann::json& object, const char* name) {
        if (!object.is_object()) return nullptr;
        const auto found = object.find(name);
        return found == object.end() ? nullptr : &*found;
    }
    bool ok_ = true;
};

inline nlohmann::json parse_json_or_discard(std::string_view text) {
    if (!model::is_depth_within(text)) return nlohmann::json::value_t::discarded;
    return nlohmann::json::parse(text, nullptr, false);
}

}  // namespace qdrantd::cluster
