// SPDX-License-Identifier: Apache-2.0
// The placement of a shard's replicas, and the transfers in progress. Both are part of
// meta::CollectionRecord and change only through committed entries.
// Invariants: a kDropped replica keeps its record for the sake of its incarnation, but exists on no
// peer, so peers() and has() ignore it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::meta {

/// The progress of a shard that is the target of a point migration. It is independent of the
/// replica set, whose replicas stay in sync throughout. These values are stored on disk and sent on
/// the wire. Do not renumber them.
enum class ShardStage : std::uint8_t {
    kActive = 0,
    kPartial = 1,     // Points are being migrated to the shard, or will be.
    kClosing = 2,     // Writes for the shard wait until the last points are migrated.
    kActiveRead = 3,  // The migration is complete, and writes go to both shards.
    kAbandoned = 4,   // The migration was aborted.
};

struct ShardPlacement {
    ShardId shard;
    std::optional<model::ShardKey> key;  // Set only with custom sharding.
    replication::ReplicaSet set;
    ShardStage stage = ShardStage::kActive;
    /// The replicas reject writes that were routed with an older CollectionRecord::keys_version.
    std::uint64_t min_keys_version = 0;

    ShardPlacement() = default;
    /// Creates an empty shard with in-sync replicas on `members`. The first member is the primary.
    ShardPlacement(ShardId number, const std::vector<PeerId>& members);

    /// Returns the peers that have a replica, starting with the primary.
    [[nodiscard]] std::vector<PeerId> peers() const;
    [[nodiscard]] bool has(PeerId peer) const;
    /// Returns whether `self` has the only replica.
    [[nodiscard]] bool is_only_on(PeerId self) const;
    /// Returns whether no in-sync replica is left, so that acknowledged writes may be lost.
    [[nodiscard]] bool is_lost() const { return set.in_sync_count() == 0; }
    bool operator==(const ShardPlacement&) const = default;
};

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class TransferMethod : std::uint8_t {
    kStreamRecords = 0,
    kSnapshot = 1,
    kWalDelta = 2,
    kReshardingStreamRecords = 3,
};

/// Identifies a transfer within a collection.
struct TransferKey {
    ShardId shard;
    std::optional<ShardId> to_shard;  // Set for a point migration to another shard.
    PeerId from, to;
    bool operator==(const TransferKey&) const = default;
};

struct Transfer {
    TransferKey key;
    bool keep_source = true;  // The API's `sync`; false moves the replica.
    TransferMethod method = TransferMethod::kSnapshot;
    /// Selects the points of a point migration, as an encoded CountRequest.
    std::string filter;
    bool filled = false;  // The target has its snapshot and continues from the log.
    bool operator==(const Transfer&) const = default;
};

}  // namespace qdrantd::meta
