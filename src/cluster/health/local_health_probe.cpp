// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/local_health_probe.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::cluster {

namespace {

/// A resync that makes no progress for this long is reported as stalled.
constexpr Duration kResyncStallTimeout = std::chrono::minutes(1);

/// Once writes are affected, only the rest of the budget counts as free. Peers of every version
/// report that as low memory.
std::uint64_t reported_free_memory() {
    const auto pressure = memory_budget().pressure();
    if (pressure == MemoryPressure::kRejecting) return 0;
    const auto available = available_memory();
    if (pressure != MemoryPressure::kDelaying) return available;
    const auto usage = memory_budget().usage();
    const auto budget = MemoryBudget::budget_of(usage.limit);
    return std::min(available, budget - std::min(budget, usage.used));
}

}  // namespace

Duration StallDetector::of(const ShardAddress& shard, std::uint64_t progress, TimePoint now) {
    const Name name(shard.uid, shard.incarnation, shard.shard);
    const auto known = previous_.find(name);
    const bool advanced = known == previous_.end() || known->second.progress != progress;
    const auto since = advanced ? now : known->second.since;
    current_[name] = {progress, since};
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
    diagnostics.memory_free = reported_free_memory();
    check_unmerged_writes(diagnostics);
    stall_detector_.begin();
    const auto published = deps_.cluster.log->published();
    for (const auto& [name, record] : published->state.collections()) {
        const auto target = deps_.registry->find(record->uid, record->incarnation);
        for (const auto& placement : record->shards) {
            if (diagnostics.problems.size() >= PeerDiagnostics::kProblemsMax) return diagnostics;
            if (!target || !placement.has(deps_.cluster.self)) continue;
            check_shard(*record, placement, target->replica(placement.shard).get(), diagnostics);
        }
    }
    return diagnostics;
}

void LocalHealthProbe::check_unmerged_writes(PeerDiagnostics& diagnostics) const {
    if (deps_.unmerged == nullptr) return;
    const auto scanned = deps_.unmerged->scan();
    // If the scan fails, the tracker logs the error and its last result is used.
    for (const auto& entry : scanned.ok() ? *scanned : deps_.unmerged->quarantined()) {
        if (diagnostics.problems.size() >= PeerDiagnostics::kProblemsMax) return;
        if (entry.superseded && !entry.quarantined) continue;
        auto& problem = diagnostics.problems.emplace_back();
        problem.shard = {entry.shard.uid, entry.shard.incarnation, entry.shard.shard};
        problem.kind =
            entry.superseded ? ReplicaProblem::Kind::kSuperseded : ReplicaProblem::Kind::kUnmerged;
        problem.serves = true;  // this does not affect the peer's current replica
        problem.reason = entry.failure;
    }
}

void LocalHealthProbe::check_shard(const meta::CollectionRecord& record,
                                   const meta::ShardPlacement& placement,
                                   collection::ShardReplica* replica,
                                   PeerDiagnostics& diagnostics) {
    ReplicaProblem problem;
    problem.shard = {record.uid, record.incarnation, placement.shard};
    if (replica == nullptr) {
        // A replica that was just assigned may not have been created yet.
        if (!deps_.recovery_mode) return;
        problem.kind = ReplicaProblem::Kind::kClosed;
        diagnostics.problems.push_back(std::move(problem));
        return;
    }
    if (auto fault = replica->fault()) {
        problem.kind = static_cast<ReplicaProblem::Kind>(fault->kind);
        problem.serves = fault->open;
        problem.reason = std::move(fault->reason);
        diagnostics.problems.push_back(std::move(problem));
        return;
    }
    if (const auto degraded = replica->degraded_mode()) {
        const auto now = static_cast<std::uint64_t>(SystemClock::instance().wall_micros());
        problem.kind = ReplicaProblem::Kind::kDegradedPrimary;
        problem.serves = true;
        problem.seconds = (now - std::min(now, degraded->since.value)) / 1'000'000;
        problem.operations = degraded->operations;
        diagnostics.problems.push_back(std::move(problem));
        return;
    }
    const auto* member = placement.set.find(deps_.cluster.self);
    if (member == nullptr || member->in_sync) return;
    const auto report = replica->report();
    if (report && diagnostics.stale_replicas.size() < PeerDiagnostics::kProblemsMax)
        diagnostics.stale_replicas.push_back({problem.shard, report->appended});
    // Only a resync can stall: a listener that receives nothing may be up to date.
    if (member->state != replication::ReplicaState::kCatchingUp || deps_.resyncs == nullptr) return;
    const GlobalShardId shard{record.uid, record.incarnation, placement.shard};
    const auto stage = deps_.resyncs->incoming_stage(shard);
    const auto progress = (stage ? stage->done : 0) + (report ? report->appended.seq.value : 0);
    const auto stalled_for =
        stall_detector_.of(problem.shard, progress, SystemClock::instance().now());
    problem.reason = deps_.resyncs->last_failure(shard);
    if (stalled_for < kResyncStallTimeout && problem.reason.empty()) return;
    problem.kind = ReplicaProblem::Kind::kTransferStalled;
    problem.seconds = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::seconds>(stalled_for).count());
    diagnostics.problems.push_back(std::move(problem));
}

}  // namespace qdrantd::cluster
