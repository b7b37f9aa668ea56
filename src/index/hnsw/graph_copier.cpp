// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/graph_copier.hpp"

#include <algorithm>

#include <qdrantd/base/prefetch.hpp>

#include "index/hnsw/node_inserter.hpp"

namespace qdrantd::index::hnsw {
namespace {

/// A node in a region where nearly everything is deleted expands at most this many deleted nodes.
constexpr std::size_t kExpandedDeletedMax = 512;
constexpr std::size_t kExpandedTogether = 8;

std::span<const Edge> used_edges(const Graph& graph, Slot slot, std::uint32_t level) {
    const Edge* const edges = graph.edges(slot, level);
    std::size_t count = 0;
    while (count < graph.width(level) && edges[count].load(std::memory_order_relaxed) != kNoSlot)
        ++count;
    return {edges, count};
}

}  // namespace

void GraphCopier::add_node(Slot old) {
    if (source_.levels(old) == 0) return;
    const std::uint32_t level = source_.level(old);
    Slot node = kNoSlot;
    for (Slot equal = old; equal != kNoSlot; equal = source_.next_duplicate(equal)) {
        const Slot slot = new_slot(equal);
        if (slot == kNoSlot) continue;
        if (node == kNoSlot) {
            node = slot;
            target_.add(node, level);
            target_.publish(node);
        } else {
            target_.add_duplicate(slot, node);
        }
    }
    if (node == kNoSlot) return;
    new_slots_[old] = node;
    const auto is_highest = [&] {
        const EntryPoint entry = target_.entry();
        return entry.slot == kNoSlot || level > entry.level;
    };
    if (!is_highest()) return;
    const std::lock_guard lock(entry_mutex_);
    if (is_highest()) target_.set_entry({node, level});
}

void GraphCopier::expand(std::span<const Slot> from, std::uint32_t level, VisitedSet& visited,
                         Surroundings& near) const {
    const std::size_t width = source_.width(level);
    for (const Slot old : from)
        prefetch(source_.edges(old, level), width * sizeof(Edge));
    near.found.resize(from.size() * width);
    // The loops are branchless, so that their cache misses overlap.
    std::size_t found = 0;
    const auto marker = visited.marker();
    for (const Slot old : from) {
        for (const Edge& edge : std::span(source_.edges(old, level), width)) {
            const Slot other = edge.load(std::memory_order_acquire);
            if (other == kNoSlot) break;
            near.found[found] = other;
            found += marker.visit(other) ? 1U : 0U;
        }
    }
    std::size_t live = near.live.size();
    std::size_t deleted = near.deleted.size();
    near.live.resize(live + found);
    near.deleted.resize(deleted + found);
    for (const Slot other : std::span(near.found).first(found)) {
        const Slot slot = new_slot(other);
        near.live[live] = slot;
        near.deleted[deleted] = other;
        live += slot != kNoSlot ? 1U : 0U;
        deleted += slot == kNoSlot ? 1U : 0U;
    }
    near.live.resize(live);
    near.deleted.resize(deleted);
}

void GraphCopier::expand_deleted(std::uint32_t level, VisitedSet& visited,
                                 Surroundings& near) const {
    std::size_t expanded = near.deleted.size();
    expand(near.deleted, level, visited, near);
    while (near.live.size() < source_.width(level) &&
           expanded < std::min(near.deleted.size(), kExpandedDeletedMax)) {
        const std::size_t count = std::min(kExpandedTogether, near.deleted.size() - expanded);
        expand(std::span(near.deleted).subspan(expanded, count), level, visited, near);
        expanded += count;
    }
}

void GraphCopier::add_distant_candidate(Slot slot, std::uint32_t level,
                                        std::vector<Slot>& candidates) const {
    Slot other = pick_random_neighbour(target_, slot, level);
    if (other == kNoSlot) other = target_.entry().slot;
    if (other != slot && std::ranges::find(candidates, other) == candidates.end())
        candidates.push_back(other);
}

void GraphCopier::copy_edges(Slot begin, Slot end, VisitedSet& visited,
                             const Select& select) const {
    Surroundings near;
    for (Slot old = begin; old < end; ++old) {
        const Slot slot = new_slots_[old];
        for (std::uint32_t level = 0; slot != kNoSlot && level < source_.levels(old); ++level) {
            near.live.clear();
            near.deleted.clear();
            visited.start(source_.slot_bound());
            visited.visit(old);
            expand(std::span(&old, 1), level, visited, near);
            std::span<const Slot> chosen = near.live;
            if (!near.deleted.empty()) {
                expand_deleted(level, visited, near);
                add_distant_candidate(slot, level, near.live);
                chosen = select(slot, near.live, target_.width(level));
            }
            Edge* edge = target_.edges(slot, level);
            for (const Slot other : chosen)
                (edge++)->store(other, std::memory_order_relaxed);
        }
    }
}

bool GraphCopier::try_add_edge(Slot from, std::uint32_t level, Slot to) const {
    const NodeLock lock(target_, from);
    for (Edge& edge : std::span(target_.edges(from, level), target_.width(level))) {
        const Slot present = edge.load(std::memory_order_relaxed);
        if (present == kNoSlot) edge.store(to, std::memory_order_relaxed);
        if (present == kNoSlot || present == to) return true;
    }
    return false;
}

void GraphCopier::add_indirect_edge(Slot slot, std::uint32_t level,
                                    std::span<const Edge> neighbours) const {
    for (const Edge& neighbour : neighbours) {
        for (const Edge& edge : used_edges(target_, neighbour, level)) {
            if (edge != slot && try_add_edge(edge, level, slot)) return;
        }
    }
}

void GraphCopier::add_reverse_edges(Slot slot) const {
    for (std::uint32_t level = 0; level < target_.levels(slot); ++level) {
        const auto neighbours = used_edges(target_, slot, level);
        for (const Edge& edge : neighbours)
            prefetch(target_.edges(edge, level), target_.width(level) * sizeof(Edge));
        bool is_reachable = false;
        for (const Edge& edge : neighbours)
            is_reachable = try_add_edge(edge, level, slot) || is_reachable;
        // The neighbours of an outlier are hubs, whose lists are full.
        if (!is_reachable) add_indirect_edge(slot, level, neighbours);
    }
}

}  // namespace qdrantd::index::hnsw
