// SPDX-License-Identifier: Apache-2.0
// Links a new node into a graph: finds its neighbours on each level, chooses among them by the
// diversity heuristic (Malkov and Yashunin, 2018, algorithm 4), and makes them link back.
//
// Equal similarities: of candidates that equal each other and the base, one is chosen, so a crowd
// of duplicates does not fill the row; left-out candidates then fill a row up to a quarter. Among
// equals the order is by slot xor a salt that differs from node to node, so the duplicates of one
// vector link to each other at random instead of all to the same few.
//
// Thread safety: insert_node() from any threads, for different slots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include <qdrantd/base/ids.hpp>

#include "index/hnsw/candidates.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/vector_norms.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/traversal.hpp"

namespace qdrantd::index::hnsw {

template <typename View>
class NodeInserter {
  public:
    /// `query` and `pair` are two views of the same rows, for two vectors at a time.
    NodeInserter(Graph& graph, View& query, View& pair, SearchContext& context)
        : graph_(graph), query_(query), pair_(pair), context_(context) {}

    /// REQUIRES: graph.add(slot), the node's code complete, an entry exists, `query` bound to it.
    void insert_node(Slot slot, std::uint32_t ef_construct);

    /// At most `limit` of `near`, as insert_node() chooses the links of `slot`; valid until the next call.
    std::span<const Slot> select_neighbours_among(Slot slot, std::span<const Slot> near, std::size_t limit);

  private:
    /// Candidates in any order, which changes -> at most `limit` chosen slots in chosen_.
    void select_neighbours(std::span<Candidate> candidates, Slot salt, std::size_t limit);
    /// Takes an open candidate away, and all that are closer to it than to the base. Returns the
    /// closest of those that are left.
    Candidate prune_occluded(Candidate taken, Slot slot);
    Slot pick_random_neighbour(Slot slot, std::uint32_t level) const;
    void add_reverse_edge(Slot base, std::uint32_t level, Slot slot);
    /// REQUIRES: the beam is that of level 0.
    void add_permanent_edge(Slot slot, Slot salt);
    void store_edges(Slot slot, std::uint32_t level);

    Graph& graph_;
    View& query_;
    View& pair_;
    SearchContext& context_;
    std::vector<Slot> chosen_;
    std::vector<Candidate> open_;  // that may still be chosen
    std::vector<Slot> slots_;      // of these
    std::vector<float> scores_;    // of these to the one chosen last
};

/// Calls `work(linker, query)` with a linker over the two views, or over their inversions if
/// `inverted` is not null.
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

/// A number per slot, evenly spread, the same on every machine.
std::uint64_t slot_hash(std::uint64_t seed, Slot slot);
/// The level of a node: geometric with ratio 1/m, drawn from the seed and the slot.
std::uint32_t draw_level(std::uint64_t seed, Slot slot, std::uint32_t m);

}  // namespace qdrantd::index::hnsw
