// SPDX-License-Identifier: Apache-2.0
// Decodes the legacy search, recommend and discover requests, with their batch and group forms,
// into model::Query.
// Errors: as in codec.hpp.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::Query> decode_search(const qdrant::SearchPoints& request);
Result<std::vector<model::Query>> decode_search_batch(const qdrant::SearchBatchPoints& batch);
Result<model::GroupsQuery> decode_search_groups(const qdrant::SearchPointGroups& request);

/// Accepts a limit of 0.
Result<model::Query> decode_recommend(const qdrant::RecommendPoints& request);
Result<std::vector<model::Query>> decode_recommend_batch(const qdrant::RecommendBatchPoints& batch);
Result<model::GroupsQuery> decode_recommend_groups(const qdrant::RecommendPointGroups& request);

Result<model::Query> decode_discover(const qdrant::DiscoverPoints& request);
Result<std::vector<model::Query>> decode_discover_batch(const qdrant::DiscoverBatchPoints& batch);

}  // namespace qdrantd::grpc_api
