// SPDX-License-Identifier: Apache-2.0
// The index of a datetime field: posting lists sorted by time in microseconds.
#pragma once

#include <qdrantd/model/filter/datetime.hpp>

#include "index/field/field_index.hpp"
#include "index/postings/sorted_postings.hpp"

namespace qdrantd::index {

class DatetimeIndex final : public FieldIndex {
  public:
    void begin_bulk_load() override { times_.buffer_changes(); }
    [[nodiscard]] BulkLoads take_bulk_loads() override { return bulk_loads_of(times_); }

    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override {
        const auto* range = std::get_if<model::DatetimeRange>(&clause);
        return range ? find_range(*range, times_) : find_by_original_text(clause);
    }
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override {
        const auto* range = std::get_if<model::DatetimeRange>(&clause);
        return range ? estimate_range(times_.count(*range)) : FieldIndex::estimate(clause);
    }
    [[nodiscard]] std::uint64_t range_entries(const FieldClause& clause) const override {
        const auto* range = std::get_if<model::DatetimeRange>(&clause);
        return range ? entries_to_read(times_.count(*range)) : 0;
    }
    [[nodiscard]] bool each_in_order(const ValueOrder& order,
                                     const ValueSink& sink) const override {
        for (auto at = times_.from(order.from, order.descending); !at.at_end(); at.next()) {
            if (!sink(at.value(), at.slots())) break;
        }
        return true;
    }
    [[nodiscard]] std::size_t bytes() const override {
        return FieldIndex::bytes() + times_.bytes();
    }

  private:
    static std::optional<std::int64_t> time_of(const model::ValueView& value) {
        if (value.kind != model::ValueView::Kind::kString) return std::nullopt;
        return model::parse_datetime(value.string);
    }
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override {
        return time_of(value).has_value();
    }
    void add(Slot slot, const model::ValueView& value) override {
        times_.add(*time_of(value), slot);
    }
    void erase(Slot slot, const model::ValueView& value) override {
        times_.remove(*time_of(value), slot);
    }

    SortedPostings<std::int64_t> times_;
};

}  // namespace qdrantd::index
