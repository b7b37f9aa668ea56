// SPDX-License-Identifier: Apache-2.0
// The types through which CollectionService reports and changes the shards of a collection: replica
// locations, transfers and shard keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <qdrantd/meta/resharding.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/vector_counts.hpp>
#include <qdrantd/shard/catch_up_progress.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster {

/// The contents of a replica, as reported by its peer.
struct ReplicaStats {
    std::uint64_t points = 0;
    std::uint64_t vectors = 0;
    std::uint64_t optimized = 0;  // indexed vectors
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::string status;  // `green`, `yellow`, `red`
};

/// The result of an anti-entropy check in which the local replica took part.
struct ScrubResult {
    OpSeq at;  // the operation after which the replicas were compared
    bool equal = false;
    std::int64_t when = 0;  // microseconds since the Unix epoch
};

/// One replica of a shard.
struct ShardReplicaInfo {
    ShardId shard;
    std::optional<model::ShardKey> key;
    PeerId peer;
    std::string_view state;    // one of Qdrant's replica state names
    std::uint64_t points = 0;  // local replicas only; 0 if unavailable
    std::size_t waiting = 0;   // queued updates
    /// The replicas that the local replica is catching up.
    std::vector<shard::CatchUpProgress> catching_up_replicas = {};
    /// Set for a local replica if a digest was requested and could be computed.
    std::optional<shard::StateDigest> digest = {};
    /// Set for any replica if statistics were requested and its peer responded.
    std::optional<ReplicaStats> stats = {};
    std::optional<ScrubResult> last_scrub = {};
    std::string corruption = {};  // why the replica needs a resync; empty if it is intact
    std::uint64_t deferred = 0;   // points of a local replica that wait to be indexed
    /// Set if the local replica is a degraded primary, which accepts writes without quorum.
    std::optional<shard::DegradedStatus> degraded_primary = {};
    /// The next four fields are set only for local replicas.
    std::map<std::string, model::VectorCounts> vectors = {};
    std::uint64_t disk_bytes = 0;
    bool optimizing = false;
    OpSeq applied = {};
    bool primary = false;  // as far as the responding peer knows
};

struct CollectionClusterInfo {
    PeerId peer;  // the responding peer
    std::size_t shard_count = 0;
    std::vector<ShardReplicaInfo> local, remote;
    std::uint64_t failed_transfers = 0;     // to this peer, since its start
    std::vector<meta::Transfer> transfers;  // ordered by shard
    /// The progress of each entry of `transfers`; empty if this peer does not know it.
    std::vector<std::string> comments = {};
    std::optional<meta::Resharding> resharding = {};  // set during resharding
};

struct TransferShard {
    meta::TransferKey key;
    bool keep_source = true;  // false: move_shard
    std::optional<meta::TransferMethod> method;
};
struct AbortShardTransfer {
    meta::TransferKey key;
};
struct RestartShardTransfer {
    meta::TransferKey key;
    meta::TransferMethod method = meta::TransferMethod::kSnapshot;
};
struct DropShardReplica {
    ShardId shard;
    PeerId peer;
};
struct CreateShardingKey {
    model::ShardKey key;
    std::optional<std::uint32_t> shards_number, replication_factor;
    std::optional<std::vector<PeerId>> placement;
    std::optional<std::string> initial_state;
};
struct DropShardingKey {
    model::ShardKey key;
};
struct ReplicatePoints {
    model::ShardKey from, to;
    std::optional<model::Filter> filter;  // nullopt: all points
};
/// Adds or removes one shard, of a shard key or of a collection without shard keys.
struct ReshardCollection {
    bool up = true;
    std::optional<PeerId> peer;  // hosts the shard that is added or removed
    std::optional<model::ShardKey> key;
    std::string uuid;  // generated if empty
};
/// The later steps of resharding. The server runs them automatically, so a request for one only
/// waits for it.
enum class ReshardingStep : std::uint8_t {
    kFinishMigratingPoints,
    kCommitReadHashRing,
    kCommitWriteHashRing,
    kFinish,
    kAbort,
};
/// An extension of Qdrant's API; see docs/operations/shards.md#recovering-a-lost-shard.
struct ForcePromoteReplica {
    ShardId shard;
    PeerId peer;
    bool accept_data_loss = false;
};

using CollectionClusterOperation =
    std::variant<TransferShard, AbortShardTransfer, RestartShardTransfer, DropShardReplica,
                 CreateShardingKey, DropShardingKey, ReplicatePoints, ReshardingStep,
                 ForcePromoteReplica, ReshardCollection>;

}  // namespace qdrantd::cluster
