// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/graph.hpp"

#include <qdrantd/base/assert.hpp>

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kMaxBlocks = std::size_t{Graph::kMaxSlots} >> Graph::kBlockShift;
constexpr std::uint32_t kUpperShift = 9;
constexpr std::uint32_t kUpperRows = 1U << kUpperShift;
// One node in m is above level 0, so m >= 2 keeps the number of upper lists below that of slots.
constexpr std::size_t kMaxUpperBlocks = std::size_t{Graph::kMaxSlots} >> kUpperShift;

// The state of a duplicate. The state of a node is its level plus one.
constexpr std::uint8_t kDuplicateState = 0x7f;

}  // namespace

Graph::Graph(std::uint32_t m) : m_(m) {
    QD_ASSERT(m >= 2);
    const std::size_t slots = kBlockSlots;
    duplicates_offset_ = vec::round_up(slots * 2 * m * sizeof(Edge), 64);
    upper_indexes_offset_ = duplicates_offset_ + slots * sizeof(Edge);
    states_offset_ = upper_indexes_offset_ + slots * sizeof(std::uint32_t);
    locks_offset_ = states_offset_ + slots;
    block_bytes_ = locks_offset_ + slots;
    // A single allocation keeps both tables in the arena's first region, which uses small pages.
    blocks_ = tables_.allocate_array<std::atomic<std::byte*>>(kMaxBlocks + kMaxUpperBlocks);
    upper_blocks_ = blocks_ + kMaxBlocks;
}

std::uint32_t Graph::allocate_upper(std::uint32_t rows) {
    const std::uint32_t first = upper_used_.fetch_add(rows, std::memory_order_relaxed);
    for (std::uint32_t index = first >> kUpperShift; index <= (first + rows - 1) >> kUpperShift;
         ++index)
        arena_.allocate_once(upper_blocks_[index], std::size_t{kUpperRows} * m_ * sizeof(Edge));
    return first;
}

Edge* Graph::upper_edges(Slot slot, std::uint32_t level) const {
    const std::uint32_t row = upper_index(slot) + level - 1;
    std::byte* base = upper_blocks_[row >> kUpperShift].load(std::memory_order_acquire);
    return reinterpret_cast<Edge*>(base) + std::size_t{row & (kUpperRows - 1)} * m_;
}

void Graph::make_block(Slot slot) {
    QD_ASSERT(slot < kMaxSlots);
    arena_.allocate_once(blocks_[slot >> kBlockShift], block_bytes_);
}

void Graph::raise_bound(Slot slot) {
    Slot bound = slot_bound_.load(std::memory_order_relaxed);
    while (bound <= slot &&
           !slot_bound_.compare_exchange_weak(bound, slot + 1, std::memory_order_acq_rel)) {
    }
}

void Graph::add(Slot slot, std::uint32_t level) {
    QD_ASSERT(level <= kMaxLevel);
    make_block(slot);
    QD_ASSERT(state(slot).load(std::memory_order_relaxed) == 0);
    if (level > 0) upper_index(slot) = allocate_upper(level);
    for (std::uint32_t l = 0; l <= level; ++l) {
        Edge* row = edges(slot, l);
        for (std::uint32_t i = 0; i < width(l); ++i)
            row[i].store(kNoSlot, std::memory_order_relaxed);
    }
    // A non-zero level shows that the lists exist. publish() sets bit 7 later.
    state(slot).store(static_cast<std::uint8_t>(level + 1), std::memory_order_release);
    raise_bound(slot);
}

void Graph::add_duplicate(Slot slot, Slot node) {
    make_block(slot);
    // Another thread may be about to add the node, so its block may not exist yet.
    make_block(node);
    QD_ASSERT(state(slot).load(std::memory_order_relaxed) == 0);
    raise_bound(slot);
    state(slot).store(kDuplicateState, std::memory_order_relaxed);
    {
        const NodeLock lock(*this, node);
        duplicate(slot).store(duplicate(node).load(std::memory_order_relaxed),
                              std::memory_order_relaxed);
        duplicate(node).store(slot + 1, std::memory_order_release);
    }
    duplicates_.fetch_add(1, std::memory_order_acq_rel);
    publish(slot);
}

bool Graph::is_duplicate(Slot slot) const {
    return (state(slot).load(std::memory_order_relaxed) & 0x7f) == kDuplicateState;
}

void Graph::publish(Slot slot) {
    state(slot).fetch_or(0x80, std::memory_order_release);
    size_.fetch_add(1, std::memory_order_acq_rel);
}

bool Graph::contains(Slot slot) const {
    if (slot >= kMaxSlots || block(slot) == nullptr) return false;
    return (state(slot).load(std::memory_order_acquire) & 0x80) != 0;
}

std::uint32_t Graph::level(Slot slot) const {
    return (state(slot).load(std::memory_order_relaxed) & 0x7fU) - 1;
}

std::uint32_t Graph::levels(Slot slot) const {
    if (slot >= kMaxSlots || block(slot) == nullptr) return 0;
    const std::uint32_t current = state(slot).load(std::memory_order_acquire);
    return (current & 0x80U) == 0 || (current & 0x7fU) == kDuplicateState ? 0 : current & 0x7fU;
}

EntryPoint Graph::entry() const {
    const std::uint64_t packed = entry_.load(std::memory_order_acquire);
    return {static_cast<Slot>(packed), static_cast<std::uint32_t>(packed >> 32)};
}

void Graph::set_entry(EntryPoint entry) {
    entry_.store(std::uint64_t{entry.level} << 32 | entry.slot, std::memory_order_release);
}

std::size_t Graph::bytes() const {
    const std::size_t node = (2 * m_ + 1) * sizeof(Edge) + sizeof(std::uint32_t) + 2;
    return size() * node +
           std::size_t{upper_used_.load(std::memory_order_relaxed)} * m_ * sizeof(Edge);
}

}  // namespace qdrantd::index::hnsw
