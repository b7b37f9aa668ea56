// SPDX-License-Identifier: Apache-2.0
// The memory of one HNSW graph: for every slot its level, its links on level 0 (a fixed row of 2m,
// ended by kNoSlot when shorter) and on the levels above (rows of m), and a lock byte. Addressed by
// slot, in blocks that never move. A slot whose vector equals that of a node is no node itself: it
// is a twin, one of a list behind that node, so that crowds of equal vectors take one place in
// links and beams.
//
// Thread safety: any number of readers at any time. A slot's own rows are written by the thread
// that adds it until it is published (a link to it, or entry, stored with release order); after
// that, under its NodeLock. Readers may see a row while it is rewritten: a mixture of old and new
// links, each of them valid. Ownership: one arena, freed with the graph.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/vector/page_arena.hpp>

#include "index/hnsw/byte_lock.hpp"

namespace qdrantd::index::hnsw {

using Edge = std::atomic<Slot>;

/// Where searches start, and on which level.
struct EntryPoint {
    Slot slot = kNoSlot;
    std::uint32_t level = 0;
};

class Graph {
  public:
    static constexpr std::uint32_t kBlockShift = 10;
    static constexpr std::uint32_t kBlockSlots = 1U << kBlockShift;
    static constexpr Slot kMaxSlots = 1U << 31;
    static constexpr std::uint32_t kMaxLevel = 15;

    explicit Graph(std::uint32_t m);
    Graph(const Graph&) = delete;
    Graph& operator=(const Graph&) = delete;

    [[nodiscard]] std::uint32_t m() const { return m_; }
    [[nodiscard]] std::uint32_t width(std::uint32_t level) const {
        return level == 0 ? 2 * m_ : m_;
    }

    /// Prepares empty rows for a new node. REQUIRES: slot < kMaxSlots, not added before. Throws
    /// std::bad_alloc.
    void add(Slot slot, std::uint32_t level);
    [[nodiscard]] bool contains(Slot slot) const;
    /// REQUIRES: contains(slot).
    [[nodiscard]] std::uint32_t level(Slot slot) const;
    /// Marks a node whose rows are complete as present.
    void publish(Slot slot);
    /// Makes `slot` present as a twin of `node`, which was added or is about to be. Throws
    /// std::bad_alloc.
    void add_duplicate(Slot slot, Slot node);
    /// On how many levels a published slot has links: none where it is a twin, or not contained.
    [[nodiscard]] std::uint32_t levels(Slot slot) const;
    /// REQUIRES: contains(slot).
    [[nodiscard]] bool is_duplicate(Slot slot) const;
    [[nodiscard]] bool has_duplicates() const { return duplicates_.load(std::memory_order_acquire) > 0; }
    /// The next twin in the list of a node, from the node on; kNoSlot at the end.
    [[nodiscard]] Slot next_duplicate(Slot slot) const {
        return duplicate(slot).load(std::memory_order_acquire) - 1;
    }

    /// The links of an added node; `width(level)` long.
    [[nodiscard]] Edge* edges(Slot slot, std::uint32_t level) const {
        return level == 0 ? base_edges(slot) : upper_edges(slot, level);
    }
    [[nodiscard]] Edge* base_edges(Slot slot) const {
        return reinterpret_cast<Edge*>(block(slot)) + std::size_t{offset(slot)} * 2 * m_;
    }
    [[nodiscard]] EntryPoint entry() const;
    void set_entry(EntryPoint entry);
    /// Number of published nodes and twins.
    [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_acquire); }
    /// One more than the largest slot added; links read afterwards may exceed an older value.
    [[nodiscard]] Slot slot_bound() const { return slot_bound_.load(std::memory_order_acquire); }
    [[nodiscard]] std::size_t bytes() const;

  private:
    friend class NodeLock;

    static std::uint32_t offset(Slot slot) { return slot & (kBlockSlots - 1); }
    [[nodiscard]] std::byte* block(Slot slot) const {
        return blocks_[slot >> kBlockShift].load(std::memory_order_acquire);
    }
    [[nodiscard]] std::atomic<std::uint8_t>& state(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) + states_offset_)[offset(slot)];
    }
    [[nodiscard]] std::atomic<std::uint8_t>& lock_byte(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) + locks_offset_)[offset(slot)];
    }
    /// The next twin, plus one.
    [[nodiscard]] Edge& duplicate(Slot slot) const {
        return reinterpret_cast<Edge*>(block(slot) + duplicates_offset_)[offset(slot)];
    }
    void make_block(Slot slot);
    void raise_bound(Slot slot);
    [[nodiscard]] std::uint32_t& upper_index(Slot slot) const {
        return reinterpret_cast<std::uint32_t*>(block(slot) + upper_indexes_offset_)[offset(slot)];
    }
    [[nodiscard]] Edge* upper_edges(Slot slot, std::uint32_t level) const;
    static std::byte* allocate(vec::PageArena& arena, std::size_t size);
    std::uint32_t allocate_upper(std::uint32_t rows);

    // Constant.
    const std::uint32_t m_;
    std::size_t duplicates_offset_ = 0;
    std::size_t upper_indexes_offset_ = 0;
    std::size_t states_offset_ = 0;
    std::size_t locks_offset_ = 0;
    std::size_t block_bytes_ = 0;
    // Self-synchronized.
    vec::PageArena tables_;  // of blocks_ and upper_blocks_: large, and touched where used only
    vec::PageArena arena_;
    std::atomic<std::byte*>* blocks_ = nullptr;
    std::atomic<std::byte*>* upper_blocks_ = nullptr;
    std::atomic<std::uint64_t> entry_{kNoSlot};
    std::atomic<std::size_t> size_{0};
    std::atomic<std::size_t> duplicates_{0};
    std::atomic<Slot> slot_bound_{0};
    std::atomic<std::uint32_t> upper_used_{0};
    std::mutex grow_mutex_;  // guards the growth of blocks_ and upper_blocks_
};

/// Holds the lock byte of one node. Two are never held at once by a thread.
class NodeLock : ByteLock {
  public:
    NodeLock(const Graph& graph, Slot slot) : ByteLock(graph.lock_byte(slot)) {}
};

}  // namespace qdrantd::index::hnsw
