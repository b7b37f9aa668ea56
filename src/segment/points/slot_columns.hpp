// SPDX-License-Identifier: Apache-2.0
// The per-slot data of a segment other than vectors and payloads.
//
// Thread safety: one writer, and readers of published slots. `tombstoned` and `version` change
// concurrently and must be read with load().
// Invariants: a slot's id and predecessor never change after publication, and `tombstoned` changes
// only once, from 0 to a sequence number.
#pragma once

#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/point_id.hpp>

#include "segment/points/chunked_column.hpp"

namespace qdrantd::segment {

struct SlotColumns {
    ChunkedColumn<model::PointId> id;
    /// The sequence number of the last mutation that wrote the point.
    ChunkedColumn<std::uint64_t> version;
    /// The sequence number of the mutation that replaced or deleted the point, or 0 if it is live.
    ChunkedColumn<std::uint64_t> tombstoned;
    /// The point's previous slot, or kNoSlot. Readers with an older view follow this chain.
    ChunkedColumn<Slot> previous;

    void reserve(Slot slot) {
        id.reserve(slot);
        version.reserve(slot);
        tombstoned.reserve(slot);
        previous.reserve(slot);
    }
    /// Whether a view at `oldest` or later can see the slot.
    [[nodiscard]] bool is_reachable(Slot slot, OpSeq oldest) const noexcept {
        const auto end = tombstoned.load(slot);
        return end == 0 || end > oldest.value;
    }
    /// The slots below `end` that are not tombstoned.
    [[nodiscard]] std::vector<Slot> live_slots(Slot end) const {
        std::vector<Slot> slots;
        for (Slot slot = 0; slot < end; ++slot) {
            if (tombstoned.load(slot) == 0) slots.push_back(slot);
        }
        return slots;
    }
    static constexpr std::size_t kBytesPerSlot =
        sizeof(model::PointId) + 2 * sizeof(std::uint64_t) + sizeof(Slot);
};

/// Returns the `slot` member of each entry.
template <typename Entry>
std::vector<Slot> slots_of(const std::vector<Entry>& entries) {
    std::vector<Slot> slots;
    slots.reserve(entries.size());
    for (const auto& entry : entries)
        slots.push_back(entry.slot);
    return slots;
}

}  // namespace qdrantd::segment
