// SPDX-License-Identifier: Apache-2.0
// Messages of query, its batches and groups, facets and distances (spec search.md §1.2, §6) into
// the types of model/. Thread safety: free functions. Errors: as codec.hpp; kBadInput for
// prefetches that nest too deep. Whether the parts of a query go together is judged behind the
// facade.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::Query> decode_query(const qdrant::QueryPoints& request);
Result<std::vector<model::Query>> decode_query_batch(const qdrant::QueryBatchPoints& batch);
Result<model::GroupsQuery> decode_query_groups(const qdrant::QueryPointGroups& request);
/// Its limit may be 0.
Result<model::FacetRequest> decode_facet(const qdrant::FacetCounts& request);
Result<model::MatrixRequest> decode_matrix(const qdrant::SearchMatrixPoints& request);

}  // namespace qdrantd::rpc
