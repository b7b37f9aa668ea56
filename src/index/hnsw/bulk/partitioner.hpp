// SPDX-License-Identifier: Apache-2.0
// Partitions vectors into groups of nearby ones that are small enough for all-pairs comparison.
// Groups overlap, so that neighbours on opposite sides of a boundary meet in some group (PiPNN,
// arXiv 2602.21247). Each vector joins the nearest few of some randomly drawn leaders, and groups
// that are still too large are split recursively.
// How to use: assign() all vectors, call groups(), then call group() for each.
// Thread safety: assign() may run concurrently for different vectors, and group() concurrently
// afterwards. Ownership: borrows the vectors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "index/hnsw/bulk/projected_vectors.hpp"

namespace qdrantd::index::hnsw {

class Partitioner {
  public:
    // The maximum size of a group.
    static constexpr std::size_t kBlockVectorsMax = vec::CodeBlock::kBlockVectorsMax;
    /// Receives the vector indexes of a group in ascending order.
    using GroupSink = std::function<void(std::span<const std::uint32_t> group)>;

    /// Each vector joins `fanout` groups, and more if those are split.
    Partitioner(const ProjectedVectors& rows, std::size_t fanout, std::uint64_t seed);

    /// `codes` holds consecutive vectors starting at `first`.
    void assign(std::size_t first, const BlockCodes& codes);
    /// Returns all vectors, grouped by their nearest leader. REQUIRES: all vectors have been
    /// assigned, and groups() has not been called.
    [[nodiscard]] std::vector<std::uint32_t> locality_order() const;
    /// Forms the groups and returns their number. REQUIRES: all vectors have been assigned.
    std::size_t groups();
    /// Passes the group, or the parts that it is split into, to `sink`.
    void group(std::size_t number, const GroupSink& sink) const;

  private:
    using Members = std::vector<std::uint32_t>;
    struct SplitState {
        std::size_t depth = 0;
        std::size_t failed_splits = 0;  // Consecutive splits in which most vectors stayed together.
        std::uint64_t seed = 0;         // Ensures that equal groups are split differently.
    };

    [[nodiscard]] Members draw_leaders(std::span<const std::uint32_t> members,
                                       std::uint64_t seed) const;
    void split_group(Members members, SplitState state, const GroupSink& sink) const;
    void split_at_random(Members members, const GroupSink& sink) const;

    const ProjectedVectors& rows_;
    const std::size_t top_fanout_;
    const std::uint64_t seed_;
    BlockCodes leaders_;
    std::vector<std::uint16_t> assignments_;  // The leaders of each vector.
    std::vector<Members> groups_;
};

}  // namespace qdrantd::index::hnsw
