// SPDX-License-Identifier: Apache-2.0
// Handlers that report and change the placement of a collection's replicas.
#include <fmt/core.h>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/decode_cluster.hpp"
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Encodes the fields that local and remote replicas share.
template <typename Message>
Status encode_replica(const cluster::ShardReplicaInfo& replica, Message& out) {
    out.set_shard_id(replica.shard.value);
    if (replica.key) encode(*replica.key, *out.mutable_shard_key());
    auto state = qdrant::ReplicaState::Dead;
    if (!qdrant::ReplicaState_Parse(std::string(replica.state), &state)) {
        return Error{ErrorCode::kInternal,
                     fmt::format("a replica of shard {} has the unknown state {}",
                                 replica.shard.value, replica.state)};
    }
    out.set_state(state);
    return {};
}

Status encode_cluster_info(const cluster::CollectionClusterInfo& info,
                           qdrant::CollectionClusterInfoResponse& out) {
    out.set_peer_id(info.peer.value);
    out.set_shard_count(info.shard_count);
    for (const auto& replica : info.local) {
        auto& shard = *out.add_local_shards();
        shard.set_points_count(replica.points);
        QD_TRY(encode_replica(replica, shard));
    }
    for (const auto& replica : info.remote) {
        auto& shard = *out.add_remote_shards();
        shard.set_peer_id(replica.peer.value);
        QD_TRY(encode_replica(replica, shard));
    }
    for (const auto& entry : info.transfers) {
        auto& transfer = *out.add_shard_transfers();
        transfer.set_shard_id(entry.key.shard.value);
        if (entry.key.to_shard) transfer.set_to_shard_id(entry.key.to_shard->value);
        transfer.set_from(entry.key.from.value);
        transfer.set_to(entry.key.to.value);
        transfer.set_sync(entry.keep_source);
    }
    if (const auto& entry = info.resharding) {
        auto& resharding = *out.add_resharding_operations();
        resharding.set_shard_id(entry->shard.value);
        resharding.set_peer_id(entry->peer.value);
        if (entry->key) encode(*entry->key, *resharding.mutable_shard_key());
        resharding.set_direction(entry->up ? qdrant::ReshardingDirection::Up
                                           : qdrant::ReshardingDirection::Down);
    }
    return {};
}

void get_cluster_info(const Services& services, const CallContext& call,
                      qdrant::CollectionClusterInfoRequest& request,
                      Responder<qdrant::CollectionClusterInfoResponse> responder) {
    auto context = make_read_context(services, call, {});
    if (!context.ok()) return responder.error(std::move(context).error());
    services.collections.cluster_info(
        request.collection_name(), false, context->deadline,
        reply_with<cluster::CollectionClusterInfo>(std::move(responder), encode_cluster_info));
}

/// Proposes the decoded operation to the cluster.
template <typename Request, typename Response, typename Operation>
void change_cluster(const Services& services, const CallContext& call, const Request& request,
                    Result<Operation> decoded, Responder<Response> responder) {
    auto deadline = deadline_of(call, request);
    if (!deadline.ok()) return responder.error(std::move(deadline).error());
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    services.collections.change_cluster(request.collection_name(), *std::move(decoded), *deadline,
                                        reply_bool(std::move(responder)));
}

void update_cluster_setup(const Services& services, const CallContext& call,
                          qdrant::UpdateCollectionClusterSetupRequest& request,
                          Responder<qdrant::UpdateCollectionClusterSetupResponse> responder) {
    change_cluster(services, call, request, decode_cluster_operation(request),
                   std::move(responder));
}

void create_shard_key(const Services& services, const CallContext& call,
                      qdrant::CreateShardKeyRequest& request,
                      Responder<qdrant::CreateShardKeyResponse> responder) {
    change_cluster(services, call, request, decode_create_key(request.request()),
                   std::move(responder));
}

void delete_shard_key(const Services& services, const CallContext& call,
                      qdrant::DeleteShardKeyRequest& request,
                      Responder<qdrant::DeleteShardKeyResponse> responder) {
    change_cluster(services, call, request, decode_delete_key(request.request()),
                   std::move(responder));
}

void list_shard_keys(const Services& services, const CallContext& /*call*/,
                     qdrant::ListShardKeysRequest& request,
                     Responder<qdrant::ListShardKeysResponse> responder) {
    using Keys = std::optional<std::vector<model::ShardKey>>;
    services.collections.shard_keys(
        request.collection_name(),
        reply_with<Keys>(std::move(responder),
                         [](const Keys& keys, qdrant::ListShardKeysResponse& response) {
                             if (!keys) return;
                             for (const auto& key : *keys)
                                 encode(key, *response.add_shard_keys()->mutable_key());
                         }));
}

}  // namespace

void add_collection_cluster_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Collections/CollectionClusterInfo", get_cluster_info);
    methods.add("/qdrant.Collections/UpdateCollectionClusterSetup", update_cluster_setup);
    methods.add("/qdrant.Collections/CreateShardKey", create_shard_key);
    methods.add("/qdrant.Collections/DeleteShardKey", delete_shard_key);
    methods.add("/qdrant.Collections/ListShardKeys", list_shard_keys);
}

}  // namespace qdrantd::grpc_api
