// SPDX-License-Identifier: Apache-2.0
// Scores points against several example vectors: `best_score` and `sum_scores` recommendations,
// discovery, context search and relevance feedback. The formulas are Qdrant's, in float32, and
// larger is better for every metric.
// Ownership: owns the examples and borrows the stored vectors.
#pragma once

#include <cfloat>
#include <functional>
#include <memory>
#include <vector>

#include <qdrantd/model/query/query.hpp>

#include "segment/search/raw_similarity.hpp"

namespace qdrantd::segment {

class RankingScore {
  public:
    using Similarities = std::vector<std::unique_ptr<RawSimilarity>>;
    using Compare =
        std::function<Result<std::unique_ptr<RawSimilarity>>(const model::VectorValue& example)>;

    virtual ~RankingScore() = default;
    /// Returns a finite score. REQUIRES: the point in `slot` has the vector.
    [[nodiscard]] virtual float of(Slot slot) const noexcept = 0;
    /// The number of DeadlineCheck steps that one score takes.
    [[nodiscard]] virtual std::size_t cost() const noexcept = 0;

    /// The following two serve graph search (example_search.hpp), and are defined for `best_score`
    /// and discovery only. No point scores higher than this if its similarity to each positive
    /// example, or to the target, is at most `raw`.
    [[nodiscard]] virtual float upper_bound(float /*raw*/) const noexcept { return FLT_MAX; }
    /// The similarity that upper_bound() takes, minus a penalty for lying on the side of a negative
    /// example. Unlike the score it is continuous, so a graph search can follow it.
    [[nodiscard]] virtual float guide(Slot slot) const noexcept { return of(slot); }

    /// Returns null for a ranking that compares no vectors. Errors: those of `compare`.
    static Result<std::unique_ptr<RankingScore>> make(const model::Ranking& ranking,
                                                      const Compare& compare);
};

}  // namespace qdrantd::segment
