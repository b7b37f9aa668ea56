// SPDX-License-Identifier: Apache-2.0
// Wire format of the traffic between replicas and the failover controller: replication messages,
// heartbeats with lease requests, lease grants, and proposed replica set changes; see
// docs/formats/replica-wire.md.
// How to use: to_wire() and from_wire(), or the methods of replica_calls.hpp. A message with
// `has_timestamps` includes the times of entries and peers, which peers below
// meta::kFeatureVersionDegradedWrites cannot decode. The decoders accept both forms.
// Errors: kFormat for an unknown version, truncated input or trailing bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/replication/replica_set.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::cluster {

/// Identifies a shard within one incarnation of a collection, identically on every peer.
struct GlobalShardId {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
    ShardId shard;
    auto operator<=>(const GlobalShardId&) const = default;
};

struct ShardMessage {
    GlobalShardId shard;
    replication::Message message;
    bool has_timestamps = false;
};

struct ShardReport {
    GlobalShardId shard;
    replication::ReplicaReport report;
    bool operator==(const ShardReport&) const = default;
};

/// What a peer sends to the leader four times a second.
struct PeerHeartbeat {
    replication::LeaseRequest lease;
    replication::ProcessStart start;
    /// The sender's cluster clock; 0 if it has observed no time since it started, or is an older
    /// version.
    replication::WriteTime time = {};
    /// If set, the response may carry a time too.
    bool has_timestamps = false;
    /// Whether `shards` lists all of the peer's shards, not only those that changed.
    bool is_full_report = false;
    bool shutting_down = false;  // the peer's process is about to stop
    std::vector<ShardReport> shards;
};

/// The leader's response to a heartbeat.
struct LeaseResponse {
    std::optional<replication::LeaseGrant> grant;  // nullopt if denied for now
    replication::WriteTime time = {};              // the leader's cluster clock; 0 if absent
    bool has_timestamps = false;
};

struct ShardChange {
    GlobalShardId shard;
    replication::SetChange change;
    bool operator==(const ShardChange&) const = default;
};

struct ShardChanges {
    std::vector<ShardChange> changes;
};

void serialize(WireCodec& codec, GlobalShardId& shard);
void serialize(WireCodec& codec, ShardMessage& message);
void serialize(WireCodec& codec, PeerHeartbeat& heartbeat);
void serialize(WireCodec& codec, LeaseResponse& response);
void serialize(WireCodec& codec, ShardChanges& message);

/// Like to_wire(), but allocates once, so that each mutation is copied only once.
std::string encode(ShardMessage message);

}  // namespace qdrantd::cluster
