// SPDX-License-Identifier: Apache-2.0
// Wire format of the traffic between replicas and the failover controller: replication messages,
// heartbeats with lease requests, lease grants, and proposed replica set changes; see
// docs/formats/replica-wire.md.
// With `has_timestamps`, the encoders include the times of entries and peers, which peers below
// meta::kFeatureVersionDegradedWrites cannot decode. The decoders accept both forms.
// Thread safety: pure functions.
// Errors: kFormat for an unknown version; kChecksum for truncated input or trailing bytes. No
// allocation is sized by a decoded count.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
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
    /// Set by the decoder; the response may then carry a time too.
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
};

struct ShardChange {
    GlobalShardId shard;
    replication::SetChange change;
    bool operator==(const ShardChange&) const = default;
};

std::string encode(const ShardMessage& message, bool has_timestamps = false);
Result<ShardMessage> decode_shard_message(std::string_view bytes);

std::string encode(const PeerHeartbeat& report, bool has_timestamps = false);
Result<PeerHeartbeat> decode_peer_heartbeat(std::string_view bytes);

std::string encode(const LeaseResponse& response, bool has_timestamps = false);
Result<LeaseResponse> decode_lease_response(std::string_view bytes);

std::string encode(const std::vector<ShardChange>& changes);
Result<std::vector<ShardChange>> decode_shard_changes(std::string_view bytes);

}  // namespace qdrantd::cluster
