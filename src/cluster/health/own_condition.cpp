// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/own_condition.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/common/memory_use.hpp>

namespace qdrantd::cluster {

Duration Standstills::of(const ShardAddress& shard, std::uint64_t has, TimePoint now) {
    const Name name(shard.uid, shard.incarnation, shard.shard);
    const auto known = known_.find(name);
    const bool grew = known == known_.end() || known->second.has != has;
    const auto since = grew ? now : known->second.since;
    seen_[name] = {has, since};
    return now - since;
}

PeerCondition OwnCondition::look() {
    PeerCondition condition;
    condition.opened = parts_.opened();
    condition.recovery_mode = parts_.recovery_mode;
    std::error_code error;
    const auto disk = std::filesystem::space(parts_.storage_path, error);
    if (!error) {
        condition.disk_bytes = disk.capacity;
        condition.disk_free = disk.available;
    }
    condition.memory_bytes = memory_limit();
    condition.memory_free = available_memory();
    look_at_unmerged(condition);
    standstills_.begin();
    const auto now = parts_.published();
    for (const auto& [name, record] : now->state.collections()) {
        const auto target = parts_.registry->find(record->uid, record->incarnation);
        for (const auto& placement : record->shards) {
            if (condition.troubles.size() >= PeerCondition::kTroublesMax) return condition;
            if (!target || !placement.has(parts_.self)) continue;
            look_at_shard(*record, placement, target->replica(placement.shard).get(), condition);
        }
    }
    return condition;
}

void OwnCondition::look_at_unmerged(PeerCondition& condition) const {
    if (parts_.unmerged == nullptr) return;
    const auto found = parts_.unmerged->scan();
    // The tracker logs a failed scan; its last result is the best that is known then.
    for (const auto& one : found.ok() ? *found : parts_.unmerged->quarantined()) {
        if (one.superseded && !one.quarantined) continue;
        auto& trouble = condition.troubles.emplace_back();
        trouble.shard = {one.shard.uid, one.shard.incarnation, one.shard.shard};
        trouble.kind =
            one.superseded ? CopyTrouble::Kind::kSuperseded : CopyTrouble::Kind::kUnmerged;
        trouble.serves = true;  // It says nothing against a replica that this peer has now.
        trouble.reason = one.failure;
    }
}

void OwnCondition::look_at_shard(const meta::CollectionRecord& record,
                                 const meta::ShardPlacement& placement,
                                 collection::ShardReplica* copy, PeerCondition& condition) {
    CopyTrouble trouble;
    trouble.shard = {record.uid, record.incarnation, placement.shard};
    if (copy == nullptr) {
        // A moment after it was given one it is not here yet.
        if (!parts_.recovery_mode) return;
        trouble.kind = CopyTrouble::Kind::kClosed;
        condition.troubles.push_back(std::move(trouble));
        return;
    }
    if (auto fault = copy->fault()) {
        trouble.kind = static_cast<CopyTrouble::Kind>(fault->kind);
        trouble.serves = fault->open;
        trouble.reason = std::move(fault->reason);
        condition.troubles.push_back(std::move(trouble));
        return;
    }
    if (const auto alone = copy->stands_in()) {
        const auto now = static_cast<std::uint64_t>(parts_.clock->wall_micros());
        trouble.kind = CopyTrouble::Kind::kStandIn;
        trouble.serves = true;
        trouble.seconds = (now - std::min(now, alone->since.value)) / 1'000'000;
        trouble.operations = alone->operations;
        condition.troubles.push_back(std::move(trouble));
        return;
    }
    const auto* member = placement.set.find(parts_.self);
    if (member == nullptr || member->in_sync) return;
    const auto report = copy->report();
    if (report && condition.stale_replicas.size() < PeerCondition::kTroublesMax)
        condition.stale_replicas.push_back({trouble.shard, report->logged});
    // A listener that gets nothing may lack nothing.
    if (member->state != replication::CopyState::kCatchingUp) return;
    const auto filling = parts_.filling ? parts_.filling(trouble.shard) : Filling();
    const auto still =
        standstills_.of(trouble.shard, filling.bytes + (report ? report->logged.seq.value : 0),
                        parts_.clock->now());
    if (still < parts_.patience && filling.failure.empty()) return;
    trouble.kind = CopyTrouble::Kind::kStuck;
    trouble.reason = filling.failure;
    trouble.seconds =
        static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(still).count());
    condition.troubles.push_back(std::move(trouble));
}

}  // namespace qdrantd::cluster
