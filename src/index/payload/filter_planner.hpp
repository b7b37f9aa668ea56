// SPDX-License-Identifier: Apache-2.0
// Evaluates a filter on the field indexes of a segment, giving bounds on the matching slots or an
// estimate of their number.
// How to use: resolve the ids, take the lock, and create one planner per query.
// Ownership: borrows all constructor arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>

#include <qdrantd/index/payload_index.hpp>

#include "index/payload/match_bounds.hpp"
#include "index/payload/path_index.hpp"

namespace qdrantd::index {

/// The slots of has_id conditions, resolved before the lock is taken.
using ResolvedIds = std::unordered_map<const model::HasIdCondition*, Roaring>;

class FilterPlanner {
  public:
    /// Once `deadline` has passed, no further index is consulted and the bounds are open.
    FilterPlanner(const PathIndexes& indexes, const Roaring& universe, const ResolvedIds& ids,
                  const Deadline& deadline)
        : indexes_(indexes), universe_(universe), ids_(ids), deadline_(deadline) {}

    [[nodiscard]] MatchBounds evaluate(const model::Filter& filter) const {
        return evaluate(filter, WideRanges::kMaySkip);
    }
    /// Adds the fields that the filter refers to. `array` is the enclosing nested array, or null.
    void collect_fields(const model::Filter& filter, const model::JsonPath* array,
                        FilterFields& fields) const;

  private:
    /// Only the outermost filter may leave a range to the payload check. Inside `should` or
    /// `must_not`, inexact bounds would make every other candidate of the filter need that check.
    enum class WideRanges { kMaySkip, kEvaluate };
    /// Makes the planner select the objects of an array, by row, instead of points.
    struct Elements {
        const ElementRows* rows;
        model::JsonPath array;
    };
    FilterPlanner(const FilterPlanner& outer, Elements elements)
        : indexes_(outer.indexes_),
          universe_(elements.rows->all()),
          ids_(outer.ids_),
          deadline_(outer.deadline_),
          elements_(std::move(elements)) {}

    void collect_field(const model::Condition& condition, const model::JsonPath* array,
                       FilterFields& fields) const;
    [[nodiscard]] MatchBounds evaluate(const model::Filter& filter, WideRanges ranges) const;
    [[nodiscard]] MatchBounds evaluate(const model::Condition& condition) const;
    /// See FieldIndex::range_entries(). Returns 0 for a condition that is not on an indexed field.
    [[nodiscard]] std::uint64_t range_entries(const model::Condition& condition) const;
    [[nodiscard]] MatchBounds any_of(const std::vector<model::Condition>& conditions) const;
    /// Here and below, `path` is the full path from the payload root.
    [[nodiscard]] MatchBounds field(const model::JsonPath& path,
                                    const model::FieldCondition& field) const;
    [[nodiscard]] MatchBounds with_count(const PathIndex& index,
                                         const model::ValuesCount& bounds) const;
    [[nodiscard]] const PathIndex* ready(const model::JsonPath& path) const;
    [[nodiscard]] model::JsonPath full_path(const model::JsonPath& key) const {
        return elements_ ? elements_->array.join(key) : key;
    }

    /// Finds the slots in which one array element satisfies the filter, using element indexes.
    [[nodiscard]] std::optional<MatchBounds> by_elements(const model::JsonPath& array,
                                                         const model::Filter& filter) const;
    /// Like by_elements(), but uses indexes that do not distinguish elements (see
    /// filter_planner.cpp).
    [[nodiscard]] MatchBounds nested(const model::JsonPath& array,
                                     const model::Filter& filter) const;
    [[nodiscard]] MatchBounds nested(const model::JsonPath& array,
                                     const model::Condition& condition) const;
    [[nodiscard]] MatchBounds nested_any(const model::JsonPath& array,
                                         const std::vector<model::Condition>& conditions) const;

    const PathIndexes& indexes_;
    const Roaring& universe_;
    const ResolvedIds& ids_;
    const Deadline& deadline_;
    const std::optional<Elements> elements_;
};

/// Returns a condition on one field in its general form, for which it may use `storage`. Returns
/// null for other conditions.
const model::FieldCondition* field_condition_of(const model::Condition& condition,
                                                std::optional<model::FieldCondition>& storage);
/// Whether the clause can only hold for a value that exists. Only then does an index over all
/// elements show that some element satisfies it.
bool needs_value(const model::FieldCondition& field);

/// Estimates the number of matches among `total` slots.
CardinalityEstimate estimate_filter(const PathIndexes& indexes, const model::Filter& filter,
                                    std::uint64_t total, const Deadline& deadline);
/// Like estimate_filter(), but returns nullopt if an index would have to scan all of its values.
std::optional<CardinalityEstimate> try_estimate_filter(const PathIndexes& indexes,
                                                       const model::Filter& filter,
                                                       std::uint64_t total);

}  // namespace qdrantd::index
