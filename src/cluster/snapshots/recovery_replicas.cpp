// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that adds local replicas for the shards of an archive that exist only
// on other peers. Such a replica gets in sync before the snapshot replaces it, so this peer holds
// every acknowledged write whichever later step fails or crashes.
#include <algorithm>
#include <thread>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReplicaPollInterval = std::chrono::milliseconds(50);
/// How long to wait for a replica that the cluster has marked as dead.
constexpr Duration kDeadReplicaTimeout = std::chrono::seconds(30);

replication::SetChange add_replica_change(const replication::ReplicaSet& set, PeerId self) {
    replication::SetChange change;
    change.kind = replication::ChangeKind::kSetState;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = self;
    change.state = replication::ReplicaState::kCatchingUp;
    return change;
}

}  // namespace

/// Records the new replicas in `added`, even on failure. Skips shards that are lost or that the
/// collection does not have.
Status LocalSnapshots::add_local_replicas(const std::string& name, const UnpackedArchive& archive,
                                          SnapshotPriority priority, AddedReplicas& added) {
    const auto first = deps_.log->published()->state.collection(name);
    if (!first) return collection_not_found(name);
    added.incarnation = first->incarnation;
    if (!deps_.replicas_resync) return {};
    const auto is_affected = [&](const meta::ShardPlacement& placement) {
        return archive.shards.contains(placement.shard) && !placement.is_lost();
    };
    const bool needs_replica =
        std::any_of(first->shards.begin(), first->shards.end(), [&](const auto& placement) {
            return is_affected(placement) && !placement.has(deps_.self);
        });
    // Verify first, so that no replica is added for a snapshot that cannot be restored.
    for (auto shard = archive.shards.begin(); needs_replica && shard != archive.shards.end();
         ++shard)
        QD_TRY(verify(shard->second));
    auto dead_deadline = Deadline::after(kDeadReplicaTimeout);
    for (;; std::this_thread::sleep_for(kReplicaPollInterval)) {
        QD_TRY(check_cancelled());
        const auto record = deps_.log->published()->state.collection(name);
        if (!record || record->incarnation != added.incarnation) return collection_not_found(name);
        meta::ChangeReplicas change;
        std::optional<ShardId> behind;
        for (const auto& placement : record->shards) {
            if (!is_affected(placement)) continue;
            const auto& set = placement.set;
            if (!placement.has(deps_.self)) {
                change.changes.push_back({name, record->incarnation, placement.shard,
                                          add_replica_change(set, deps_.self)});
                added.previous_primaries.emplace(placement.shard, set.primary);
                behind = placement.shard;
            } else if (is_waiting_for_replica(set, priority)) {
                behind = placement.shard;
                // The replica stays dead until the source of its transfer is back.
                if (set.find(deps_.self)->state != replication::ReplicaState::kDead)
                    dead_deadline = Deadline::after(kDeadReplicaTimeout);
            }
        }
        if (!behind) return {};
        if (dead_deadline.passed()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the replica of shard {} on this peer does not get in sync; "
                                     "check that the peers with its other replicas are up",
                                     behind->value)};
        }
        if (change.changes.empty()) continue;
        // The change has no effect if a replica set changed meanwhile. The next iteration retries.
        QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
            deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
        }));
    }
}

/// With the priority `replica`, the replica may catch up later. A listener never gets in sync.
bool LocalSnapshots::is_waiting_for_replica(const replication::ReplicaSet& set,
                                            SnapshotPriority priority) const {
    return priority != SnapshotPriority::kReplica && !set.in_sync(deps_.self) &&
           set.find(deps_.self)->state != replication::ReplicaState::kListener;
}

/// Removes the replicas that were added for a recovery that failed.
void LocalSnapshots::remove_added_replicas(const std::string& name, const AddedReplicas& added) {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || record->incarnation != added.incarnation) return;
    for (const auto& [shard, previous_primary] : added.previous_primaries)
        remove_replica(name, shard, deps_.self);
}

/// After a recovery, removes remote replicas beyond the replication factor. The previous primary is
/// kept by preference, because it may have just recovered a snapshot of its own.
void LocalSnapshots::remove_surplus_replicas(const std::string& name, const AddedReplicas& added) {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || record->incarnation != added.incarnation) return;
    const auto others_wanted = std::max(record->config.params.replication_factor, 1U) - 1;
    for (const auto& placement : record->shards) {
        const auto at = added.previous_primaries.find(placement.shard);
        if (at == added.previous_primaries.end()) continue;
        auto others = placement.peers();
        std::erase(others, deps_.self);
        std::stable_partition(others.begin(), others.end(),
                              [&](PeerId peer) { return peer == at->second; });
        for (std::size_t i = others_wanted; i < others.size(); ++i)
            remove_replica(name, placement.shard, others[i]);
    }
}

/// A failure is only logged, because a surplus replica is harmless.
void LocalSnapshots::remove_replica(const std::string& name, ShardId shard, PeerId peer) {
    const auto dropped = sync_wait<bool>([&](Reply<bool> reply) {
        deps_.collections->change_cluster(name, DropShardReplica{shard, peer},
                                          Deadline::after(kMetadataChangeTimeout),
                                          std::move(reply));
    });
    if (dropped.ok()) return;
    log_warn("cluster", "surplus_replica_not_dropped",
             "collection={:?} shard={} peer={} error={:?}", name, shard.value, peer.value,
             describe(dropped.error()));
}

}  // namespace qdrantd::cluster
