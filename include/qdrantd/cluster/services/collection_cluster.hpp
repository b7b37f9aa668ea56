// SPDX-License-Identifier: Apache-2.0
// What the API tells and changes of a collection's shards: where their copies are, transfers, shard
// keys (spec cluster.md §2.5-2.6, §4). Part of CollectionService. Thread safety: values.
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

/// What a copy holds, by its own peer.
struct ReplicaStats {
    std::uint64_t points = 0;
    std::uint64_t vectors = 0;
    std::uint64_t optimized = 0;  // vectors that a graph covers
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::string status;  // `green`, `yellow`, `red`
};

/// Of the copies of a shard with each other, as the one here took part.
struct ScrubResult {
    OpSeq at;  // the operation after which they were compared
    bool equal = false;
    std::int64_t when = 0;  // microseconds since the Unix epoch
};

/// One copy of a shard.
struct ShardReplicaInfo {
    ShardId shard;
    std::optional<model::ShardKey> key;
    PeerId peer;
    std::string_view state;                // a name of §5.1
    std::uint64_t points = 0;              // of a copy here; 0 where it cannot be asked
    std::size_t waiting = 0;               // updates in front of it
    std::vector<shard::CatchUpProgress> catching_up_replicas = {};  // by a copy here
    /// Of a copy here, where it was asked for and could be made.
    std::optional<shard::StateDigest> digest = {};
    /// Of a copy anywhere, where they were asked for and it answered.
    std::optional<ReplicaStats> stats = {};
    std::optional<ScrubResult> last_scrub = {};
    std::string corruption = {};     // why it is to be filled anew; empty: it is not
    std::uint64_t deferred = 0;  // points of a copy here that wait for their index
    /// Of a copy here that takes writes alone, for no majority of peers is there.
    std::optional<shard::DegradedStatus> degraded_primary = {};
    /// Of a copy here.
    std::map<std::string, model::VectorCounts> vectors = {};
    std::uint64_t disk_bytes = 0;
    bool optimizing = false;
    OpSeq applied = {};
};

struct CollectionClusterInfo {
    PeerId peer;  // who answers
    std::size_t shard_count = 0;
    std::vector<ShardReplicaInfo> local, remote;
    std::uint64_t failed_transfers = 0;     // to this peer, since it started
    std::vector<meta::Transfer> transfers;  // by shard
    /// What this peer knows of their progress, in their order; empty where it knows nothing.
    std::vector<std::string> comments = {};
    std::optional<meta::Resharding> resharding = {};  // while it is under way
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
    std::optional<model::Filter> filter;  // none: all points
};
/// One shard more or less, of a key or of a collection without keys.
struct ReshardCollection {
    bool up = true;
    std::optional<PeerId> peer;  // for the new shard, or which has the one that goes
    std::optional<model::ShardKey> key;
    std::string uuid;  // none: drawn
};
/// The further steps, which the server makes by itself: who asks for one waits for it.
enum class ReshardingStep : std::uint8_t {
    kFinishMigratingPoints,
    kCommitReadHashRing,
    kCommitWriteHashRing,
    kFinish,
    kAbort,
};
/// Not of Qdrant: see docs/cluster.md.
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
