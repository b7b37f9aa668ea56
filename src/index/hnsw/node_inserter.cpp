// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/node_inserter.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "index/hnsw/scoring_views.hpp"
#include "index/hnsw/vector_norms.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::uint64_t kDrawsMax = 1000;
// A graph this small is scanned rather than searched, so no node can be missed.
constexpr std::size_t kScannedNodes = 256;
constexpr Candidate kNoCandidate = UINT64_MAX;

Slot salt_of(Slot slot) {
    return static_cast<Slot>(slot_hash(0x5a17, slot)) & (Graph::kMaxSlots - 1);
}

}  // namespace

std::uint64_t slot_hash(std::uint64_t seed, Slot slot) {
    // This is the finalizer of splitmix64 (Steele, Lea and Flood, 2014).
    std::uint64_t z = seed + (std::uint64_t{slot} + 1) * 0x9e3779b97f4a7c15U;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31);
}

std::uint32_t draw_level(std::uint64_t seed, Slot slot, std::uint32_t m) {
    // Converts 53 random bits to a number in (0, 1].
    const double unit = (static_cast<double>(slot_hash(seed, slot) >> 11) + 1) * 0x1p-53;
    const double level = -std::log(unit) / std::log(static_cast<double>(m));
    return std::min(static_cast<std::uint32_t>(level), Graph::kMaxLevel);
}

Slot pick_random_neighbour(const Graph& graph, Slot slot, std::uint32_t level) {
    // This many draws usually include a node of the level.
    std::uint64_t tries = 2;
    for (std::uint32_t l = 0; l < level && tries < kDrawsMax; ++l)
        tries *= graph.m();
    const Slot bound = graph.slot_bound();
    for (std::uint64_t i = 0; i < std::min(tries, kDrawsMax); ++i) {
        const auto other = static_cast<Slot>(slot_hash(level + kDrawsMax * i, slot) % bound);
        if (other != slot && graph.levels(other) > level) return other;
    }
    return kNoSlot;
}

template <typename View>
void NodeInserter<View>::select_neighbours(std::span<Candidate> candidates, Slot salt,
                                           std::size_t limit) {
    chosen_.clear();
    const std::size_t count = candidates.size();
    open_.assign(candidates.begin(), candidates.end());
    slots_.resize(count);
    scores_.resize(std::max(scores_.size(), count));
    Candidate closest = kNoCandidate;
    for (std::size_t i = 0; i < count; ++i) {
        slots_[i] = candidate_slot(open_[i], salt);
        closest = std::min(closest, open_[i]);
    }
    while (closest != kNoCandidate) {
        chosen_.push_back(candidate_slot(closest, salt));
        if (chosen_.size() == limit) break;
        closest = prune_occluded(closest, chosen_.back());
    }
    const std::size_t selected_min = std::min(std::max<std::size_t>(limit / 4, 2), count);
    if (chosen_.size() >= selected_min) return;
    const auto first = candidates.first(selected_min);
    std::partial_sort(candidates.begin(), first.end(), candidates.end());
    for (const Candidate candidate : first) {
        const Slot slot = candidate_slot(candidate, salt);
        if (chosen_.size() == selected_min) break;
        if (std::find(chosen_.begin(), chosen_.end(), slot) == chosen_.end())
            chosen_.push_back(slot);
    }
}

template <typename View>
Candidate NodeInserter<View>::prune_occluded(Candidate taken, Slot slot) {
    const std::size_t count = open_.size();
    if (count == 1) return kNoCandidate;
    pair_.bind_stored(slot);
    pair_.score_prefetched(slots_.data(), count, scores_.data());
    Candidate* const open = open_.data();
    Slot* const slots = slots_.data();
    const float* const scores = scores_.data();
    const std::uint32_t taken_rank = candidate_rank(taken);
    Candidate closest = kNoCandidate;
    std::size_t remaining = 0;
    // The loop is branchless because the comparisons are unpredictable.
    for (std::size_t i = 0; i < count; ++i) {
        const Candidate candidate = open[i];
        const std::uint32_t rank = candidate_rank(candidate);
        // If a candidate, the selected node and the base are equidistant, the candidate is pruned.
        const std::uint32_t rank_min = rank + (rank == taken_rank ? 1U : 0U);
        const auto stays = static_cast<std::uint64_t>(similarity_rank(scores[i]) >= rank_min) &
                           static_cast<std::uint64_t>(candidate != taken);
        open[remaining] = candidate;
        slots[remaining] = slots[i];
        remaining += stays;
        closest = std::min(closest, candidate | (stays - 1));
    }
    open_.resize(remaining);
    return closest;
}

template <typename View>
void NodeInserter<View>::store_edges(Slot slot, std::uint32_t level) {
    Edge* edges = graph_.edges(slot, level);
    const std::uint32_t width = graph_.width(level);
    for (std::uint32_t i = 0; i < width; ++i)
        edges[i].store(i < chosen_.size() ? chosen_[i] : kNoSlot, std::memory_order_release);
}

template <typename View>
std::span<const Slot> NodeInserter<View>::select_neighbours_among(Slot slot,
                                                                  std::span<const Slot> near,
                                                                  std::size_t limit) {
    if (context_.scores.size() < near.size()) context_.scores.resize(near.size());
    query_.bind_stored(slot);
    query_.score(near.data(), near.size(), context_.scores.data());
    const Slot salt = salt_of(slot);
    auto& candidates = context_.chosen;
    candidates.resize(near.size());
    for (std::size_t i = 0; i < near.size(); ++i)
        candidates[i] = make_candidate(context_.scores[i], near[i], salt);
    select_neighbours(candidates, salt, limit);
    return chosen_;
}

template <typename View>
void NodeInserter<View>::add_reverse_edge(Slot base, std::uint32_t level, Slot slot) {
    const NodeLock lock(graph_, base);
    Edge* edges = graph_.edges(base, level);
    const std::uint32_t width = graph_.width(level);
    auto& slots = context_.pending;
    std::size_t count = 0;
    for (; count < width; ++count) {
        slots[count] = edges[count].load(std::memory_order_relaxed);
        if (slots[count] == slot) return;
        if (slots[count] == kNoSlot) {
            edges[count].store(slot, std::memory_order_release);
            return;
        }
    }
    slots[count++] = slot;
    select_neighbours_among(base, std::span(slots).first(count), width);
    store_edges(base, level);
}

/// The nearest neighbours of an outlier are hubs, whose lists fill up repeatedly and lose their
/// longest edges each time. The outlier stays reachable only through an edge from a list that is at
/// most half full.
template <typename View>
void NodeInserter<View>::add_permanent_edge(Slot slot, Slot salt) {
    const std::uint32_t half = graph_.width(0) / 2;
    const auto points_to_slot = [slot](const Edge& edge) {
        return edge.load(std::memory_order_relaxed) == slot;
    };
    for (const Candidate candidate : context_.beam) {
        const Slot base = candidate_slot(candidate, salt);
        const Edge* const edges = graph_.base_edges(base);
        if (edges[half].load(std::memory_order_relaxed) != kNoSlot) continue;
        if (std::none_of(edges, edges + half, points_to_slot))
            return add_reverse_edge(base, 0, slot);
    }
}

template <typename View>
void NodeInserter<View>::insert_node(Slot slot, std::uint32_t ef_construct) {
    const EntryPoint entry = graph_.entry();
    const std::uint32_t level = graph_.level(slot);
    const Slot salt = salt_of(slot);
    const std::uint32_t top_level = std::min(level, entry.level);
    ScoredNode from{entry.slot, 0};
    query_.score(&from.slot, 1, &from.similarity);
    context_.visited.start(graph_.slot_bound());
    context_.visited.visit(slot);
    from = descend(graph_, query_, from, entry.level, top_level + 1, context_);

    // Fill the node's own lists on all levels first, so that a search that reaches it can continue.
    std::vector<Slot> neighbours;
    std::array<std::size_t, Graph::kMaxLevel + 2> ends{};
    for (std::uint32_t l = top_level + 1; l-- > 0;) {
        context_.visited.start(graph_.slot_bound());
        context_.visited.visit(slot);
        beam(graph_, query_, from, l, ef_construct, salt, context_);
        from = {candidate_slot(*context_.beam.begin(), salt),
                candidate_similarity(*context_.beam.begin())};
        auto& candidates = context_.chosen;
        candidates.assign(context_.beam.begin(), context_.beam.end());
        const Slot random_node = pick_random_neighbour(graph_, slot, l);
        if (random_node != kNoSlot && context_.visited.visit(random_node)) {
            float similarity = 0;
            query_.score(&random_node, 1, &similarity);
            candidates.push_back(make_candidate(similarity, random_node, salt));
        }
        select_neighbours(candidates, salt, graph_.m());
        store_edges(slot, l);
        neighbours.insert(neighbours.end(), chosen_.begin(), chosen_.end());
        ends[l] = neighbours.size();
    }
    graph_.publish(slot);
    for (std::uint32_t l = 0; l <= top_level; ++l) {
        for (std::size_t i = l == top_level ? 0 : ends[l + 1]; i < ends[l]; ++i)
            add_reverse_edge(neighbours[i], l, slot);
    }
    if (graph_.size() > kScannedNodes) add_permanent_edge(slot, salt);
}

template class NodeInserter<ExactView>;
template class NodeInserter<QuantizedView>;
template class NodeInserter<InvertedView<ExactView>>;
template class NodeInserter<InvertedView<QuantizedView>>;

}  // namespace qdrantd::index::hnsw
