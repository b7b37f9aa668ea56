// SPDX-License-Identifier: Apache-2.0
// A set of slots that takes 16 bytes for one slot, a sorted array for a few, and a Roaring bitmap
// beyond that. Most values of a payload field belong to a handful of points.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/index/slot_bits.hpp>

namespace qdrantd::index {

class SlotList {
  public:
    SlotList() = default;
    explicit SlotList(Roaring slots);

    [[nodiscard]] std::uint32_t size() const { return size_; }
    void add(Slot slot);
    void remove(Slot slot);
    [[nodiscard]] Roaring to_bitmap() const;
    void append_to(std::vector<Slot>& slots) const;
    [[nodiscard]] std::uint64_t count_in(const Roaring& set) const;
    [[nodiscard]] std::uint64_t count_below(Slot end) const;
    /// The approximate heap memory, in constant time.
    [[nodiscard]] std::size_t heap_bytes() const {
        return many_ ? sizeof(Many) + many_->few.capacity() * sizeof(Slot) + many_->set_bytes : 0;
    }

  private:
    friend class SlotUnionBuilder;

    struct Many {
        std::vector<Slot> few;  // Sorted. Used until `set` exists.
        std::optional<Roaring> set;
        std::size_t set_bytes = 0;  // The size of `set` when it was last measured.
        std::uint32_t changes = 0;  // Changes since that measurement.
        void changed();
    };

    std::uint32_t size_ = 0;
    Slot only_ = kNoSlot;  // The slot, if size_ is 1 and many_ is null.
    std::unique_ptr<Many> many_;
};

/// Builds the union of many slot lists as a bitmap. Borrows the lists until build().
class SlotUnionBuilder {
  public:
    SlotUnionBuilder() = default;
    /// Prepares for about `count` slots up to `last`. Both are only hints.
    SlotUnionBuilder(std::uint64_t count, Slot last);

    void add(const SlotList& list) {
        if (list.many_) return add_many(*list.many_);
        if (list.size_ != 0) add_slot(list.only_);
    }
    /// Call once.
    [[nodiscard]] Roaring build();

  private:
    void add_slot(Slot slot) {
        if (slot / 64 >= bits_.size()) return loose_.push_back(slot);
        bits_[slot / 64] |= std::uint64_t{1} << (slot % 64);
    }
    void add_many(const SlotList::Many& many);

    SlotBits bits_;  // Empty unless the slots are expected to be dense.
    std::vector<Slot> loose_;
    std::vector<const Roaring*> sets_;
};

}  // namespace qdrantd::index
