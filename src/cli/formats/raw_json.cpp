// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/raw_json.hpp"

namespace qdrantd::cli {

namespace {

using simdjson::ondemand::json_type;

simdjson::error_code read_raw(simdjson::ondemand::value value, std::string_view& json) {
    auto type = json_type::null;
    if (const auto code = value.type().get(type)) return code;
    if (type == json_type::object) {
        simdjson::ondemand::object object;
        if (const auto code = value.get_object().get(object)) return code;
        return object.raw_json().get(json);
    }
    if (type == json_type::array) {
        simdjson::ondemand::array array;
        if (const auto code = value.get_array().get(array)) return code;
        return array.raw_json().get(json);
    }
    json = value.raw_json_token();  // includes trailing whitespace
    const auto end = json.find_last_not_of(" \t\r\n");
    json = json.substr(0, end == std::string_view::npos ? 0 : end + 1);
    return simdjson::SUCCESS;
}

}  // namespace

simdjson::error_code read_members(simdjson::ondemand::object object,
                                  std::vector<RawMember>& members) {
    for (auto member : object) {
        std::string_view key;
        simdjson::ondemand::value value;
        RawMember raw;
        if (const auto code = member.unescaped_key().get(key)) return code;
        raw.key = key;
        if (const auto code = member.value().get(value)) return code;
        if (const auto code = read_raw(value, raw.json)) return code;
        members.push_back(std::move(raw));
    }
    return simdjson::SUCCESS;
}

}  // namespace qdrantd::cli
