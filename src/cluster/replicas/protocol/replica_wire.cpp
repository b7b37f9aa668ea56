// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include <initializer_list>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kReplicaWireVersion = 1;
constexpr std::uint8_t kReplicaWireVersionWithTimes = 2;
/// Set in the kind byte of a replica set change if an epoch floor follows the other fields.
constexpr std::uint8_t kEpochFloorFollows = 0x80;

void serialize_version(WireCodec& codec, bool& has_timestamps) {
    auto version = has_timestamps ? kReplicaWireVersionWithTimes : kReplicaWireVersion;
    codec.u8(version);
    codec.require(version == kReplicaWireVersion || version == kReplicaWireVersionWithTimes);
    if (codec.decoding()) has_timestamps = version == kReplicaWireVersionWithTimes;
}

/// One byte, whose lowest bit is the first flag. Unknown bits are ignored.
void serialize_flag_bits(WireCodec& codec, std::initializer_list<bool*> flags) {
    unsigned byte = 0;
    unsigned bit = 0;
    for (const auto* flag : flags)
        byte |= (*flag ? 1U : 0U) << bit++;
    codec.u8(byte);
    if (!codec.decoding()) return;
    for (auto* flag : flags) {
        *flag = (byte & 1U) != 0;
        byte >>= 1U;
    }
}

void serialize_log_entry(WireCodec& codec, replication::Entry& entry, bool has_timestamps) {
    codec.varint(entry.position.epoch, entry.position.seq);
    if (has_timestamps) codec.varint(entry.time);
    codec.u64(entry.id.origin);
    codec.varint(entry.id.counter);
    bool has_mutation = entry.mutation != nullptr;
    codec.u8(has_mutation);
    if (!has_mutation) return;
    // Encoding only reads the mutation, which is shared with the log.
    if (!codec.decoding()) return codec.str(const_cast<std::string&>(*entry.mutation));
    auto mutation = std::make_shared<std::string>();
    codec.str(*mutation);
    entry.mutation = std::move(mutation);
}

/// The process start is omitted if it is `peer_start`.
void serialize_replica_report(WireCodec& codec, replication::ReplicaReport& report,
                              replication::ProcessStart peer_start) {
    if (codec.decoding()) report.start = peer_start;
    codec.varint(report.epoch, report.appended.epoch, report.appended.seq, report.applied);
    bool has_start = report.start != peer_start;
    auto& unindexed = report.unindexed_vectors;
    bool has_unindexed = unindexed.has_value();
    serialize_flag_bits(codec,
                        {&report.fenced, &report.resigning, &has_start, &report.resyncing,
                         &report.is_listener, &report.full, &has_unindexed, &report.divergence});
    if (has_start) codec.u64(report.start);
    if (has_unindexed) codec.varint(unindexed ? *unindexed : unindexed.emplace());
}

/// The same bytes as meta::write_set_change().
void serialize_set_change(WireCodec& codec, replication::SetChange& change) {
    auto first = static_cast<unsigned>(change.kind) |
                 (change.epoch_floor != Epoch(0) ? kEpochFloorFollows : 0U);
    codec.u8(first);
    const auto kind = first & (kEpochFloorFollows - 1U);
    codec.require(kind <= static_cast<unsigned>(replication::ChangeKind::kSetState));
    if (codec.decoding()) change.kind = static_cast<replication::ChangeKind>(kind);
    codec.varint(change.epoch, change.version);
    codec.u64(change.peer);
    codec.varint(change.incarnation);
    codec.u64(change.start, change.removed);
    codec.varint(change.lease_ms);
    codec.enumeration(change.state, replication::ReplicaState::kListener);
    if ((first & kEpochFloorFollows) != 0) codec.varint(change.epoch_floor);
}

}  // namespace

void serialize(WireCodec& codec, GlobalShardId& shard) {
    std::uint64_t number = shard.shard.value;
    codec.varint(shard.uid);
    codec.u64(shard.incarnation);
    codec.varint(number);
    codec.require(number <= UINT32_MAX);
    if (codec.decoding()) shard.shard = ShardId(static_cast<std::uint32_t>(number));
}

void serialize(WireCodec& codec, ShardMessage& message) {
    serialize_version(codec, message.has_timestamps);
    codec.nested(message.shard);
    auto& body = message.message;
    codec.enumeration(body.kind, replication::MessageKind::kReleaseRequest);
    codec.u64(body.from, body.to);
    codec.varint(body.epoch, body.previous.epoch, body.previous.seq, body.fill_through,
                 body.committed, body.incarnation);
    codec.u64(body.start);
    codec.varint(body.match, body.last, body.applied);
    codec.list(body.history, [&](auto& start) { codec.varint(start.epoch, start.first); });
    codec.list(body.entries,
               [&](auto& entry) { serialize_log_entry(codec, entry, message.has_timestamps); });
    codec.require_end();
}

std::string encode(ShardMessage message) {
    std::size_t size = 256;
    for (const auto& entry : message.message.entries)
        size += replication::entry_bytes(entry);
    std::string bytes;
    bytes.reserve(size);
    WireCodec codec(bytes);
    serialize(codec, message);
    return bytes;
}

void serialize(WireCodec& codec, PeerHeartbeat& heartbeat) {
    serialize_version(codec, heartbeat.has_timestamps);
    if (heartbeat.has_timestamps) codec.u64(heartbeat.time);
    codec.u64(heartbeat.lease.peer);
    codec.varint(heartbeat.lease.number, heartbeat.lease.applied);
    codec.u64(heartbeat.start);
    // Older peers read any non-zero byte as a full report.
    serialize_flag_bits(codec, {&heartbeat.is_full_report, &heartbeat.shutting_down});
    codec.list(heartbeat.shards, [&](ShardReport& shard) {
        codec.nested(shard.shard);
        serialize_replica_report(codec, shard.report, heartbeat.start);
    });
    codec.require_end();
}

void serialize(WireCodec& codec, LeaseResponse& response) {
    serialize_version(codec, response.has_timestamps);
    if (response.has_timestamps) codec.u64(response.time);
    codec.optional(response.grant, [&](auto& grant) { codec.varint(grant.number, grant.commit); });
    codec.require_end();
}

void serialize(WireCodec& codec, ShardChanges& message) {
    codec.constant(kReplicaWireVersion);
    codec.list(message.changes, [&](ShardChange& item) {
        codec.nested(item.shard);
        serialize_set_change(codec, item.change);
    });
    codec.require_end();
}

}  // namespace qdrantd::cluster
