// SPDX-License-Identifier: Apache-2.0
// The graph search algorithms (Malkov and Yashunin, 2018, algorithms 1, 2 and 5), as templates over
// a scoring view:
// - descend() moves greedily down to a level.
// - beam() keeps the `ef` closest nodes.
// - filtered_search() keeps the closest accepted nodes and passes through the others.
// - acorn_search() follows only accepted nodes and, where these are few, also expands the
//   neighbours of rejected nodes (after ACORN-1, Patel et al., 2024).
// Each neighbour list is scored as one batch, while beam searches prefetch the next one.
// Thread safety: may run concurrently with inserts.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include <qdrantd/index/hnsw_index.hpp>

#include "index/hnsw/candidates.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/node_filter.hpp"
#include "index/hnsw/scoring_views.hpp"
#include "index/hnsw/search_context.hpp"

namespace qdrantd::index::hnsw {

struct ScoredNode {
    Slot slot = kNoSlot;
    float similarity = 0;
};

/// Writes the unvisited neighbours to `out`, which must have space for `width` + 1 slots.
inline std::size_t unvisited_neighbours(const Edge* edges, std::uint32_t width, VisitedSet& visited,
                                        Slot* out) {
    const VisitedSet::Marker marker = visited.marker();
    std::size_t count = 0;
    for (std::uint32_t i = 0; i < width; ++i) {
        const Slot next = edges[i].load(std::memory_order_acquire);
        if (next == kNoSlot) break;
        out[count] = next;
        count += marker.visit(next) ? 1U : 0U;
    }
    return count;
}

/// Collects the unvisited neighbours of `slot` into context.pending and scores them.
template <typename View>
std::size_t score_neighbours(const Graph& graph, View& view, Slot slot, std::uint32_t level,
                             SearchContext& context) {
    const std::size_t count = unvisited_neighbours(graph.edges(slot, level), graph.width(level),
                                                   context.visited, context.pending.data());
    view.score(context.pending.data(), count, context.scores.data());
    context.scored += count;
    return count;
}

/// Descends greedily from `from`, which is on level `top`, to the closest node of level `target`.
template <typename View>
ScoredNode descend(const Graph& graph, View& view, ScoredNode from, std::uint32_t top,
                   std::uint32_t target, SearchContext& context) {
    for (std::uint32_t level = top; level >= target && level > 0; --level) {
        for (bool moved = true; moved;) {
            moved = false;
            const std::size_t count = score_neighbours(graph, view, from.slot, level, context);
            for (std::size_t i = 0; i < count; ++i) {
                if (context.scores[i] > from.similarity) {
                    from = {context.pending[i], context.scores[i]};
                    moved = true;
                }
            }
        }
    }
    return from;
}

/// Whether the search has exceeded SlotFilter::work_limit.
inline bool exceeds_work_limit(const SlotFilter& filter, const SearchContext& context) {
    return filter.work_limit != 0 && context.scored + context.passed > filter.work_limit;
}

/// Periodically checks whether a search was cancelled or has exceeded its work limit.
class EarlyExitCheck {
  public:
    EarlyExitCheck(const SlotFilter& filter, const SearchContext& context)
        : filter_(filter), context_(context) {}
    /// Call once per step.
    bool should_stop() noexcept {
        if (++steps_ % kStepsPerCheck != 0) return false;
        return exceeds_work_limit(filter_, context_) ||
               (filter_.is_cancelled != nullptr && filter_.is_cancelled(filter_.context));
    }

  private:
    static constexpr std::size_t kStepsPerCheck = 64;  // About 2,000 scores.

    const SlotFilter& filter_;
    const SearchContext& context_;
    std::size_t steps_ = 0;
};

/// Expands the closest unexpanded node of context.beam until none is left. `neighbours(edges, out)`
/// selects the unvisited neighbours to score. `filter` is used only to stop the search early.
template <typename View, typename Neighbours>
void expand_beam(const Graph& graph, View& view, std::uint32_t level, Slot salt,
                 SearchContext& context, const SlotFilter& filter, const Neighbours& neighbours) {
    BeamPool& pool = context.beam;
    EarlyExitCheck early_exit(filter, context);
    const std::uint32_t width = graph.width(level);
    // Each step picks the next node before it scores the neighbours of the previous one, so that
    // the node's edges and then its neighbours can be prefetched meanwhile.
    std::size_t waiting = 0;  // The number of slots in context.pending.
    for (bool stopped = false;;) {
        Candidate candidate = 0;
        stopped = stopped || early_exit.should_stop();
        const bool has_next = !stopped && pool.expand_next(candidate);
        if (!has_next && waiting == 0) break;
        const Edge* edges =
            has_next ? graph.edges(candidate_slot(candidate, salt), level) : nullptr;
        if (has_next) prefetch_prefix(edges, width * sizeof(Edge));
        view.score_prefetched(context.pending.data(), waiting, context.scores.data());
        context.scored += waiting;
        const std::size_t upcoming = has_next ? neighbours(edges, context.upcoming.data()) : 0;
        // Interleave prefetches with inserts, because a core has few outstanding memory requests.
        for (std::size_t i = 0; i < std::max(waiting, upcoming); ++i) {
            if (i < upcoming) view.prefetch_data(context.upcoming[i]);
            if (i < waiting)
                pool.insert(make_candidate(context.scores[i], context.pending[i], salt));
        }
        context.pending.swap(context.upcoming);
        waiting = upcoming;
    }
}

/// Leaves the `ef` closest nodes of `level` in context.beam. `filter` is used only to stop the
/// search early. REQUIRES: context.visited has been started.
template <typename View>
void beam(const Graph& graph, View& view, ScoredNode from, std::uint32_t level, std::size_t ef,
          Slot salt, SearchContext& context, const SlotFilter& filter = {}) {
    context.beam.reset(ef);
    context.visited.visit(from.slot);
    context.beam.insert(make_candidate(from.similarity, from.slot, salt));
    for (std::size_t i = 0; i < context.seeds.size(); ++i) {
        if (context.visited.visit(context.seeds[i]))
            context.beam.insert(make_candidate(context.seed_scores[i], context.seeds[i], salt));
    }
    expand_beam(graph, view, level, salt, context, filter, [&](const Edge* edges, Slot* out) {
        return unvisited_neighbours(edges, graph.width(level), context.visited, out);
    });
}

inline void push(std::vector<Candidate>& queue, Candidate candidate) {
    queue.push_back(candidate);
    std::push_heap(queue.begin(), queue.end(), std::greater<>{});
}

inline Candidate pop(std::vector<Candidate>& queue) {
    std::pop_heap(queue.begin(), queue.end(), std::greater<>{});
    const Candidate candidate = queue.back();
    queue.pop_back();
    return candidate;
}

/// Leaves the `ef` closest accepted nodes of level 0 in context.results. The search passes through
/// rejected nodes, so it continues until it has `ef` results or has visited every reachable node.
template <typename View>
void filtered_search(const Graph& graph, View& view, ScoredNode from, std::size_t ef,
                     NodeFilter& filter, SearchContext& context) {
    CandidateHeap& results = context.results;
    results.reset(ef);
    context.queue.clear();
    const auto consider = [&](float similarity, Slot slot) {
        const Candidate candidate = make_candidate(similarity, slot);
        if (!results.would_accept(candidate)) return;
        push(context.queue, candidate);
        if (filter(slot)) results.insert(candidate);
    };
    context.visited.visit(from.slot);
    consider(from.similarity, from.slot);
    for (std::size_t i = 0; i < context.seeds.size(); ++i) {
        if (context.visited.visit(context.seeds[i]))
            consider(context.seed_scores[i], context.seeds[i]);
    }
    for (EarlyExitCheck early_exit(filter.slots(), context); !context.queue.empty();) {
        const Candidate candidate = pop(context.queue);
        if (!results.would_accept(candidate) || early_exit.should_stop()) break;
        const std::size_t count =
            score_neighbours(graph, view, candidate_slot(candidate), 0, context);
        for (std::size_t i = 0; i < count; ++i)
            consider(context.scores[i], context.pending[i]);
    }
}

/// Writes the accepted nodes among `edges` to `out` and, if these are few, also the accepted
/// neighbours of the rejected nodes. The output has only unvisited nodes and is at most two
/// neighbour lists long.
inline std::size_t acorn_neighbours(const Graph& graph, const Edge* edges, NodeFilter& filter,
                                    SearchContext& context, Slot* out) {
    constexpr std::size_t kEnough = 24;
    const std::uint32_t width = graph.width(0);
    auto& rejected = context.rejected;
    rejected.clear();
    std::size_t count = 0;
    std::size_t accepted = 0;
    for (std::uint32_t i = 0; i < width; ++i) {
        const Slot next = edges[i].load(std::memory_order_acquire);
        if (next == kNoSlot) break;
        if (!filter(next)) {
            rejected.push_back(next);
            continue;
        }
        ++accepted;
        out[count] = next;
        count += context.visited.visit(next) ? 1U : 0U;
    }
    if (accepted >= kEnough) return count;
    for (const Slot slot : rejected)
        prefetch_prefix(graph.base_edges(slot), width * sizeof(Edge));
    for (const Slot slot : rejected) {
        if (accepted >= kEnough || count >= std::size_t{2} * width) break;
        if (!context.visited.visit(slot)) continue;
        const Edge* further = graph.base_edges(slot);
        ++context.passed;
        for (std::uint32_t i = 0; i < width && count < std::size_t{2} * width; ++i) {
            const Slot second = further[i].load(std::memory_order_acquire);
            if (second == kNoSlot) break;
            if (!filter(second) || !context.visited.visit(second)) continue;
            out[count++] = second;
            ++accepted;
        }
    }
    return count;
}

/// Leaves in context.beam the `ef` closest accepted nodes of level 0 that are reachable from
/// `seeds` without passing two rejected nodes in a row. Seeds may be rejected. No other rejected
/// node is scored. REQUIRES: context.visited has been started.
template <typename View>
void acorn_search(const Graph& graph, View& view, std::span<const Candidate> seeds, std::size_t ef,
                  NodeFilter& filter, SearchContext& context) {
    context.beam.reset(ef + seeds.size());
    for (const Candidate seed : seeds) {
        context.visited.visit(candidate_slot(seed));
        context.beam.insert(seed & ~Candidate{1});
    }
    expand_beam(graph, view, 0, 0, context, filter.slots(), [&](const Edge* edges, Slot* out) {
        return acorn_neighbours(graph, edges, filter, context, out);
    });
    context.beam.retain([&](Candidate candidate) { return filter(candidate_slot(candidate)); });
    context.beam.keep_closest(ef);
}

}  // namespace qdrantd::index::hnsw
