// SPDX-License-Identifier: Apache-2.0
#include "index/field/number_index.hpp"

#include <cmath>
#include <optional>
#include <type_traits>

namespace qdrantd::index {

using Kind = model::ValueView::Kind;

namespace {

/// Whether the double is an integer that fits into int64.
bool is_int64(double number) {
    constexpr double kLimit = 0x1p63;
    return std::trunc(number) == number && number >= -kLimit && number < kLimit;
}

/// Converts a number to the type that the index reports. Returns nullopt if an integer index omits
/// it.
template <typename Reported, typename Number>
std::optional<Reported> reported_as(Number number) {
    if constexpr (std::is_same_v<Reported, std::int64_t> && std::is_same_v<Number, double>) {
        if (!is_int64(number)) return std::nullopt;
    }
    return static_cast<Reported>(number);
}

/// Merges sorted lists, reporting numbers that convert to the same value once.
template <typename Reported, typename... Cursors>
void merge_values(bool descending, ValueSink& sink, Cursors... cursors) {
    std::vector<const SlotList*> lists;
    for (bool more = true; more;) {
        std::optional<Reported> next;
        const auto peek = [&](auto& cursor) {
            std::optional<Reported> value;
            while (!cursor.at_end() && !(value = reported_as<Reported>(cursor.value())))
                cursor.next();
            if (value && (!next || (descending ? *value > *next : *value < *next))) next = value;
        };
        (peek(cursors), ...);
        if (!next) return;
        lists.clear();
        const auto collect = [&](auto& cursor) {
            for (; !cursor.at_end() && reported_as<Reported>(cursor.value()) == next; cursor.next())
                lists.push_back(&cursor.slots());
        };
        (collect(cursors), ...);
        if (lists.size() == 1) {
            more = sink.take(*next, *lists.front());
            continue;
        }
        SlotUnionBuilder merged;
        for (const auto* list : lists)
            merged.add(*list);
        more = sink.take(*next, merged.build());
    }
}

}  // namespace

bool NumberIndex::accepts_type(const model::ValueView& value) const { return value.is_number(); }

bool NumberIndex::counts_as_indexed(const model::ValueView& value) const {
    return counted_ == Counted::kAll || value.kind == Kind::kInteger || is_int64(value.number);
}

void NumberIndex::add(Slot slot, const model::ValueView& value) {
    if (value.kind == Kind::kInteger) return integers_.add(value.integer, slot);
    if (value.kind == Kind::kUnsigned) return large_.add(value.large, slot);
    reals_.add(value.number, slot);
}

void NumberIndex::erase(Slot slot, const model::ValueView& value) {
    if (value.kind == Kind::kInteger) return integers_.remove(value.integer, slot);
    if (value.kind == Kind::kUnsigned) return large_.remove(value.large, slot);
    reals_.remove(value.number, slot);
}

void NumberIndex::begin_bulk_load() {
    integers_.buffer_changes();
    large_.buffer_changes();
    reals_.buffer_changes();
}

BulkLoads NumberIndex::take_bulk_loads() {
    BulkLoads loads;
    loads.push_back(std::make_unique<PostingsBulkLoad<std::int64_t>>(integers_));
    loads.push_back(std::make_unique<PostingsBulkLoad<std::uint64_t>>(large_));
    loads.push_back(std::make_unique<PostingsBulkLoad<double>>(reals_));
    return loads;
}

Roaring NumberIndex::with_any(const std::vector<std::int64_t>& values) const {
    SlotUnionBuilder builder;
    for (const auto value : values) {
        if (const auto* slots = integers_.find(value)) builder.add(*slots);
    }
    return builder.build();
}

MatchBounds NumberIndex::find(const model::Match& match) const {
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        const auto* number = std::get_if<std::int64_t>(&value->value);
        return number ? MatchBounds::exactly(with_any({*number})) : other_types_may_match();
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        const auto* numbers = std::get_if<std::vector<std::int64_t>>(&any->values);
        return numbers ? MatchBounds::exactly(with_any(*numbers)) : other_types_may_match();
    }
    if (const auto* except = std::get_if<model::MatchExcept>(&match)) {
        const auto* numbers = std::get_if<std::vector<std::int64_t>>(&except->values);
        return numbers ? except_values(with_any(*numbers)) : except_no_own_values();
    }
    return other_types_may_match();
}

template <typename Bounds>
MatchBounds NumberIndex::in_range(const Bounds& range) const {
    SlotUnionBuilder builder;
    integers_.gather(range, builder);
    large_.gather(range, builder);
    reals_.gather(range, builder);
    return MatchBounds::exactly(builder.build());
}

MatchBounds NumberIndex::find(const model::Range& range) const { return in_range(range); }
MatchBounds NumberIndex::find(const model::ExactRange& range) const { return in_range(range); }

CardinalityEstimate NumberIndex::estimate(const model::Match& match) const {
    const auto count = [&](std::int64_t value) -> std::uint64_t {
        const auto* slots = integers_.find(value);
        return slots ? slots->size() : 0;
    };
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        if (const auto* number = std::get_if<std::int64_t>(&value->value)) {
            const auto slots = count(*number);
            return {slots, slots, slots};
        }
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        if (const auto* numbers = std::get_if<std::vector<std::int64_t>>(&any->values)) {
            std::uint64_t largest = 0;
            std::uint64_t sum = 0;
            for (const auto number : *numbers) {
                const auto slots = count(number);
                largest = std::max(largest, slots);
                sum += slots;
            }
            return estimate_from_counts(largest, sum);
        }
    }
    return FieldIndex::estimate(match);
}

template <typename Bounds>
CardinalityEstimate NumberIndex::estimate_range(const Bounds& range) const {
    const auto sum = integers_.count(range) + large_.count(range) + reals_.count(range);
    return estimate_from_counts(has_multi_valued() ? 0 : sum, sum);
}

CardinalityEstimate NumberIndex::estimate(const model::Range& range) const {
    return estimate_range(range);
}
CardinalityEstimate NumberIndex::estimate(const model::ExactRange& range) const {
    return estimate_range(range);
}

bool NumberIndex::each_value(ValueSink& sink) const {
    return counted_ == Counted::kIntegers && each_in_order({}, sink);
}

bool NumberIndex::each_in_order(const ValueOrder& order, ValueSink& sink) const {
    const auto from = [&](const auto& numbers) {
        return numbers.from(order.from, order.descending);
    };
    if (counted_ == Counted::kIntegers) {
        merge_values<std::int64_t>(order.descending, sink, from(integers_), from(reals_));
    } else {
        merge_values<double>(order.descending, sink, from(integers_), from(large_), from(reals_));
    }
    return true;
}

std::size_t NumberIndex::bytes() const {
    return FieldIndex::bytes() + integers_.bytes() + large_.bytes() + reals_.bytes();
}

}  // namespace qdrantd::index
