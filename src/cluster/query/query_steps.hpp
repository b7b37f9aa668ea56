// SPDX-License-Identifier: Apache-2.0
// The steps of a query that compute on the hits of their sources without contacting a shard.
// Errors: those of the query module; kTimeout after the deadline.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include <qdrantd/query/plan.hpp>

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

/// Returns the points of several sources, without duplicates.
model::IdsByShardKey union_of(const std::vector<Hits>& sources);

/// Keeps the sorted hits that reach the step's score threshold, and then applies its offset and
/// limit.
Hits apply_threshold_and_page(const query::Step& step, Hits hits);

Hits draw(const query::SampleStep& work, std::vector<Hits> sources);

/// Applies MMR. `candidates` must carry the vector that the search uses, which the result omits.
Result<Hits> diversify(const query::Step& step, const model::CollectionParams& params,
                       Hits candidates, Deadline deadline);

/// Scores points with a formula. `records` has the points of the sources, with the fields that the
/// formula reads.
Result<Hits> evaluate(const model::Formula& formula, const model::FieldSchemas& schema,
                      const std::vector<Hits>& sources, const std::vector<model::Record>& records,
                      Deadline deadline);

}  // namespace qdrantd::cluster
