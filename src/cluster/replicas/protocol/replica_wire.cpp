// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/replica_codec.hpp>

namespace qdrantd::cluster {

namespace {

using replication::Message;

constexpr std::uint8_t kVersion = 1;
constexpr std::uint8_t kVersionWithTimes = 2;
constexpr std::uint8_t kNewestMessageKind = 7;
// Marks of a peer's report. Older peers take any of them for the first.
constexpr unsigned kWhole = 1;
constexpr unsigned kLeaves = 2;
// Marks of a shard's report.
constexpr unsigned kDoubts = 1;
constexpr unsigned kResigns = 2;
constexpr unsigned kHasStart = 4;
constexpr unsigned kFills = 8;
constexpr unsigned kListens = 16;
constexpr unsigned kFull = 32;
constexpr unsigned kHasUnlinked = 64;
constexpr unsigned kHasBranch = 128;

void put(ByteWriter& out, const GlobalShardId& name) {
    out.varint(name.uid);
    out.u64(name.incarnation);
    out.varint(name.shard.value);
}

GlobalShardId get_name(ByteReader& in) {
    GlobalShardId name;
    name.uid = in.varint();
    name.incarnation = in.u64();
    name.shard.value = static_cast<std::uint32_t>(in.varint());
    return name;
}

void put(ByteWriter& out, replication::LogPosition at) {
    out.varint(at.epoch.value);
    out.varint(at.seq.value);
}

replication::LogPosition get_position(ByteReader& in) {
    replication::LogPosition at;
    at.epoch.value = in.varint();
    at.seq.value = in.varint();
    return at;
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
    // Each one takes bytes: a lie about the count ends with the input.
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        const auto at = get_position(in);
        message.history.push_back({at.epoch, at.seq});
    }
    for (auto left = in.varint(); left > 0 && in.ok(); --left)
        message.entries.push_back(get_entry(in, has_timestamps));
    return message;
}

std::string begin(bool has_timestamps = false) {
    return std::string(1, static_cast<char>(has_timestamps ? kVersionWithTimes : kVersion));
}

Error unknown_version(std::uint8_t version) {
    return {ErrorCode::kFormat, fmt::format("replication bytes of version {}", version)};
}

Status check_version(ByteReader& in) {
    if (const auto version = in.u8(); version != kVersion) return unknown_version(version);
    return {};
}

/// Whether what follows has times.
Result<bool> read_version(ByteReader& in) {
    const auto version = in.u8();
    if (version != kVersion && version != kVersionWithTimes) return unknown_version(version);
    return version == kVersionWithTimes;
}

Status check_end(const ByteReader& in) {
    if (in.ok() && in.at_end()) return {};
    return Error{ErrorCode::kChecksum, "replication bytes are cut short or too long"};
}

}  // namespace

std::string encode(const ShardMessage& message, bool has_timestamps) {
    auto bytes = begin(has_timestamps);
    std::size_t mutations = 0;
    for (const auto& entry : message.message.entries)
        mutations += replication::entry_bytes(entry);
    bytes.reserve(mutations + 128);
    ByteWriter out(bytes);
    put(out, message.shard);
    put(out, message.message, has_timestamps);
    return bytes;
}

Result<ShardMessage> decode_shard_message(std::string_view bytes) {
    ByteReader in(bytes);
    QD_ASSIGN(const auto has_timestamps, read_version(in));
    ShardMessage message;
    message.shard = get_name(in);
    const auto kind = in.u8();
    if (kind > kNewestMessageKind)
        return Error{ErrorCode::kFormat, fmt::format("a replication message of kind {}", kind)};
    message.message = get_message(in, kind, has_timestamps);
    QD_TRY(check_end(in));
    return message;
}

std::string encode(const PeerHeartbeat& report, bool has_timestamps) {
    auto bytes = begin(has_timestamps);
    ByteWriter out(bytes);
    if (has_timestamps) out.u64(report.time.value);
    out.u64(report.lease.peer.value);
    out.varint(report.lease.number);
    out.varint(report.lease.applied);
    out.u64(report.start.value);
    out.u8(
        static_cast<std::uint8_t>((report.is_full_report ? kWhole : 0U) | (report.shutting_down ? kLeaves : 0U)));
    out.varint(report.shards.size());
    for (const auto& shard : report.shards) {
        put(out, shard.shard);
        out.varint(shard.report.epoch.value);
        put(out, shard.report.appended);
        out.varint(shard.report.applied.value);
        const bool other_start = shard.report.start != report.start;
        out.u8(static_cast<std::uint8_t>(
            (shard.report.fenced ? kDoubts : 0U) | (shard.report.resigning ? kResigns : 0U) |
            (shard.report.filling ? kFills : 0U) | (shard.report.is_listener ? kListens : 0U) |
            (shard.report.full ? kFull : 0U) | (other_start ? kHasStart : 0U) |
            (shard.report.unindexed_vectors ? kHasUnlinked : 0U) | (shard.report.divergence ? kHasBranch : 0U)));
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
    report.is_full_report = (kind & kWhole) != 0;
    report.shutting_down = (kind & kLeaves) != 0;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        ShardReport shard;
        shard.shard = get_name(in);
        shard.report.start = report.start;
        shard.report.epoch.value = in.varint();
        shard.report.appended = get_position(in);
        shard.report.applied.value = in.varint();
        const auto marks = in.u8();
        shard.report.fenced = (marks & kDoubts) != 0;
        shard.report.resigning = (marks & kResigns) != 0;
        shard.report.filling = (marks & kFills) != 0;
        shard.report.is_listener = (marks & kListens) != 0;
        shard.report.full = (marks & kFull) != 0;
        shard.report.divergence = (marks & kHasBranch) != 0;
        if ((marks & kHasStart) != 0) shard.report.start.value = in.u64();
        if ((marks & kHasUnlinked) != 0) shard.report.unindexed_vectors = in.varint();
        report.shards.push_back(shard);
    }
    QD_TRY(check_end(in));
    return report;
}

std::string encode(const LeaseResponse& answer, bool has_timestamps) {
    auto bytes = begin(has_timestamps);
    ByteWriter out(bytes);
    if (has_timestamps) out.u64(answer.time.value);
    out.u8(answer.grant ? 1 : 0);
    if (answer.grant) {
        out.varint(answer.grant->number);
        out.varint(answer.grant->commit);
    }
    return bytes;
}

Result<LeaseResponse> decode_lease_response(std::string_view bytes) {
    ByteReader in(bytes);
    LeaseResponse answer;
    QD_ASSIGN(const auto has_timestamps, read_version(in));
    if (has_timestamps) answer.time.value = in.u64();
    if (in.u8() != 0) {
        answer.grant.emplace();
        answer.grant->number = in.varint();
        answer.grant->commit = in.varint();
    }
    QD_TRY(check_end(in));
    return answer;
}

std::string encode(const std::vector<ShardChange>& changes) {
    auto bytes = begin();
    ByteWriter out(bytes);
    out.varint(changes.size());
    for (const auto& one : changes) {
        put(out, one.shard);
        meta::write_set_change(out, one.change);
    }
    return bytes;
}

Result<std::vector<ShardChange>> decode_shard_changes(std::string_view bytes) {
    ByteReader in(bytes);
    QD_TRY(check_version(in));
    std::vector<ShardChange> changes;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        ShardChange one;
        one.shard = get_name(in);
        QD_ASSIGN(one.change, meta::read_set_change(in));
        changes.push_back(one);
    }
    QD_TRY(check_end(in));
    return changes;
}

}  // namespace qdrantd::cluster
