// SPDX-License-Identifier: Apache-2.0
// Numbers for the rows within multivectors, by which a graph and codes name them. They ascend with
// the slots and follow from the records alone, so they are the same whenever they are given out,
// and a saved graph finds its rows again. How to use: number() slots that were published, in the
// background; then ask for what has numbers. Thread safety: all methods; number() does its work one
// call at a time. Ownership: borrows the records. Errors: throws std::bad_alloc.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <span>

#include <qdrantd/vector/vector_storage.hpp>

#include "segment/points/chunked_column.hpp"

namespace qdrantd::segment {

class InnerVectors {
  public:
    /// The rows of a slot, one after the other; empty where it has none.
    using RowsOf = std::function<std::span<const std::byte>(Slot)>;
    struct Range {
        Slot first = 0;
        std::size_t count = 0;
    };

    InnerVectors(const vec::VectorCodec& codec, RowsOf rows_of);

    /// Numbers the rows of further slots below `end`, until there are `wanted` rows.
    void number(Slot end, std::uint64_t wanted);
    /// Slots below `end` that number() would still deal with.
    [[nodiscard]] Slot left(Slot end) const;

    /// By their numbers.
    [[nodiscard]] const vec::VectorStorage& rows() const { return rows_; }
    [[nodiscard]] Slot count() const { return count_.load(std::memory_order_acquire); }
    /// Whose row it is. REQUIRES: row < count().
    [[nodiscard]] Slot slot_of(Slot row) const noexcept { return slots_[row]; }
    /// REQUIRES: the slot's rows have numbers, as those of all slots below one of complete_below().
    [[nodiscard]] Range of(Slot slot) const noexcept {
        return {starts_[slot], starts_[slot + 1] - starts_[slot]};
    }
    /// All slots below it have only rows below `row`.
    [[nodiscard]] Slot complete_below(Slot row) const noexcept;
    /// Memory it takes.
    [[nodiscard]] std::size_t bytes() const;

  private:
    const RowsOf rows_of_;
    const std::size_t encoded_bytes_;
    vec::VectorStorage rows_;
    ChunkedColumn<Slot> slots_;   // of the rows
    ChunkedColumn<Slot> starts_;  // first rows of the slots, and of the next one to come
    std::atomic<Slot> count_{0};
    std::atomic<Slot> numbered_{0};  // slots
    std::atomic<bool> is_full_{false};
    std::mutex numbering_;
};

}  // namespace qdrantd::segment
