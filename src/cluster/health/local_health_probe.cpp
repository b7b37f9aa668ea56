// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/local_health_probe.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::cluster {

Duration StallDetector::of(const ShardAddress& shard, std::uint64_t has, TimePoint now) {
    const Name name(shard.uid, shard.incarnation, shard.shard);
    const auto known = previous_.find(name);
    const bool grew = known == previous_.end() || known->second.has != has;
    const auto since = grew ? now : known->second.since;
    current_[name] = {has, since};
    return now - since;
}

PeerDiagnostics LocalHealthProbe::run_check() {
    PeerDiagnostics diagnostics;
    diagnostics.opened = deps_.opened();
    diagnostics.recovery_mode = deps_.recovery_mode;
    std::error_code error;
    const auto disk = std::filesystem::space(deps_.storage_path, error);
    if (!error) {
        diagnostics.disk_bytes = disk.capacity;
        diagnostics.disk_free = disk.available;
    }
    diagnostics.memory_bytes = memory_limit();
    diagnostics.memory_free = available_memory();
    check_unmerged_writes(diagnostics);
    stall_detector_.begin();
    const auto now = deps_.published();
    for (const auto& [name, record] : now->state.collections()) {
        const auto target = deps_.registry->find(record->uid, record->incarnation);
        for (const auto& placement : record->shards) {
            if (diagnostics.problems.size() >= PeerDiagnostics::kProblemsMax) return diagnostics;
            if (!target || !placement.has(deps_.self)) continue;
            check_shard(*record, placement, target->replica(placement.shard).get(), diagnostics);
        }
    }
    return diagnostics;
}

void LocalHealthProbe::check_unmerged_writes(PeerDiagnostics& diagnostics) const {
    if (deps_.unmerged == nullptr) return;
    const auto found = deps_.unmerged->scan();
    // The tracker logs a failed scan; its last result is the best that is known then.
    for (const auto& one : found.ok() ? *found : deps_.unmerged->quarantined()) {
        if (one.superseded && !one.quarantined) continue;
        auto& trouble = diagnostics.problems.emplace_back();
        trouble.shard = {one.shard.uid, one.shard.incarnation, one.shard.shard};
        trouble.kind =
            one.superseded ? ReplicaProblem::Kind::kSuperseded : ReplicaProblem::Kind::kUnmerged;
        trouble.serves = true;  // It says nothing against a replica that this peer has now.
        trouble.reason = one.failure;
    }
}

void LocalHealthProbe::check_shard(const meta::CollectionRecord& record,
                                 const meta::ShardPlacement& placement,
                                 collection::ShardReplica* copy, PeerDiagnostics& diagnostics) {
    ReplicaProblem trouble;
    trouble.shard = {record.uid, record.incarnation, placement.shard};
    if (copy == nullptr) {
        // A moment after it was given one it is not here yet.
        if (!deps_.recovery_mode) return;
        trouble.kind = ReplicaProblem::Kind::kClosed;
        diagnostics.problems.push_back(std::move(trouble));
        return;
    }
    if (auto fault = copy->fault()) {
        trouble.kind = static_cast<ReplicaProblem::Kind>(fault->kind);
        trouble.serves = fault->open;
        trouble.reason = std::move(fault->reason);
        diagnostics.problems.push_back(std::move(trouble));
        return;
    }
    if (const auto alone = copy->degraded_mode()) {
        const auto now = static_cast<std::uint64_t>(deps_.clock->wall_micros());
        trouble.kind = ReplicaProblem::Kind::kDegradedPrimary;
        trouble.serves = true;
        trouble.seconds = (now - std::min(now, alone->since.value)) / 1'000'000;
        trouble.operations = alone->operations;
        diagnostics.problems.push_back(std::move(trouble));
        return;
    }
    const auto* member = placement.set.find(deps_.self);
    if (member == nullptr || member->in_sync) return;
    const auto report = copy->report();
    if (report && diagnostics.stale_replicas.size() < PeerDiagnostics::kProblemsMax)
        diagnostics.stale_replicas.push_back({trouble.shard, report->appended});
    // A listener that gets nothing may lack nothing.
    if (member->state != replication::ReplicaState::kCatchingUp) return;
    const auto filling = deps_.filling ? deps_.filling(trouble.shard) : ResyncProgress();
    const auto still =
        stall_detector_.of(trouble.shard, filling.bytes + (report ? report->appended.seq.value : 0),
                        deps_.clock->now());
    if (still < deps_.stall_timeout && filling.failure.empty()) return;
    trouble.kind = ReplicaProblem::Kind::kTransferStalled;
    trouble.reason = filling.failure;
    trouble.seconds =
        static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(still).count());
    diagnostics.problems.push_back(std::move(trouble));
}

}  // namespace qdrantd::cluster
