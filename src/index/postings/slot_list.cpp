// SPDX-License-Identifier: Apache-2.0
#include "index/postings/slot_list.hpp"

#include <algorithm>
#include <utility>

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

SlotUnionBuilder::SlotUnionBuilder(std::uint64_t count, Slot last) {
    if (are_dense(count, last)) bits_.resize(last / 64 + 1);
}

void SlotUnionBuilder::add_many(const SlotList::Many& many) {
    if (many.set) return sets_.push_back(&*many.set);
    for (const auto slot : many.few)
        add_slot(slot);
}

Roaring SlotUnionBuilder::build() {
    if (bits_.empty() && loose_.empty() && sets_.size() == 1) return *sets_.front();
    auto all = bitmap_of_bits(bits_);
    if (!loose_.empty()) all |= bitmap_of_slots(std::move(loose_));
    if (sets_.empty()) return all;
    sets_.push_back(&all);
    return Roaring::fastunion(sets_.size(), sets_.data());
}

}  // namespace qdrantd::index
