// SPDX-License-Identifier: Apache-2.0
// Keeps, for each of many nodes, approximately the nearest of the distinct neighbour candidates
// offered. The table is set-associative: a candidate hashes to a set of eight, one cache line,
// where it evicts the least similar entry.
// Thread safety: offer() may run concurrently for different rows. Other methods run afterwards.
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
    /// Holds up to `capacity` candidates for each of `rows` nodes. Throws std::bad_alloc.
    CandidateTable(std::size_t rows, std::size_t capacity)
        : sets_of_row_(sets_for(capacity)), sets_(rows * sets_of_row_) {}

    /// Returns the size of a row with the given capacity.
    static std::size_t bytes(std::size_t capacity) { return sets_for(capacity) * sizeof(Set); }

    /// `slots` maps Neighbour::other to a slot.
    void offer(std::size_t row, std::span<const Neighbour> offers, const Slot* slots);
    /// Prefetches a row for a later offer() or read().
    void prefetch_data(std::size_t row) const {
        prefetch_prefix(&sets_[row * sets_of_row_], sets_of_row_ * sizeof(Set));
    }
    void read(std::size_t row, std::vector<Slot>& out) const;

  private:
    static constexpr std::size_t kWays = 8;

    /// Empty entries are all zeros.
    struct alignas(64) Set {
        std::uint32_t others[kWays];  // Slots plus one.
        std::uint32_t ranks[kWays];   // Larger is nearer.
    };

    static std::size_t sets_for(std::size_t capacity) { return (capacity + kWays - 1) / kWays; }

    const std::size_t sets_of_row_;
    LargeArray<Set> sets_;
};

}  // namespace qdrantd::index::hnsw
