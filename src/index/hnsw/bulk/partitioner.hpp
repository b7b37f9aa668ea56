// SPDX-License-Identifier: Apache-2.0
// Cuts many rows into groups of near ones, small enough to compare all with all. Groups overlap, so
// that neighbours on two sides of a border meet somewhere (the partitioning of PiPNN, arXiv
// 2602.21247): rows go to the nearest of some leaders, which are drawn at random, and what is still
// too large is cut again. How to use: assign() all rows, then group() each of groups().
// Thread safety: assign() of different rows; group() after all of them. Ownership: borrows all.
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
    static constexpr std::size_t kBlockVectorsMax = vec::CodeBlock::kBlockVectorsMax;  // of a group
    /// Takes rows by their numbers, in rising order.
    using GroupSink = std::function<void(std::span<const std::uint32_t> group)>;

    /// Each row goes into `fanout` groups, and of those that are cut again into more.
    Partitioner(const ProjectedVectors& rows, std::size_t fanout, std::uint64_t seed);

    /// `codes` are those of the rows from `first` on.
    void assign(std::size_t first, const BlockCodes& codes);
    /// All rows, those of one nearest leader together. REQUIRES: all were assigned; before
    /// groups().
    [[nodiscard]] std::vector<std::uint32_t> locality_order() const;
    /// The number of groups. REQUIRES: all rows were assigned.
    std::size_t groups();
    /// Gives the group, or those that it is cut into.
    void group(std::size_t number, const GroupSink& take) const;

  private:
    using Members = std::vector<std::uint32_t>;
    struct SplitState {
        std::size_t depth = 0;
        std::size_t failed_splits = 0;  // times that most of the rows stayed together
        std::uint64_t seed = 0;   // equal groups are cut in different ways
    };

    [[nodiscard]] Members draw_leaders(std::span<const std::uint32_t> members,
                                       std::uint64_t seed) const;
    void cut(Members members, SplitState cut, const GroupSink& take) const;
    void split_at_random(Members members, const GroupSink& take) const;

    const ProjectedVectors& rows_;
    const std::size_t top_fanout_;
    const std::uint64_t seed_;
    BlockCodes leaders_;
    std::vector<std::uint16_t> assignments_;  // leaders of each row
    std::vector<Members> groups_;
};

}  // namespace qdrantd::index::hnsw
