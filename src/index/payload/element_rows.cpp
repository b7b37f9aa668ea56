// SPDX-License-Identifier: Apache-2.0
#include "index/payload/element_rows.hpp"

#include <algorithm>

namespace qdrantd::index {

ElementRows::Range ElementRows::place(Slot slot, std::uint32_t count) {
    const auto before = of(slot);
    if (before.count == count) return before;
    if (slot >= ranges_.size()) ranges_.resize(slot + std::size_t{1});
    if (before.count > 0) {
        std::fill_n(slots_.begin() + before.first, before.count, kNoSlot);
        for (std::uint32_t i = 0; i < before.count; ++i)
            all_.remove(before.first + i);
        free_[before.count].push_back(before.first);
    }
    Range range{0, count};
    if (count > 0) {
        auto& reusable = free_[count];
        if (reusable.empty() && slots_.size() + count >= kNoSlot) {
            complete_ = false;
            range = {};
        } else if (reusable.empty()) {
            range.first = static_cast<Row>(slots_.size());
            slots_.resize(slots_.size() + count);
        } else {
            range.first = reusable.back();
            reusable.pop_back();
        }
        if (reusable.empty()) free_.erase(count);
        std::fill_n(slots_.begin() + range.first, range.count, slot);
        all_.addRange(range.first, std::uint64_t{range.first} + range.count);
    }
    ranges_[slot] = range;
    return range;
}

Roaring ElementRows::slots_of(const Roaring& rows) const {
    std::vector<Slot> slots;
    for (const auto row : rows) {
        // The rows of one slot are consecutive.
        if (slots.empty() || slots.back() != slots_[row]) slots.push_back(slots_[row]);
    }
    return {slots.size(), slots.data()};
}

MatchBounds ElementRows::slots_of(const MatchBounds& rows) const {
    if (rows.is_open()) return MatchBounds::open(slots_of(rows.certain()));
    if (rows.is_exact()) return MatchBounds::exactly(slots_of(rows.certain()));
    return MatchBounds::between(slots_of(rows.certain()), slots_of(rows.possible()));
}

Roaring ElementRows::rows_of(const Roaring& slots) const {
    Roaring rows;
    for (const auto slot : slots) {
        const auto range = of(slot);
        rows.addRange(range.first, std::uint64_t{range.first} + range.count);
    }
    return rows;
}

std::size_t ElementRows::bytes() const {
    return ranges_.capacity() * sizeof(Range) + slots_.capacity() * sizeof(Slot) +
           all_.getSizeInBytes(false);
}

}  // namespace qdrantd::index
