// SPDX-License-Identifier: Apache-2.0
// The steps of a query that ask no shard: what each makes of its sources' hits. Thread safety: free
// functions. Errors: those of the query module; kTimeout past the deadline.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include <qdrantd/query/plan.hpp>

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

/// The points of several sources, each once.
model::IdsByShardKey union_of(const std::vector<Hits>& sources);

/// What the step keeps of its result, which is sorted: scores of the threshold and above, then a
/// page.
Hits apply_threshold_and_page(const query::Step& step, Hits hits);

Hits draw(const query::SampleStep& work, std::vector<Hits> sources);

/// `candidates`: with the vector that the search uses. They lose it here.
Result<Hits> diversify(const query::Step& step, const model::CollectionParams& params,
                       Hits candidates, Deadline deadline);

/// `records`: of the sources' points, with what the formula reads.
Result<Hits> evaluate(const model::Formula& formula, const model::FieldSchemas& schema,
                      const std::vector<Hits>& sources, const std::vector<model::Record>& records,
                      Deadline deadline);

}  // namespace qdrantd::cluster
