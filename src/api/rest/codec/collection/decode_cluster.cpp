// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_cluster.hpp"

#include <qdrantd/cluster/services/operation_checks.hpp>
#include <qdrantd/model/config/config_checks.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

using cluster::ReshardingStep;

Result<cluster::TransferShard> decode_transfer(const JsonValue& value, std::string_view what) {
    cluster::TransferShard transfer;
    QD_TRY(read_object(value, what,
                       {{"shard_id", transfer.key.shard, kRequired},
                        {"from_peer_id", transfer.key.from, kRequired},
                        {"to_peer_id", transfer.key.to, kRequired},
                        {"method", transfer.method, kTransferMethodNames},
                        {"to_shard_id", transfer.key.to_shard}}));
    cluster::check(transfer.key, model::issue_sink(value));
    return transfer;
}

Result<cluster::TransferShard> decode_move_shard(const JsonValue& value) {
    QD_ASSIGN(auto transfer, decode_transfer(value, "struct MoveShard"));
    transfer.keep_source = false;
    return transfer;
}

Result<cluster::TransferShard> decode_replicate_shard(const JsonValue& value) {
    return decode_transfer(value, "struct ReplicateShard");
}

Result<cluster::AbortShardTransfer> decode_abort(const JsonValue& value) {
    QD_ASSIGN(const auto transfer, decode_transfer(value, "struct AbortShardTransfer"));
    return cluster::AbortShardTransfer{transfer.key};
}

Result<cluster::RestartShardTransfer> decode_restart(const JsonValue& value) {
    QD_ASSIGN(const auto transfer, decode_transfer(value, "struct RestartTransfer"));
    if (!transfer.method) return value.missing_field("method");
    return cluster::RestartShardTransfer{transfer.key, *transfer.method};
}

Result<cluster::DropShardReplica> decode_drop_replica(const JsonValue& value) {
    cluster::DropShardReplica drop;
    QD_TRY(read_object(value, "struct Replica",
                       {{"shard_id", drop.shard, kRequired}, {"peer_id", drop.peer, kRequired}}));
    return drop;
}

Result<cluster::ReplicatePoints> decode_replicate_points(const JsonValue& value) {
    cluster::ReplicatePoints operation;
    QD_TRY(read_object(value, "struct ReplicatePoints",
                       {{"from_shard_key", operation.from, decode_shard_key, kRequired},
                        {"to_shard_key", operation.to, decode_shard_key, kRequired},
                        {"filter", operation.filter, decode_filter}}));
    cluster::check(operation, model::issue_sink(value));
    return operation;
}

Result<cluster::ForcePromoteReplica> decode_force_promotion(const JsonValue& value) {
    cluster::ForcePromoteReplica force;
    QD_TRY(read_object(value, "struct ForcePromoteReplica",
                       {{"shard_id", force.shard, kRequired},
                        {"peer_id", force.peer, kRequired},
                        {"accept_data_loss", force.accept_data_loss}}));
    return force;
}

Result<std::string> decode_uuid(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    const auto uuid = model::PointId::parse_uuid(text);
    if (!uuid.ok()) return value.fail(uuid.error().message);
    return uuid->to_string();
}

Result<cluster::ReshardCollection> decode_resharding(const JsonValue& value) {
    static constexpr EnumName kUpNames[]{{"up", true}, {"down", false}};
    cluster::ReshardCollection start;
    QD_TRY(read_object(value, "struct StartResharding",
                       {{"direction", start.up, kUpNames, kRequired},
                        {"peer_id", start.peer},
                        {"shard_key", start.key, decode_shard_key},
                        {"uuid", start.uuid, decode_uuid}}));
    return start;
}

/// The shard and peer are ignored, because the server manages all replicas itself.
template <ReshardingStep kStep>
Result<ReshardingStep> decode_step(const JsonValue& value) {
    if (!value.is(JsonKind::kObject)) return value.wrong_type("struct ReshardingStep");
    return kStep;
}

Result<std::vector<PeerId>> decode_peers(const JsonValue& value) {
    return decode_list(value, "a sequence", decode_value<PeerId>);
}

}  // namespace

Result<cluster::CreateShardingKey> decode_create_sharding_key(const JsonValue& value) {
    cluster::CreateShardingKey create;
    QD_TRY(read_object(value, "struct CreateShardingKey",
                       {{"shard_key", create.key, decode_shard_key, kRequired},
                        {{"shards_number", "shard_number"}, create.shards_number},
                        {"replication_factor", create.replication_factor},
                        {"placement", create.placement, decode_peers},
                        {"initial_state", create.initial_state}}));
    cluster::check(create, model::issue_sink(value));
    return create;
}

Result<cluster::DropShardingKey> decode_drop_sharding_key(const JsonValue& value) {
    cluster::DropShardingKey drop;
    QD_TRY(read_object(value, "struct DropShardingKey",
                       {{"shard_key", drop.key, decode_shard_key, kRequired}}));
    return drop;
}

Result<cluster::CollectionClusterOperation> decode_cluster_operation(const JsonValue& value) {
    using enum ReshardingStep;
    cluster::CollectionClusterOperation operation;
    const auto found =
        read_variant(value, "ClusterOperations",
                     {{"move_shard", operation, decode_move_shard},
                      {"replicate_shard", operation, decode_replicate_shard},
                      {"abort_transfer", operation, decode_abort},
                      {"restart_transfer", operation, decode_restart},
                      {"drop_replica", operation, decode_drop_replica},
                      {"create_sharding_key", operation, decode_create_sharding_key},
                      {"drop_sharding_key", operation, decode_drop_sharding_key},
                      {"replicate_points", operation, decode_replicate_points},
                      {"force_promote_replica", operation, decode_force_promotion},
                      {"start_resharding", operation, decode_resharding},
                      {"finish_migrating_points", operation, decode_step<kFinishMigratingPoints>},
                      {"commit_read_hash_ring", operation, decode_step<kCommitReadHashRing>},
                      {"commit_write_hash_ring", operation, decode_step<kCommitWriteHashRing>},
                      {"finish_resharding", operation, decode_step<kFinish>},
                      {"abort_resharding", operation, decode_step<kAbort>}});
    QD_TRY(found);
    if (*found) return operation;
    return value.fail("data did not match any variant of untagged enum ClusterOperations");
}

}  // namespace qdrantd::rest
