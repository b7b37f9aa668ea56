// SPDX-License-Identifier: Apache-2.0
// Works out the links of many nodes on one level together, beside the graph (PiPNN, arXiv
// 2602.21247): groups of near rows are compared all with all, each row keeps its nearest of each
// group as candidates, and chooses among them as an inserted node does. Of nodes that the graph
// has, the links there are candidates, too. How to use: add_stages(), work, then row() of each
// node. Thread safety: that of StagedJob. Ownership: borrows all but the codes.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/bulk/partitioner.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/bulk/group_neighbours.hpp"
#include "index/hnsw/bulk/large_array.hpp"
#include "index/hnsw/object_pool.hpp"
#include "index/hnsw/bulk/candidate_table.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/bulk/staged_job.hpp"

namespace qdrantd::index::hnsw {

class LevelBuilder {
  public:
    /// The nodes of the level: new ones first, then those that the graph has.
    struct Nodes {
        std::vector<Slot> slots;
        std::size_t fresh = 0;
    };
    struct Options {
        std::uint32_t level = 0;
        std::size_t groups = 8;  // that each row is compared in, at least
        std::uint64_t seed = 0;
        double weight = 1;                     // of the work, beside that of others
        const VectorNorms* inverted = nullptr;  // set if edges are selected between inverted rows
    };

    LevelBuilder(Graph& graph, std::shared_ptr<const QuantizedVectors> codes, ContextPool& contexts,
               const Options& options)
        : graph_(graph), codes_(std::move(codes)), contexts_(contexts), options_(options) {}

    /// `nodes` is asked when the work gets there. `*this` must not move from now on.
    void add_stages(StagedJob& work, std::function<Nodes()> nodes);

    [[nodiscard]] const Nodes& nodes() const { return nodes_; }
    /// The links of a node, as numbers in nodes().slots.
    [[nodiscard]] std::span<const std::uint32_t> row(std::size_t node) const {
        return {&(*edges_)[node * width()], counts_[node]};
    }

  private:
    /// Of one thread, while groups are compared.
    struct Scratch {
        std::optional<BlockCodes> codes;
        GroupNeighbours pairs;
        std::vector<Slot> slots;
    };

    [[nodiscard]] std::size_t width() const { return graph_.width(options_.level); }
    std::size_t begin(Nodes nodes);
    std::size_t begin_groups();
    /// Of a part of those stages that go over all nodes.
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
    std::vector<std::uint32_t> numbers_;  // of slots, where they are nodes of the level
    std::vector<std::uint32_t>
        order_;  // of nodes: who follow each other share much of what they read
    std::optional<LargeArray<std::uint32_t>> edges_;
    std::vector<std::uint16_t> chosen_;
    std::vector<std::uint16_t> counts_;  // chosen ones, then links back
    std::vector<std::atomic<std::uint8_t>> locks_;
};

}  // namespace qdrantd::index::hnsw
