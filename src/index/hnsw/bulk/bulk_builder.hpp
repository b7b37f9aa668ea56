// SPDX-License-Identifier: Apache-2.0
// What index::BulkBuild does: codes of the slots, their twins, then links level by level. Reads the
// graph until put_into() changes it; nobody else may add to it meanwhile. Thread safety: work()
// from any threads, put_into() after all of them. Ownership: borrows the graph and the table of
// twins.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "index/hnsw/bulk/level_builder.hpp"
#include "index/hnsw/duplicate_table.hpp"

namespace qdrantd::index::hnsw {

class BulkBuilder {
  public:
    struct Dependencies {
        Graph* graph = nullptr;
        DuplicateTable* duplicates = nullptr;
        ContextPool* contexts = nullptr;
        std::shared_ptr<QuantizedVectors> codes;
        const VectorNorms* inverted = nullptr;  // set if edges are selected between inverted rows
    };
    struct Options {
        std::uint64_t seed = 0;  // of the levels
        std::uint32_t ef_construct = 0;
    };
    BulkBuilder(Dependencies dependencies, const Options& options, std::vector<Slot> slots);

    /// What the work on so many nodes takes in memory until it is over.
    static std::size_t bytes(std::uint32_t m, std::size_t nodes);
    std::optional<double> work() { return work_.work(); }
    [[nodiscard]] bool failed() const { return work_.failed(); }
    [[nodiscard]] const std::vector<Slot>& slots() const { return slots_; }
    /// Adds everything to the graph. REQUIRES: work() is over and did not fail. Throws
    /// std::bad_alloc, which leaves a graph of no use.
    void commit_to_graph();

  private:
    void prepare(std::size_t part);
    [[nodiscard]] LevelBuilder::Nodes nodes_of(std::uint32_t level) const;
    void store_level_edges(const LevelBuilder& edges, std::uint32_t level, std::size_t from,
                    std::size_t to) const;

    const Dependencies dependencies_;
    const Options options_;
    const std::vector<Slot> slots_;
    std::vector<Slot> nodes_;  // of each slot: itself, or the node that it is a twin of
    std::vector<std::uint8_t> levels_;
    std::vector<std::unique_ptr<LevelBuilder>> level_builders_;  // by level
    StagedJob work_;
};

}  // namespace qdrantd::index::hnsw
