// SPDX-License-Identifier: Apache-2.0
// Computes the edges of many nodes on one level in bulk, outside the graph (PiPNN, arXiv
// 2602.21247). Groups of nearby vectors are compared pairwise, each vector keeps its nearest from
// each group as candidates, and edges are selected from those as in an insert. For nodes that are
// already in the graph, the existing edges are candidates too.
// How to use: call add_stages(), run the job, then read the row() of each node.
// Thread safety: as for StagedJob. Ownership: shares the quantized vectors and borrows the rest.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/bulk/candidate_table.hpp"
#include "index/hnsw/bulk/group_neighbours.hpp"
#include "index/hnsw/bulk/large_array.hpp"
#include "index/hnsw/bulk/partitioner.hpp"
#include "index/hnsw/bulk/staged_job.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/object_pool.hpp"
#include "index/hnsw/search_context.hpp"

namespace qdrantd::index::hnsw {

class LevelBuilder {
  public:
    /// The nodes of the level: the new ones first, then those already in the graph.
    struct Nodes {
        std::vector<Slot> slots;
        std::size_t new_count = 0;
    };
    struct Options {
        std::uint32_t level = 0;
        std::size_t groups = 8;  // The minimum number of groups that each vector joins.
        std::uint64_t seed = 0;
        double weight = 1;  // The cost of this level relative to other work.
        // Set if edges are selected between inverted vectors.
        const VectorNorms* inverted = nullptr;
    };

    LevelBuilder(Graph& graph, std::shared_ptr<const QuantizedVectors> codes, ContextPool& contexts,
                 const Options& options)
        : graph_(graph), codes_(std::move(codes)), contexts_(contexts), options_(options) {}

    /// `nodes` is called when the job reaches this level. `*this` must not move after this call.
    void add_stages(StagedJob& work, std::function<Nodes()> nodes);

    [[nodiscard]] const Nodes& nodes() const { return nodes_; }
    /// Returns the edges of a node as indexes into nodes().slots.
    [[nodiscard]] std::span<const std::uint32_t> row(std::size_t node) const {
        return {&(*edges_)[node * width()], counts_[node]};
    }

  private:
    /// Per-thread buffers for comparing groups.
    struct Scratch {
        std::optional<BlockCodes> codes;
        GroupNeighbours pairs;
        std::vector<Slot> slots;
    };

    [[nodiscard]] std::size_t width() const { return graph_.width(options_.level); }
    std::size_t begin(Nodes nodes);
    std::size_t begin_groups();
    /// Returns the nodes of one part of a stage that covers all nodes.
    [[nodiscard]] std::vector<std::uint32_t> rows_of(std::size_t part) const;
    void locate(std::size_t part);
    void compare(std::span<const std::uint32_t> group);
    [[nodiscard]] std::span<const std::uint32_t> nodes_of(std::size_t part) const;
    void candidates_of(std::size_t node, std::vector<Slot>& out) const;
    void select_neighbours(std::size_t part);
    void add_reverse_edges(std::size_t part);

    Graph& graph_;
    const std::shared_ptr<const QuantizedVectors> codes_;
    ContextPool& contexts_;
    const Options options_;
    Nodes nodes_;
    std::optional<ProjectedVectors> rows_;
    std::optional<Partitioner> partitioner_;
    std::optional<CandidateTable> candidate_table_;
    ObjectPool<Scratch> scratches_;
    std::vector<std::uint32_t> node_of_slot_;  // Maps the slot of a node to its index in nodes_.
    std::vector<std::uint32_t>
        order_;  // The nodes, ordered so that consecutive ones read much of the same memory.
    std::optional<LargeArray<std::uint32_t>> edges_;
    std::vector<std::uint16_t> chosen_;
    std::vector<std::uint16_t> counts_;  // Selected edges plus reverse edges.
    std::vector<std::atomic<std::uint8_t>> locks_;
};

}  // namespace qdrantd::index::hnsw
