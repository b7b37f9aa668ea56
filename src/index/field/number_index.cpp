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
void merge_values(bool descending, const ValueSink& sink, Cursors... cursors) {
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
            more = sink(*next, *lists.front());
            continue;
        }
        SlotUnionBuilder merged;
        for (const auto* list : lists)
            merged.add(*list);
        more = sink(*next, SlotList(merged.build()));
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

MatchBounds NumberIndex::find(const FieldClause& clause) const {
    const auto in_range = [this](const auto& range) {
        return find_range(range, integers_, large_, reals_);
    };
    if (const auto* range = std::get_if<model::Range>(&clause)) return in_range(*range);
    if (const auto* range = std::get_if<model::ExactRange>(&clause)) return in_range(*range);
    const auto list = ValueList<std::int64_t>::of(clause);
    if (!list) return find_other_types(clause);
    return find_listed(*list, [this](std::int64_t value) { return integers_.find(value); });
}

std::optional<std::uint64_t> NumberIndex::pairs_in(const FieldClause& clause) const {
    const auto count = [this](const auto& range) {
        return integers_.count(range) + large_.count(range) + reals_.count(range);
    };
    if (const auto* range = std::get_if<model::Range>(&clause)) return count(*range);
    if (const auto* range = std::get_if<model::ExactRange>(&clause)) return count(*range);
    return std::nullopt;
}

std::uint64_t NumberIndex::range_entries(const FieldClause& clause) const {
    return entries_to_read(pairs_in(clause).value_or(0));
}

CardinalityEstimate NumberIndex::estimate(const FieldClause& clause) const {
    if (const auto pairs = pairs_in(clause)) return estimate_range(*pairs);
    const auto list = ValueList<std::int64_t>::of(clause);
    if (!list || list->is_except) return FieldIndex::estimate(clause);
    return estimate_any(list->values, [this](std::int64_t value) { return integers_.find(value); });
}

bool NumberIndex::each_value(const ValueSink& sink) const {
    return counted_ == Counted::kIntegers && each_in_order({}, sink);
}

bool NumberIndex::each_in_order(const ValueOrder& order, const ValueSink& sink) const {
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
