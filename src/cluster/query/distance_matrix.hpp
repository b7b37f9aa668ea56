// SPDX-License-Identifier: Apache-2.0
// Computes the distances among the points of a random sample.
// Thread safety: free function; the reply is called on any thread.
// Errors: those of queries.
#pragma once

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

void run_matrix(const QueryContext& context, model::MatrixRequest request,
                Reply<model::DistanceMatrix> reply);

}  // namespace qdrantd::cluster
