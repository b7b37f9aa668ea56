// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/shard_replacement.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>

namespace qdrantd::cluster {

namespace {

/// The number of epochs that may pass while a snapshot is prepared. It starts in the last of them.
constexpr std::uint64_t kEpochsAhead = 8;
constexpr int kPromotionAttempts = 5;

}  // namespace

replication::SetChange catching_up_change(const replication::ReplicaSet& set, PeerId peer) {
    replication::SetChange change;
    change.kind = replication::ChangeKind::kSetState;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = peer;
    change.state = replication::ReplicaState::kCatchingUp;
    return change;
}

/// Lost shards are installed first: their metadata change may be rejected, and then the local
/// shards are still untouched.
Status ShardReplacement::run(const UnpackedArchive& archive) const {
    const auto& shards = archive.shards;
    QD_ASSIGN(const auto plan, make_plan(shards));
    for (const auto& [id, directory] : plan.prefer_replicas)
        QD_TRY(job_.verify(directory));
    for (const auto* ready : {&plan.local, &plan.lost}) {
        QD_TRY(collection_.prepare(*ready, archive.source_generations, plan.epochs,
                                   job_.check_cancelled));
    }
    QD_TRY(job_.check_cancelled());
    // Preparing takes time, so check that the placement has not changed.
    QD_ASSIGN(auto now, make_plan(shards));
    for (auto& [id, epoch] : now.epochs) {
        const auto ready = plan.epochs.find(id);
        const bool still_unused = plan.local.contains(id) && ready != plan.epochs.end() &&
                                  epoch.value < ready->second.value + kEpochsAhead;
        if (still_unused) epoch = ready->second;
    }
    if (now != plan) {
        return Error{ErrorCode::kUnavailable,
                     "replicas of the shards changed while the snapshot was verified; try again"};
    }
    if (!plan.lost.empty()) QD_TRY(adopt(plan.lost));
    if (plan.local.empty()) return {};
    return collection_.restore(plan.local, [&] { return promote(plan); });
}

/// Decides how each shard of an archive is restored. Fails if one of them cannot be restored.
Result<ShardReplacement::Plan> ShardReplacement::make_plan(const ShardDirectories& shards) const {
    QD_ASSIGN(const auto record, job_.record_of(name_));
    Plan plan;
    plan.incarnation = record->incarnation;
    for (const auto& [id, directory] : shards) {
        const auto* placed = placement_in(*record, id);
        if (placed == nullptr) {
            return Error{ErrorCode::kInternal,
                         fmt::format("No shard found: the collection has no shard {}", id.value)};
        }
        if (placed->is_only_on(self_) && !placed->is_lost()) {
            plan.local.emplace(id, directory);
        } else if (placed->is_lost() && !placed->has(self_)) {
            plan.lost.emplace(id, directory);
            plan.epochs.emplace(id, Epoch(placed->set.epoch.value + 1));
        } else if (!placed->has(self_) && job_.deps.replicas_resync) {
            // JoinedReplicas gave this peer a replica, so the autopilot or an operator has
            // moved it since.
            return Error{
                ErrorCode::kUnavailable,
                fmt::format("the replica of shard {} of `{}` was moved off this peer during the "
                            "recovery; retry the request, or pause the autopilot first",
                            id.value, name_)};
        } else if (!placed->has(self_)) {
            return Error{ErrorCode::kUnsupported,
                         fmt::format("restoring shard {}, which is on another peer; recover it "
                                     "there, or remove that peer if it is lost",
                                     id.value)};
        } else {
            QD_TRY(plan_replicated_shard(id, directory, placed->set, plan));
        }
    }
    return plan;
}

/// Plans a shard that also has replicas on other peers.
Status ShardReplacement::plan_replicated_shard(ShardId id, const std::string& directory,
                                               const replication::ReplicaSet& set,
                                               Plan& plan) const {
    const auto in_sync = set.in_sync_count();
    const bool self_in_sync = set.in_sync(self_);
    if (priority_ == SnapshotPriority::kReplica && in_sync > (self_in_sync ? 1 : 0)) {
        // The other replicas take priority, and the local replica has their data or is getting it.
        plan.prefer_replicas.emplace(id, directory);
        return {};
    }
    if (!job_.deps.replicas_resync) {
        return Error{
            ErrorCode::kUnsupported,
            fmt::format("restoring shard {}, which has replicas on other peers; drop those "
                        "first",
                        id.value)};
    }
    if (!self_in_sync && in_sync > 0) {
        // If this replica became primary without the snapshot, acknowledged writes would be lost.
        return Error{ErrorCode::kUnavailable,
                     fmt::format("the replica of shard {} on this peer is not in sync; recover the "
                                 "snapshot on a peer whose replica is, or retry later",
                                 id.value)};
    }
    plan.local.emplace(id, directory);
    plan.epochs.emplace(id, Epoch(set.epoch.value + kEpochsAhead));
    return {};
}

/// Makes this peer's replicas the only in-sync ones, so that the others resync from them. A
/// concurrent change of a replica set makes the promotion a no-op, so it is retried.
Status ShardReplacement::promote(const Plan& plan) const {
    auto epochs = plan.epochs;
    std::erase_if(epochs, [&plan](const auto& entry) { return !plan.local.contains(entry.first); });
    if (epochs.empty()) return {};
    for (int tries = 0; tries < kPromotionAttempts; ++tries) {
        QD_ASSIGN(const bool is_promoted, try_promote(epochs, tries > 0));
        if (is_promoted) return {};
    }
    return Error{
        ErrorCode::kUnavailable,
        fmt::format("the replicas of collection `{}` kept changing during the recovery; try again",
                    name_)};
}

/// Returns false if some shard was not promoted. On a retry, other shards may already be promoted.
Result<bool> ShardReplacement::try_promote(const Epochs& epochs, bool is_retry) const {
    const auto before = job_.deps.log->published();
    const auto record = before->state.collection(name_);
    if (!record) return collection_not_found(name_);
    const auto is_promoted = [&](const meta::ShardPlacement& placement) {
        const auto epoch = epochs.find(placement.shard);
        return epoch == epochs.end() ||
               (placement.set.epoch > epoch->second && placement.set.primary == self_);
    };
    meta::ChangeReplicas change;
    for (const auto& placement : record->shards) {
        const auto epoch = epochs.find(placement.shard);
        if (epoch == epochs.end() || (is_retry && is_promoted(placement))) continue;
        // A primary that acknowledges writes without this replica first removes it from the in-sync
        // set, which makes this change a no-op. The old local data, which a rollback restores, is
        // thus never stale.
        if (!placement.set.in_sync(self_) && !placement.is_lost()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the replica of shard {} on this peer is no longer in sync",
                                     placement.shard.value)};
        }
        if (placement.set.epoch >= epoch->second) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the primary of shard {} changed too often; try again",
                                     placement.shard.value)};
        }
        auto promoted = catching_up_change(placement.set, self_);
        promoted.kind = replication::ChangeKind::kForcePromote;
        promoted.start = before->state.started(self_);
        while (promoted.epoch <= epoch->second) {
            change.changes.push_back({name_, record->incarnation, placement.shard, promoted});
            promoted.epoch.value += 1;
            promoted.version.value += 1;
        }
    }
    QD_TRY(propose_and_wait(*job_.deps.log, std::move(change)));
    QD_ASSIGN(const auto now, job_.record_of(name_, record->incarnation));
    if (!std::all_of(now->shards.begin(), now->shards.end(), is_promoted)) return false;
    log_warn("cluster", "snapshot_replica_promoted", "collection={:?} shards={}", name_,
             epochs.size());
    return true;
}

Result<bool> ShardReplacement::wait_until_reconciled(std::uint64_t uid, std::uint64_t index) const {
    const auto deadline = Deadline::after(kMetadataChangeTimeout);
    const Error timeout_error{
        ErrorCode::kTimeout,
        fmt::format("the shards of collection `{}` did not open in time", name_)};
    return sync_wait<bool>([&](Reply<bool> reply) {
        job_.deps.when_reconciled(
            uid, index, deadline,
            TimedReply<bool>::make(std::move(reply), deadline, timeout_error));
    });
}

Status ShardReplacement::adopt(const ShardDirectories& shards) const {
    const auto before = job_.deps.log->published();
    const auto record = before->state.collection(name_);
    if (!record) return collection_not_found(name_);
    // After this, the reconciler knows that the shards are lost and leaves their directories alone.
    ignore_result(wait_until_reconciled(record->uid, before->index),
                  "whether other shards opened does not matter to these");
    // Install the files before the metadata lists the replicas, so that opening them finds the
    // data.
    QD_TRY(collection_.add_restored_shards(shards));
    meta::ChangeReplicas change;
    for (const auto& placement : record->shards) {
        if (!shards.contains(placement.shard)) continue;
        const auto listed = catching_up_change(placement.set, self_);
        auto promoted = listed;
        promoted.kind = replication::ChangeKind::kForcePromote;
        promoted.start = before->state.started(self_);
        change.changes.push_back({name_, record->incarnation, placement.shard, listed});
        for (std::uint64_t i = 0; i < 2; ++i) {
            promoted.version.value += 1;
            change.changes.push_back({name_, record->incarnation, placement.shard, promoted});
            promoted.epoch.value += 1;
        }
    }
    QD_TRY(propose_and_wait(*job_.deps.log, std::move(change)));
    const auto after = job_.deps.log->published();
    const auto now = after->state.collection(name_);
    if (!now || now->incarnation != record->incarnation) return collection_not_found(name_);
    for (const auto& placement : now->shards) {
        if (!shards.contains(placement.shard)) continue;
        if (placement.set.primary != self_ || placement.set.in_sync_count() != 1) {
            return Error{
                ErrorCode::kUnavailable,
                fmt::format("the replicas of shard {} changed during the recovery; try again",
                            placement.shard.value)};
        }
        log_warn("cluster", "lost_shard_restored", "collection={:?} shard={}", name_,
                 placement.shard.value);
    }
    QD_TRY(wait_until_reconciled(record->uid, after->index));
    for (const auto& [id, directory] : shards)
        QD_TRY(check_adopted(id));
    return {};
}

/// A collection that existed before startup may be reconciled but not open yet. This opens the
/// shard.
Status ShardReplacement::check_adopted(ShardId shard) const {
    const auto replica = collection_.here(shard);
    if (!replica) {
        return Error{
            ErrorCode::kUnavailable,
            fmt::format("shard {} was moved off this peer during the recovery", shard.value)};
    }
    QD_ASSIGN(const auto info, sync_wait<shard::ShardInfo>([&](Reply<shard::ShardInfo> reply) {
                  replica->info({}, std::move(reply));
              }));
    if (!info.failure.empty()) return Error{ErrorCode::kInternal, info.failure};
    return {};
}

}  // namespace qdrantd::cluster
