// SPDX-License-Identifier: Apache-2.0
// A filter of slots, asked about nodes: one is accepted when it or one of its twins is. Thread
// safety: none; one for each walk. Ownership: borrows the graph and the filter.
#pragma once

#include <array>

#include <qdrantd/index/hnsw_index.hpp>

#include "index/hnsw/graph.hpp"

namespace qdrantd::index::hnsw {

class NodeFilter {
  public:
    NodeFilter(const Graph& graph, const SlotFilter& slots)
        : graph_(graph), slots_(slots), has_duplicates_(graph.has_duplicates()) {}

    [[nodiscard]] const SlotFilter& slots() const { return slots_; }
    bool operator()(Slot node) noexcept {
        if (slots_(node)) return true;
        return has_duplicates_ && graph_.next_duplicate(node) != kNoSlot && accepts_duplicate(node);
    }

  private:
    struct CacheEntry {
        Slot node = kNoSlot;
        bool accepted = false;
    };

    /// Crowds may have thousands of twins, and walks may ask again: the answer is kept.
    bool accepts_duplicate(Slot node) noexcept {
        CacheEntry& known = cache_[node % cache_.size()];
        if (known.node == node) return known.accepted;
        Slot duplicate = graph_.next_duplicate(node);
        while (duplicate != kNoSlot && !slots_(duplicate))
            duplicate = graph_.next_duplicate(duplicate);
        known = {node, duplicate != kNoSlot};
        return known.accepted;
    }

    const Graph& graph_;
    const SlotFilter& slots_;
    const bool has_duplicates_;
    std::array<CacheEntry, 64> cache_;
};

}  // namespace qdrantd::index::hnsw
