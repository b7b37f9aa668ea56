// SPDX-License-Identifier: Apache-2.0
// The storage of one HNSW graph. Each slot has a level, a lock byte, a neighbour list of 2m edges
// on level 0 and one of m edges on each higher level. A shorter list ends with kNoSlot. The data is
// addressed by slot and lives in blocks that never move. A slot whose vector equals that of a node
// is not a node itself but a duplicate in a linked list behind that node, so any number of equal
// vectors takes one position in neighbour lists and beams.
//
// Thread safety: readers may run at any time. The thread that adds a node writes its lists without
// a lock until the node is published (by a release store of an edge or of the entry point). After
// that, writers hold the node's NodeLock. A reader may see a list while it is being rewritten, as a
// mixture of old and new edges that are all valid.
// Ownership: all memory is in arenas that are freed with the graph.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/vector/page_arena.hpp>

#include "index/hnsw/byte_lock.hpp"

namespace qdrantd::index::hnsw {

using Edge = std::atomic<Slot>;

/// The node and level at which searches start.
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

    /// Prepares empty neighbour lists for a new node. Throws std::bad_alloc.
    /// REQUIRES: slot < kMaxSlots, and the slot has not been added before.
    void add(Slot slot, std::uint32_t level);
    [[nodiscard]] bool contains(Slot slot) const;
    /// REQUIRES: contains(slot).
    [[nodiscard]] std::uint32_t level(Slot slot) const;
    /// Marks a node whose neighbour lists are complete as present.
    void publish(Slot slot);
    /// Publishes `slot` as a duplicate of `node`, which has been added or is about to be. Throws
    /// std::bad_alloc.
    void add_duplicate(Slot slot, Slot node);
    /// The number of levels on which a slot has edges: 0 for a duplicate or an unpublished slot.
    [[nodiscard]] std::uint32_t levels(Slot slot) const;
    /// REQUIRES: contains(slot).
    [[nodiscard]] bool is_duplicate(Slot slot) const;
    [[nodiscard]] bool has_duplicates() const {
        return duplicates_.load(std::memory_order_acquire) > 0;
    }
    /// Iterates over the duplicates of a node, starting from the node. Returns kNoSlot at the end.
    [[nodiscard]] Slot next_duplicate(Slot slot) const {
        return duplicate(slot).load(std::memory_order_acquire) - 1;
    }

    /// Returns the `width(level)` edges of an added node.
    [[nodiscard]] Edge* edges(Slot slot, std::uint32_t level) const {
        return level == 0 ? base_edges(slot) : upper_edges(slot, level);
    }
    [[nodiscard]] Edge* base_edges(Slot slot) const {
        return reinterpret_cast<Edge*>(block(slot)) + std::size_t{offset(slot)} * 2 * m_;
    }
    [[nodiscard]] EntryPoint entry() const;
    void set_entry(EntryPoint entry);
    /// The number of published nodes and duplicates.
    [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_acquire); }
    /// One more than the largest slot added. Edges that are read later may exceed this value.
    [[nodiscard]] Slot slot_bound() const { return slot_bound_.load(std::memory_order_acquire); }
    [[nodiscard]] std::size_t bytes() const;
    /// The memory of the nodes and their edges.
    [[nodiscard]] vec::PageArena& arena() { return arena_; }

  private:
    friend class NodeLock;

    static std::uint32_t offset(Slot slot) { return slot & (kBlockSlots - 1); }
    [[nodiscard]] std::byte* block(Slot slot) const {
        return blocks_[slot >> kBlockShift].load(std::memory_order_acquire);
    }
    [[nodiscard]] std::atomic<std::uint8_t>& state(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) +
                                                            states_offset_)[offset(slot)];
    }
    [[nodiscard]] std::atomic<std::uint8_t>& lock_byte(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) +
                                                            locks_offset_)[offset(slot)];
    }
    /// Holds the slot of the next duplicate plus one.
    [[nodiscard]] Edge& duplicate(Slot slot) const {
        return reinterpret_cast<Edge*>(block(slot) + duplicates_offset_)[offset(slot)];
    }
    void make_block(Slot slot);
    void raise_bound(Slot slot);
    [[nodiscard]] std::uint32_t& upper_index(Slot slot) const {
        return reinterpret_cast<std::uint32_t*>(block(slot) + upper_indexes_offset_)[offset(slot)];
    }
    [[nodiscard]] Edge* upper_edges(Slot slot, std::uint32_t level) const;
    std::uint32_t allocate_upper(std::uint32_t rows);

    // These members are constant after construction.
    const std::uint32_t m_;
    std::size_t duplicates_offset_ = 0;
    std::size_t upper_indexes_offset_ = 0;
    std::size_t states_offset_ = 0;
    std::size_t locks_offset_ = 0;
    std::size_t block_bytes_ = 0;
    // These members synchronize themselves.
    // Holds blocks_ and upper_blocks_, which are large but only touched where used.
    vec::PageArena tables_;
    vec::PageArena arena_;
    std::atomic<std::byte*>* blocks_ = nullptr;
    std::atomic<std::byte*>* upper_blocks_ = nullptr;
    std::atomic<std::uint64_t> entry_{kNoSlot};
    std::atomic<std::size_t> size_{0};
    std::atomic<std::size_t> duplicates_{0};
    std::atomic<Slot> slot_bound_{0};
    std::atomic<std::uint32_t> upper_used_{0};
};

/// Holds the lock of one node. A thread never holds two at once.
class NodeLock : ByteLock {
  public:
    NodeLock(const Graph& graph, Slot slot) : ByteLock(graph.lock_byte(slot)) {}
};

}  // namespace qdrantd::index::hnsw
