// SPDX-License-Identifier: Apache-2.0
// The walks over a graph (Malkov and Yashunin, 2018, algorithms 1, 2 and 5), as templates over a
// view. descend() goes greedily down to a level; beam() keeps the `ef` closest nodes;
// filtered_search() keeps the closest accepted nodes and passes through the others; acorn_search()
// follows accepted nodes only and, where these are few, looks through rejected neighbours at theirs
// (after ACORN-1, Patel et al., 2024). Each neighbour list is read first and scored as one batch;
// beams have the memory of the next one on its way by then. Thread safety: may run beside inserts.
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
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index::hnsw {

struct ScoredNode {
    Slot slot = kNoSlot;
    float similarity = 0;
};

/// Leaves the linked slots not visited yet in `out`, which has room for `width` and one more.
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

/// Collects the neighbours of `slot` not visited yet into context.fresh and scores them.
template <typename View>
std::size_t score_neighbours(const Graph& graph, View& view, Slot slot, std::uint32_t level,
                             SearchContext& context) {
    const std::size_t count =
        unvisited_neighbours(graph.edges(slot, level), graph.width(level), context.visited, context.fresh.data());
    view.score(context.fresh.data(), count, context.scores.data());
    context.scored += count;
    return count;
}

/// Walks greedily from `from`, which lies on level `top`, to the closest node of level `target`.
template <typename View>
ScoredNode descend(const Graph& graph, View& view, ScoredNode from, std::uint32_t top, std::uint32_t target,
               SearchContext& context) {
    for (std::uint32_t level = top; level >= target && level > 0; --level) {
        for (bool moved = true; moved;) {
            moved = false;
            const std::size_t count = score_neighbours(graph, view, from.slot, level, context);
            for (std::size_t i = 0; i < count; ++i) {
                if (context.scores[i] > from.similarity) {
                    from = {context.fresh[i], context.scores[i]};
                    moved = true;
                }
            }
        }
    }
    return from;
}

/// Whether a search took more work than its caller wants.
inline bool exceeds_work_limit(const SlotFilter& filter, const SearchContext& context) {
    return filter.work_limit != 0 && context.scored + context.passed > filter.work_limit;
}

/// Asks now and then whether a walk is to end early.
class EarlyExitCheck {
  public:
    EarlyExitCheck(const SlotFilter& filter, const SearchContext& context)
        : filter_(filter), context_(context) {}
    /// To be called once a step.
    bool ended() noexcept {
        if (++steps_ % kStepsPerCheck != 0) return false;
        return exceeds_work_limit(filter_, context_) ||
               (filter_.is_cancelled != nullptr && filter_.is_cancelled(filter_.context));
    }

  private:
    static constexpr std::size_t kStepsPerCheck = 64;  // some 2,000 scores

    const SlotFilter& filter_;
    const SearchContext& context_;
    std::size_t steps_ = 0;
};

/// Walks on from the nodes in context.beam, always from the closest one, until it has been at all
/// of them. `around(links, out)` tells which neighbours of a node count, of those not visited yet.
/// `filter` may only end the walk.
template <typename View, typename Around>
void expand_beam(const Graph& graph, View& view, std::uint32_t level, Slot salt, SearchContext& context,
           const SlotFilter& filter, const Around& around) {
    BeamPool& pool = context.beam;
    EarlyExitCheck early_exit(filter, context);
    const std::uint32_t width = graph.width(level);
    // Each step chooses a node before the neighbours of the last one are scored: its links, and
    // then its neighbours, come from memory meanwhile.
    std::size_t waiting = 0;  // in context.fresh
    for (bool ended = false;;) {
        Candidate candidate = 0;
        ended = ended || early_exit.ended();
        const bool goes_on = !ended && pool.expand_next(candidate);
        if (!goes_on && waiting == 0) break;
        const Edge* edges = goes_on ? graph.edges(candidate_slot(candidate, salt), level) : nullptr;
        if (goes_on) prefetch_prefix(edges, width * sizeof(Edge));
        view.score_prefetched(context.fresh.data(), waiting, context.scores.data());
        context.scored += waiting;
        const std::size_t upcoming = goes_on ? around(edges, context.upcoming.data()) : 0;
        // In turn, for a core has few requests to memory open at a time.
        for (std::size_t i = 0; i < std::max(waiting, upcoming); ++i) {
            if (i < upcoming) view.prefetch_data(context.upcoming[i]);
            if (i < waiting) pool.insert(make_candidate(context.scores[i], context.fresh[i], salt));
        }
        context.fresh.swap(context.upcoming);
        waiting = upcoming;
    }
}

/// Leaves the `ef` closest nodes of `level` in context.beam, whatever `filter` accepts; it may only
/// end the walk. REQUIRES: context.visited started.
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

/// Leaves the `ef` closest accepted nodes of level 0 in context.results. Rejected nodes are walked
/// through, so it goes on until `ef` are found or everything reachable was seen.
template <typename View>
void filtered_search(const Graph& graph, View& view, ScoredNode from, std::size_t ef, NodeFilter& filter,
                   SearchContext& context) {
    BoundedHeap& results = context.results;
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
        if (!results.would_accept(candidate) || early_exit.ended()) break;
        const std::size_t count =
            score_neighbours(graph, view, candidate_slot(candidate), 0, context);
        for (std::size_t i = 0; i < count; ++i)
            consider(context.scores[i], context.fresh[i]);
    }
}

/// Leaves the accepted nodes among `edges` in `out`, and where these are few, the accepted
/// neighbours of the rejected ones; at most two rows of them, none that was visited.
inline std::size_t acorn_neighbours(const Graph& graph, const Edge* edges, NodeFilter& filter,
                                   SearchContext& context, Slot* out) {
    constexpr std::size_t kEnough = 24;
    const std::uint32_t width = graph.width(0);
    auto& rejected = context.rejected;
    rejected.clear();
    std::size_t count = 0;
    std::size_t known = 0;
    for (std::uint32_t i = 0; i < width; ++i) {
        const Slot next = edges[i].load(std::memory_order_acquire);
        if (next == kNoSlot) break;
        if (!filter(next)) {
            rejected.push_back(next);
            continue;
        }
        ++known;
        out[count] = next;
        count += context.visited.visit(next) ? 1U : 0U;
    }
    if (known >= kEnough) return count;
    for (const Slot slot : rejected)
        prefetch_prefix(graph.base_edges(slot), width * sizeof(Edge));
    for (const Slot slot : rejected) {
        if (known >= kEnough || count >= std::size_t{2} * width) break;
        if (!context.visited.visit(slot)) continue;
        const Edge* further = graph.base_edges(slot);
        ++context.passed;
        for (std::uint32_t i = 0; i < width && count < std::size_t{2} * width; ++i) {
            const Slot second = further[i].load(std::memory_order_acquire);
            if (second == kNoSlot) break;
            if (!filter(second) || !context.visited.visit(second)) continue;
            out[count++] = second;
            ++known;
        }
    }
    return count;
}

/// Leaves the `ef` closest accepted nodes of level 0 in context.beam, as far as paths of accepted
/// nodes, with one other between two of them, lead there from `seeds`, which may be rejected. Looks
/// at no other node's vector. REQUIRES: context.visited started.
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
