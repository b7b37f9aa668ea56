// SPDX-License-Identifier: Apache-2.0
#include "index/field/datetime_index.hpp"

#include <qdrantd/model/filter/datetime.hpp>

namespace qdrantd::index {

namespace {

std::optional<std::int64_t> time_of(const model::ValueView& value) {
    if (value.kind != model::ValueView::Kind::kString) return std::nullopt;
    return model::parse_datetime(value.string);
}

}  // namespace

bool DatetimeIndex::accepts_type(const model::ValueView& value) const {
    return time_of(value).has_value();
}

void DatetimeIndex::add(Slot slot, const model::ValueView& value) {
    times_.add(*time_of(value), slot);
}

void DatetimeIndex::erase(Slot slot, const model::ValueView& value) {
    times_.remove(*time_of(value), slot);
}

BulkLoads DatetimeIndex::take_bulk_loads() {
    BulkLoads loads;
    loads.push_back(std::make_unique<PostingsBulkLoad<std::int64_t>>(times_));
    return loads;
}

MatchBounds DatetimeIndex::find(const model::Match& match) const {
    return find_by_original_text(match);
}

MatchBounds DatetimeIndex::find(const model::DatetimeRange& range) const {
    SlotUnionBuilder builder;
    times_.gather(range, builder);
    return MatchBounds::exactly(builder.build());
}

CardinalityEstimate DatetimeIndex::estimate(const model::DatetimeRange& range) const {
    const auto sum = times_.count(range);
    return estimate_from_counts(has_multi_valued() ? 0 : sum, sum);
}

bool DatetimeIndex::each_in_order(const ValueOrder& order, ValueSink& sink) const {
    for (auto at = times_.from(order.from, order.descending); !at.at_end(); at.next()) {
        if (!sink.take(at.value(), at.slots())) break;
    }
    return true;
}

std::size_t DatetimeIndex::bytes() const { return FieldIndex::bytes() + times_.bytes(); }

}  // namespace qdrantd::index
