// SPDX-License-Identifier: Apache-2.0
// The condition tree of a filter (spec data.md §5): plain data, one struct per condition.
// Evaluation is in filter_eval.hpp. Thread safety: values. Invariants after validation: nesting <=
// 64, min_should.min_count >= 1.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::model {

struct Filter;

struct MatchValue {
    std::variant<std::string, std::int64_t, bool> value;
};
/// One of the two lists is used: strings or integers.
struct MatchAny {
    std::variant<std::vector<std::string>, std::vector<std::int64_t>> values;
};
/// True for an element outside the list (at least one non-null value outside it is asked for).
struct MatchExcept {
    std::variant<std::vector<std::string>, std::vector<std::int64_t>> values;
};
/// Token matches (spec data.md §4.3), and prefixes and substrings of the bytes.
struct MatchText {
    enum class Kind { kText, kTextAny, kPhrase, kPrefix, kSubstring };
    Kind kind = Kind::kText;
    std::string text;
};
using Match = std::variant<MatchValue, MatchAny, MatchExcept, MatchText>;

struct Range {
    std::optional<double> gt, gte, lt, lte;
};
/// Microseconds since the epoch, UTC.
struct DatetimeRange {
    std::optional<std::int64_t> gt, gte, lt, lte;
};
struct ValuesCount {
    std::optional<std::uint64_t> gt, gte, lt, lte;
};
/// The field forms `"is_empty": bool` and `"is_null": bool`.
struct FieldIsEmpty {
    bool wanted = true;
};
struct FieldIsNull {
    bool wanted = true;
};

/// A bound as it was written. Integers are compared exactly with integers.
using Number = std::variant<std::int64_t, std::uint64_t, double>;
/// A number range with a bound that no double holds exactly; others are a Range.
struct ExactRange {
    std::optional<Number> gt, gte, lt, lte;
};

struct GeoPoint {
    double lon = 0;  // degrees, -180..180
    double lat = 0;  // degrees, -90..90
    bool operator==(const GeoPoint&) const = default;
};
/// Closer than `radius` metres (haversine).
struct GeoRadius {
    GeoPoint center;
    double radius = 0;
};
/// Strictly inside; crosses the antimeridian where the left side lies east of the right one.
struct GeoBoundingBox {
    GeoPoint top_left, bottom_right;
};
/// Strictly inside the exterior and outside every interior; planar. Rings are closed: first and
/// last point are the same.
struct GeoPolygon {
    std::vector<GeoPoint> exterior;
    std::vector<std::vector<GeoPoint>> interiors;
};

struct FieldCondition {
    JsonPath key;
    // On the wire by their place: new ones go to the end.
    std::variant<Match, Range, DatetimeRange, ValuesCount, FieldIsEmpty, FieldIsNull, ExactRange,
                 GeoRadius, GeoBoundingBox, GeoPolygon>
        clause;
};
struct IsEmptyCondition {
    JsonPath key;
};
struct IsNullCondition {
    JsonPath key;
};
struct HasIdCondition {
    std::vector<PointId> ids;  // sorted, unique
};
struct HasVectorCondition {
    std::string name;
};
/// True iff siphash(id) mod total == index (spec data.md §5.8).
struct SliceCondition {
    std::uint64_t total = 1;
    std::uint64_t index = 0;
};
/// True iff an odd number of `bounds` is not above the id's stable_hash: the part of the hash ring
/// that one shard has (collection/hash_ring.hpp). Put there by the server, while points move.
struct HashRangesCondition {
    std::vector<std::uint64_t> bounds;  // sorted, unique
};
struct NestedCondition {
    JsonPath key;  // ends with []
    std::shared_ptr<const Filter> filter;
};
struct SubFilter {
    std::shared_ptr<const Filter> filter;
};

// On the wire by their place: new ones go to the end.
using Condition =
    std::variant<FieldCondition, IsEmptyCondition, IsNullCondition, HasIdCondition,
                 HasVectorCondition, SliceCondition, NestedCondition, SubFilter, HashRangesCondition>;

struct MinShould {
    std::vector<Condition> conditions;
    std::uint64_t min_count = 1;
};

/// All clauses are ANDed. An absent or empty clause is true; an absent min_should too.
struct Filter {
    std::vector<Condition> must;
    std::vector<Condition> should;
    std::vector<Condition> must_not;
    std::optional<MinShould> min_should;

    [[nodiscard]] bool empty() const {
        return must.empty() && should.empty() && must_not.empty() && !min_should;
    }
};

}  // namespace qdrantd::model
