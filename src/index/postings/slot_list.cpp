// SPDX-License-Identifier: Apache-2.0
#include "index/postings/slot_list.hpp"

#include <algorithm>
#include <utility>

#include <qdrantd/index/slot_bits.hpp>

namespace qdrantd::index {

namespace {

constexpr std::size_t kArraySizeMax = 64;
constexpr std::uint32_t kMeasureAfter = 256;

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

void SlotUnionBuilder::add_many(const SlotList::Many& many) {
    if (many.set) {
        sets_.push_back(&*many.set);
    } else {
        loose_.insert(loose_.end(), many.few.begin(), many.few.end());
    }
}

Roaring SlotUnionBuilder::build() {
    if (loose_.empty() && sets_.size() == 1) return *sets_.front();
    auto all = bitmap_of_slots(std::move(loose_));
    if (sets_.empty()) return all;
    sets_.push_back(&all);
    return Roaring::fastunion(sets_.size(), sets_.data());
}

}  // namespace qdrantd::index
