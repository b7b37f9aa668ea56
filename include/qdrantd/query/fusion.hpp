// SPDX-License-Identifier: Apache-2.0
// Merges several rankings for hybrid search, by reciprocal rank fusion with k and weights (Cormack
// et al., 2009) or by distribution-based score fusion (Mazzeschi, 2023).
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

/// Returns each point of the lists once, by descending fused score. Each list must be sorted best
/// first. `holds_distances` says for each list whether smaller scores are better; if it is empty,
/// larger scores are better in all. A point counts once per list, at its best rank.
///
/// The points of an `order_by` list all have the same score. Distribution-based fusion therefore
/// breaks ties by the rank in such a list; other ties go to the larger id. The fields of a point
/// other than its score come from the first list that has it.
/// REQUIRES: as many weights as lists, if any.
std::vector<model::ScoredPoint> fuse(std::vector<std::vector<model::ScoredPoint>> lists,
                                     const model::FusionInput& fusion,
                                     const std::vector<bool>& holds_distances = {});

}  // namespace qdrantd::query
