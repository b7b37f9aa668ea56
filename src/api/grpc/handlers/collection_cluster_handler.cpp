// SPDX-License-Identifier: Apache-2.0
// Where the copies of a collection's shards are, and changes of that (spec cluster.md §2.5-2.6).
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/decode_cluster.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

/// What a copy here and one elsewhere have in common.
template <typename Message>
Status encode_copy(const cluster::ShardReplicaInfo& copy, Message& out) {
    out.set_shard_id(copy.shard.value);
    if (copy.key) encode(*copy.key, *out.mutable_shard_key());
    auto state = qdrant::ReplicaState::Dead;
    if (!qdrant::ReplicaState_Parse(std::string(copy.state), &state)) {
        return Error{ErrorCode::kInternal,
                     fmt::format("a copy has the unknown state {}", copy.state)};
    }
    out.set_state(state);
    return {};
}

Status encode_cluster_info(const cluster::CollectionClusterInfo& info,
                           qdrant::CollectionClusterInfoResponse& out) {
    out.set_peer_id(info.peer.value);
    out.set_shard_count(info.shard_count);
    for (const auto& copy : info.local) {
        auto& shard = *out.add_local_shards();
        shard.set_points_count(copy.points);
        QD_TRY(encode_copy(copy, shard));
    }
    for (const auto& copy : info.remote) {
        auto& shard = *out.add_remote_shards();
        shard.set_peer_id(copy.peer.value);
        QD_TRY(encode_copy(copy, shard));
    }
    for (const auto& one : info.transfers) {
        auto& transfer = *out.add_shard_transfers();
        transfer.set_shard_id(one.key.shard.value);
        if (one.key.to_shard) transfer.set_to_shard_id(one.key.to_shard->value);
        transfer.set_from(one.key.from.value);
        transfer.set_to(one.key.to.value);
        transfer.set_sync(one.keep_source);
    }
    if (const auto& one = info.resharding) {
        auto& resharding = *out.add_resharding_operations();
        resharding.set_shard_id(one->shard.value);
        resharding.set_peer_id(one->peer.value);
        if (one->key) encode(*one->key, *resharding.mutable_shard_key());
        resharding.set_direction(one->up ? qdrant::ReshardingDirection::Up
                                         : qdrant::ReshardingDirection::Down);
    }
    return {};
}

void get_cluster_info(const Services& services, const CallContext& head,
                      qdrant::CollectionClusterInfoRequest& request,
                      Responder<qdrant::CollectionClusterInfoResponse> answer) {
    auto context = make_read_context(services, head, {});
    if (!context.ok()) return answer.error(std::move(context).error());
    services.collections.cluster_info(
        request.collection_name(), false, context->deadline,
        reply_with<cluster::CollectionClusterInfo>(std::move(answer), encode_cluster_info));
}

/// Proposes what `decoded` asks for.
template <typename Request, typename Response, typename Operation>
void change_cluster(const Services& services, const CallContext& head, const Request& request,
                    Result<Operation> decoded, Responder<Response> answer) {
    auto deadline = deadline_of(head, request);
    if (!deadline.ok()) return answer.error(std::move(deadline).error());
    if (!decoded.ok()) return answer.error(std::move(decoded).error());
    services.collections.change_cluster(request.collection_name(), *std::move(decoded), *deadline,
                                        reply_bool(std::move(answer)));
}

void update_cluster_setup(const Services& services, const CallContext& head,
                          qdrant::UpdateCollectionClusterSetupRequest& request,
                          Responder<qdrant::UpdateCollectionClusterSetupResponse> answer) {
    change_cluster(services, head, request, decode_cluster_operation(request), std::move(answer));
}

void create_shard_key(const Services& services, const CallContext& head,
                      qdrant::CreateShardKeyRequest& request,
                      Responder<qdrant::CreateShardKeyResponse> answer) {
    change_cluster(services, head, request, decode_create_key(request.request()),
                   std::move(answer));
}

void delete_shard_key(const Services& services, const CallContext& head,
                      qdrant::DeleteShardKeyRequest& request,
                      Responder<qdrant::DeleteShardKeyResponse> answer) {
    change_cluster(services, head, request, decode_delete_key(request.request()),
                   std::move(answer));
}

void list_shard_keys(const Services& services, const CallContext& /*head*/,
                     qdrant::ListShardKeysRequest& request,
                     Responder<qdrant::ListShardKeysResponse> answer) {
    using Keys = std::optional<std::vector<model::ShardKey>>;
    services.collections.shard_keys(
        request.collection_name(),
        reply_with<Keys>(std::move(answer),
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

}  // namespace qdrantd::rpc
