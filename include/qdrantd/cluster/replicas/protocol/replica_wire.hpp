// SPDX-License-Identifier: Apache-2.0
// The bytes by which copies of shards and the controller speak: messages of replication, reports
// with a request for the serving lease, the grant, proposals of set changes.
// How to use: encode() on one side, decode_…() on the other. Thread safety: pure functions.
// `has_timestamps`: with the times of entries and peers, which builds of a metadata level below
// meta::kFeatureVersionDegradedWrites do not read; what is read has them or not.
// Errors: kFormat for a version that this build does not know, kChecksum for bytes that end early
// or late. Nothing is sized by a number that was read.
// Format: docs/formats/replica-wire.md.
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

/// One shard of one life of a collection, the same on every peer.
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

/// What a peer tells the leader, four times a second.
struct PeerHeartbeat {
    replication::LeaseRequest lease;
    replication::ProcessStart start;
    /// The common time by this peer; 0: it has heard nobody since it started, or is an older build.
    replication::WriteTime time = {};
    bool has_timestamps = false;   // as it was read: its answer may have a time, too
    bool is_full_report = false;   // `shards` are all of this peer's, not only those that changed
    bool shutting_down = false;  // its process is about to end
    std::vector<ShardReport> shards;
};

/// What the leader answers.
struct LeaseResponse {
    std::optional<replication::LeaseGrant> grant;  // nothing: not now
    replication::WriteTime time = {};              // the common time by the leader; 0: not told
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

std::string encode(const LeaseResponse& answer, bool has_timestamps = false);
Result<LeaseResponse> decode_lease_response(std::string_view bytes);

std::string encode(const std::vector<ShardChange>& changes);
Result<std::vector<ShardChange>> decode_shard_changes(std::string_view bytes);

}  // namespace qdrantd::cluster
