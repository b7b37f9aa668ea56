// SPDX-License-Identifier: Apache-2.0
// Maximal marginal relevance (Carbonell and Goldstein, 1998): picks results that are close to the
// query and far from each other (spec search.md §2.7). Pure. Thread safety: free function.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/query/pairwise_scorer.hpp>

namespace qdrantd::query {

/// Candidates by their place, 0 being the first, in the order they are picked; at most `limit`. The
/// query is at place 0 of `vectors`, the candidates follow. `diversity`: 0 picks by closeness
/// alone, 1 by distance from what was picked. Calls `check_cancelled` before each pick and
/// between expensive comparisons, and ends with its error.
Result<std::vector<std::size_t>> select_mmr(const PairwiseScorer& vectors, float diversity,
                                              std::uint64_t limit,
                                              const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::query
