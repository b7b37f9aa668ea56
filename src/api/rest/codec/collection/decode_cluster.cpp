// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_cluster.hpp"

#include <qdrantd/cluster/services/operation_checks.hpp>

#include "api/rest/codec/collection/decode_config.hpp"
#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterOperation;
using meta::TransferMethod;

Result<std::uint64_t> required_u64(const JsonValue& object, const JsonValue* value,
                                   std::string_view name) {
    if (value == nullptr) return missing_field(object, name);
    return value->u64();
}

Result<ShardId> required_shard(const JsonValue& object, const JsonValue* value,
                               std::string_view name = "shard_id") {
    if (value == nullptr) return missing_field(object, name);
    QD_ASSIGN(const auto number, value->u32());
    return ShardId(number);
}

Result<TransferMethod> decode_method(const JsonValue& value) {
    QD_ASSIGN(const auto word, value.string());
    if (word == "stream_records") return TransferMethod::kStreamRecords;
    if (word == "snapshot") return TransferMethod::kSnapshot;
    if (word == "wal_delta") return TransferMethod::kWalDelta;
    if (word == "resharding_stream_records") return TransferMethod::kReshardingStreamRecords;
    return value.fail(
        fmt::format("unknown variant `{}`, expected one of `stream_records`, `snapshot`, "
                    "`wal_delta`, `resharding_stream_records`",
                    word));
}

struct TransferBody {
    meta::TransferKey key;
    std::optional<TransferMethod> method;
};

Result<TransferBody> decode_transfer(const JsonValue& value, std::string_view what) {
    constexpr std::array<Field, 5> kFields{
        {{"shard_id"}, {"from_peer_id"}, {"to_peer_id"}, {"method"}, {"to_shard_id"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, what));
    TransferBody body;
    QD_ASSIGN(body.key.shard, required_shard(value, fields[0]));
    QD_ASSIGN(const auto from, required_u64(value, fields[1], "from_peer_id"));
    QD_ASSIGN(const auto to, required_u64(value, fields[2], "to_peer_id"));
    body.key.from = PeerId(from);
    body.key.to = PeerId(to);
    if (fields[3] != nullptr) {
        QD_ASSIGN(body.method, decode_method(*fields[3]));
    }
    if (fields[4] != nullptr) {
        QD_ASSIGN(body.key.to_shard, required_shard(value, fields[4]));
    }
    cluster::check(body.key, issue_sink(value));
    return body;
}

Result<CollectionClusterOperation> decode_drop_replica(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"shard_id"}, {"peer_id"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct Replica"));
    cluster::DropShardReplica drop;
    QD_ASSIGN(drop.shard, required_shard(value, fields[0]));
    QD_ASSIGN(const auto peer, required_u64(value, fields[1], "peer_id"));
    drop.peer = PeerId(peer);
    return CollectionClusterOperation(drop);
}

Result<CollectionClusterOperation> decode_replicate_points(const JsonValue& value) {
    constexpr std::array<Field, 3> kFields{{{"from_shard_key"}, {"to_shard_key"}, {"filter"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct ReplicatePoints"));
    if (fields[0] == nullptr) return missing_field(value, "from_shard_key");
    if (fields[1] == nullptr) return missing_field(value, "to_shard_key");
    cluster::ReplicatePoints operation;
    QD_ASSIGN(operation.from, decode_shard_key(*fields[0]));
    QD_ASSIGN(operation.to, decode_shard_key(*fields[1]));
    cluster::check(operation, issue_sink(value));
    if (fields[2] != nullptr) {
        QD_ASSIGN(operation.filter, decode_filter(*fields[2]));
    }
    return CollectionClusterOperation(std::move(operation));
}

template <typename T>
Result<CollectionClusterOperation> as_operation(Result<T> decoded) {
    if (!decoded.ok()) return std::move(decoded).error();
    return CollectionClusterOperation(std::move(*decoded));
}

Result<CollectionClusterOperation> decode_move(const JsonValue& value, bool keep_source) {
    QD_ASSIGN(const auto body,
              decode_transfer(value, keep_source ? "struct ReplicateShard" : "struct MoveShard"));
    return CollectionClusterOperation(cluster::TransferShard{body.key, keep_source, body.method});
}

Result<CollectionClusterOperation> decode_restart(const JsonValue& value) {
    QD_ASSIGN(const auto body, decode_transfer(value, "struct RestartTransfer"));
    if (!body.method) return missing_field(value, "method");
    return CollectionClusterOperation(cluster::RestartShardTransfer{body.key, *body.method});
}

Result<CollectionClusterOperation> decode_force_promotion(const JsonValue& value) {
    constexpr std::array<Field, 3> kFields{{{"shard_id"}, {"peer_id"}, {"accept_data_loss"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct ForcePromoteReplica"));
    if (fields[0] == nullptr) return missing_field(value, "shard_id");
    if (fields[1] == nullptr) return missing_field(value, "peer_id");
    cluster::ForcePromoteReplica force;
    QD_ASSIGN(const auto shard, fields[0]->u32());
    QD_ASSIGN(const auto peer, fields[1]->u64());
    QD_ASSIGN(const auto accepted, optional_bool(fields[2]));
    force.shard = ShardId(shard);
    force.peer = PeerId(peer);
    force.accept_data_loss = accepted.value_or(false);
    return CollectionClusterOperation(force);
}

Result<CollectionClusterOperation> decode_abort(const JsonValue& value) {
    QD_ASSIGN(const auto body, decode_transfer(value, "struct AbortShardTransfer"));
    return CollectionClusterOperation(cluster::AbortShardTransfer{body.key});
}

Result<CollectionClusterOperation> decode_resharding(const JsonValue& value) {
    constexpr std::array<Field, 4> kFields{{{"direction"}, {"peer_id"}, {"shard_key"}, {"uuid"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct StartResharding"));
    if (fields[0] == nullptr) return missing_field(value, "direction");
    cluster::ReshardCollection start;
    QD_ASSIGN(const auto direction, fields[0]->string());
    if (direction != "up" && direction != "down") {
        return fields[0]->fail(
            fmt::format("unknown variant `{}`, expected `up` or `down`", direction));
    }
    start.up = direction == "up";
    if (fields[1] != nullptr) {
        QD_ASSIGN(const auto peer, fields[1]->u64());
        start.peer = PeerId(peer);
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(start.key, decode_shard_key(*fields[2]));
    }
    if (fields[3] != nullptr) {
        QD_ASSIGN(const auto text, fields[3]->string());
        const auto uuid = model::PointId::parse_uuid(text);
        if (!uuid.ok()) return fields[3]->fail(uuid.error().message);
        start.uuid = uuid->to_string();
    }
    return CollectionClusterOperation(std::move(start));
}

Result<CollectionClusterOperation> decode_step(const JsonValue& value,
                                               cluster::ReshardingStep step) {
    // The shard and peer are ignored, because the server manages all replicas itself.
    constexpr std::array<Field, 2> kFields{{{"shard_id"}, {"peer_id"}}};
    QD_TRY(read_fields(value, kFields, "struct ReshardingStep"));
    return CollectionClusterOperation(step);
}

}  // namespace

Result<cluster::CreateShardingKey> decode_create_sharding_key(const JsonValue& value) {
    constexpr std::array<Field, 5> kFields{{{"shard_key"},
                                            {"shards_number", "shard_number"},
                                            {"replication_factor"},
                                            {"placement"},
                                            {"initial_state"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct CreateShardingKey"));
    if (fields[0] == nullptr) return missing_field(value, "shard_key");
    cluster::CreateShardingKey create;
    QD_ASSIGN(create.key, decode_shard_key(*fields[0]));
    QD_ASSIGN(create.shards_number, optional_u32(fields[1]));
    QD_ASSIGN(create.replication_factor, optional_u32(fields[2]));
    cluster::check(create, issue_sink(value));
    if (fields[3] != nullptr) {
        if (!fields[3]->is(JsonValue::Kind::kArray)) return fields[3]->wrong_type("a sequence");
        auto& peers = create.placement.emplace();
        JsonValue element;
        for (JsonArray array(*fields[3]); array.next(element);) {
            QD_ASSIGN(const auto peer, element.u64());
            peers.emplace_back(peer);
        }
    }
    if (fields[4] != nullptr) {
        QD_ASSIGN(create.initial_state, decode_string(*fields[4]));
    }
    return create;
}

Result<cluster::DropShardingKey> decode_drop_sharding_key(const JsonValue& value) {
    constexpr std::array<Field, 1> kFields{{{"shard_key"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct DropShardingKey"));
    if (fields[0] == nullptr) return missing_field(value, "shard_key");
    cluster::DropShardingKey drop;
    QD_ASSIGN(drop.key, decode_shard_key(*fields[0]));
    return drop;
}

Result<CollectionClusterOperation> decode_cluster_operation(const JsonValue& value) {
    constexpr std::array<Field, 15> kFields{{{"move_shard"},
                                             {"replicate_shard"},
                                             {"abort_transfer"},
                                             {"restart_transfer"},
                                             {"drop_replica"},
                                             {"create_sharding_key"},
                                             {"drop_sharding_key"},
                                             {"replicate_points"},
                                             {"start_resharding"},
                                             {"finish_migrating_points"},
                                             {"commit_read_hash_ring"},
                                             {"commit_write_hash_ring"},
                                             {"finish_resharding"},
                                             {"abort_resharding"},
                                             {"force_promote_replica"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "ClusterOperations"));
    if (fields[0] != nullptr) return decode_move(*fields[0], false);
    if (fields[1] != nullptr) return decode_move(*fields[1], true);
    if (fields[2] != nullptr) return decode_abort(*fields[2]);
    if (fields[3] != nullptr) return decode_restart(*fields[3]);
    if (fields[4] != nullptr) return decode_drop_replica(*fields[4]);
    if (fields[5] != nullptr) return as_operation(decode_create_sharding_key(*fields[5]));
    if (fields[6] != nullptr) return as_operation(decode_drop_sharding_key(*fields[6]));
    if (fields[7] != nullptr) return decode_replicate_points(*fields[7]);
    if (fields[14] != nullptr) return decode_force_promotion(*fields[14]);
    if (fields[8] != nullptr) return decode_resharding(*fields[8]);
    using Step = cluster::ReshardingStep;
    constexpr std::array kSteps{Step::kFinishMigratingPoints, Step::kCommitReadHashRing,
                                Step::kCommitWriteHashRing, Step::kFinish, Step::kAbort};
    for (std::size_t i = 0; i < kSteps.size(); ++i) {
        if (fields[9 + i] != nullptr) return decode_step(*fields[9 + i], kSteps[i]);
    }
    return value.fail("data did not match any variant of untagged enum ClusterOperations");
}

}  // namespace qdrantd::rest
