// SPDX-License-Identifier: Apache-2.0
// Applies a slot filter to graph nodes: a node is accepted if it or one of its duplicates is.
// Thread safety: none; each search has its own. Ownership: borrows the graph and the filter.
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

    /// A node may have thousands of duplicates and be checked repeatedly, so the result is cached.
    bool accepts_duplicate(Slot node) noexcept {
        CacheEntry& cached = cache_[node % cache_.size()];
        if (cached.node == node) return cached.accepted;
        Slot duplicate = graph_.next_duplicate(node);
        while (duplicate != kNoSlot && !slots_(duplicate))
            duplicate = graph_.next_duplicate(duplicate);
        cached = {node, duplicate != kNoSlot};
        return cached.accepted;
    }

    const Graph& graph_;
    const SlotFilter& slots_;
    const bool has_duplicates_;
    std::array<CacheEntry, 64> cache_;
};

}  // namespace qdrantd::index::hnsw
