// SPDX-License-Identifier: Apache-2.0
// Decodes the `query` field of a query stage.
// Errors: as in codec.hpp; kFormat with Qdrant's text for a missing variant.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::QueryInput> decode_query_input(const qdrant::Query& query);
Result<model::RecommendInput::Strategy> decode_strategy(qdrant::RecommendStrategy strategy);

}  // namespace qdrantd::grpc_api
