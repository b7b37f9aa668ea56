// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/job_supervisor.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/jobs/restore_job.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kProbeTime = std::chrono::seconds(3);
/// The last record of a job that has just ended may not be applied here yet.
constexpr Duration kStoppedGrace = std::chrono::seconds(2);
constexpr Duration kUnresponsiveGrace = std::chrono::seconds(30);

void mark_interrupted(JobRecord& job) {
    job.work.state = BackupJobStatus::State::kFailed;
    job.work.error =
        fmt::format("peer {}, which coordinated it, stopped or became unreachable; start it again",
                    job.coordinator.value);
}

}  // namespace

JobSupervisor::Active::Active(JobSupervisor& supervisor)
    : supervisor_(supervisor), run_(Random::entropy()) {
    supervisor_.active_.lock()->insert(run_);
}

bool JobSupervisor::has_stopped(PeerId coordinator, std::uint64_t run) const {
    if (coordinator == deps_.self) return !active_.read()->contains(run);
    return deps_.calls != nullptr && deps_.log->published()->state.peers().contains(coordinator) &&
           deps_.calls->connection_refused(coordinator);
}

bool JobSupervisor::is_responsible_for(std::uint64_t run) const {
    const bool active = active_.read()->contains(run);
    return active || journal_.is_pending(run);
}

JobSupervisor::Liveness JobSupervisor::probe(PeerId coordinator, std::uint64_t run) const {
    if (coordinator == deps_.self)
        return has_stopped(coordinator, run) ? Liveness::kStopped : Liveness::kAlive;
    if (deps_.calls == nullptr || !deps_.log->published()->state.peers().contains(coordinator))
        return Liveness::kUnknown;
    const auto response = sync_wait<BackupResponse>([&](Reply<BackupResponse> reply) {
        kBackupMethod.call(*deps_.calls, coordinator, {BackupStep::kIsCoordinator, run},
                           Deadline::after(kProbeTime), std::move(reply));
    });
    if (response.ok()) return response->affirmative ? Liveness::kAlive : Liveness::kStopped;
    return has_stopped(coordinator, run) ? Liveness::kStopped : Liveness::kUnknown;
}

bool JobSupervisor::can_propose() const { return deps_.leader() != PeerId(); }

void JobSupervisor::publish(const JobRecord& job) {
    journal_.record(job);
    if (can_propose()) ignore_result(journal_.flush(), "tick() proposes it again");
}

std::vector<JobRecord> JobSupervisor::jobs() const {
    // A job is active before it is recorded as running and until its outcome is recorded, so one
    // that is running but was active neither before nor after the records were read has stopped.
    const auto active_before = *active_.read();
    auto jobs = journal_.records();
    for (auto& job : jobs) {
        if (job.work.state == BackupJobStatus::State::kRunning &&
            !active_before.contains(job.run) && has_stopped(job.coordinator, job.run))
            mark_interrupted(job);
    }
    return jobs;
}

bool JobSupervisor::is_abandoned(PeerId coordinator, std::uint64_t run,
                                 std::map<std::uint64_t, TimePoint>& suspects) const {
    if (coordinator == deps_.self) return has_stopped(coordinator, run);
    if (deps_.leader() != deps_.self) return false;
    const auto liveness = probe(coordinator, run);
    if (liveness == Liveness::kAlive) return false;
    const auto now = SystemClock::instance().now();
    const auto known = suspected_since_.find(run);
    const auto since = known == suspected_since_.end() ? now : known->second;
    suspects.emplace(run, since);
    return now - since >= (liveness == Liveness::kStopped ? kStoppedGrace : kUnresponsiveGrace);
}

void JobSupervisor::fail_abandoned_job(std::uint64_t run) {
    // The job may have ended while its coordinator was probed.
    for (auto job : journal_.records()) {
        if (job.run != run || job.work.state != BackupJobStatus::State::kRunning) continue;
        if (job.work.kind == BackupJobStatus::Kind::kCreate && deps_.is_published &&
            deps_.is_published(job.name)) {
            job.work.state = BackupJobStatus::State::kDone;
        } else {
            mark_interrupted(job);
            log_warn("cluster", "backup_job_abandoned", "name={} peer={}", job.name,
                     job.coordinator.value);
        }
        journal_.record(job);
    }
}

void JobSupervisor::tick() {
    std::map<std::uint64_t, TimePoint> suspects;
    if (!can_propose()) {
        suspected_since_.clear();
        return;
    }
    for (const auto& restore : open_restores(deps_.log->published()->state)) {
        if (!is_abandoned(restore.coordinator, restore.run, suspects)) continue;
        const auto undone = roll_back_restore(*deps_.log, restore);
        if (undone.ok()) {
            log_warn("cluster", "restore_rolled_back", "run={:016x} peer={}", restore.run,
                     restore.coordinator.value);
        } else {
            log_warn("cluster", "restore_rollback_failed", "run={:016x} error={:?}", restore.run,
                     describe(undone.error()));
        }
    }
    for (const auto& job : journal_.records()) {
        if (job.work.state == BackupJobStatus::State::kRunning &&
            is_abandoned(job.coordinator, job.run, suspects))
            fail_abandoned_job(job.run);
    }
    suspected_since_ = std::move(suspects);
    ignore_result(journal_.flush(), "the next tick proposes it again");
    if (deps_.leader() == deps_.self) ignore_result(journal_.prune(), "the next tick prunes again");
}

}  // namespace qdrantd::cluster
