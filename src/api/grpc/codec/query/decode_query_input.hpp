// SPDX-License-Identifier: Apache-2.0
// What a stage of a query looks for (spec search.md §2; new-in-1.20.md §3.2). Thread safety: free
// functions. Errors: as codec.hpp; those of a variant that was left out as spec search.md §1.3.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::QueryInput> decode_query_input(const qdrant::Query& query);
Result<model::RecommendInput::Strategy> decode_strategy(qdrant::RecommendStrategy strategy);

}  // namespace qdrantd::rpc
