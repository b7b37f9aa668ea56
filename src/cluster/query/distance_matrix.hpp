// SPDX-License-Identifier: Apache-2.0
// Distances among the points of a random sample (spec search.md §6.2). How to use: run_matrix().
// Thread safety: free function; the reply comes on any thread. Errors: those of queries.
#pragma once

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

void run_matrix(const QueryContext& place, model::MatrixRequest request,
                Reply<model::DistanceMatrix> reply);

}  // namespace qdrantd::cluster
