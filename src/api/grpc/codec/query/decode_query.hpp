// SPDX-License-Identifier: Apache-2.0
// Decodes query, batch, group, facet and distance matrix requests into model types. The query
// service checks whether the parts of a query are compatible.
// Errors: as in codec.hpp; kBadInput if prefetches are nested too deeply.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::Query> decode_query(const qdrant::QueryPoints& request);
Result<std::vector<model::Query>> decode_query_batch(const qdrant::QueryBatchPoints& batch);
Result<model::GroupsQuery> decode_query_groups(const qdrant::QueryPointGroups& request);
/// Accepts a limit of 0.
Result<model::FacetRequest> decode_facet(const qdrant::FacetCounts& request);
Result<model::MatrixRequest> decode_matrix(const qdrant::SearchMatrixPoints& request);

}  // namespace qdrantd::grpc_api
