// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/collection/decode_cluster.hpp"

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/enum_mapping.hpp"
#include "api/grpc/codec/validate_decoded.hpp"
#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

namespace {

using cluster::CollectionClusterOperation;
using meta::TransferMethod;

constexpr EnumMapping<TransferMethod, qdrant::ShardTransferMethod, 4> kTransferMethods{
    {{TransferMethod::kStreamRecords, qdrant::StreamRecords},
     {TransferMethod::kSnapshot, qdrant::Snapshot},
     {TransferMethod::kWalDelta, qdrant::WalDelta},
     {TransferMethod::kReshardingStreamRecords, qdrant::ReshardingStreamRecords}}};

Result<TransferMethod> decode_transfer_method(qdrant::ShardTransferMethod method) {
    if (const auto decoded = from_proto(kTransferMethods, method)) return *decoded;
    return malformed(fmt::format("Unknown shard transfer method: {}", static_cast<int>(method)));
}

/// Accepts any message that identifies a transfer.
template <typename Message>
Result<meta::TransferKey> decode_transfer(const Message& from) {
    meta::TransferKey key;
    key.shard = ShardId(from.shard_id());
    key.from = PeerId(from.from_peer_id());
    key.to = PeerId(from.to_peer_id());
    if (from.has_to_shard_id()) key.to_shard = ShardId(from.to_shard_id());
    QD_TRY(validate_decoded(key));
    return key;
}

/// Accepts MoveShard and ReplicateShard.
template <typename Message>
Result<CollectionClusterOperation> decode_shard_transfer(const Message& from, bool keep_source) {
    cluster::TransferShard transfer;
    transfer.keep_source = keep_source;
    QD_ASSIGN(transfer.key, decode_transfer(from));
    if (from.has_method()) {
        QD_ASSIGN(transfer.method, decode_transfer_method(from.method()));
    }
    return CollectionClusterOperation(transfer);
}

Result<CollectionClusterOperation> decode_restart(const qdrant::RestartTransfer& from) {
    cluster::RestartShardTransfer restart;
    QD_ASSIGN(restart.key, decode_transfer(from));
    QD_ASSIGN(restart.method, decode_transfer_method(from.method()));
    return CollectionClusterOperation(restart);
}

Result<CollectionClusterOperation> decode_replicate_points(const qdrant::ReplicatePoints& from) {
    cluster::ReplicatePoints replicate;
    QD_ASSIGN(replicate.from, decode_shard_key(from.from_shard_key()));
    QD_ASSIGN(replicate.to, decode_shard_key(from.to_shard_key()));
    QD_TRY(validate_decoded(replicate));
    if (from.has_filter()) {
        QD_ASSIGN(replicate.filter, decode_filter(from.filter()));
    }
    return CollectionClusterOperation(std::move(replicate));
}

}  // namespace

Result<cluster::CreateShardingKey> decode_create_key(const qdrant::CreateShardKey& request) {
    cluster::CreateShardingKey create;
    QD_ASSIGN(create.key, decode_shard_key(request.shard_key()));
    if (request.has_shards_number()) create.shards_number = request.shards_number();
    if (request.has_replication_factor()) create.replication_factor = request.replication_factor();
    if (!request.placement().empty())
        create.placement.emplace(request.placement().begin(), request.placement().end());
    if (request.has_initial_state()) {
        // The enumerators have the same names as the states in the REST API.
        create.initial_state = qdrant::ReplicaState_Name(request.initial_state());
        if (create.initial_state->empty()) {
            return malformed(fmt::format("Unknown replica state: {}",
                                         static_cast<int>(request.initial_state())));
        }
    }
    QD_TRY(validate_decoded(create));
    return create;
}

Result<cluster::DropShardingKey> decode_delete_key(const qdrant::DeleteShardKey& request) {
    cluster::DropShardingKey drop;
    QD_ASSIGN(drop.key, decode_shard_key(request.shard_key()));
    return drop;
}

Result<CollectionClusterOperation> decode_cluster_operation(
    const qdrant::UpdateCollectionClusterSetupRequest& request) {
    using Kind = qdrant::UpdateCollectionClusterSetupRequest;
    switch (request.operation_case()) {
        case Kind::kMoveShard:
            return decode_shard_transfer(request.move_shard(), false);
        case Kind::kReplicateShard:
            return decode_shard_transfer(request.replicate_shard(), true);
        case Kind::kAbortTransfer: {
            QD_ASSIGN(const auto key, decode_transfer(request.abort_transfer()));
            return CollectionClusterOperation(cluster::AbortShardTransfer{key});
        }
        case Kind::kDropReplica: {
            const auto& replica = request.drop_replica();
            return CollectionClusterOperation(
                cluster::DropShardReplica{ShardId(replica.shard_id()), PeerId(replica.peer_id())});
        }
        case Kind::kCreateShardKey: {
            QD_ASSIGN(auto create, decode_create_key(request.create_shard_key()));
            return CollectionClusterOperation(std::move(create));
        }
        case Kind::kDeleteShardKey: {
            QD_ASSIGN(auto drop, decode_delete_key(request.delete_shard_key()));
            return CollectionClusterOperation(std::move(drop));
        }
        case Kind::kRestartTransfer:
            return decode_restart(request.restart_transfer());
        case Kind::kReplicatePoints:
            return decode_replicate_points(request.replicate_points());
        case Kind::OPERATION_NOT_SET:
            break;
    }
    return malformed("operation is missing");
}

}  // namespace qdrantd::grpc_api
