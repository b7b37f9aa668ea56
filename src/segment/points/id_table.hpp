// SPDX-License-Identifier: Apache-2.0
// A hash table from point id to slot. It uses open addressing over 4-byte slot numbers, and the ids
// stay in the slot columns.
//
// Thread safety: not thread-safe; IdTracker holds the lock.
// Ownership: borrows the columns.
// Invariants: at most two thirds of the cells are in use.
#pragma once

#include <span>
#include <vector>

#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

class IdTable {
  public:
    explicit IdTable(const SlotColumns& columns) : columns_(columns) {}

    /// Returns kNoSlot for an unknown id.
    [[nodiscard]] Slot find(const model::PointId& id) const;
    /// Reserves capacity for `more` additional ids.
    void reserve(std::size_t more);
    /// Inserts the id of `slot`, or points an existing id at `slot`.
    void put(Slot slot);
    /// Inserts ids that are not in the table. REQUIRES: reserve() has been called for them.
    void put_new(std::span<const Slot> slots);
    void erase(const model::PointId& id);
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::size_t bytes() const { return cells_.capacity() * sizeof(Slot); }

  private:
    static constexpr Slot kEmpty = kNoSlot;
    static constexpr Slot kErased = kNoSlot - 1;
    /// The number of prefetches that put_new() keeps in flight.
    static constexpr std::size_t kPrefetchedCells = 16;

    [[nodiscard]] std::size_t home_bucket(const model::PointId& id) const;
    void rebuild(std::size_t wanted);

    const SlotColumns& columns_;
    std::vector<Slot> cells_;  // the size is zero or a power of two
    std::size_t size_ = 0;
    std::size_t used_ = 0;  // includes erased cells
};

}  // namespace qdrantd::segment
