// SPDX-License-Identifier: Apache-2.0
// Implements index::BulkBuild: quantizes the slots, finds their duplicates, and then computes the
// edges level by level. The graph is only read until commit_to_graph(), and no other thread may add
// to it meanwhile.
// Thread safety: work() may be called concurrently; commit_to_graph() follows all such calls.
// Ownership: borrows the graph and the duplicate table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "index/hnsw/bulk/level_builder.hpp"
#include "index/hnsw/duplicate_table.hpp"
#include "index/hnsw/fair_shared_mutex.hpp"

namespace qdrantd::index::hnsw {

class BulkBuilder {
  public:
    struct Dependencies {
        Graph* graph = nullptr;
        DuplicateTable* duplicates = nullptr;
        ContextPool* contexts = nullptr;
        FairSharedMutex* writing = nullptr;  // Shared while codes are written.
        std::shared_ptr<QuantizedVectors> codes;
        // Set if edges are selected between inverted vectors.
        const VectorNorms* inverted = nullptr;
    };
    struct Options {
        std::uint64_t seed = 0;  // Seeds the level assignment.
        std::uint32_t ef_construct = 0;
    };
    BulkBuilder(Dependencies dependencies, const Options& options, std::vector<Slot> slots);

    /// Returns the working memory that a build over this many nodes needs.
    static std::size_t bytes(std::uint32_t m, std::size_t nodes);
    std::optional<double> work() { return work_.work(); }
    [[nodiscard]] bool failed() const { return work_.failed(); }
    [[nodiscard]] const std::vector<Slot>& slots() const { return slots_; }
    /// Adds all nodes and edges to the graph. Throws std::bad_alloc, which leaves the graph
    /// unusable. REQUIRES: the work has finished without failure.
    void commit_to_graph();

  private:
    void prepare(std::size_t part);
    [[nodiscard]] LevelBuilder::Nodes nodes_of(std::uint32_t level) const;
    void store_level_edges(const LevelBuilder& edges, std::uint32_t level, std::size_t from,
                           std::size_t to) const;

    const Dependencies dependencies_;
    const Options options_;
    const std::vector<Slot> slots_;
    std::vector<Slot> nodes_;  // For each slot, its own slot or the node that it duplicates.
    std::vector<std::uint8_t> levels_;
    std::vector<std::unique_ptr<LevelBuilder>> level_builders_;  // Indexed by level.
    StagedJob work_;
};

}  // namespace qdrantd::index::hnsw
