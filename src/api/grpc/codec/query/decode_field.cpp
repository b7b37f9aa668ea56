// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_field.hpp"

#include <array>
#include <cmath>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

using FieldClause = decltype(model::FieldCondition::clause);

template <typename T, typename List>
std::vector<T> list_of(const List& list) {
    return {list.begin(), list.end()};
}

Result<model::Match> decode_match(const qdrant::Match& match) {
    using Case = qdrant::Match;
    using TextKind = model::MatchText::Kind;
    const auto text = [](TextKind kind, const std::string& words) {
        return model::Match(model::MatchText{kind, words});
    };
    switch (match.match_value_case()) {
        case Case::kKeyword:
            return model::Match(model::MatchValue{match.keyword()});
        case Case::kInteger:
            return model::Match(model::MatchValue{std::int64_t{match.integer()}});
        case Case::kBoolean:
            return model::Match(model::MatchValue{match.boolean()});
        case Case::kKeywords:
            return model::Match(model::MatchAny{list_of<std::string>(match.keywords().strings())});
        case Case::kIntegers:
            return model::Match(
                model::MatchAny{list_of<std::int64_t>(match.integers().integers())});
        case Case::kExceptKeywords:
            return model::Match(
                model::MatchExcept{list_of<std::string>(match.except_keywords().strings())});
        case Case::kExceptIntegers:
            return model::Match(
                model::MatchExcept{list_of<std::int64_t>(match.except_integers().integers())});
        case Case::kText:
            return text(TextKind::kText, match.text());
        case Case::kTextAny:
            return text(TextKind::kTextAny, match.text_any());
        case Case::kPhrase:
            return text(TextKind::kPhrase, match.phrase());
        case Case::kPrefix:
            return text(TextKind::kPrefix, match.prefix());
        case Case::kSubstring:
            return text(TextKind::kSubstring, match.substring());
        case Case::MATCH_VALUE_NOT_SET:
            break;
    }
    return malformed("Malformed Match condition");
}

template <typename Bounds, typename Message>
Bounds bounds_of(const Message& message) {
    Bounds bounds;
    if (message.has_gt()) bounds.gt = message.gt();
    if (message.has_gte()) bounds.gte = message.gte();
    if (message.has_lt()) bounds.lt = message.lt();
    if (message.has_lte()) bounds.lte = message.lte();
    return bounds;
}

Result<FieldClause> decode_range(const qdrant::Range& message) {
    const auto range = bounds_of<model::Range>(message);
    for (const auto& bound : {range.gt, range.gte, range.lt, range.lte}) {
        if (bound && std::isnan(*bound)) return malformed("a bound of a range must be a number");
    }
    return FieldClause(range);
}

Result<FieldClause> decode_datetime_range(const qdrant::DatetimeRange& message) {
    model::DatetimeRange range;
    if (message.has_gt()) {
        QD_ASSIGN(range.gt, decode_timestamp(message.gt()));
    }
    if (message.has_gte()) {
        QD_ASSIGN(range.gte, decode_timestamp(message.gte()));
    }
    if (message.has_lt()) {
        QD_ASSIGN(range.lt, decode_timestamp(message.lt()));
    }
    if (message.has_lte()) {
        QD_ASSIGN(range.lte, decode_timestamp(message.lte()));
    }
    return FieldClause(range);
}

Result<FieldClause> decode_geo_radius(const qdrant::GeoRadius& message) {
    if (!message.has_center()) return malformed("Malformed GeoRadius type");
    model::GeoRadius circle;
    QD_ASSIGN(circle.center, decode_geo_point(message.center()));
    circle.radius = message.radius();
    if (std::isfinite(circle.radius)) return FieldClause(circle);
    return malformed("Malformed GeoRadius type: the radius must be a finite number");
}

Result<FieldClause> decode_geo_bounding_box(const qdrant::GeoBoundingBox& message) {
    if (!message.has_top_left() || !message.has_bottom_right()) {
        return malformed("Malformed GeoBoundingBox type");
    }
    model::GeoBoundingBox box;
    QD_ASSIGN(box.top_left, decode_geo_point(message.top_left()));
    QD_ASSIGN(box.bottom_right, decode_geo_point(message.bottom_right()));
    return FieldClause(box);
}

/// Decodes a closed ring of a polygon.
Result<std::vector<model::GeoPoint>> decode_ring(const qdrant::GeoLineString& line) {
    std::vector<model::GeoPoint> ring;
    ring.reserve(static_cast<std::size_t>(line.points_size()));
    for (const auto& message : line.points()) {
        QD_ASSIGN(const auto point, decode_geo_point(message));
        ring.push_back(point);
    }
    if (ring.size() < 4) {
        return malformed(
            fmt::format("Validation failed: polygon invalid, the size must be at least 4, got {}",
                        ring.size()));
    }
    if (ring.front() == ring.back()) return ring;
    return malformed(
        "Validation failed: polygon invalid, the first and the last points should be the same to "
        "form a closed line");
}

Result<FieldClause> decode_geo_polygon(const qdrant::GeoPolygon& message) {
    if (!message.has_exterior()) return malformed("Malformed GeoPolygon type");
    model::GeoPolygon polygon;
    QD_ASSIGN(polygon.exterior, decode_ring(message.exterior()));
    for (const auto& line : message.interiors()) {
        QD_ASSIGN(auto ring, decode_ring(line));
        polygon.interiors.push_back(std::move(ring));
    }
    return FieldClause(std::move(polygon));
}

/// REQUIRES: exactly one clause is set. A numeric range takes precedence over a datetime range.
Result<FieldClause> decode_clause(const qdrant::FieldCondition& condition) {
    if (condition.has_match()) {
        QD_ASSIGN(auto match, decode_match(condition.match()));
        return FieldClause(std::move(match));
    }
    if (condition.has_range()) return decode_range(condition.range());
    if (condition.has_datetime_range()) return decode_datetime_range(condition.datetime_range());
    if (condition.has_geo_bounding_box()) {
        return decode_geo_bounding_box(condition.geo_bounding_box());
    }
    if (condition.has_geo_radius()) return decode_geo_radius(condition.geo_radius());
    if (condition.has_geo_polygon()) return decode_geo_polygon(condition.geo_polygon());
    if (condition.has_values_count()) {
        return FieldClause(bounds_of<model::ValuesCount>(condition.values_count()));
    }
    if (condition.has_is_empty()) return FieldClause(model::FieldIsEmpty{condition.is_empty()});
    return FieldClause(model::FieldIsNull{condition.is_null()});
}

}  // namespace

Result<model::GeoPoint> decode_geo_point(const qdrant::GeoPoint& point) {
    if (std::abs(point.lon()) <= 180 && std::abs(point.lat()) <= 90) {
        return model::GeoPoint{point.lon(), point.lat()};
    }
    return malformed(
        fmt::format("Wrong format of GeoPoint payload: expected `lat` = {} within [-90;90] and "
                    "`lon` = {} within [-180;180]",
                    point.lat(), point.lon()));
}

Result<model::Condition> decode_field_condition(const qdrant::FieldCondition& condition) {
    QD_ASSIGN(auto key, decode_path(condition.key()));
    const std::array given{condition.has_match(),
                           condition.has_range() || condition.has_datetime_range(),
                           condition.has_geo_bounding_box(),
                           condition.has_geo_radius(),
                           condition.has_geo_polygon(),
                           condition.has_values_count(),
                           condition.has_is_empty(),
                           condition.has_is_null()};
    const auto clauses = std::count(given.begin(), given.end(), true);
    if (clauses == 0) return invalid("field", "At least one field condition must be specified");
    // Qdrant does not combine several clauses with AND, although most users who write them expect
    // that. Guessing could delete the wrong points, so the condition is rejected.
    if (clauses > 1) {
        return malformed("a field condition must have one clause only: write a condition for each");
    }
    QD_ASSIGN(auto clause, decode_clause(condition));
    return model::Condition(model::FieldCondition{std::move(key), std::move(clause)});
}

}  // namespace qdrantd::grpc_api
