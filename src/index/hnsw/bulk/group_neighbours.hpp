// SPDX-License-Identifier: Apache-2.0
// Compares all pairs of vectors in a group and finds neighbour candidates for each vector: its
// approximate nearest neighbours, its reverse nearest neighbours, and one arbitrary vector. Without
// the last, a tight cluster would be connected only internally.
// An instance is reused for successive groups.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "index/hnsw/bulk/block_codes.hpp"
#include "index/hnsw/bulk/select_nearest.hpp"

namespace qdrantd::index::hnsw {

class GroupNeighbours {
  public:
    /// Rows from `new_count` on need not be compared with each other. REQUIRES: `codes` has at most
    /// vec::CodeBlock::kBlockVectorsMax rows, and its tiles have been built.
    void find(const BlockCodes& codes, std::size_t new_count);
    /// Returns the candidates of a row by their positions in the group, its nearest neighbours
    /// first. The arbitrary candidate has the lowest possible similarity.
    [[nodiscard]] std::span<const Neighbour> candidates(std::size_t row) const {
        return {candidates_.data() + row * kWidth, counts_[row]};
    }

  private:
    /// The candidate capacity of a row. A hub that has more already has enough.
    static constexpr std::size_t kWidth = 24;

    /// Branchless, because the conditions are unpredictable.
    void add(std::size_t row, Neighbour neighbour, bool is_valid) {
        std::uint32_t& count = counts_[row];
        candidates_[row * kWidth + count] = neighbour;
        count +=
            static_cast<std::uint32_t>(is_valid) & static_cast<std::uint32_t>(count < kWidth - 1);
    }

    std::vector<float> scratch_;
    std::vector<float> nearest_;
    std::vector<Neighbour> candidates_;
    std::vector<std::uint32_t> counts_;
};

}  // namespace qdrantd::index::hnsw
