// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that gives this peer copies of the shards of an archive that are on
// other peers only. Such a copy is in sync before a snapshot takes its place: whatever step fails
// or crashes then, what was acknowledged is here as well.
#include <algorithm>
#include <thread>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kCopyLook = std::chrono::milliseconds(50);
/// For copies to which nothing comes, once the cluster has given them up for now.
constexpr Duration kDeadTime = std::chrono::seconds(30);

replication::SetChange new_copy(const replication::ReplicaSet& set, PeerId self) {
    replication::SetChange change;
    change.kind = replication::ChangeKind::kSetState;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = self;
    change.state = replication::ReplicaState::kCatchingUp;
    return change;
}

}  // namespace

/// Lists the copies that it makes in `joined`, also where it fails. Shards that no peer has in sync
/// are left alone, and so are those that the collection does not have.
Status LocalSnapshots::add_local_replicas(const std::string& name, const UnpackedArchive& archive,
                            SnapshotPriority priority, AddedReplicas& joined) {
    const auto first = deps_.log->published()->state.collection(name);
    if (!first) return collection_not_found(name);
    joined.incarnation = first->incarnation;
    if (!deps_.replicas_resync) return {};
    const auto concerns = [&](const meta::ShardPlacement& placement) {
        return archive.shards.contains(placement.shard) && !placement.is_lost();
    };
    const bool lacks = std::any_of(
        first->shards.begin(), first->shards.end(),
        [&](const auto& placement) { return concerns(placement) && !placement.has(deps_.self); });
    // Nothing is made for what cannot be restored.
    for (auto shard = archive.shards.begin(); lacks && shard != archive.shards.end(); ++shard)
        QD_TRY(verify(shard->second));
    auto patience = Deadline::after(kDeadTime);
    for (;; std::this_thread::sleep_for(kCopyLook)) {
        QD_TRY(check_cancelled());
        const auto record = deps_.log->published()->state.collection(name);
        if (!record || record->incarnation != joined.incarnation) return collection_not_found(name);
        meta::ChangeReplicas change;
        std::optional<ShardId> behind;
        for (const auto& placement : record->shards) {
            if (!concerns(placement)) continue;
            const auto& set = placement.set;
            if (!placement.has(deps_.self)) {
                change.changes.push_back(
                    {name, record->incarnation, placement.shard, new_copy(set, deps_.self)});
                joined.previous_primaries.emplace(placement.shard, set.primary);
                behind = placement.shard;
            } else if (is_waiting_for_replica(set, priority)) {
                behind = placement.shard;
                // One to which nothing comes is dead until its source is there again.
                if (set.find(deps_.self)->state != replication::ReplicaState::kDead)
                    patience = Deadline::after(kDeadTime);
            }
        }
        if (!behind) return {};
        if (patience.passed()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the copy of shard {} on this peer does not get in sync; are "
                                     "the peers there that have it?",
                                     behind->value)};
        }
        if (change.changes.empty()) continue;
        // Void where a set changed meanwhile; then it is looked at again.
        QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
            deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
        }));
    }
}

/// Where the data of the others counts, it may come in its time. A copy that listens stays so.
bool LocalSnapshots::is_waiting_for_replica(const replication::ReplicaSet& set, SnapshotPriority priority) const {
    return priority != SnapshotPriority::kReplica && !set.in_sync(deps_.self) &&
           set.find(deps_.self)->state != replication::ReplicaState::kListener;
}

/// Takes the copies back that were made for a snapshot that did not come to reign.
void LocalSnapshots::remove_added_replicas(const std::string& name, const AddedReplicas& joined) {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || record->incarnation != joined.incarnation) return;
    for (const auto& [shard, previous_primaries] : joined.previous_primaries)
        remove_replica(name, shard, deps_.self);
}

/// The snapshot reigns here: copies elsewhere go where there are more than the collection wants.
/// Who reigned before stays first: it may have got its own snapshot just then.
void LocalSnapshots::remove_surplus_replicas(const std::string& name, const AddedReplicas& joined) {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || record->incarnation != joined.incarnation) return;
    const auto others_wanted = std::max(record->config.params.replication_factor, 1U) - 1;
    for (const auto& placement : record->shards) {
        const auto at = joined.previous_primaries.find(placement.shard);
        if (at == joined.previous_primaries.end()) continue;
        auto others = placement.peers();
        std::erase(others, deps_.self);
        std::stable_partition(others.begin(), others.end(),
                              [&](PeerId peer) { return peer == at->second; });
        for (std::size_t i = others_wanted; i < others.size(); ++i)
            remove_replica(name, placement.shard, others[i]);
    }
}

/// One that stays is more than is wanted, and in nobody's way.
void LocalSnapshots::remove_replica(const std::string& name, ShardId shard, PeerId peer) {
    const auto dropped = await_reply<bool>([&](Reply<bool> reply) {
        deps_.collections->change_cluster(name, DropShardReplica{shard, peer},
                                           Deadline::after(kMetadataChangeTimeout), std::move(reply));
    });
    if (dropped.ok()) return;
    log_warn("cluster", "surplus_copy_stays", "collection={:?} shard={} peer={} error={:?}", name,
             shard.value, peer.value, describe(dropped.error()));
}

}  // namespace qdrantd::cluster
