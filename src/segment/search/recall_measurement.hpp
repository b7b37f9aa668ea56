// SPDX-License-Identifier: Apache-2.0
// Finds an `ef` at which a graph reaches a recall@10 of 0.99, in many short steps: it
// derives probe queries from the stored vectors, finds their exact neighbours in one pass over all
// vectors, and searches the graph with a growing `ef`. Equal graphs give equal results.
//
// Thread safety: none, but the graph may grow between and during steps.
// Ownership: borrows the vectors.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/random.hpp>
#include <qdrantd/index/bounded_heap.hpp>
#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {

class RecallMeasurement {
  public:
    /// No result is lower, which leaves a margin for queries that are unlike the probes.
    static constexpr std::size_t kEfMin = 64;

    /// Measures the nodes below `end`, and gives up at `ef_max`.
    RecallMeasurement(const vec::VectorStorage& rows, Slot end, std::size_t ef_max)
        : rows_(rows), end_(end), ef_max_(ef_max) {}

    /// Returns false once the measurement has ended. Always pass the same `graph`.
    bool step(const index::HnswIndex& graph, const std::function<bool(Slot)>& is_live);
    [[nodiscard]] Slot end() const { return end_; }
    /// The result, or nullopt if too few nodes are live. REQUIRES: step() has returned false.
    [[nodiscard]] std::optional<std::size_t> ef() const;

  private:
    /// All probes are compared with one block of nodes while those are in the CPU cache.
    static constexpr Slot kBlockNodes = index::QuantizedScorer::kBatchMax;
    static constexpr std::size_t kFirstEf = 48;
    using Block = std::array<Slot, kBlockNodes>;
    struct Probe {
        std::vector<float> query;
        vec::VectorScorer scorer;
        std::optional<index::QuantizedScorer> quantized;  // set if it can prune the exact search
        index::BoundedHeap<float, std::greater<>> exact_scores;
        std::size_t missed = 0;  // exact neighbours that its latest graph search did not find
    };

    /// Returns false if too few nodes are live.
    bool draw_sample(const std::function<bool(Slot)>& is_node);
    [[nodiscard]] const std::byte* nearest_of_draw(const vec::VectorScorer& anchor);
    void add_probe(const index::HnswIndex& graph);
    void scan_block(const std::function<bool(Slot)>& is_node);
    void scan_for(Probe& probe, Block nodes, std::size_t count) const;
    /// Searches for the next probe that has missed a neighbour. Returns false if `ef_` is final.
    bool search_next(const index::HnswIndex& graph);

    const vec::VectorStorage& rows_;
    const Slot end_;
    const std::size_t ef_max_;
    Random random_{1};
    std::vector<Slot> sample_;
    std::vector<Probe> probes_;
    Slot scanned_end_ = 0;
    Roaring scanned_;  // the nodes that were live when the exact search reached them
    std::size_t ef_ = kFirstEf;
    std::size_t next_probe_ = 0;
};

}  // namespace qdrantd::segment
