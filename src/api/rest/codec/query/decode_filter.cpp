// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_filter.hpp"

#include <fmt/core.h>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

namespace {

/// Bounds the recursion of filter evaluation.
constexpr int kFilterDepthMax = 64;

constexpr std::string_view kExpected =
    "Expected some form of condition, which can be a field condition (like {\"key\": ..., "
    "\"match\": ... }), or some other mentioned in the documentation: "
    "https://qdrant.tech/documentation/concepts/filtering/#filtering-conditions";

Result<model::Filter> decode_filter_at(const JsonValue& value, int depth);

/// Decodes the inner object of `{"is_empty": {"key": path}}` or of `is_null`.
template <typename Condition>
Result<Condition> decode_key_condition(const JsonValue& value) {
    Condition condition;
    QD_TRY(read_object(value, "object", {{"key", condition.key, kRequired}}));
    return condition;
}

Result<model::HasIdCondition> decode_has_id(const JsonValue& value) {
    QD_ASSIGN(auto ids, decode_point_ids(value));
    std::sort(ids.begin(), ids.end());
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return model::HasIdCondition{std::move(ids)};
}

Result<model::HasVectorCondition> decode_has_vector(const JsonValue& value) {
    QD_ASSIGN(const auto name, value.string());
    return model::HasVectorCondition{std::string(name)};
}

Result<model::SliceCondition> decode_slice(const JsonValue& value) {
    model::SliceCondition slice;
    QD_TRY(read_object(value, "object",
                       {{"total", slice.total, kRequired}, {"index", slice.index, kRequired}}));
    if (slice.total == 0)
        return value.find("total")->fail("invalid value: integer `0`, expected a nonzero u64");
    if (slice.index >= slice.total) value.issue("index must be less than total");
    return slice;
}

Result<model::Condition> decode_nested(const JsonValue& value, int depth) {
    model::JsonPath key;
    JsonValue inner;
    QD_TRY(read_object(value, "object", {{"key", key, kRequired}, {"filter", inner, kRequired}}));
    QD_ASSIGN(auto filter, decode_filter_at(inner, depth + 1));
    return model::Condition(model::NestedCondition{
        key.with_all_elements(), std::make_shared<const model::Filter>(std::move(filter))});
}

Result<model::Condition> decode_sub_filter(const JsonValue& value, int depth) {
    for (const auto& member : value.members()) {
        const auto key = member.key();
        if (key != "must" && key != "should" && key != "must_not" && key != "min_should")
            return value.fail(kExpected);
    }
    QD_ASSIGN(auto filter, decode_filter_at(value, depth + 1));
    return model::Condition(
        model::SubFilter{std::make_shared<const model::Filter>(std::move(filter))});
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by kFilterDepthMax.
Result<model::Condition> decode_condition(const JsonValue& value, int depth) {
    if (!value.is(JsonKind::kObject)) return value.fail(kExpected);
    std::optional<JsonValue> key, nested;
    QD_TRY(read_object(value, "condition", {{"key", key, kOptionalKey}}));
    if (key) {
        QD_ASSIGN(auto field, decode_field_condition(value, *key));
        return model::Condition(std::move(field));
    }
    model::Condition condition;
    const auto found = read_variant(
        value, "condition",
        {{"is_empty", condition, decode_key_condition<model::IsEmptyCondition>, kOptionalKey},
         {"is_null", condition, decode_key_condition<model::IsNullCondition>, kOptionalKey},
         {"has_id", condition, decode_has_id, kOptionalKey},
         {"has_vector", condition, decode_has_vector, kOptionalKey},
         {"slice", condition, decode_slice, kOptionalKey},
         {"nested", nested, kOptionalKey}});
    QD_TRY(found);
    if (!*found) return decode_sub_filter(value, depth);
    if (nested) return decode_nested(*nested, depth);
    return condition;
}

/// The conditions of one clause of a filter.
struct ClauseTarget {
    std::vector<model::Condition>& conditions;
    int depth;
};

/// Accepts a list of conditions or a single condition.
Status read_clause(const JsonValue& value, ClauseTarget& clause) {
    const auto add = [&clause](const JsonValue& item) -> Status {
        QD_ASSIGN(auto condition, decode_condition(item, clause.depth));
        clause.conditions.push_back(std::move(condition));
        return {};
    };
    if (!value.is(JsonKind::kArray)) return add(value);
    for (const auto& element : value.elements())
        QD_TRY(add(element));
    return {};
}

Result<model::MinShould> decode_min_should(const JsonValue& value, int depth) {
    JsonValue conditions, count;
    QD_TRY(read_object(value, "min_should",
                       {{"conditions", conditions, kRequired}, {"min_count", count, kRequired}}));
    if (!conditions.is(JsonKind::kArray)) return conditions.wrong_type("a list of conditions");
    model::MinShould min_should;
    ClauseTarget clause{min_should.conditions, depth};
    QD_TRY(read_clause(conditions, clause));
    QD_ASSIGN(min_should.min_count, count.u64());
    if (min_should.min_count == 0) count.issue("min_count must be greater than 0");
    return min_should;
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by kFilterDepthMax.
Result<model::Filter> decode_filter_at(const JsonValue& value, int depth) {
    if (depth > kFilterDepthMax) {
        return value.fail(
            fmt::format("filters must not be nested deeper than {} levels", kFilterDepthMax));
    }
    model::Filter filter;
    ClauseTarget must{filter.must, depth}, should{filter.should, depth},
        must_not{filter.must_not, depth};
    std::optional<JsonValue> min_should;
    QD_TRY(read_object(value, "a filter object",
                       {{"must", must, read_clause},
                        {"should", should, read_clause},
                        {"must_not", must_not, read_clause},
                        {"min_should", min_should}},
                       UnknownFields::kReject));
    if (min_should) {
        QD_ASSIGN(filter.min_should, decode_min_should(*min_should, depth));
    }
    return filter;
}

}  // namespace

Result<model::Filter> decode_filter(const JsonValue& value) { return decode_filter_at(value, 1); }

Result<model::Filter> decode_one_condition(const JsonValue& value) {
    QD_ASSIGN(auto condition, decode_condition(value, 1));
    model::Filter filter;
    filter.must.push_back(std::move(condition));
    return filter;
}

}  // namespace qdrantd::rest
