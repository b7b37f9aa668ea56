// SPDX-License-Identifier: Apache-2.0
// Inserts a node into a graph: finds its neighbours on each level, selects among them with the
// diversity heuristic (Malkov and Yashunin, 2018, algorithm 4), and adds the reverse edges.
//
// Ties: of the candidates that equal each other and the base node, only one is selected, so that
// duplicates do not fill a neighbour list. Pruned candidates then fill the list up to a quarter.
// Ties are broken by the slot xor a per-node salt, so that equal vectors connect to each other at
// random instead of all to the same few.
//
// Thread safety: insert_node() may run concurrently for different slots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include <qdrantd/base/ids.hpp>

#include "index/hnsw/candidates.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/traversal.hpp"
#include "index/hnsw/vector_norms.hpp"

namespace qdrantd::index::hnsw {

template <typename View>
class NodeInserter {
  public:
    /// `query` and `pair` are two views of the same storage, so that two vectors can be bound at
    /// once.
    NodeInserter(Graph& graph, View& query, View& pair, SearchContext& context)
        : graph_(graph), query_(query), pair_(pair), context_(context) {}

    /// REQUIRES: the slot has been added to the graph and quantized, `query` is bound to it, and
    /// the graph has an entry point.
    void insert_node(Slot slot, std::uint32_t ef_construct);

    /// Selects at most `limit` neighbours of `slot` from `near`, as insert_node() does. The result
    /// is valid until the next call.
    std::span<const Slot> select_neighbours_among(Slot slot, std::span<const Slot> near,
                                                  std::size_t limit);

  private:
    /// Selects at most `limit` slots into chosen_. Accepts `candidates` in any order and reorders
    /// them.
    void select_neighbours(std::span<Candidate> candidates, Slot salt, std::size_t limit);
    /// Removes `taken` from the open candidates, along with all that are closer to it than to the
    /// base node. Returns the closest remaining candidate.
    Candidate prune_occluded(Candidate taken, Slot slot);
    void add_reverse_edge(Slot base, std::uint32_t level, Slot slot);
    /// REQUIRES: context_.beam holds the result for level 0.
    void add_permanent_edge(Slot slot, Slot salt);
    void store_edges(Slot slot, std::uint32_t level);

    Graph& graph_;
    View& query_;
    View& pair_;
    SearchContext& context_;
    std::vector<Slot> chosen_;
    std::vector<Candidate> open_;  // Candidates that may still be selected.
    std::vector<Slot> slots_;      // The slots of open_.
    std::vector<float> scores_;    // The similarity of each to the last selected node.
};

/// Calls `work(inserter, query)` with a NodeInserter over the two views, or over their inversions
/// if `inverted` is not null.
template <typename View, typename Work>
void with_inserter(Graph& graph, View query, View pair, const VectorNorms* inverted,
                   SearchContext& context, const Work& work) {
    if (inverted == nullptr) {
        NodeInserter<View> inserter(graph, query, pair, context);
        return work(inserter, query);
    }
    InvertedView<View> inverted_query(query, *inverted);
    InvertedView<View> inverted_pair(pair, *inverted);
    NodeInserter<InvertedView<View>> inserter(graph, inverted_query, inverted_pair, context);
    work(inserter, inverted_query);
}

/// Picks a random node of the level other than `slot`, or kNoSlot. Without edges to such nodes, a
/// tight cluster would be connected only internally.
Slot pick_random_neighbour(const Graph& graph, Slot slot, std::uint32_t level);
/// A uniform hash of a slot that is the same on every machine.
std::uint64_t slot_hash(std::uint64_t seed, Slot slot);
/// Draws the level of a node from a geometric distribution with ratio 1/m, by seed and slot.
std::uint32_t draw_level(std::uint64_t seed, Slot slot, std::uint32_t m);

}  // namespace qdrantd::index::hnsw
