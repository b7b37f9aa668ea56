// SPDX-License-Identifier: Apache-2.0
// Numbers the inner vectors of multivectors, so that they can be graph nodes and be quantized. The
// numbers ascend with the slots and depend only on the records, so they are the same after a
// restart and a saved graph stays valid. Call number() for published slots in the background; the
// other methods apply to numbered slots only.
//
// Thread safety: all methods are thread-safe; calls of number() are serialized.
// Ownership: borrows the records.
// Errors: throws std::bad_alloc.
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
    /// Returns the contiguous encoded inner vectors of a slot, or an empty span.
    using RowsOf = std::function<std::span<const std::byte>(Slot)>;
    struct Range {
        Slot first = 0;
        std::size_t count = 0;
    };

    InnerVectors(const vec::VectorCodec& codec, RowsOf rows_of);

    /// Numbers further slots below `end` until `wanted` inner vectors have a number.
    void number(Slot end, std::uint64_t wanted);
    /// The number of slots below `end` that number() still has to process.
    [[nodiscard]] Slot left(Slot end) const;

    /// The inner vectors by number.
    [[nodiscard]] const vec::VectorStorage& vectors() const { return storage_; }
    [[nodiscard]] Slot count() const { return count_.load(std::memory_order_acquire); }
    /// The slot that owns an inner vector. REQUIRES: row < count().
    [[nodiscard]] Slot slot_of(Slot row) const noexcept { return slots_[row]; }
    /// REQUIRES: the slot is numbered, as all slots below a result of complete_below() are.
    [[nodiscard]] Range of(Slot slot) const noexcept {
        return {starts_[slot], starts_[slot + 1] - starts_[slot]};
    }
    /// Returns a slot such that all lower slots have only inner vectors below `row`.
    [[nodiscard]] Slot complete_below(Slot row) const noexcept;
    [[nodiscard]] std::size_t bytes() const;

  private:
    const RowsOf rows_of_;
    const std::size_t encoded_bytes_;
    vec::VectorStorage storage_;
    ChunkedColumn<Slot> slots_;   // by inner vector
    ChunkedColumn<Slot> starts_;  // the first number of each slot, plus one entry for the end
    std::atomic<Slot> count_{0};
    std::atomic<Slot> numbered_{0};  // counts slots
    std::atomic<bool> is_full_{false};
    std::mutex numbering_;
};

}  // namespace qdrantd::segment
