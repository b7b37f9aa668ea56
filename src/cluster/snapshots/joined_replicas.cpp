// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/joined_replicas.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>

#include "cluster/snapshots/shard_replacement.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kReplicaPollInterval = std::chrono::milliseconds(50);
/// How long to wait for a replica that the cluster has marked as dead.
constexpr Duration kDeadReplicaTimeout = std::chrono::seconds(30);

}  // namespace

Status JoinedReplicas::join(const UnpackedArchive& archive) {
    QD_ASSIGN(const auto first, job_.record_of(name_));
    incarnation_ = first->incarnation;
    if (!job_.deps.replicas_resync) return {};
    const auto is_affected = [&](const meta::ShardPlacement& placement) {
        return archive.shards.contains(placement.shard) && !placement.is_lost();
    };
    const bool needs_replica = std::any_of(
        first->shards.begin(), first->shards.end(),
        [&](const auto& placement) { return is_affected(placement) && !placement.has(self_); });
    // Verify first, so that no replica is added for a snapshot that cannot be restored.
    if (needs_replica) QD_TRY(job_.verify(archive));
    auto dead_deadline = Deadline::after(kDeadReplicaTimeout);
    for (Duration pause{};; pause = kReplicaPollInterval) {
        QD_TRY(pause_for(pause, {}));
        QD_TRY(job_.check_cancelled());
        QD_ASSIGN(const auto record, job_.record_of(name_, incarnation_));
        meta::ChangeReplicas change;
        std::optional<ShardId> behind;
        for (const auto& placement : record->shards) {
            if (!is_affected(placement)) continue;
            const auto& set = placement.set;
            if (!placement.has(self_)) {
                change.changes.push_back(
                    {name_, record->incarnation, placement.shard, catching_up_change(set, self_)});
                previous_primaries_.emplace(placement.shard, set.primary);
                behind = placement.shard;
            } else if (is_behind(set)) {
                behind = placement.shard;
                // The replica stays dead until the source of its transfer is back.
                if (set.find(self_)->state != replication::ReplicaState::kDead)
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
        QD_TRY(propose_and_wait(*job_.deps.log, std::move(change)));
    }
}

/// With the priority `replica`, the replica may catch up later. A listener never gets in sync.
bool JoinedReplicas::is_behind(const replication::ReplicaSet& set) const {
    return priority_ != SnapshotPriority::kReplica && !set.in_sync(self_) &&
           set.find(self_)->state != replication::ReplicaState::kListener;
}

void JoinedReplicas::leave() const {
    if (!job_.record_of(name_, incarnation_).ok()) return;
    for (const auto& [shard, previous_primary] : previous_primaries_)
        remove_replica(shard, self_);
}

/// The previous primary is kept by preference, because it may have just recovered a snapshot of its
/// own.
void JoinedReplicas::remove_surplus() const {
    const auto record = job_.deps.log->published()->state.collection(name_);
    if (!record || record->incarnation != incarnation_) return;
    const auto others_kept = std::max(record->config.params.replication_factor, 1U) - 1;
    for (const auto& placement : record->shards) {
        const auto at = previous_primaries_.find(placement.shard);
        if (at == previous_primaries_.end()) continue;
        auto others = placement.peers();
        std::erase(others, self_);
        std::stable_partition(others.begin(), others.end(),
                              [&](PeerId peer) { return peer == at->second; });
        for (std::size_t i = others_kept; i < others.size(); ++i)
            remove_replica(placement.shard, others[i]);
    }
}

/// A failure is only logged, because a surplus replica is harmless.
void JoinedReplicas::remove_replica(ShardId shard, PeerId peer) const {
    const auto dropped = sync_wait<bool>([&](Reply<bool> reply) {
        job_.deps.collections->change_cluster(name_, DropShardReplica{shard, peer},
                                              Deadline::after(kMetadataChangeTimeout),
                                              std::move(reply));
    });
    if (dropped.ok()) return;
    log_warn("cluster", "surplus_replica_not_dropped",
             "collection={:?} shard={} peer={} error={:?}", name_, shard.value, peer.value,
             describe(dropped.error()));
}

}  // namespace qdrantd::cluster
