// SPDX-License-Identifier: Apache-2.0
// The scratch memory of one search or insert: visited marks, candidate containers, encoded queries.
// Lent by a pool, so that a running system allocates nothing per query. Thread safety: the pool's
// methods; a context belongs to its borrower.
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

/// One byte per slot holds the number of the walk that saw it last; wiped every 255 walks.
class VisitedSet {
  public:
    /// Starts a walk over slots below `bound`; others count as visited.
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
    /// For loops: a compiler takes each mark for a change of all that it does not hold itself.
    struct Marker {
        std::uint8_t* marks;
        Slot bound;
        std::uint8_t epoch;

        /// Marks `slot`; true when it was not marked. Without branches: nobody can foretell them.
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
    BoundedHeap results;
    std::vector<Candidate> queue;
    std::vector<Candidate> chosen;
    std::vector<Slot> seeds;  // further nodes that walks of level 0 start from
    std::vector<float> seed_scores;
    std::vector<Slot> fresh;     // neighbours collected before scoring
    std::vector<Slot> upcoming;    // those of the next node, being fetched
    std::vector<Slot> rejected;  // neighbours to look past
    std::vector<float> scores;
    std::size_t scored = 0;  // neighbours, since it was set to 0
    std::size_t passed = 0;  // rejected nodes whose links were read, likewise
    QuantizedQuery quantized_query;
    QuantizedQuery quantized_stored;
    std::optional<vec::VectorScorer> query_scorer;
    std::optional<vec::VectorScorer> pair_scorer;
};

using ContextPool = ObjectPool<SearchContext>;

}  // namespace qdrantd::index::hnsw
