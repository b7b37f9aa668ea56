// SPDX-License-Identifier: Apache-2.0
// Registers the legacy calls, which clients used before the Query API existed.
#include "api/grpc/codec/query/decode_search.hpp"
#include "api/grpc/handlers/query_dispatch.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

void add_search_methods(MethodRegistry& methods) {
    using namespace qdrant;  // NOLINT(google-build-using-namespace): a table of its messages
    methods.add<SearchPoints, SearchResponse>("/qdrant.Points/Search", handle_query<decode_search>);
    methods.add<SearchBatchPoints, SearchBatchResponse>("/qdrant.Points/SearchBatch",
                                                        handle_query_batch<decode_search_batch>);
    methods.add<SearchPointGroups, SearchGroupsResponse>("/qdrant.Points/SearchGroups",
                                                         handle_groups<decode_search_groups>);
    methods.add<RecommendPoints, RecommendResponse>("/qdrant.Points/Recommend",
                                                    handle_query<decode_recommend>);
    methods.add<RecommendBatchPoints, RecommendBatchResponse>(
        "/qdrant.Points/RecommendBatch", handle_query_batch<decode_recommend_batch>);
    methods.add<RecommendPointGroups, RecommendGroupsResponse>(
        "/qdrant.Points/RecommendGroups", handle_groups<decode_recommend_groups>);
    methods.add<DiscoverPoints, DiscoverResponse>("/qdrant.Points/Discover",
                                                  handle_query<decode_discover>);
    methods.add<DiscoverBatchPoints, DiscoverBatchResponse>(
        "/qdrant.Points/DiscoverBatch", handle_query_batch<decode_discover_batch>);
}

}  // namespace qdrantd::grpc_api
