// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kRepairStepInterval = std::chrono::seconds(1);
/// After this time, a corrupt primary leaves the set without a leadership transfer.
constexpr Duration kRepairLeadershipTimeout = std::chrono::seconds(5);
/// Further repairs of the same replica are delayed with exponential backoff.
constexpr std::uint32_t kRepairsWithoutBackoff = 2;
constexpr Duration kRepairBackoffMin = std::chrono::minutes(1);
constexpr Duration kRepairBackoffMax = std::chrono::hours(6);

}  // namespace

RepairStep next_repair_step(const replication::ReplicaSet& set, PeerId self,
                            const shard::ReplicaCorruption& corruption) {
    using replication::ReplicaState;
    const auto* replica = set.find(self);
    if (replica == nullptr || replica->state == ReplicaState::kDropped) return RepairStep::kWait;
    if (replica->in_sync) {
        if (set.in_sync_count() == 1) return RepairStep::kWait;
        return set.primary == self && corruption.open ? RepairStep::kTransferLeadership
                                                      : RepairStep::kLeave;
    }
    // Until it is closed, the replica may still acknowledge entries.
    if (corruption.open) return RepairStep::kWait;
    if (replica->unfenced_start != corruption.start) return RepairStep::kLeave;
    return replica->is_catching_up() && set.primary != self ? RepairStep::kFetch
                                                            : RepairStep::kWait;
}

void ReplicaRepairer::tick() {
    const auto now = deps_.clock->now();
    if (shards_.empty() && now - last_poll_ < kRepairStepInterval) return;
    last_poll_ = now;
    std::int64_t corrupt = 0;
    std::map<GlobalShardId, RepairState> known;
    known.swap(shards_);
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        const auto replica = deps_.directory->local_replica(shard);
        const auto corruption = replica ? replica->corruption() : std::nullopt;
        if (const auto previous = known.find(shard); previous != known.end()) {
            // A replica that is being closed or replaced briefly reports nothing.
            if (corruption || !replica || !replica->report()) {
                shards_.insert(*previous);
            } else {
                finish_repair(shard);
            }
        }
        if (!corruption) continue;
        ++corrupt;
        repair(shard, *set, *replica, *corruption);
    }
    gauge("qdrantd_cluster_damaged_copies", "Local replicas that are corrupt and not repaired yet.")
        .set(corrupt);
}

void ReplicaRepairer::finish_repair(const GlobalShardId& shard) {
    log_info("cluster", "replica_repaired", "collection={:?} shard={} peer={}",
             deps_.directory->collection_of(shard), shard.shard.value, deps_.self.value);
    counter("qdrantd_cluster_copies_mended_total",
            "Corrupt local replicas that were repaired by a resync.")
        .add();
    const auto now = deps_.clock->now();
    std::erase_if(history_, [&](const auto& entry) {
        return now - entry.second.last > 2 * kRepairBackoffMax;
    });
    auto& past = history_[shard];
    ++past.repair_count;
    past.last = now;
}

Duration ReplicaRepairer::backoff_of(const GlobalShardId& shard) const {
    const auto past = history_.find(shard);
    if (past == history_.end() || past->second.repair_count < kRepairsWithoutBackoff) return {};
    auto backoff = kRepairBackoffMin;
    for (auto i = kRepairsWithoutBackoff;
         i < past->second.repair_count && backoff < kRepairBackoffMax; ++i)
        backoff *= 2;
    return std::min(backoff, kRepairBackoffMax);
}

void ReplicaRepairer::repair(const GlobalShardId& shard, const replication::ReplicaSet& set,
                             collection::ShardReplica& replica,
                             const shard::ReplicaCorruption& corruption) {
    const auto now = deps_.clock->now();
    auto& state = shards_[shard];
    if (state.start != corruption.start) {
        state = {corruption.start, now, now + backoff_of(shard)};
        log_warn("cluster", "copy_damaged",
                 "collection={:?} shard={} peer={} repair_in_sec={} reason={:?}",
                 deps_.directory->collection_of(shard), shard.shard.value, deps_.self.value,
                 std::chrono::duration_cast<std::chrono::seconds>(state.retry_at - now).count(),
                 corruption.reason.message);
    }
    if (now < state.retry_at) return;
    auto step = next_repair_step(set, deps_.self, corruption);
    if (step == RepairStep::kWait) return;
    if (step == RepairStep::kTransferLeadership &&
        now - state.since >= kRepairLeadershipTimeout + backoff_of(shard))
        step = RepairStep::kLeave;
    state.retry_at = now + kRepairStepInterval;
    if (step == RepairStep::kTransferLeadership) {
        replica.transfer_leadership(replication::kNoPeer, [](const Status& started) {
            ignore_result(started, "the transfer is retried, and skipped after a timeout");
        });
        return;
    }
    const auto& record = *set.find(deps_.self);
    if (step == RepairStep::kFetch) return deps_.fetch(shard, record.incarnation, set.primary);
    deps_.propose({shard,
                   {.kind = replication::ChangeKind::kRemove,
                    .epoch = set.epoch,
                    .version = set.version,
                    .peer = deps_.self,
                    .incarnation = record.incarnation,
                    .start = corruption.start}});
}

}  // namespace qdrantd::cluster
