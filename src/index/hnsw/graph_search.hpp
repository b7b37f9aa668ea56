// SPDX-License-Identifier: Apache-2.0
// One search of a graph, which chooses among the algorithms of traversal.hpp by the selectivity of
// the filter.
// Thread safety: may run concurrently with inserts. Ownership: results live in the SearchContext.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/traversal.hpp"
#include "index/hnsw/vector_norms.hpp"

namespace qdrantd::index::hnsw {

// Keeping a wider beam sorted costs more than a separate queue and result heap.
inline constexpr std::size_t kBeamWidthMax = 2304;
// The number of standard deviations by which the accepted nodes in a beam may fall short by chance.
inline constexpr double kToleranceSigmas = 2.5;
// The cost of a retry, relative to the first search, if the filter rejects some or nearly all nodes
// near the query. In the latter case a scan takes as long and misses nothing.
inline constexpr std::size_t kRetryCostFactor = 6;
inline constexpr std::size_t kFarRetryCostFactor = 40;
// A search with a selective filter starts from enough of the closest nodes to expect kAcceptedSeeds
// accepted ones. Fewer than kSeedsMin means that the filter excludes this region.
inline constexpr double kAcceptedSeeds = 8;
inline constexpr double kSeedsMax = 1024;
inline constexpr std::ptrdiff_t kSeedsMin = 3;

/// The entry point of a search, and the bound on the slots that it may visit.
struct SearchStart {
    EntryPoint entry;
    Slot bound = 0;
};

/// Searches without the filter and drops rejected nodes afterwards, which is cheaper than filtering
/// during the search. Returns an empty span if a scan is the better choice, and nullopt if another
/// search algorithm is.
template <typename View>
std::optional<std::span<const Candidate>> search_with_post_filter(const Graph& graph, View& view,
                                                                  ScoredNode from, std::size_t k,
                                                                  std::size_t ef,
                                                                  NodeFilter& accepts,
                                                                  SearchContext& context) {
    const SlotFilter& filter = accepts.slots();
    const std::size_t width = filtered_ef(k, ef, filter.selectivity);
    if (width == 0) return std::nullopt;
    context.visited.start(context.visited.bound());
    beam(graph, view, from, 0, width, 0, context, filter);
    const std::size_t remaining = context.beam.retain(
        [&](Candidate candidate) { return accepts(candidate_slot(candidate)); });
    const auto found = static_cast<double>(remaining);
    const double share = std::min(filter.selectivity, 1.0);
    const double expected = static_cast<double>(width) * share;
    const double tolerance =
        std::max(expected / 8, kToleranceSigmas * std::sqrt(expected * (1 - share)));
    // With fewer results, the rejected nodes are concentrated around the query.
    if (remaining >= k && found >= expected - tolerance)
        return std::span(context.beam.begin(), context.beam.end());
    const std::size_t retry_factor = found < expected / 4 ? kFarRetryCostFactor : kRetryCostFactor;
    if (filter.work_limit != 0 && retry_factor * context.scored > filter.work_limit)
        return std::span<const Candidate>();
    return std::nullopt;
}

/// Searches with a filter that accepts few nodes.
template <typename View>
std::span<const Candidate> search_selective_filter(const Graph& graph, View& view, ScoredNode from,
                                                   std::size_t k, std::size_t ef,
                                                   NodeFilter& accepts, SearchContext& context) {
    const SlotFilter& filter = accepts.slots();
    const Slot bound = context.visited.bound();
    const double seeds = kAcceptedSeeds / std::max(filter.selectivity, kAcceptedSeeds / kSeedsMax);
    beam(graph, view, from, 0, static_cast<std::size_t>(std::ceil(seeds)), 0, context);
    context.chosen.assign(context.beam.begin(), context.beam.end());
    const auto accepted =
        std::count_if(context.chosen.begin(), context.chosen.end(),
                      [&](Candidate candidate) { return accepts(candidate_slot(candidate)); });
    // If the filter rejects the region around the query, only some accepted nodes are reachable.
    const bool has_enough_samples = filter.selectivity >= kAcceptedSeeds / kSeedsMax;
    if (accepted < kSeedsMin && has_enough_samples && filter.work_limit != 0) return {};
    if (const auto found = search_with_post_filter(graph, view, from, k, ef, accepts, context))
        return *found;
    // Fewer paths lead to each accepted node, so the beam is wider.
    const std::size_t width = ef + ef / 2;
    context.visited.start(bound);
    acorn_search(graph, view, context.chosen, width, accepts, context);
    if (context.beam.size() < ef && !exceeds_work_limit(filter, context)) {
        // The accepted nodes may be poorly connected. Search through the rejected nodes too, and
        // then explore the neighbourhood of those results.
        context.visited.start(bound);
        filtered_search(graph, view, from, ef, accepts, context);
        context.chosen = context.results.sorted();
        context.visited.start(bound);
        acorn_search(graph, view, context.chosen, width, accepts, context);
    }
    if (exceeds_work_limit(filter, context)) return {};
    return {context.beam.begin(), context.beam.end()};
}

/// Returns the closest accepted nodes, closest first, or none if the caller should scan instead.
/// The search starts from the entry point and from context.seeds.
template <typename View>
std::span<const Candidate> search_graph(const Graph& graph, View& view, SearchStart start,
                                        std::size_t k, std::size_t ef, const SlotFilter& filter,
                                        SearchContext& context) {
    const auto [entry, bound] = start;
    NodeFilter accepts(graph, filter);
    context.seed_scores.resize(context.seeds.size());
    view.score(context.seeds.data(), context.seeds.size(), context.seed_scores.data());
    context.scored += context.seeds.size();
    ScoredNode from{entry.slot, 0};
    view.score(&from.slot, 1, &from.similarity);
    context.visited.start(bound);
    context.visited.visit(from.slot);
    from = descend(graph, view, from, entry.level, 1, context);
    context.visited.start(bound);
    if (filter.accepts == nullptr && ef <= kBeamWidthMax) {
        beam(graph, view, from, 0, ef, 0, context);
        return {context.beam.begin(), context.beam.end()};
    }
    if (filter.accepts != nullptr && filter.selectivity >= kPostFilterSelectivityMin) {
        const auto found = search_with_post_filter(graph, view, from, k, ef, accepts, context);
        if (found) return *found;
        context.visited.start(bound);
    }
    if (filter.accepts != nullptr && filter.selectivity < kPostFilterSelectivityMin &&
        ef <= kBeamWidthMax)
        return search_selective_filter(graph, view, from, k, ef, accepts, context);
    filtered_search(graph, view, from, ef, accepts, context);
    if (exceeds_work_limit(filter, context)) return {};
    return context.results.sorted();
}

/// Expands nodes into the accepted slots that they stand for, duplicates included.
inline void expand_duplicates(const Graph& graph, std::span<const Candidate> nodes, std::size_t k,
                              const SlotFilter& filter, std::vector<Candidate>& out) {
    if (!graph.has_duplicates()) {
        // If a concurrent insert is adding the first duplicate, omitting it is still correct.
        out.assign(nodes.begin(), nodes.end());
        return;
    }
    const std::vector<Candidate> all(nodes.begin(), nodes.end());
    out.clear();
    for (const Candidate node : all) {
        std::size_t taken = 0;
        for (Slot slot = candidate_slot(node); slot != kNoSlot && taken < k;
             slot = graph.next_duplicate(slot)) {
            if (!filter(slot)) continue;
            out.push_back(make_candidate(candidate_similarity(node), slot));
            ++taken;
        }
    }
}

/// Whether a Dot query is much less aligned with the `nodes` that it found than stored vectors are
/// with their neighbours. Its best results are then scattered over the graph.
/// REQUIRES: norms.norms_vary().
inline bool is_out_of_distribution(const Graph& graph, const vec::VectorStorage& rows,
                                   const VectorNorms& norms, const float* query,
                                   std::span<const Candidate> nodes, vec::VectorScorer& scratch) {
    constexpr std::size_t kComparedNodes = 64;
    constexpr std::size_t kComparedNeighbours = 4;
    constexpr float kAlignedShare = 0.7F;
    // Below this cosine, a vector's length affects its score more than its direction does.
    constexpr float kAlignedCosine = 0.5F;
    const auto inverse_length = [&](Slot slot) { return std::sqrt(norms.inverse_square(slot)); };
    ScoredNode aligned{candidate_slot(nodes.front()), 0};
    for (const Candidate node : nodes.first(std::min(nodes.size(), kComparedNodes))) {
        const float projection = candidate_similarity(node) * inverse_length(candidate_slot(node));
        if (projection > aligned.similarity) aligned = {candidate_slot(node), projection};
    }
    const float cosine =
        aligned.similarity / std::sqrt(vec::reference_dot(query, query, rows.dimension()));
    if (cosine >= kAlignedShare) return false;
    if (cosine < kAlignedCosine && norms.norms_vary_widely()) return true;
    scratch.set_stored_for_indexing(rows.encoded(aligned.slot));
    const Edge* const edges = graph.base_edges(aligned.slot);
    for (std::size_t i = 0; i < kComparedNeighbours; ++i) {
        const Slot other = edges[i].load(std::memory_order_acquire);
        if (other == kNoSlot) break;
        const float neighbour_cosine =
            scratch.raw(rows.encoded(other)) * inverse_length(aligned.slot) * inverse_length(other);
        if (cosine < kAlignedShare * neighbour_cosine) return true;
    }
    return false;
}

/// Scores every node below `bound`, and returns the `ef` closest accepted ones, closest first.
template <typename View>
std::span<const Candidate> scan_nodes(const Graph& graph, View& view, Slot bound, std::size_t ef,
                                      const SlotFilter& filter, SearchContext& context) {
    NodeFilter accepts(graph, filter);
    context.results.reset(ef);
    std::array<Slot, kScoreBatch> nodes;
    std::array<float, kScoreBatch> scores;
    SlotFilter deadline_only = filter;
    deadline_only.work_limit = 0;
    EarlyExitCheck early_exit(deadline_only, context);
    for (Slot slot = 0; slot < bound && !early_exit.should_stop();) {
        std::size_t count = 0;
        for (const Slot end = std::min<Slot>(bound, slot + kScoreBatch); slot < end; ++slot) {
            if (graph.levels(slot) > 0 && accepts(slot)) nodes[count++] = slot;
        }
        view.score(nodes.data(), count, scores.data());
        context.scored += count;
        for (std::size_t i = 0; i < count; ++i)
            context.results.insert(make_candidate(scores[i], nodes[i]));
    }
    return context.results.sorted();
}

}  // namespace qdrantd::index::hnsw
