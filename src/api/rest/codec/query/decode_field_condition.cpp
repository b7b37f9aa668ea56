// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_filter.hpp"

#include <fmt/core.h>

#include <qdrantd/model/filter/match.hpp>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

namespace {

using FieldClause = decltype(model::FieldCondition::clause);

Result<model::MatchValue> decode_match_value(const JsonValue& value) {
    if (value.is(JsonKind::kString)) return model::MatchValue{std::string(*value.string())};
    if (value.is(JsonKind::kBool)) return model::MatchValue{*value.boolean()};
    if (!value.is(JsonKind::kInteger)) return value.wrong_type("a string, an integer or a boolean");
    QD_ASSIGN(const auto number, value.i64());
    return model::MatchValue{number};
}

/// Decodes MatchAny or MatchExcept. The first element determines the type of the list.
template <typename Match>
Result<Match> decode_match_list(const JsonValue& value) {
    constexpr std::string_view kWhat = "a list of strings or a list of integers";
    Match match;
    if (const auto first = value.elements(); !first.empty() && first->is(JsonKind::kInteger)) {
        QD_ASSIGN(match.values, decode_list(value, kWhat, decode_value<std::int64_t>));
    } else {
        QD_ASSIGN(match.values, decode_list(value, kWhat, decode_value<std::string>));
    }
    return match;
}

template <model::MatchText::Kind kKind>
Result<model::MatchText> decode_match_text(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    return model::MatchText{kKind, std::string(text)};
}

Result<model::Match> decode_match(const JsonValue& value) {
    using enum model::MatchText::Kind;
    model::Match match;
    QD_ASSIGN(const bool found,
              read_variant(value, "match object",
                           {{"value", match, decode_match_value},
                            {"any", match, decode_match_list<model::MatchAny>},
                            {"except", match, decode_match_list<model::MatchExcept>},
                            {"text", match, decode_match_text<kText>},
                            {"text_any", match, decode_match_text<kTextAny>},
                            {"phrase", match, decode_match_text<kPhrase>},
                            {"prefix", match, decode_match_text<kPrefix>},
                            {"substring", match, decode_match_text<kSubstring>}}));
    if (found) return match;
    return value.fail(
        "Expected some form of match: `value`, `any`, `except`, `text`, `text_any`, `phrase`, "
        "`prefix` or `substring`");
}

template <typename Range, typename Bound>
Result<Range> decode_bounds(const JsonValue& value, std::string_view what,
                            model::JsonDecoder<Bound> decode) {
    Range range;
    QD_TRY(read_object(value, what,
                       {{"gt", range.gt, decode},
                        {"gte", range.gte, decode},
                        {"lt", range.lt, decode},
                        {"lte", range.lte, decode}}));
    return range;
}

Result<model::Number> decode_number_bound(const JsonValue& value) {
    if (value.is(JsonKind::kInteger)) {
        const auto integer = value.i64();
        return integer.ok() ? model::Number(*integer) : model::Number(*value.u64());
    }
    QD_ASSIGN(const auto number, value.number());
    return model::Number(number);
}

/// Converts the bound to a double. Returns false if the conversion is not exact.
bool to_exact_double(const std::optional<model::Number>& bound, std::optional<double>& out) {
    if (!bound) return true;
    out = std::visit([](auto number) { return static_cast<double>(number); }, *bound);
    return model::compare_numbers(*out, *bound) == 0;
}

bool has_string_bound(const JsonValue& range) {
    for (const auto& bound : range.members()) {
        if (!bound.is(JsonKind::kString)) continue;
        const auto key = bound.key();
        if (key == "gt" || key == "gte" || key == "lt" || key == "lte") return true;
    }
    return false;
}

Status read_range(const JsonValue& value, FieldClause& clause) {
    constexpr std::string_view kWhat = "range object";
    if (has_string_bound(value)) {
        QD_ASSIGN(clause, decode_bounds<model::DatetimeRange>(value, kWhat, decode_datetime));
        return {};
    }
    QD_ASSIGN(const auto exact,
              decode_bounds<model::ExactRange>(value, kWhat, decode_number_bound));
    // Prefer model::Range, which peers of every version understand.
    model::Range range;
    const bool fits = to_exact_double(exact.gt, range.gt) &&
                      to_exact_double(exact.gte, range.gte) &&
                      to_exact_double(exact.lt, range.lt) && to_exact_double(exact.lte, range.lte);
    clause = fits ? FieldClause(range) : FieldClause(exact);
    return {};
}

Result<model::ValuesCount> decode_values_count(const JsonValue& value) {
    return decode_bounds<model::ValuesCount>(value, "values_count object",
                                             decode_value<std::uint64_t>);
}

/// Decodes FieldIsEmpty or FieldIsNull.
template <typename Clause>
Result<Clause> decode_flag_clause(const JsonValue& value) {
    QD_ASSIGN(const bool flag, value.boolean());
    return Clause{flag};
}

Result<model::GeoRadius> decode_geo_radius(const JsonValue& value) {
    model::GeoRadius circle;
    QD_TRY(read_object(value, "struct GeoRadius",
                       {{"center", circle.center, decode_geo_point, kRequired},
                        {"radius", circle.radius, kRequired}}));
    return circle;
}

Result<model::GeoBoundingBox> decode_geo_bounding_box(const JsonValue& value) {
    model::GeoBoundingBox box;
    QD_TRY(read_object(value, "struct GeoBoundingBox",
                       {{"top_left", box.top_left, decode_geo_point, kRequired},
                        {"bottom_right", box.bottom_right, decode_geo_point, kRequired}}));
    return box;
}

/// Decodes `{"points": [...]}`, a closed ring of a polygon.
Result<std::vector<model::GeoPoint>> decode_ring(const JsonValue& value) {
    JsonValue points;
    QD_TRY(read_object(value, "struct GeoLineString", {{"points", points, kRequired}}));
    QD_ASSIGN(auto ring, decode_list(points, "a list of points", decode_geo_point));
    if (ring.size() < 4) {
        return value.fail(
            fmt::format("Validation failed: polygon invalid, the size must be at least 4, got {}",
                        ring.size()));
    }
    if (ring.front() != ring.back()) {
        return value.fail(
            "Validation failed: polygon invalid, the first and the last points should be the same "
            "to form a closed line");
    }
    return ring;
}

Result<std::vector<std::vector<model::GeoPoint>>> decode_rings(const JsonValue& value) {
    return decode_list(value, "a list of lines", decode_ring);
}

Result<model::GeoPolygon> decode_geo_polygon(const JsonValue& value) {
    model::GeoPolygon polygon;
    QD_TRY(read_object(value, "struct GeoPolygon",
                       {{"exterior", polygon.exterior, decode_ring, kRequired},
                        {"interiors", polygon.interiors, decode_rings}}));
    return polygon;
}

}  // namespace

Result<model::FieldCondition> decode_field_condition(const JsonValue& value, const JsonValue& key) {
    if (!key.is(JsonKind::kString)) return value.fail("Filter condition 'key' must be a string");
    model::FieldCondition field{{}, model::FieldIsEmpty{}};
    QD_TRY(read_value(key, field.key));
    // Qdrant does not combine several clauses with AND, although most users who write them expect
    // that. Guessing could delete the wrong points, so the condition is rejected.
    const auto found =
        read_variant(value, "condition",
                     {{"match", field.clause, decode_match},
                      {"range", field.clause, read_range},
                      {"geo_bounding_box", field.clause, decode_geo_bounding_box},
                      {"geo_radius", field.clause, decode_geo_radius},
                      {"geo_polygon", field.clause, decode_geo_polygon},
                      {"values_count", field.clause, decode_values_count},
                      {"is_empty", field.clause, decode_flag_clause<model::FieldIsEmpty>},
                      {"is_null", field.clause, decode_flag_clause<model::FieldIsNull>}},
                     "a field condition must have one clause only: write a condition for each");
    QD_TRY(found);
    if (!*found) value.issue("At least one field condition must be specified");
    return field;
}

}  // namespace qdrantd::rest
