// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/json.hpp"

#include <fmt/format.h>

namespace qdrantd::cli {

Result<Json> Json::parse(std::string_view text) {
    auto parser = std::make_shared<simdjson::dom::parser>();
    simdjson::dom::element root;
    const auto code = parser->parse(text.data(), text.size()).get(root);
    if (code != simdjson::SUCCESS) return Error{ErrorCode::kFormat, simdjson::error_message(code)};
    return Json(std::move(parser), root);
}

Json Json::operator[](std::string_view key) const {
    simdjson::dom::element found;
    if (!is_object() || element_.at_key(key).get(found) != simdjson::SUCCESS) return {};
    return {owner_, found};
}

std::vector<Json> Json::items() const {
    std::vector<Json> result;
    simdjson::dom::array list;
    if (owner_ == nullptr || element_.get(list) != simdjson::SUCCESS) return result;
    for (const auto element : list)
        result.push_back(Json(owner_, element));
    return result;
}

std::vector<std::pair<std::string, Json>> Json::members() const {
    std::vector<std::pair<std::string, Json>> result;
    simdjson::dom::object object;
    if (owner_ == nullptr || element_.get(object) != simdjson::SUCCESS) return result;
    for (const auto member : object)
        result.emplace_back(std::string(member.key), Json(owner_, member.value));
    return result;
}

bool Json::given() const { return owner_ != nullptr && !element_.is_null(); }
bool Json::is_object() const { return owner_ != nullptr && element_.is_object(); }
bool Json::is_array() const { return owner_ != nullptr && element_.is_array(); }
bool Json::is_string() const { return owner_ != nullptr && element_.is_string(); }

std::string Json::text(std::string_view fallback) const {
    std::string_view value;
    if (owner_ == nullptr || element_.get(value) != simdjson::SUCCESS) value = fallback;
    return std::string(value);
}

std::int64_t Json::integer(std::int64_t fallback) const {
    std::int64_t value = 0;
    if (owner_ == nullptr || element_.get(value) != simdjson::SUCCESS) return fallback;
    return value;
}

double Json::number(double fallback) const {
    double value = 0;
    if (owner_ == nullptr || element_.get(value) != simdjson::SUCCESS) return fallback;
    return value;
}

bool Json::boolean(bool fallback) const {
    bool value = false;
    if (owner_ == nullptr || element_.get(value) != simdjson::SUCCESS) return fallback;
    return value;
}

std::string Json::dump() const {
    return owner_ == nullptr ? "null" : std::string(simdjson::minify(element_));
}

std::string json_array(const std::vector<std::string>& values) {
    return fmt::format("[{}]", fmt::join(values, ","));
}

}  // namespace qdrantd::cli
