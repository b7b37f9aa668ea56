// SPDX-License-Identifier: Apache-2.0
// Maps point ids to slots and iterates over slots in id order, for readers of any view. The writer
// calls change() once per publication. An id maps to its latest slot, from which
// SlotColumns::previous leads to the slot that an older view sees. A deleted id stays until no view
// can see it.
//
// Thread safety: all methods are thread-safe. Readers hold a shared lock for microseconds.
// Ownership: borrows the columns.
#pragma once

#include <optional>
#include <shared_mutex>
#include <span>
#include <vector>

#include "segment/points/id_order.hpp"
#include "segment/points/id_table.hpp"
#include "segment/points/read_view.hpp"

namespace qdrantd::segment {

class IdTracker {
  public:
    explicit IdTracker(const SlotColumns& columns)
        : columns_(columns), table_(columns), order_(columns) {}

    /// Adds the points of `slots`, which are in id order. REQUIRES: no point is tracked yet.
    void load(std::span<const Slot> slots);
    /// Adds the points of `added`, and removes each point whose latest slot is in `dropped`.
    void change(std::span<const Slot> added, std::span<const Slot> dropped);
    /// The point's latest slot, even if tombstoned, or kNoSlot if the id is not tracked.
    [[nodiscard]] Slot latest(const model::PointId& id) const;
    /// The point's slot in `view`, or kNoSlot if the view does not see the point.
    [[nodiscard]] Slot slot_at(const model::PointId& id, const ReadView& view) const;
    /// Appends the slots of the next `max` ids that `view` sees, starting at `from` or at the first
    /// id, and sets `from` to the last id examined. Returns false at the end.
    bool next_slots(const ReadView& view, std::optional<model::PointId>& from, bool exclusive,
                    std::size_t max, std::vector<Slot>& out) const;
    [[nodiscard]] std::size_t bytes() const;

  private:
    [[nodiscard]] Slot resolve(Slot latest, const ReadView& view) const;

    const SlotColumns& columns_;
    mutable std::shared_mutex mutex_;
    IdTable table_;
    IdOrder order_;
};

}  // namespace qdrantd::segment
