// SPDX-License-Identifier: Apache-2.0
// The slots of a segment in point id order, for scrolling. It stores sorted blocks of slots, and
// the ids stay in the slot columns. An insertion shifts at most one block, and ids that arrive in
// order fill each block completely.
//
// Thread safety: not thread-safe; IdTracker holds the lock.
// Ownership: borrows the columns.
// Invariants: one slot per id, and no block is empty.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

class IdOrder {
  public:
    explicit IdOrder(const SlotColumns& columns) : columns_(columns) {}

    /// Inserts the id of `slot`, or points an existing id at `slot`.
    void put(Slot slot);
    /// Appends `slots`, which are in id order. REQUIRES: their ids are larger than all others.
    void append(std::span<const Slot> slots);
    void erase(const model::PointId& id);
    /// Appends up to `max` slots to `out` in id order, starting at `from` or, if `exclusive`, after
    /// it.
    void collect(const std::optional<model::PointId>& from, bool exclusive, std::size_t max,
                 std::vector<Slot>& out) const;
    [[nodiscard]] std::size_t bytes() const;

  private:
    static constexpr std::size_t kBlockMax = 512;

    using Block = std::vector<Slot>;
    /// The block that contains `id` or would receive it. REQUIRES: at least one block exists.
    [[nodiscard]] std::size_t block_of(const model::PointId& id) const;
    [[nodiscard]] std::size_t position_in(const Block& block, const model::PointId& id) const;

    const SlotColumns& columns_;
    std::vector<Block> blocks_;
};

}  // namespace qdrantd::segment
