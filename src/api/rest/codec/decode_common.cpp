// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/decode_common.hpp"

#include <cmath>

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

Result<model::PointId> decode_point_id(const JsonValue& value) {
    if (value.is(Kind::kInteger)) {
        if (auto number = value.u64(); number.ok()) return model::PointId(*number);
    } else if (value.is(Kind::kString)) {
        QD_ASSIGN(const auto text, value.string());
        if (auto id = model::PointId::parse_uuid(text); id.ok()) return *id;
    }
    std::string text;
    value.append_text(text);
    constexpr std::size_t kQuotedBytesMax = 128;
    if (text.size() > kQuotedBytesMax) text.resize(kQuotedBytesMax);
    return value.fail("value " + text +
                      " is not a valid point ID, valid values are either an unsigned integer or a "
                      "UUID");
}

Result<std::vector<model::PointId>> decode_point_ids(const JsonValue& value) {
    if (!value.is(Kind::kArray)) return value.wrong_type("a list of point ids");
    std::vector<model::PointId> ids;
    ids.reserve(value.size());
    JsonValue element;
    for (JsonArray array(value); array.next(element);) {
        QD_ASSIGN(const auto id, decode_point_id(element));
        ids.push_back(id);
    }
    return ids;
}

Result<model::JsonPath> decode_path(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    auto path = model::JsonPath::parse(text);
    if (!path.ok()) return value.fail(path.error().message);
    return path;
}

Result<std::vector<model::JsonPath>> decode_paths(const JsonValue& value) {
    if (!value.is(Kind::kArray)) return value.wrong_type("a list of paths");
    std::vector<model::JsonPath> paths;
    JsonValue element;
    for (JsonArray array(value); array.next(element);) {
        QD_ASSIGN(auto path, decode_path(element));
        paths.push_back(std::move(path));
    }
    return paths;
}

Result<model::Payload> decode_payload(const JsonValue& value) { return value.payload(); }

Result<model::PayloadSelector> decode_payload_selector(const JsonValue& value) {
    using model::PayloadSelector;
    if (value.is(Kind::kBool)) {
        QD_ASSIGN(const bool all, value.boolean());
        return all ? PayloadSelector::all() : PayloadSelector::none();
    }
    if (value.is(Kind::kArray)) {
        QD_ASSIGN(auto paths, decode_paths(value));
        return PayloadSelector{PayloadSelector::Kind::kInclude, std::move(paths)};
    }
    if (!value.is(Kind::kObject)) {
        return value.wrong_type(
            "a boolean, a list of paths, or an object with `include` or "
            "`exclude`");
    }
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 2>{{{"include"}, {"exclude"}}},
                          "payload selector", UnknownFields::kReject));
    if ((fields.given(0) == nullptr) == (fields.given(1) == nullptr)) {
        return value.fail("expected exactly one of `include` and `exclude`");
    }
    const bool include = fields.given(0) != nullptr;
    QD_ASSIGN(auto paths, decode_paths(*fields.given(include ? 0 : 1)));
    return PayloadSelector{
        include ? PayloadSelector::Kind::kInclude : PayloadSelector::Kind::kExclude,
        std::move(paths)};
}

Result<model::VectorSelector> decode_vector_selector(const JsonValue& value) {
    using model::VectorSelector;
    if (value.is(Kind::kBool)) {
        QD_ASSIGN(const bool all, value.boolean());
        return all ? VectorSelector::all() : VectorSelector{};
    }
    if (!value.is(Kind::kArray)) return value.wrong_type("a boolean or a list of vector names");
    VectorSelector selector{VectorSelector::Kind::kNames, {}};
    JsonValue element;
    for (JsonArray array(value); array.next(element);) {
        QD_ASSIGN(auto name, decode_string(element));
        selector.names.push_back(std::move(name));
    }
    return selector;
}

Result<std::string> decode_string(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    return std::string(text);
}

Result<model::GeoPoint> decode_geo_point(const JsonValue& value) {
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 2>{{{"lon"}, {"lat"}}}, "struct GeoPoint"));
    if (fields[0] == nullptr) return missing_field(value, "lon");
    if (fields[1] == nullptr) return missing_field(value, "lat");
    model::GeoPoint point;
    QD_ASSIGN(point.lon, fields[0]->number());
    QD_ASSIGN(point.lat, fields[1]->number());
    if (std::abs(point.lon) <= 180 && std::abs(point.lat) <= 90) return point;
    return value.fail(
        fmt::format("Wrong format of GeoPoint payload: expected `lat` = {} within [-90;90] and "
                    "`lon` = {} within [-180;180]",
                    point.lat, point.lon));
}

Result<std::size_t> decode_enum(const JsonValue& value, std::span<const std::string_view> words) {
    QD_ASSIGN(const auto given, value.string());
    const auto found = std::find(words.begin(), words.end(), given);
    if (found != words.end()) return static_cast<std::size_t>(found - words.begin());
    std::string expected = words.size() > 2 ? "one of " : "";
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (i > 0) expected += words.size() > 2 ? ", " : " or ";
        expected += fmt::format("`{}`", words[i]);
    }
    return value.fail(fmt::format("unknown variant `{}`, expected {}", given, expected));
}

Result<std::optional<bool>> optional_bool(const JsonValue* value) {
    if (value == nullptr) return std::optional<bool>();
    QD_ASSIGN(const bool flag, value->boolean());
    return std::optional<bool>(flag);
}

Result<std::optional<std::uint64_t>> optional_u64(const JsonValue* value) {
    if (value == nullptr) return std::optional<std::uint64_t>();
    QD_ASSIGN(const auto number, value->u64());
    return std::optional<std::uint64_t>(number);
}

Result<std::optional<std::uint64_t>> optional_u64_at_least(const JsonValue* value,
                                                           std::uint64_t minimum) {
    return optional_within(value, model::CountBounds{minimum});
}

Result<std::optional<double>> optional_number(const JsonValue* value) {
    if (value == nullptr) return std::optional<double>();
    QD_ASSIGN(const auto number, value->number());
    return std::optional<double>(number);
}

Result<std::optional<std::uint64_t>> optional_within(const JsonValue* value,
                                                     const model::CountBounds& bounds) {
    QD_ASSIGN(const auto number, optional_u64(value));
    if (!number) return number;
    if (const auto issue = model::validation_issue(*number, bounds)) value->issue(*issue);
    return number;
}

Result<std::optional<double>> optional_within(const JsonValue* value,
                                              const model::NumberBounds& bounds) {
    QD_ASSIGN(const auto number, optional_number(value));
    if (!number) return number;
    if (const auto issue = model::validation_issue(*number, bounds)) value->issue(*issue);
    return number;
}

Error unknown_variant(const JsonValue& value, std::string_view word,
                      std::span<const std::string_view> known) {
    auto text = fmt::format("unknown variant `{}`, expected ", word);
    if (known.size() == 2)
        return value.fail(text + fmt::format("`{}` or `{}`", known[0], known[1]));
    if (known.size() > 2) text += "one of ";
    for (std::size_t i = 0; i < known.size(); ++i)
        text += fmt::format("{}`{}`", i == 0 ? "" : ", ", known[i]);
    return value.fail(text);
}

Error missing_field(const JsonValue& object, std::string_view name) {
    return object.fail(fmt::format("missing field `{}`", name));
}

Error unsupported(std::string_view feature) {
    return {ErrorCode::kUnsupported, fmt::format("{} is not supported by this version", feature)};
}

Result<model::ShardKey> decode_shard_key(const JsonValue& value) {
    if (value.is(JsonValue::Kind::kString)) {
        QD_ASSIGN(auto word, decode_string(value));
        return model::ShardKey(std::move(word));
    }
    const auto number = value.u64();
    if (!number.ok()) return value.fail("data did not match any variant of untagged enum ShardKey");
    return model::ShardKey(*number);
}

Result<model::ShardKeySelector> optional_shard_keys(const JsonValue* value) {
    model::ShardKeySelector selector;
    if (value == nullptr) return selector;
    if (value->is(JsonValue::Kind::kArray)) {
        JsonValue element;
        for (JsonArray array(*value); array.next(element);) {
            QD_ASSIGN(auto key, decode_shard_key(element));
            selector.keys.push_back(std::move(key));
        }
        return selector;
    }
    if (!value->is(JsonValue::Kind::kObject)) {
        QD_ASSIGN(auto key, decode_shard_key(*value));
        selector.keys.push_back(std::move(key));
        return selector;
    }
    constexpr std::array<Field, 2> kFields{{{"target"}, {"fallback"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct ShardKeyWithFallback"));
    if (fields[0] == nullptr) return missing_field(*value, "target");
    if (fields[1] == nullptr) return missing_field(*value, "fallback");
    QD_ASSIGN(auto target, decode_shard_key(*fields[0]));
    QD_ASSIGN(selector.fallback, decode_shard_key(*fields[1]));
    selector.keys.push_back(std::move(target));
    return selector;
}

Result<bool> is_explain_requested(const JsonValue& root) {
    constexpr std::array<Field, 1> kFields{{{"explain"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kFields, "a request"));
    QD_ASSIGN(const auto explain, optional_bool(fields[0]));
    return explain.value_or(false);
}

Result<std::vector<model::ShardKeySelector>> shard_keys_of_request(const JsonValue& root) {
    constexpr std::array<Field, 1> kFields{{{"shard_key"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kFields, "a request"));
    QD_ASSIGN(auto keys, optional_shard_keys(fields[0]));
    return std::vector<model::ShardKeySelector>{std::move(keys)};
}

Result<std::vector<model::ShardKeySelector>> shard_keys_of_searches(const JsonValue& root) {
    constexpr std::array<Field, 1> kFields{{{"searches"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kFields, "a batch"));
    std::vector<model::ShardKeySelector> all;
    JsonValue element;
    for (JsonArray array(*fields[0]); array.next(element);) {
        QD_ASSIGN(auto keys, shard_keys_of_request(element));
        all.push_back(std::move(keys.front()));
    }
    return all;
}

Result<std::vector<model::ShardKeySelector>> shard_keys_of_operations(const JsonValue& root) {
    constexpr std::array<Field, 1> kFields{{{"operations"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kFields, "a batch"));
    std::vector<model::ShardKeySelector> all;
    JsonValue element;
    for (JsonArray array(*fields[0]); array.next(element);) {
        auto& keys = all.emplace_back();
        std::string_view name;
        JsonValue body;
        // The operation is one of the element's fields.
        for (JsonObject object(element); object.next(name, body);) {
            if (!body.is(JsonValue::Kind::kObject)) continue;
            QD_ASSIGN(auto found, shard_keys_of_request(body));
            if (!found.front().empty()) keys = std::move(found.front());
        }
    }
    return all;
}

}  // namespace qdrantd::rest
