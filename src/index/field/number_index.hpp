// SPDX-License-Identifier: Apache-2.0
// The index of an integer or float field. Signed, unsigned and floating-point values have separate
// sorted posting lists, so that no value is rounded. As on the payload itself, ranges see all
// numbers and matches see only integers.
#pragma once

#include "index/field/field_index.hpp"
#include "index/postings/sorted_postings.hpp"

namespace qdrantd::index {

class NumberIndex final : public FieldIndex {
  public:
    /// Which numbers make a slot count as indexed.
    enum class Counted { kAll, kIntegers };
    explicit NumberIndex(Counted counted) : counted_(counted) {}

    void begin_bulk_load() override;
    [[nodiscard]] BulkLoads take_bulk_loads() override {
        return bulk_loads_of(integers_, large_, reals_);
    }

    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override;
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override;
    [[nodiscard]] std::uint64_t range_entries(const FieldClause& clause) const override;
    [[nodiscard]] bool each_value(const ValueSink& sink) const override;
    [[nodiscard]] bool each_in_order(const ValueOrder& order, const ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    [[nodiscard]] bool counts_as_indexed(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    /// Counts the pairs of value and slot in a range. Returns nullopt for other clauses.
    [[nodiscard]] std::optional<std::uint64_t> pairs_in(const FieldClause& clause) const;

    const Counted counted_;
    SortedPostings<std::int64_t> integers_;
    SortedPostings<std::uint64_t> large_;  // Integers above INT64_MAX.
    SortedPostings<double> reals_;
};

}  // namespace qdrantd::index
