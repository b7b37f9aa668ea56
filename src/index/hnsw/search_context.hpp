// SPDX-License-Identifier: Apache-2.0
// The scratch memory of one search or insert: the visited set, candidate containers and encoded
// queries. Contexts are pooled, so that a query allocates nothing in the steady state.
// Thread safety: the pool is thread-safe. A context belongs to its borrower.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <qdrantd/vector/vector_codec.hpp>

#include "index/hnsw/candidates.hpp"
#include "index/hnsw/object_pool.hpp"
#include "index/quantization/quantizer.hpp"

namespace qdrantd::index::hnsw {

/// Stores, in one byte per slot, the epoch of the last search that visited it. The bytes are
/// cleared every 255 searches.
class VisitedSet {
  public:
    /// Starts a search over the slots below `bound`. All other slots count as visited.
    void start(Slot bound) {
        if (marks_.size() <= bound) marks_.resize(std::size_t{bound} + bound / 4 + 1, 0);
        bound_ = bound;
        if (++epoch_ == 0) {
            std::fill(marks_.begin(), marks_.end(), std::uint8_t{0});
            epoch_ = 1;
        }
        marks_[bound] = epoch_;
    }
    [[nodiscard]] Slot bound() const { return bound_; }
    /// A local copy of the state for use in loops. Byte stores may alias anything, so the compiler
    /// would otherwise reload the members after each mark.
    struct Marker {
        std::uint8_t* marks;
        Slot bound;
        std::uint8_t epoch;

        /// Marks `slot` and returns true if it was unmarked. Branchless, as the result is
        /// unpredictable.
        [[nodiscard]] bool visit(Slot slot) const {
            std::uint8_t& mark = marks[std::min(slot, bound)];
            const bool is_new = mark != epoch;
            mark = epoch;
            return is_new;
        }
    };
    [[nodiscard]] Marker marker() { return {marks_.data(), bound_, epoch_}; }
    bool visit(Slot slot) { return marker().visit(slot); }
    [[nodiscard]] std::size_t bytes() const { return marks_.size(); }

  private:
    std::vector<std::uint8_t> marks_;
    Slot bound_ = 0;
    std::uint8_t epoch_ = 0;
};

struct SearchContext {
    VisitedSet visited;
    BeamPool beam;
    CandidateHeap results;
    std::vector<Candidate> queue;
    std::vector<Candidate> chosen;
    std::vector<Slot> seeds;  // Additional start nodes on level 0.
    std::vector<float> seed_scores;
    std::vector<Slot> pending;   // Neighbours that are waiting to be scored.
    std::vector<Slot> upcoming;  // The next node's neighbours, being prefetched.
    std::vector<Slot> rejected;  // Rejected neighbours, whose own neighbours ACORN checks.
    std::vector<float> scores;
    std::size_t scored = 0;  // Nodes scored since the last reset.
    std::size_t passed = 0;  // Rejected nodes expanded since the last reset.
    QuantizedQuery quantized_query;
    QuantizedQuery quantized_stored;
    std::optional<vec::VectorScorer> query_scorer;
    std::optional<vec::VectorScorer> pair_scorer;
};

using ContextPool = ObjectPool<SearchContext>;

}  // namespace qdrantd::index::hnsw
