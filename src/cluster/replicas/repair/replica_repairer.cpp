// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kRepairStepInterval = std::chrono::seconds(1);
/// Then it leaves without having handed over.
constexpr Duration kHandOverMax = std::chrono::seconds(5);
/// A copy that was mended more often than this rests, longer each time.
constexpr std::uint32_t kMendedAtOnce = 2;
constexpr Duration kRestMin = std::chrono::minutes(1);
constexpr Duration kRestMax = std::chrono::hours(6);

Gauge& damaged_copies() {
    static auto& found = gauge("qdrantd_cluster_damaged_copies",
                               "Copies of shards here that are damaged and not filled anew yet.");
    return found;
}

Counter& mended_copies() {
    static auto& found = counter("qdrantd_cluster_copies_mended_total",
                                 "Damaged copies of shards here that were filled anew.");
    return found;
}

}  // namespace

RepairStep next_repair_step(const replication::ReplicaSet& set, PeerId self,
                   const shard::ReplicaCorruption& corruption) {
    using replication::ReplicaState;
    const auto* copy = set.find(self);
    if (copy == nullptr || copy->state == ReplicaState::kDropped) return RepairStep::kWait;
    if (copy->in_sync) {
        if (set.in_sync_count() == 1) return RepairStep::kWait;
        return set.primary == self && corruption.open ? RepairStep::kTransferLeadership : RepairStep::kLeave;
    }
    // Until it is closed it may promise something.
    if (corruption.open) return RepairStep::kWait;
    if (copy->unfenced_start != corruption.start) return RepairStep::kLeave;
    return copy->is_catching_up() && set.primary != self ? RepairStep::kFetch : RepairStep::kWait;
}

void ReplicaRepairer::tick() {
    const auto now = deps_.clock->now();
    if (shards_.empty() && now - last_poll_ < kRepairStepInterval) return;
    last_poll_ = now;
    std::int64_t corrupt = 0;
    std::map<GlobalShardId, RepairState> known;
    known.swap(shards_);
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        const auto copy = deps_.directory->local_replica(shard);
        const auto corruption = copy ? copy->corruption() : std::nullopt;
        if (const auto at = known.find(shard); at != known.end()) {
            // A copy that is being closed or replaced tells nothing for a moment.
            if (corruption || !copy || !copy->report()) {
                shards_.insert(*at);
            } else {
                finish_repair(shard);
            }
        }
        if (!corruption) continue;
        ++corrupt;
        repair(shard, *set, *copy, *corruption);
    }
    damaged_copies().set(corrupt);
}

void ReplicaRepairer::finish_repair(const GlobalShardId& shard) {
    log_info("cluster", "copy_mended", "uid={} shard={}", shard.uid, shard.shard.value);
    mended_copies().add();
    const auto now = deps_.clock->now();
    std::erase_if(history_, [&](const auto& one) { return now - one.second.last > 2 * kRestMax; });
    auto& past = history_[shard];
    ++past.repair_count;
    past.last = now;
}

Duration ReplicaRepairer::backoff_of(const GlobalShardId& shard) const {
    const auto past = history_.find(shard);
    if (past == history_.end() || past->second.repair_count < kMendedAtOnce) return {};
    auto rest = kRestMin;
    for (auto i = kMendedAtOnce; i < past->second.repair_count && rest < kRestMax; ++i)
        rest *= 2;
    return std::min(rest, kRestMax);
}

void ReplicaRepairer::repair(const GlobalShardId& shard, const replication::ReplicaSet& set,
                      collection::ShardReplica& copy, const shard::ReplicaCorruption& corruption) {
    const auto now = deps_.clock->now();
    auto& known = shards_[shard];
    if (known.start != corruption.start) {
        known = {corruption.start, now, now + backoff_of(shard)};
        log_warn("cluster", "copy_damaged", "uid={} shard={} rest_sec={} reason={:?}", shard.uid,
                 shard.shard.value,
                 std::chrono::duration_cast<std::chrono::seconds>(known.retry_at - now).count(),
                 corruption.reason.message);
    }
    if (now < known.retry_at) return;
    auto step = next_repair_step(set, deps_.self, corruption);
    if (step == RepairStep::kWait) return;
    if (step == RepairStep::kTransferLeadership && now - known.since >= kHandOverMax + backoff_of(shard))
        step = RepairStep::kLeave;
    known.retry_at = now + kRepairStepInterval;
    if (step == RepairStep::kTransferLeadership) {
        copy.transfer_leadership(replication::kNoPeer, [](const Status& begun) {
            ignore_result(begun, "done again, or left without it");
        });
        return;
    }
    const auto& record = *set.find(deps_.self);
    if (step == RepairStep::kFetch) return deps_.fetch(shard, record.incarnation, set.primary);
    replication::SetChange change;
    change.kind = replication::ChangeKind::kRemove;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = deps_.self;
    change.incarnation = record.incarnation;
    change.start = corruption.start;
    deps_.propose({shard, change});
}

}  // namespace qdrantd::cluster
