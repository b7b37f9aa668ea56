// SPDX-License-Identifier: Apache-2.0
// One ranking out of several (spec search.md §2.6): reciprocal rank fusion (Cormack et al., 2009)
// with k and weights, and distribution-based score fusion (Mazzeschi, 2023). Pure. Thread safety:
// free function.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

/// All points of the lists, each once, by descending fused score. Each list is sorted best first,
/// and `holds_distances` says for each whether smaller scores are better (empty: for none). A point
/// counts once per list, at its best rank.
///
/// The points of an `order_by` list all have the same score. Distribution-based fusion therefore
/// breaks ties by the rank in such a list; other ties go to the larger id. The fields of a point
/// other than its score come from the first list that has it.
/// REQUIRES: as many weights as lists, if any.
std::vector<model::ScoredPoint> fuse(std::vector<std::vector<model::ScoredPoint>> lists,
                                     const model::FusionInput& fusion,
                                     const std::vector<bool>& holds_distances = {});

}  // namespace qdrantd::query
