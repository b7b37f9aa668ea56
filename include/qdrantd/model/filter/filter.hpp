// SPDX-License-Identifier: Apache-2.0
// The condition tree of a filter, as plain data with one struct per condition. Evaluation is in
// filter_eval.hpp.
// Invariants after validation: the nesting depth is at most 64, and min_should.min_count >= 1.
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
/// The list holds either strings or integers.
struct MatchAny {
    std::variant<std::vector<std::string>, std::vector<std::int64_t>> values;
};
/// Matches if at least one non-null value is outside the list.
struct MatchExcept {
    std::variant<std::vector<std::string>, std::vector<std::int64_t>> values;
};
/// Matches tokens, or a prefix or substring of the raw bytes.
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
    bool expected = true;
};
struct FieldIsNull {
    bool expected = true;
};

/// A bound as it was written. Integers are compared exactly with integers.
using Number = std::variant<std::int64_t, std::uint64_t, double>;
/// A range with a bound that a double cannot represent exactly. All other ranges are a Range.
struct ExactRange {
    std::optional<Number> gt, gte, lt, lte;
};

struct GeoPoint {
    double lon = 0;  // Degrees, -180..180.
    double lat = 0;  // Degrees, -90..90.
    bool operator==(const GeoPoint&) const = default;
};
/// Matches points closer than `radius` metres, by the haversine formula.
struct GeoRadius {
    GeoPoint center;
    double radius = 0;
};
/// Matches points strictly inside. The box crosses the antimeridian if its left side lies east of
/// its right side.
struct GeoBoundingBox {
    GeoPoint top_left, bottom_right;
};
/// Matches points strictly inside the exterior and outside every interior, in planar geometry.
/// Rings are closed: their first and last points are equal.
struct GeoPolygon {
    std::vector<GeoPoint> exterior;
    std::vector<std::vector<GeoPoint>> interiors;
};

struct FieldCondition {
    JsonPath key;
    // The wire format stores the variant index, so add new alternatives at the end.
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
    std::vector<PointId> ids;  // Sorted and unique.
};
struct HasVectorCondition {
    std::string name;
};
/// Matches if slice_hash(id) % total == index.
struct SliceCondition {
    std::uint64_t total = 1;
    std::uint64_t index = 0;
};
/// Matches if an odd number of `bounds` are at most the id's stable_hash(), which selects one
/// shard's part of the hash ring (collection/hash_ring.hpp). The server adds it during resharding.
struct HashRangesCondition {
    std::vector<std::uint64_t> bounds;  // Sorted and unique.
};
struct NestedCondition {
    JsonPath key;  // Ends with [].
    std::shared_ptr<const Filter> filter;
};
struct SubFilter {
    std::shared_ptr<const Filter> filter;
};

// The wire format stores the variant index, so add new alternatives at the end.
using Condition = std::variant<FieldCondition, IsEmptyCondition, IsNullCondition, HasIdCondition,
                               HasVectorCondition, SliceCondition, NestedCondition, SubFilter,
                               HashRangesCondition>;

struct MinShould {
    std::vector<Condition> conditions;
    std::uint64_t min_count = 1;
};

/// All clauses must hold. An empty clause and an absent min_should are true.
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
