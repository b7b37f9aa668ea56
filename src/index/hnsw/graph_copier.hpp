// SPDX-License-Identifier: Apache-2.0
// Copies a graph under a renumbering of its slots that omits the deleted ones. A node that loses a
// neighbour selects its edges again, from its remaining neighbours and from those of the deleted
// ones (FreshDiskANN, Singh et al., 2021, algorithm 4). Reverse edges then fill the free places, as
// in a bulk build. A deleted node with a live duplicate lives on under the slot of that duplicate.
// How to use: call add_node() for all source slots, then copy_edges() for all, and then
// add_reverse_edges() for all target slots.
// Thread safety: each of the three steps may run concurrently for different slots. The source graph
// may grow meanwhile.
// Ownership: borrows the constructor's arguments. Errors: throws std::bad_alloc.
#pragma once

#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "index/hnsw/graph.hpp"
#include "index/hnsw/search_context.hpp"

namespace qdrantd::index::hnsw {

class GraphCopier {
  public:
    /// NodeInserter::select_neighbours_among() for the target.
    using Select = std::function<std::span<const Slot>(Slot, std::span<const Slot>, std::size_t)>;

    /// `new_slots` maps source slots to target slots or kNoSlot. add_node() changes it.
    GraphCopier(const Graph& source, Graph& target, std::span<Slot> new_slots)
        : source_(source), target_(target), new_slots_(new_slots) {}

    void add_node(Slot old);
    /// Handles the source slots from `begin` up to `end`.
    void copy_edges(Slot begin, Slot end, VisitedSet& visited, const Select& select) const;
    void add_reverse_edges(Slot slot) const;

  private:
    /// The surroundings of a node on one level.
    struct Surroundings {
        std::vector<Slot> live;     // Target slots.
        std::vector<Slot> deleted;  // Source slots.
        std::vector<Slot> found;    // Source slots that are in neither list yet.
    };

    [[nodiscard]] Slot new_slot(Slot old) const {
        return old < new_slots_.size() ? new_slots_[old] : kNoSlot;
    }
    /// Adds the unvisited neighbours of the source nodes `from`, which may be part of `near`.
    void expand(std::span<const Slot> from, std::uint32_t level, VisitedSet& visited,
                Surroundings& near) const;
    /// Follows the deleted nodes of `near` until it has enough live ones to select from.
    void expand_deleted(std::uint32_t level, VisitedSet& visited, Surroundings& near) const;
    void add_distant_candidate(Slot slot, std::uint32_t level, std::vector<Slot>& candidates) const;
    /// Returns whether `from` has the edge afterwards, which it does not if its list is full.
    [[nodiscard]] bool try_add_edge(Slot from, std::uint32_t level, Slot to) const;
    /// Adds an edge to `slot` from a neighbour of one of its `neighbours`.
    void add_indirect_edge(Slot slot, std::uint32_t level, std::span<const Edge> neighbours) const;

    const Graph& source_;
    Graph& target_;
    const std::span<Slot> new_slots_;
    std::mutex entry_mutex_;
};

}  // namespace qdrantd::index::hnsw
