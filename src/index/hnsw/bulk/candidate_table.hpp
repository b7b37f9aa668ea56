// SPDX-License-Identifier: Apache-2.0
// Candidates for the links of many rows: about the nearest of those that were offered, each once. A
// candidate belongs into one set of eight, a line of the cache, where it takes the place of the
// least similar one. Thread safety: offer() for different rows; others after them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <qdrantd/base/ids.hpp>

#include "index/hnsw/bulk/large_array.hpp"
#include "index/hnsw/bulk/select_nearest.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index::hnsw {

class CandidateTable {
  public:
    /// Up to `most` candidates for each of `rows`. Throws std::bad_alloc.
    CandidateTable(std::size_t rows, std::size_t most)
        : sets_of_row_(sets_for(most)), sets_(rows * sets_of_row_) {}

    /// Of a row with up to `most` candidates.
    static std::size_t bytes(std::size_t most) { return sets_for(most) * sizeof(Set); }

    /// `slots`: of the others, by the numbers that `offers` have for them.
    void offer(std::size_t row, std::span<const Neighbour> offers, const Slot* slots);
    /// Has the memory of a row ready for what comes next.
    void prefetch_data(std::size_t row) const {
        prefetch_prefix(&sets_[row * sets_of_row_], sets_of_row_ * sizeof(Set));
    }
    void read(std::size_t row, std::vector<Slot>& out) const;

  private:
    static constexpr std::size_t kWays = 8;

    /// Free places are all zeros.
    struct alignas(64) Set {
        std::uint32_t others[kWays];  // slots, plus one
        std::uint32_t ranks[kWays];   // larger is nearer
    };

    static std::size_t sets_for(std::size_t most) { return (most + kWays - 1) / kWays; }

    const std::size_t sets_of_row_;
    LargeArray<Set> sets_;
};

}  // namespace qdrantd::index::hnsw
