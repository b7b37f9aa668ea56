// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/inner_vectors.hpp"

#include <new>
#include <utility>

namespace qdrantd::segment {
namespace {

/// The maximum number of nodes in a graph.
constexpr std::uint64_t kInnerRowsMax = std::uint64_t{1} << 31;

}  // namespace

InnerVectors::InnerVectors(const vec::VectorCodec& codec, RowsOf rows_of)
    : rows_of_(std::move(rows_of)), encoded_bytes_(codec.encoded_bytes()), storage_(codec) {
    starts_.reserve(0);
}

void InnerVectors::number(Slot end, std::uint64_t wanted) {
    const std::lock_guard lock(numbering_);
    auto slot = numbered_.load(std::memory_order_relaxed);
    auto count = count_.load(std::memory_order_relaxed);
    for (; slot < end && count < wanted && !is_full_; ++slot) {
        const auto rows = rows_of_(slot);
        if (count + rows.size() / encoded_bytes_ > kInnerRowsMax) {
            is_full_ = true;
            return;
        }
        for (std::size_t at = 0; at < rows.size(); at += encoded_bytes_, ++count) {
            if (!storage_.reserve(count).ok()) throw std::bad_alloc();
            slots_.reserve(count);
            storage_.place(count, rows.data() + at);
            slots_[count] = slot;
        }
        starts_.reserve(slot + 1);
        starts_[slot + 1] = count;
        count_.store(count, std::memory_order_release);
        numbered_.store(slot + 1, std::memory_order_release);
    }
}

Slot InnerVectors::left(Slot end) const {
    const auto numbered = numbered_.load(std::memory_order_acquire);
    return is_full_ || end < numbered ? 0 : end - numbered;
}

Slot InnerVectors::complete_below(Slot row) const noexcept {
    const auto numbered = numbered_.load(std::memory_order_acquire);
    return row < starts_[numbered] ? slots_[row] : numbered;
}

std::size_t InnerVectors::bytes() const {
    return count() * (sizeof(Slot) + sizeof(const std::byte*)) +
           numbered_.load(std::memory_order_relaxed) * sizeof(Slot);
}

}  // namespace qdrantd::segment
