// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/decode_common.hpp"

#include <cmath>

#include <fmt/core.h>

#include <qdrantd/model/filter/datetime.hpp>

namespace qdrantd::rest {

Result<model::PointId> decode_point_id(const JsonValue& value) {
    if (value.is(JsonKind::kInteger)) {
        if (auto number = value.u64(); number.ok()) return model::PointId(*number);
    } else if (value.is(JsonKind::kString)) {
        QD_ASSIGN(const auto text, value.string());
        if (auto id = model::PointId::parse_uuid(text); id.ok()) return *id;
    }
    auto text = value.text();
    constexpr std::size_t kQuotedBytesMax = 128;
    if (text.size() > kQuotedBytesMax) text.resize(kQuotedBytesMax);
    return value.fail("value " + text +
                      " is not a valid point ID, valid values are either an unsigned integer or a "
                      "UUID");
}

Result<std::vector<model::PointId>> decode_point_ids(const JsonValue& value) {
    return decode_list(value, "a list of point ids", decode_point_id);
}

Result<std::vector<model::JsonPath>> decode_paths(const JsonValue& value) {
    return decode_list(value, "a list of paths", decode_value<model::JsonPath>);
}

Result<model::Payload> decode_payload(const JsonValue& value) { return value.payload(); }

Result<model::PayloadSelector> decode_payload_selector(const JsonValue& value) {
    using model::PayloadSelector;
    if (value.is(JsonKind::kBool))
        return *value.boolean() ? PayloadSelector::all() : PayloadSelector::none();
    if (value.is(JsonKind::kArray)) {
        QD_ASSIGN(auto paths, decode_paths(value));
        return PayloadSelector{PayloadSelector::Kind::kInclude, std::move(paths)};
    }
    std::optional<JsonValue> include, exclude;
    QD_TRY(read_object(value,
                       "a boolean, a list of paths, or an object with `include` or `exclude`",
                       {{"include", include, kOptionalKey}, {"exclude", exclude, kOptionalKey}},
                       UnknownFields::kReject));
    if (include.has_value() == exclude.has_value())
        return value.fail("expected exactly one of `include` and `exclude`");
    QD_ASSIGN(auto paths, decode_paths(include ? *include : *exclude));
    return PayloadSelector{
        include ? PayloadSelector::Kind::kInclude : PayloadSelector::Kind::kExclude,
        std::move(paths)};
}

Result<model::VectorSelector> decode_vector_selector(const JsonValue& value) {
    using model::VectorSelector;
    if (value.is(JsonKind::kBool))
        return *value.boolean() ? VectorSelector::all() : VectorSelector{};
    QD_ASSIGN(auto names,
              decode_list(value, "a boolean or a list of vector names", decode_value<std::string>));
    return VectorSelector{VectorSelector::Kind::kNames, std::move(names)};
}

Result<std::int64_t> decode_datetime(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    auto micros = model::parse_filter_datetime(text);
    if (!micros.ok()) return value.fail(micros.error().message);
    return micros;
}

Result<model::GeoPoint> decode_geo_point(const JsonValue& value) {
    model::GeoPoint point;
    QD_TRY(read_object(value, "struct GeoPoint",
                       {{"lon", point.lon, kRequired}, {"lat", point.lat, kRequired}}));
    if (std::abs(point.lon) <= 180 && std::abs(point.lat) <= 90) return point;
    return value.fail(
        fmt::format("Wrong format of GeoPoint payload: expected `lat` = {} within [-90;90] and "
                    "`lon` = {} within [-180;180]",
                    point.lat, point.lon));
}

Error unsupported(std::string_view feature) {
    return {ErrorCode::kUnsupported, fmt::format("{} is not supported by this version", feature)};
}

Result<model::ShardKey> decode_shard_key(const JsonValue& value) {
    if (value.is(JsonKind::kString)) return model::ShardKey(std::string(*value.string()));
    const auto number = value.u64();
    if (!number.ok()) return value.fail("data did not match any variant of untagged enum ShardKey");
    return model::ShardKey(*number);
}

Result<model::ShardKeySelector> decode_shard_keys(const JsonValue& value) {
    model::ShardKeySelector selector;
    if (value.is(JsonKind::kArray)) {
        QD_ASSIGN(selector.keys, decode_list(value, "a list of shard keys", decode_shard_key));
    } else if (value.is(JsonKind::kObject)) {
        QD_TRY(read_object(value, "struct ShardKeyWithFallback",
                           {{"target", selector.keys.emplace_back(), decode_shard_key, kRequired},
                            {"fallback", selector.fallback, decode_shard_key, kRequired}}));
    } else {
        QD_ASSIGN(selector.keys.emplace_back(), decode_shard_key(value));
    }
    return selector;
}

Result<bool> is_explain_requested(const JsonValue& root) {
    bool explain = false;
    QD_TRY(read_object(root, "a request", {{"explain", explain}}));
    return explain;
}

namespace {

Result<model::ShardKeySelector> shard_keys_in(const JsonValue& request) {
    model::ShardKeySelector keys;
    QD_TRY(read_object(request, "a request", {{"shard_key", keys, decode_shard_keys}}));
    return keys;
}

/// The operation is one of the element's members.
Result<model::ShardKeySelector> shard_keys_in_operation(const JsonValue& element) {
    model::ShardKeySelector keys;
    for (const auto& body : element.members()) {
        if (!body.is(JsonKind::kObject)) continue;
        QD_ASSIGN(auto found, shard_keys_in(body));
        if (!found.empty()) keys = std::move(found);
    }
    return keys;
}

}  // namespace

Result<std::vector<model::ShardKeySelector>> shard_keys_of_request(const JsonValue& root) {
    QD_ASSIGN(auto keys, shard_keys_in(root));
    return std::vector<model::ShardKeySelector>{std::move(keys)};
}

Result<std::vector<model::ShardKeySelector>> shard_keys_of_searches(const JsonValue& root) {
    return decode_list(*root.find("searches"), "a list of searches", shard_keys_in);
}

Result<std::vector<model::ShardKeySelector>> shard_keys_of_operations(const JsonValue& root) {
    return decode_list(*root.find("operations"), "a list of operations", shard_keys_in_operation);
}

}  // namespace qdrantd::rest
