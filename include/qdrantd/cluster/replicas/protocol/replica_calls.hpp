// SPDX-License-Identifier: Apache-2.0
// The RPCs with which peers coordinate their replicas, and their messages; see
// docs/formats/peer-wire.md and docs/formats/replica-wire.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster::replica_calls {

inline constexpr std::uint8_t kMessageVersion = 1;

struct ShardRequest {
    GlobalShardId shard;
};
inline void serialize(WireCodec& codec, ShardRequest& request) {
    codec.constant(kMessageVersion);
    codec.nested(request.shard);
}

inline constexpr PeerMethod<PeerHeartbeat, LeaseResponse> kHeartbeat{CallKind::kReport};
inline constexpr PeerMethod<ShardChanges, NoFields> kPropose{CallKind::kPropose};
/// Each change names a shard and the peer that is to become its primary.
inline constexpr PeerMethod<ShardChanges, NoFields> kTransferLeadership{
    CallKind::kTransferLeadership};
/// Responds with the report of that shard, or with none if its replica is not open.
inline constexpr PeerMethod<ShardRequest, PeerHeartbeat> kReplicaReport{CallKind::kReplicaReport};
/// Responds with the Raft leader that the peer follows, or 0.
inline constexpr PeerMethod<NoFields, NumberResponse> kGetLeader{CallKind::kGetLeader};
/// Responds with the peer's epoch as degraded primary, or 0 if it is not one yet.
inline constexpr PeerMethod<ShardRequest, NumberResponse> kDegradedPrimary{
    CallKind::kDegradedPrimary};

struct LeaseQuery {
    PeerId peer;
    std::uint64_t index = 0;  // of the metadata
};
inline void serialize(WireCodec& codec, LeaseQuery& query) {
    codec.u64(query.peer);
    codec.varint(query.index);
}
/// Responds with milliseconds; see ReplicaControlLoop::lease_remaining().
inline constexpr PeerMethod<LeaseQuery, NumberResponse> kLeaseRemaining{CallKind::kLeaseRemaining};

/// Unless `keys_version` is 0, the peer responds only once it routes by that version.
struct UnmergedQuery {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
    std::uint64_t keys_version = 0;
};
inline void serialize(WireCodec& codec, UnmergedQuery& query) {
    codec.constant(kMessageVersion);
    codec.varint(query.uid);
    codec.u64(query.incarnation);
    codec.varint(query.keys_version);
}
struct UnmergedReport {
    bool has_replicas = true;
    std::vector<std::uint64_t> uids;  // of the collections with unmerged writes, ascending

    [[nodiscard]] bool holds(std::uint64_t uid) const {
        return std::find(uids.begin(), uids.end(), uid) != uids.end();
    }
};
inline void serialize(WireCodec& codec, UnmergedReport& report) {
    codec.constant(kMessageVersion);
    codec.u8(report.has_replicas);
    codec.list(report.uids, [&](auto& uid) { codec.varint(uid); });
}
inline constexpr PeerMethod<UnmergedQuery, UnmergedReport> kUnmergedWrites{
    CallKind::kUnmergedWrites};

struct MergeRequest {
    OperationId id;      // the same in every attempt
    ShardMessage batch;  // only the shard and the entries are used, with timestamps
};
inline void serialize(WireCodec& codec, MergeRequest& request) {
    codec.constant(kMessageVersion);
    codec.u64(request.id.origin);
    codec.varint(request.id.counter);
    codec.nested(request.batch);
}
/// The point ids in the outcome are not sent.
struct MergeResponse {
    shard::MergeOutcome outcome;
};
inline void serialize(WireCodec& codec, MergeResponse& response) {
    auto& outcome = response.outcome;
    codec.constant(kMessageVersion);
    codec.varint(outcome.operations, outcome.merged, outcome.lost_conflicts);
    codec.require_end();
}
inline constexpr PeerMethod<MergeRequest, MergeResponse> kMerge{CallKind::kMerge};

/// Anti-entropy messages name their shard with numbers of fixed width.
inline void serialize_scrubbed_shard(WireCodec& codec, GlobalShardId& shard) {
    codec.constant(kMessageVersion);
    codec.u64(shard.uid, shard.incarnation);
    codec.u32(shard.shard);
}
struct DigestRequest {
    GlobalShardId shard;
    OpSeq at;
};
inline void serialize(WireCodec& codec, DigestRequest& request) {
    serialize_scrubbed_shard(codec, request.shard);
    codec.u64(request.at);
    codec.require_end();
}
/// Scanning a large shard can take hours. A peer that goes down fails the call sooner.
inline constexpr std::chrono::microseconds kDigestTimeout = std::chrono::hours(6);
struct DigestResponse {
    shard::StateDigest digest;
};
inline void serialize(WireCodec& codec, DigestResponse& response) {
    auto& digest = response.digest;
    auto took = static_cast<std::uint64_t>(digest.took.count());
    codec.u64(digest.applied, digest.points, digest.sum[0], digest.sum[1], took);
    took = std::min(took, static_cast<std::uint64_t>(kDigestTimeout.count()));
    if (codec.decoding()) digest.took = std::chrono::microseconds(took);
    codec.require_end();
}
inline constexpr PeerMethod<DigestRequest, DigestResponse> kDigest{CallKind::kDigest};

/// The verdict of an anti-entropy check on one replica.
struct ScrubOutcome {
    GlobalShardId shard;
    replication::Incarnation incarnation;
    OpSeq at;
    bool equal = false;
};
inline void serialize(WireCodec& codec, ScrubOutcome& outcome) {
    serialize_scrubbed_shard(codec, outcome.shard);
    codec.u64(outcome.incarnation, outcome.at);
    codec.u8(outcome.equal);
    codec.require_end();
}
inline constexpr PeerMethod<ScrubOutcome, NoFields> kScrubResult{CallKind::kScrubResult};

}  // namespace qdrantd::cluster::replica_calls
