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

#include "index/hnsw/block_rows.hpp"

namespace qdrantd::index::hnsw {

class Carver {
  public:
    static constexpr std::size_t kMostRows = vec::CodeBlock::kMostRows;  // of a group
    /// Takes rows by their numbers, in rising order.
    using Take = std::function<void(std::span<const std::uint32_t> group)>;

    /// Each row goes into `homes` groups, and of those that are cut again into more.
    Carver(const BlockRows& rows, std::size_t homes, std::uint64_t seed);

    /// `codes` are those of the rows from `first` on.
    void assign(std::size_t first, const BlockCodes& codes);
    /// All rows, those of one nearest leader together. REQUIRES: all were assigned; before
    /// groups().
    [[nodiscard]] std::vector<std::uint32_t> near_together() const;
    /// The number of groups. REQUIRES: all rows were assigned.
    std::size_t groups();
    /// Gives the group, or those that it is cut into.
    void group(std::size_t number, const Take& take) const;

  private:
    using Members = std::vector<std::uint32_t>;
    struct Cut {
        std::size_t depth = 0;
        std::size_t in_vain = 0;  // times that most of the rows stayed together
        std::uint64_t seed = 0;   // equal groups are cut in different ways
    };

    [[nodiscard]] Members draw_leaders(std::span<const std::uint32_t> members,
                                       std::uint64_t seed) const;
    void cut(Members members, Cut cut, const Take& take) const;
    void cut_at_random(Members members, const Take& take) const;

    const BlockRows& rows_;
    const std::size_t first_homes_;
    const std::uint64_t seed_;
    BlockCodes leaders_;
    std::vector<std::uint16_t> homes_;  // leaders of each row
    std::vector<Members> groups_;
};

}  // namespace qdrantd::index::hnsw
