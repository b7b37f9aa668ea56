// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/method_table.hpp"

#include <algorithm>
#include <array>

namespace qdrantd::grpc_api {

namespace {

using enum access::Permission;

constexpr std::array kMethods{
    MethodInfo{"/qdrant.Qdrant/HealthCheck", kOpen, ""},
    MethodInfo{"/grpc.health.v1.Health/Check", kOpen, ""},
    MethodInfo{"/grpc.health.v1.Health/Watch", kOpen, ""},
    MethodInfo{"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", kAny, ""},
    MethodInfo{"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", kAny, ""},
    MethodInfo{"/qdrant.Collections/Get", kRead, "get_collection"},
    MethodInfo{"/qdrant.Collections/List", kAny, "list_collections"},
    MethodInfo{"/qdrant.Collections/Create", kManage, "create_collection"},
    MethodInfo{"/qdrant.Collections/Update", kManage, "update_collection"},
    MethodInfo{"/qdrant.Collections/Delete", kManage, "delete_collection"},
    MethodInfo{"/qdrant.Collections/UpdateAliases", kManage, "change_aliases"},
    MethodInfo{"/qdrant.Collections/ListCollectionAliases", kRead, "list_aliases"},
    MethodInfo{"/qdrant.Collections/ListAliases", kAny, "list_aliases"},
    MethodInfo{"/qdrant.Collections/CollectionClusterInfo", kReadExtras, "get_collection_cluster"},
    MethodInfo{"/qdrant.Collections/CollectionExists", kRead, "collection_exists"},
    MethodInfo{"/qdrant.Collections/UpdateCollectionClusterSetup", kManage,
               "update_collection_cluster"},
    MethodInfo{"/qdrant.Collections/CreateShardKey", kManage, "create_shard_key"},
    MethodInfo{"/qdrant.Collections/DeleteShardKey", kManage, "drop_shard_key"},
    MethodInfo{"/qdrant.Collections/ListShardKeys", kRead, "list_shard_keys"},
    MethodInfo{"/qdrant.Points/Upsert", kWritePoints, "upsert_points"},
    MethodInfo{"/qdrant.Points/Delete", kWritePoints, "delete_points"},
    MethodInfo{"/qdrant.Points/Get", kRead, "retrieve"},
    MethodInfo{"/qdrant.Points/UpdateVectors", kWritePoints, "update_vectors"},
    MethodInfo{"/qdrant.Points/DeleteVectors", kWritePoints, "delete_vectors"},
    MethodInfo{"/qdrant.Points/SetPayload", kWritePoints, "set_payload"},
    MethodInfo{"/qdrant.Points/OverwritePayload", kWritePoints, "overwrite_payload"},
    MethodInfo{"/qdrant.Points/DeletePayload", kWritePoints, "delete_payload"},
    MethodInfo{"/qdrant.Points/ClearPayload", kWritePoints, "clear_payload"},
    MethodInfo{"/qdrant.Points/UpdateBatch", kWritePoints, "update_batch"},
    MethodInfo{"/qdrant.Points/CreateFieldIndex", kWrite, "create_payload_index"},
    MethodInfo{"/qdrant.Points/DeleteFieldIndex", kWrite, "drop_payload_index"},
    MethodInfo{"/qdrant.Points/CreateVectorName", kWrite, "create_named_vector"},
    MethodInfo{"/qdrant.Points/DeleteVectorName", kWrite, "delete_named_vector"},
    MethodInfo{"/qdrant.Points/Search", kRead, "core_search_batch"},
    MethodInfo{"/qdrant.Points/SearchBatch", kRead, "core_search_batch"},
    MethodInfo{"/qdrant.Points/SearchGroups", kRead, "group"},
    MethodInfo{"/qdrant.Points/Scroll", kRead, "scroll"},
    MethodInfo{"/qdrant.Points/Recommend", kRead, "recommend"},
    MethodInfo{"/qdrant.Points/RecommendBatch", kRead, "recommend_batch"},
    MethodInfo{"/qdrant.Points/RecommendGroups", kRead, "group"},
    MethodInfo{"/qdrant.Points/Discover", kRead, "discover"},
    MethodInfo{"/qdrant.Points/DiscoverBatch", kRead, "discover_batch"},
    MethodInfo{"/qdrant.Points/Count", kRead, "count"},
    MethodInfo{"/qdrant.Points/Query", kRead, "query_batch"},
    MethodInfo{"/qdrant.Points/QueryBatch", kRead, "query_batch"},
    MethodInfo{"/qdrant.Points/QueryGroups", kRead, "group"},
    MethodInfo{"/qdrant.Points/Facet", kRead, "facet"},
    MethodInfo{"/qdrant.Points/SearchMatrixPairs", kRead, "search_points_matrix"},
    MethodInfo{"/qdrant.Points/SearchMatrixOffsets", kRead, "search_points_matrix"},
    MethodInfo{"/qdrant.Snapshots/Create", kWrite, "create_snapshot"},
    MethodInfo{"/qdrant.Snapshots/List", kReadExtras, "list_snapshots"},
    MethodInfo{"/qdrant.Snapshots/Delete", kWrite, "delete_snapshot"},
    MethodInfo{"/qdrant.Snapshots/CreateFull", kManage, "create_snapshot"},
    MethodInfo{"/qdrant.Snapshots/ListFull", kReadAll, "list_snapshots"},
    MethodInfo{"/qdrant.Snapshots/DeleteFull", kManage, "delete_snapshot"},
};

}  // namespace

std::span<const MethodInfo> all_methods() { return kMethods; }

const MethodInfo* find_method(std::string_view path) {
    const auto* found = std::find_if(kMethods.begin(), kMethods.end(),
                                     [&](const MethodInfo& method) { return method.path == path; });
    return found == kMethods.end() ? nullptr : &*found;
}

}  // namespace qdrantd::grpc_api
