// SPDX-License-Identifier: Apache-2.0
// Maximal marginal relevance (Carbonell and Goldstein, 1998) selects results that are close to the
// query and far from each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/query/pairwise_scorer.hpp>

namespace qdrantd::query {

/// Returns the zero-based indexes of at most `limit` candidates, in selection order. `vectors`
/// holds the query at index 0, followed by the candidates. A `diversity` of 0 selects by relevance
/// alone, and 1 by the distance from the selected candidates alone. Calls `check_cancelled` before
/// each selection and between expensive comparisons, and returns its error.
Result<std::vector<std::size_t>> select_mmr(const PairwiseScorer& vectors, float diversity,
                                            std::uint64_t limit,
                                            const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::query
