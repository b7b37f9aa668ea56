// SPDX-License-Identifier: Apache-2.0
// Compares the rows of a group, all with all, and finds candidates for each: about its nearest few,
// those that it is among the nearest of, and a stranger, for nothing would lead from a cluster to
// others if its rows knew each other alone. Thread safety: none; one user, who uses it again for
// the next group.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "index/hnsw/bulk/block_codes.hpp"
#include "index/hnsw/bulk/select_nearest.hpp"

namespace qdrantd::index::hnsw {

class GroupNeighbours {
  public:
    /// Rows from `fresh` on need not be compared with each other. REQUIRES: at most
    /// vec::CodeBlock::kBlockVectorsMax codes, which were laid.
    void find(const BlockCodes& codes, std::size_t fresh);
    /// Of a row, by their places in the group, its own nearest first. The stranger is less similar
    /// than any other.
    [[nodiscard]] std::span<const Neighbour> candidates(std::size_t row) const {
        return {candidates_.data() + row * kWidth, counts_[row]};
    }

  private:
    /// Room for the candidates of a row. One that is near to more has enough of them.
    static constexpr std::size_t kWidth = 24;

    /// Without a branch, which nobody could foretell.
    void add(std::size_t row, Neighbour near, bool counts) {
        std::uint32_t& count = counts_[row];
        candidates_[row * kWidth + count] = near;
        count +=
            static_cast<std::uint32_t>(counts) & static_cast<std::uint32_t>(count < kWidth - 1);
    }

    std::vector<float> scratch_;
    std::vector<float> nearest_;
    std::vector<Neighbour> candidates_;
    std::vector<std::uint32_t> counts_;
};

}  // namespace qdrantd::index::hnsw
