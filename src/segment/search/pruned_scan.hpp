// SPDX-License-Identifier: Apache-2.0
// Speeds up an exact scan by pruning with quantized vectors that have error bounds. Typically a few
// dozen of many thousands of slots survive, so the exact result needs a fraction of the memory
// traffic. Coarse codes, if available, eliminate nearly all slots, and fine codes are read for the
// rest. Call add() for each quantized slot, then rescore the result of finish().
// Ownership: borrows the scorer.
#pragma once

#include <array>
#include <cstddef>
#include <limits>
#include <vector>

#include <qdrantd/index/bounded_heap.hpp>
#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {

class PrunedScan {
  public:
    struct Candidate {
        float upper_bound = 0;  // on the slot's raw similarity
        Slot slot = kNoSlot;
    };

    /// REQUIRES: scorer.has_error_bounds(); count > 0.
    PrunedScan(const index::QuantizedScorer& scorer, std::size_t count)
        : scorer_(scorer), lower_bounds_(count) {}

    void add(Slot slot) {
        slots_[added_++] = slot;
        if (added_ == slots_.size()) prune();
    }
    /// Returns all slots that may be among the `count` best, including ties, most promising first.
    std::vector<Candidate> finish();

  private:
    using Codes = index::QuantizedScorer::Codes;
    static constexpr std::size_t kBatchSize = index::QuantizedScorer::kBatchMax;
    /// Survivors are estimated in small batches, so that they raise the threshold early.
    static constexpr std::size_t kSurvivorBatchSize = 16;

    /// Prunes the first kBatchSize buffered slots while prefetching the others.
    void prune();
    void estimate_survivors();
    void drop_below_threshold();

    const index::QuantizedScorer& scorer_;
    std::array<Slot, kBatchSize + index::QuantizedScorer::kPrefetchDistance> slots_;
    std::size_t added_ = 0;
    std::size_t fine_batches_left_ = 0;  // until coarse codes are tried again
    std::array<Slot, kSurvivorBatchSize> survivors_;
    std::size_t survivor_count_ = 0;
    /// The largest lower bounds.
    index::BoundedHeap<float, std::greater<>> lower_bounds_;
    float threshold_ = -std::numeric_limits<float>::infinity();  // enough slots reach this
    std::vector<Candidate> candidates_;
    std::size_t compact_at_ = 4096;  // the candidate count that triggers compaction
};

}  // namespace qdrantd::segment
