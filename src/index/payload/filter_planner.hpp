// SPDX-License-Identifier: Apache-2.0
// Answers a filter from the field indexes of a segment: the slots that match, as a span, and about
// how many. How to use: resolve ids and take the lock first, then one planner for each question.
// Thread safety: none. Ownership: borrows everything it is given.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>

#include <qdrantd/index/payload_index.hpp>

#include "index/payload/path_index.hpp"
#include "index/payload/match_bounds.hpp"

namespace qdrantd::index {

/// Slots of has_id conditions, resolved before the lock is taken.
using ResolvedIds = std::unordered_map<const model::HasIdCondition*, Roaring>;

class FilterPlanner {
  public:
    /// Once `deadline` has passed, no further index is consulted and the spans are open.
    FilterPlanner(const PathIndexes& indexes, const Roaring& universe, const ResolvedIds& ids,
                  const Deadline& deadline)
        : indexes_(indexes), universe_(universe), ids_(ids), deadline_(deadline) {}

    [[nodiscard]] MatchBounds span(const model::Filter& filter) const;
    /// Adds the fields that the filter asks about. `array`: whose elements are asked, or null.
    void collect_fields(const model::Filter& filter, const model::JsonPath* array,
                     FilterFields& fields) const;

  private:
    /// What is asked in place of points: the objects of an array, by their rows.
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
    [[nodiscard]] MatchBounds span(const model::Condition& condition) const;
    [[nodiscard]] MatchBounds any_of(const std::vector<model::Condition>& conditions) const;
    /// `path` is whole, as in all that follow.
    [[nodiscard]] MatchBounds field(const model::JsonPath& path,
                                 const model::FieldCondition& field) const;
    [[nodiscard]] MatchBounds with_count(const PathIndex& index,
                                      const model::ValuesCount& bounds) const;
    [[nodiscard]] const PathIndex* ready(const model::JsonPath& path) const;
    [[nodiscard]] model::JsonPath full_path(const model::JsonPath& key) const {
        return elements_ ? elements_->array.join(key) : key;
    }

    /// Where one element of the array satisfies the filter, by indexes of the elements.
    [[nodiscard]] std::optional<MatchBounds> by_elements(const model::JsonPath& array,
                                                      const model::Filter& filter) const;
    /// The same by indexes that do not tell the elements apart: see filter_planner.cpp.
    [[nodiscard]] MatchBounds nested(const model::JsonPath& array, const model::Filter& filter) const;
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

/// Is the clause about a value that is there? Only then is "in some element" what an index of the
/// elements tells.
bool needs_value(const model::FieldCondition& field);

/// The estimate of spec search.md §7.2 over `total` slots.
CardinalityEstimate estimate_filter(const PathIndexes& indexes, const model::Filter& filter,
                                    std::uint64_t total, const Deadline& deadline);
/// The same; nothing where an index would have to compare all its values.
std::optional<CardinalityEstimate> try_estimate_filter(const PathIndexes& indexes,
                                                    const model::Filter& filter,
                                                    std::uint64_t total);

}  // namespace qdrantd::index
