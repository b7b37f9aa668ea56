// SPDX-License-Identifier: Apache-2.0
// Finds the rows of a scan that may be among its best, by codes that tell how far they may be off:
// some dozens of many thousands, so that the answer of a scan over all rows takes a fraction of its
// memory traffic. Coarse codes, where there are any, leave out nearly all rows; finer ones are read
// of the rest. How to use: add() slots that have codes, then take() and score those by their rows.
// Thread safety: none. Ownership: borrows the codes.
#pragma once

#include <array>
#include <cstddef>
#include <limits>
#include <vector>

#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {

class PrunedScan {
  public:
    struct Candidate {
        float most = 0;  // the largest raw similarity that the slot may have
        Slot slot = kNoSlot;
    };

    /// REQUIRES: codes.has_error_bounds(); wanted > 0.
    PrunedScan(const index::QuantizedScorer& codes, std::size_t wanted)
        : codes_(codes), wanted_(wanted) {}

    void add(Slot slot) {
        slots_[added_++] = slot;
        if (added_ == slots_.size()) prune();
    }
    /// All slots that may be among the `wanted` best, ties included, the most promising first.
    std::vector<Candidate> take();

  private:
    using Codes = index::QuantizedScorer::Codes;
    static constexpr std::size_t kBatchSize = index::QuantizedScorer::kBatchMax;
    /// So many that were not ruled out are estimated at once: soon, for they raise the floor.
    static constexpr std::size_t kSurvivorBatchSize = 16;

    /// Goes over the first kBatchSize of the slots, while the others come from memory.
    void prune();
    void estimate_survivors();
    void drop_below_threshold();

    const index::QuantizedScorer& codes_;
    const std::size_t wanted_;
    std::array<Slot, kBatchSize + index::QuantizedScorer::kPrefetchDistance> slots_;
    std::size_t added_ = 0;
    std::size_t fine_batches_left_ = 0;  // so many turns more; then coarse codes are tried again
    std::array<Slot, kSurvivorBatchSize> survivors_;
    std::size_t survivor_count_ = 0;
    std::vector<float>
        lower_bounds_;  // the largest of what slots have at least: a heap, smallest in front
    float floor_ = -std::numeric_limits<float>::infinity();  // so many slots have as much
    std::vector<Candidate> candidates_;
    std::size_t compact_at_ = 4096;  // candidates
};

}  // namespace qdrantd::segment
