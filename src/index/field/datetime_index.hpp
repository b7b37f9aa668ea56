// SPDX-License-Identifier: Apache-2.0
// The index of a datetime field: posting lists sorted by time in microseconds.
// Thread safety: only const methods may be called concurrently.
#pragma once

#include "index/field/field_index.hpp"
#include "index/postings/sorted_postings.hpp"

namespace qdrantd::index {

class DatetimeIndex final : public FieldIndex {
  public:
    using FieldIndex::estimate;
    using FieldIndex::find;

    void begin_bulk_load() override { times_.buffer_changes(); }
    [[nodiscard]] BulkLoads take_bulk_loads() override;

    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    [[nodiscard]] MatchBounds find(const model::DatetimeRange& range) const override;
    [[nodiscard]] CardinalityEstimate estimate(const model::DatetimeRange& range) const override;
    [[nodiscard]] bool each_in_order(const ValueOrder& order, ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    SortedPostings<std::int64_t> times_;
};

}  // namespace qdrantd::index
