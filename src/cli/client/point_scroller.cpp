// SPDX-License-Identifier: Apache-2.0
#include "cli/client/point_scroller.hpp"

#include <simdjson.h>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/formats/json.hpp"
#include "cli/formats/raw_json.hpp"

namespace qdrantd::cli {

namespace {

ScrolledPoint point_of(const std::vector<RawMember>& members) {
    ScrolledPoint point;
    for (const auto& member : members) {
        if (member.is_null()) continue;
        if (member.key == "id") point.id = member.json;
        if (member.key == "vector") point.vector = member.json;
        if (member.key == "payload") point.payload = member.json;
        if (member.key == "shard_key") point.shard_key = member.json;
    }
    return point;
}

/// Parses a scroll response. REQUIRES: `body` has spare capacity for simdjson's padding.
simdjson::error_code read_page(const std::string& body, std::vector<ScrolledPoint>& points,
                               std::string& offset) {
    thread_local simdjson::ondemand::parser parser;
    const simdjson::padded_string_view padded(body.data(), body.size(), body.capacity());
    simdjson::ondemand::document document;
    simdjson::ondemand::object result;
    if (const auto code = parser.iterate(padded).get(document)) return code;
    if (const auto code = document["result"].get_object().get(result)) return code;
    simdjson::ondemand::array list;
    if (const auto code = result["points"].get_array().get(list)) return code;
    std::vector<RawMember> members;
    for (auto element : list) {
        simdjson::ondemand::object point;
        if (const auto code = element.get_object().get(point)) return code;
        members.clear();
        if (const auto code = read_members(point, members)) return code;
        points.push_back(point_of(members));
    }
    simdjson::ondemand::value next;
    if (result["next_page_offset"].get(next) != simdjson::SUCCESS) return simdjson::SUCCESS;
    const std::string_view token = next.raw_json_token();
    if (token.starts_with("null")) return simdjson::SUCCESS;
    offset = token.substr(0, token.find_last_not_of(" \t\r\n") + 1);
    return simdjson::SUCCESS;
}

}  // namespace

std::string ScrolledPoint::text(bool with_vector) const {
    return json_text({{"id", RawJson{id}},
                      {"vector", only_if(with_vector, RawJson{vector.empty() ? "{}" : vector})},
                      {"payload", or_null(raw_unless_empty(payload))},
                      {"shard_key", raw_unless_empty(shard_key)}});
}

Result<bool> PointScroller::next() {
    if (ended_) return false;
    const auto path = collection_path(options_.collection) + "/points/scroll";
    net::HttpResponse response;
    for (;; options_.points /= 2) {
        const auto request = json_text({{"limit", options_.points},
                                        {"with_payload", options_.payload},
                                        {"with_vector", options_.vectors},
                                        {"filter", raw_unless_empty(options_.filter)},
                                        {"offset", raw_unless_empty(options_.offset)}});
        QD_ASSIGN(response, server_.send_with_retries("POST", path, request));
        // The page may exceed the strict mode limit or the maximum response size, so halve it.
        if (response.status != 400 || options_.points <= 1) break;
    }
    QD_TRY(check_response(response));
    points_.clear();
    options_.offset.clear();
    body_ = std::move(response.body);
    body_.reserve(body_.size() + simdjson::SIMDJSON_PADDING);
    if (const auto code = read_page(body_, points_, options_.offset)) {
        return Error{ErrorCode::kInternal, fmt::format("malformed response from {}: {}", path,
                                                       simdjson::error_message(code))};
    }
    ended_ = options_.offset.empty();
    return true;
}

}  // namespace qdrantd::cli
