// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/replica_codec.hpp>

namespace qdrantd::cluster {

namespace {

using replication::Message;

constexpr std::uint8_t kReplicaWireVersion = 1;
constexpr std::uint8_t kReplicaWireVersionWithTimes = 2;
constexpr std::uint8_t kNewestMessageKind = 7;
// Flags of a heartbeat. Older peers read any non-zero value as a full report.
constexpr unsigned kFullReportFlag = 1;
constexpr unsigned kShuttingDownFlag = 2;
// Flags of a shard report.
constexpr unsigned kFencedFlag = 1;
constexpr unsigned kResigningFlag = 2;
constexpr unsigned kHasStartFlag = 4;
constexpr unsigned kResyncingFlag = 8;
constexpr unsigned kListenerFlag = 16;
constexpr unsigned kDiskFullFlag = 32;
constexpr unsigned kHasUnindexedFlag = 64;
constexpr unsigned kDivergedFlag = 128;

void put(ByteWriter& out, const GlobalShardId& name) {
    out.varint(name.uid);
    out.u64(name.incarnation);
    out.varint(name.shard.value);
}

GlobalShardId get_shard_id(ByteReader& in) {
    GlobalShardId name;
    name.uid = in.varint();
    name.incarnation = in.u64();
    name.shard.value = static_cast<std::uint32_t>(in.varint());
    return name;
}

void put(ByteWriter& out, replication::LogPosition position) {
    out.varint(position.epoch.value);
    out.varint(position.seq.value);
}

replication::LogPosition get_position(ByteReader& in) {
    replication::LogPosition position;
    position.epoch.value = in.varint();
    position.seq.value = in.varint();
    return position;
}

void put(ByteWriter& out, const replication::Entry& entry, bool has_timestamps) {
    put(out, entry.position);
    if (has_timestamps) out.varint(entry.time.value);
    out.u64(entry.id.origin);
    out.varint(entry.id.counter);
    out.u8(entry.mutation ? 1 : 0);
    if (entry.mutation) out.str(*entry.mutation);
}

replication::Entry get_entry(ByteReader& in, bool has_timestamps) {
    replication::Entry entry;
    entry.position = get_position(in);
    if (has_timestamps) entry.time.value = in.varint();
    entry.id.origin = in.u64();
    entry.id.counter = in.varint();
    if (in.u8() != 0) entry.mutation = std::make_shared<const std::string>(in.str());
    return entry;
}

void put(ByteWriter& out, const Message& message, bool has_timestamps) {
    out.u8(static_cast<std::uint8_t>(message.kind));
    out.u64(message.from.value);
    out.u64(message.to.value);
    out.varint(message.epoch.value);
    put(out, message.previous);
    out.varint(message.fill_through.value);
    out.varint(message.committed.value);
    out.varint(message.incarnation.value);
    out.u64(message.start.value);
    out.varint(message.match.value);
    out.varint(message.last.value);
    out.varint(message.applied.value);
    out.varint(message.history.size());
    for (const auto& epoch : message.history)
        put(out, replication::LogPosition{epoch.epoch, epoch.first});
    out.varint(message.entries.size());
    for (const auto& entry : message.entries)
        put(out, entry, has_timestamps);
}

Message get_message(ByteReader& in, std::uint8_t kind, bool has_timestamps) {
    Message message;
    message.kind = static_cast<replication::MessageKind>(kind);
    message.from.value = in.u64();
    message.to.value = in.u64();
    message.epoch.value = in.varint();
    message.previous = get_position(in);
    message.fill_through.value = in.varint();
    message.committed.value = in.varint();
    message.incarnation.value = in.varint();
    message.start.value = in.u64();
    message.match.value = in.varint();
    message.last.value = in.varint();
    message.applied.value = in.varint();
    // Every element consumes input, so a forged count ends at the end of the input.
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        const auto position = get_position(in);
        message.history.push_back({position.epoch, position.seq});
    }
    for (auto left = in.varint(); left > 0 && in.ok(); --left)
        message.entries.push_back(get_entry(in, has_timestamps));
    return message;
}

std::string version_prefix(bool has_timestamps = false) {
    return std::string(
        1, static_cast<char>(has_timestamps ? kReplicaWireVersionWithTimes : kReplicaWireVersion));
}

Error unknown_version(std::uint8_t version) {
    return {ErrorCode::kFormat, fmt::format("unsupported replication message version {}", version)};
}

Status check_version(ByteReader& in) {
    if (const auto version = in.u8(); version != kReplicaWireVersion)
        return unknown_version(version);
    return {};
}

/// Returns whether the message has timestamps.
Result<bool> read_version(ByteReader& in) {
    const auto version = in.u8();
    if (version != kReplicaWireVersion && version != kReplicaWireVersionWithTimes)
        return unknown_version(version);
    return version == kReplicaWireVersionWithTimes;
}

Status check_end(const ByteReader& in) {
    if (in.ok() && in.at_end()) return {};
    return Error{ErrorCode::kChecksum, "a replication message is truncated or has trailing bytes"};
}

}  // namespace

std::string encode(const ShardMessage& message, bool has_timestamps) {
    auto bytes = version_prefix(has_timestamps);
    std::size_t entry_bytes_total = 0;
    for (const auto& entry : message.message.entries)
        entry_bytes_total += replication::entry_bytes(entry);
    bytes.reserve(entry_bytes_total + 128);
    ByteWriter out(bytes);
    put(out, message.shard);
    put(out, message.message, has_timestamps);
    return bytes;
}

Result<ShardMessage> decode_shard_message(std::string_view bytes) {
    ByteReader in(bytes);
    QD_ASSIGN(const auto has_timestamps, read_version(in));
    ShardMessage message;
    message.shard = get_shard_id(in);
    const auto kind = in.u8();
    if (kind > kNewestMessageKind)
        return Error{ErrorCode::kFormat, fmt::format("unknown replication message kind {}", kind)};
    message.message = get_message(in, kind, has_timestamps);
    QD_TRY(check_end(in));
    return message;
}

std::string encode(const PeerHeartbeat& report, bool has_timestamps) {
    auto bytes = version_prefix(has_timestamps);
    ByteWriter out(bytes);
    if (has_timestamps) out.u64(report.time.value);
    out.u64(report.lease.peer.value);
    out.varint(report.lease.number);
    out.varint(report.lease.applied);
    out.u64(report.start.value);
    out.u8(static_cast<std::uint8_t>((report.is_full_report ? kFullReportFlag : 0U) |
                                     (report.shutting_down ? kShuttingDownFlag : 0U)));
    out.varint(report.shards.size());
    for (const auto& shard : report.shards) {
        put(out, shard.shard);
        out.varint(shard.report.epoch.value);
        put(out, shard.report.appended);
        out.varint(shard.report.applied.value);
        const bool other_start = shard.report.start != report.start;
        out.u8(static_cast<std::uint8_t>((shard.report.fenced ? kFencedFlag : 0U) |
                                         (shard.report.resigning ? kResigningFlag : 0U) |
                                         (shard.report.filling ? kResyncingFlag : 0U) |
                                         (shard.report.is_listener ? kListenerFlag : 0U) |
                                         (shard.report.full ? kDiskFullFlag : 0U) |
                                         (other_start ? kHasStartFlag : 0U) |
                                         (shard.report.unindexed_vectors ? kHasUnindexedFlag : 0U) |
                                         (shard.report.divergence ? kDivergedFlag : 0U)));
        if (other_start) out.u64(shard.report.start.value);
        if (shard.report.unindexed_vectors) out.varint(*shard.report.unindexed_vectors);
    }
    return bytes;
}

Result<PeerHeartbeat> decode_peer_heartbeat(std::string_view bytes) {
    ByteReader in(bytes);
    PeerHeartbeat report;
    QD_ASSIGN(report.has_timestamps, read_version(in));
    if (report.has_timestamps) report.time.value = in.u64();
    report.lease.peer.value = in.u64();
    report.lease.number = in.varint();
    report.lease.applied = in.varint();
    report.start.value = in.u64();
    const auto kind = in.u8();
    report.is_full_report = (kind & kFullReportFlag) != 0;
    report.shutting_down = (kind & kShuttingDownFlag) != 0;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        ShardReport shard;
        shard.shard = get_shard_id(in);
        shard.report.start = report.start;
        shard.report.epoch.value = in.varint();
        shard.report.appended = get_position(in);
        shard.report.applied.value = in.varint();
        const auto flags = in.u8();
        shard.report.fenced = (flags & kFencedFlag) != 0;
        shard.report.resigning = (flags & kResigningFlag) != 0;
        shard.report.filling = (flags & kResyncingFlag) != 0;
        shard.report.is_listener = (flags & kListenerFlag) != 0;
        shard.report.full = (flags & kDiskFullFlag) != 0;
        shard.report.divergence = (flags & kDivergedFlag) != 0;
        if ((flags & kHasStartFlag) != 0) shard.report.start.value = in.u64();
        if ((flags & kHasUnindexedFlag) != 0) shard.report.unindexed_vectors = in.varint();
        report.shards.push_back(shard);
    }
    QD_TRY(check_end(in));
    return report;
}

std::string encode(const LeaseResponse& response, bool has_timestamps) {
    auto bytes = version_prefix(has_timestamps);
    ByteWriter out(bytes);
    if (has_timestamps) out.u64(response.time.value);
    out.u8(response.grant ? 1 : 0);
    if (response.grant) {
        out.varint(response.grant->number);
        out.varint(response.grant->commit);
    }
    return bytes;
}

Result<LeaseResponse> decode_lease_response(std::string_view bytes) {
    ByteReader in(bytes);
    LeaseResponse response;
    QD_ASSIGN(const auto has_timestamps, read_version(in));
    if (has_timestamps) response.time.value = in.u64();
    if (in.u8() != 0) {
        response.grant.emplace();
        response.grant->number = in.varint();
        response.grant->commit = in.varint();
    }
    QD_TRY(check_end(in));
    return response;
}

std::string encode(const std::vector<ShardChange>& changes) {
    auto bytes = version_prefix();
    ByteWriter out(bytes);
    out.varint(changes.size());
    for (const auto& item : changes) {
        put(out, item.shard);
        meta::write_set_change(out, item.change);
    }
    return bytes;
}

Result<std::vector<ShardChange>> decode_shard_changes(std::string_view bytes) {
    ByteReader in(bytes);
    QD_TRY(check_version(in));
    std::vector<ShardChange> changes;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        ShardChange item;
        item.shard = get_shard_id(in);
        QD_ASSIGN(item.change, meta::read_set_change(in));
        changes.push_back(item);
    }
    QD_TRY(check_end(in));
    return changes;
}

}  // namespace qdrantd::cluster
