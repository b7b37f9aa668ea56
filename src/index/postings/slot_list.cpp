// SPDX-License-Identifier: Apache-2.0
#include "index/postings/slot_list.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace qdrantd::index {

namespace {

constexpr std::size_t kArraySizeMax = 64;
constexpr std::uint32_t kMeasureAfter = 256;
constexpr std::size_t kRadixFrom = 4096;  // Below this size, std::sort is as fast.

/// An LSD radix sort with three digits of 11 bits.
void radix_sort(std::vector<Slot>& slots) {
    constexpr unsigned kBits = 11;
    constexpr std::uint32_t kMask = (1U << kBits) - 1;
    std::vector<Slot> other(slots.size());
    for (unsigned shift = 0; shift < 32; shift += kBits) {
        std::array<std::size_t, kMask + 1> start{};
        for (const auto slot : slots)
            ++start[(slot >> shift) & kMask];
        std::size_t sum = 0;
        for (auto& offset : start)
            sum += std::exchange(offset, sum);
        for (const auto slot : slots)
            other[start[(slot >> shift) & kMask]++] = slot;
        slots.swap(other);
    }
}

}  // namespace

SlotList::SlotList(Roaring slots)
    : size_(static_cast<std::uint32_t>(slots.cardinality())), many_(std::make_unique<Many>()) {
    many_->set = std::move(slots);
}

void SlotList::add(Slot slot) {
    if (size_ == 0 && !many_) {
        only_ = slot;
        size_ = 1;
        return;
    }
    if (!many_) {
        if (only_ == slot) return;
        many_ = std::make_unique<Many>();
        many_->few = {std::min(only_, slot), std::max(only_, slot)};
        size_ = 2;
        return;
    }
    if (many_->set) {
        if (!many_->set->addChecked(slot)) return;
        ++size_;
        many_->changed();
        return;
    }
    auto& few = many_->few;
    const auto at = std::lower_bound(few.begin(), few.end(), slot);
    if (at != few.end() && *at == slot) return;
    few.insert(at, slot);
    ++size_;
    if (few.size() > kArraySizeMax) {
        many_->set.emplace(few.size(), few.data());
        few = std::vector<Slot>();
        many_->set_bytes = many_->set->getSizeInBytes(false);
    }
}

void SlotList::remove(Slot slot) {
    if (size_ == 0) return;
    if (!many_) {
        if (only_ == slot) size_ = 0;
        return;
    }
    if (many_->set) {
        if (!many_->set->removeChecked(slot)) return;
        --size_;
        many_->changed();
    } else {
        auto& few = many_->few;
        const auto at = std::lower_bound(few.begin(), few.end(), slot);
        if (at == few.end() || *at != slot) return;
        few.erase(at);
        --size_;
    }
    if (size_ == 0) many_.reset();
}

Roaring SlotList::to_bitmap() const {
    SlotUnionBuilder builder;
    builder.add(*this);
    return builder.build();
}

void SlotList::append_to(std::vector<Slot>& slots) const {
    if (size_ == 0) return;
    if (!many_) {
        slots.push_back(only_);
    } else if (many_->set) {
        slots.insert(slots.end(), many_->set->begin(), many_->set->end());
    } else {
        slots.insert(slots.end(), many_->few.begin(), many_->few.end());
    }
}

std::uint64_t SlotList::count_in(const Roaring& set) const {
    if (size_ == 0) return 0;
    if (!many_) return set.contains(only_) ? 1 : 0;
    if (many_->set) return many_->set->and_cardinality(set);
    return static_cast<std::uint64_t>(std::count_if(many_->few.begin(), many_->few.end(),
                                                    [&](Slot slot) { return set.contains(slot); }));
}

std::uint64_t SlotList::count_below(Slot end) const {
    if (size_ == 0 || end == 0) return 0;
    if (!many_) return only_ < end ? 1 : 0;
    if (many_->set) return many_->set->rank(end - 1);
    return static_cast<std::uint64_t>(std::lower_bound(many_->few.begin(), many_->few.end(), end) -
                                      many_->few.begin());
}

void SlotList::Many::changed() {
    if (++changes < kMeasureAfter) return;
    changes = 0;
    set_bytes = set->getSizeInBytes(false);
}

void SlotUnionBuilder::add(const SlotList& list) {
    if (list.size_ == 0) return;
    if (!list.many_) {
        loose_.push_back(list.only_);
    } else if (list.many_->set) {
        sets_.push_back(&*list.many_->set);
    } else {
        loose_.insert(loose_.end(), list.many_->few.begin(), list.many_->few.end());
    }
}

Roaring SlotUnionBuilder::build() {
    if (loose_.empty() && sets_.size() == 1) return *sets_.front();
    if (loose_.size() >= kRadixFrom) {
        radix_sort(loose_);
    } else {
        std::sort(loose_.begin(), loose_.end());
    }
    Roaring all(loose_.size(), loose_.data());
    if (sets_.empty()) return all;
    sets_.push_back(&all);
    return Roaring::fastunion(sets_.size(), sets_.data());
}

}  // namespace qdrantd::index
