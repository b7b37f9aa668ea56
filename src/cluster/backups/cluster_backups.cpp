// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/backups/cluster_backups.hpp>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>

#include "cluster/backups/jobs/backup_job.hpp"
#include "cluster/backups/jobs/job_supervisor.hpp"
#include "cluster/backups/jobs/listing.hpp"
#include "cluster/backups/jobs/restore_job.hpp"
#include "cluster/backups/jobs/schedule_timer.hpp"
#include "cluster/backups/repository/retention.hpp"
#include "cluster/backups/repository/verification.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kMaintenanceInterval = std::chrono::seconds(1);
constexpr Duration kCatalogRetry = std::chrono::minutes(1);
/// A request that does not wait gets its response after this, even if the target is slow.
constexpr Duration kAdmissionTime = std::chrono::seconds(5);
constexpr Duration kCatchUpTime = std::chrono::seconds(2);
constexpr std::int64_t kClockSkewSec = 60;

std::string_view job_kind_name(BackupJobStatus::Kind kind) {
    if (kind == BackupJobStatus::Kind::kVerify) return "verify";
    return kind == BackupJobStatus::Kind::kRestore ? "restore" : "make";
}

Error no_target() {
    return {ErrorCode::kBadRequest,
            "backups have no target: set backups.folder or backups.s3.bucket on every peer"};
}

JobSupervisor::Dependencies supervisor_dependencies(
    const ClusterBackups::Dependencies& dependencies,
    std::function<bool(const std::string&)> is_published) {
    return {dependencies.self,   dependencies.calls,      dependencies.log,
            dependencies.leader, dependencies.cluster_id, std::move(is_published)};
}

/// Rejects every request, because no target is set. It still rolls back abandoned restores.
class NoBackups final : public ClusterBackups {
  public:
    explicit NoBackups(const Dependencies& dependencies)
        : supervisor_(supervisor_dependencies(dependencies, nullptr)) {}

    void register_handlers(CallTable& table) override {
        table.serve(CallKind::kBackup, [](PeerId, const std::string&, Deadline,
                                          Reply<std::string> reply) { reply(no_target()); });
    }
    void start() override { maintenance_.start(); }
    [[nodiscard]] std::vector<Finding> findings() const override { return {}; }
    void begin_shutdown() override {}
    void stop() override { maintenance_.stop(); }
    void make(std::set<std::string>, bool, Reply<BackupDescription> reply) override {
        reply(no_target());
    }
    void list(Reply<std::vector<BackupDescription>> reply) override { reply(no_target()); }
    void find(std::string, Reply<BackupDescription> reply) override { reply(no_target()); }
    void remove(std::string, Reply<bool> reply) override { reply(no_target()); }
    void verify(std::string, bool, Reply<BackupDescription> reply) override { reply(no_target()); }
    void restore(std::string, BackupRestoreOptions, bool, Reply<BackupDescription> reply) override {
        reply(no_target());
    }

  private:
    JobSupervisor supervisor_;
    TaskQueue queue_{{.name = "backup-maintenance"}};
    PeriodicTask maintenance_{queue_, kMaintenanceInterval, [this] { supervisor_.tick(); }};
};

class BackupCoordinator final : public ClusterBackups {
    using Kind = BackupJobStatus::Kind;
    using State = BackupJobStatus::State;

  public:
    explicit BackupCoordinator(Dependencies dependencies)
        : deps_(std::move(dependencies)),
          target_(open_backup_target(deps_.options, [this] { return check_cancelled(); })),
          supervisor_(supervisor_dependencies(
              deps_,
              [this](const std::string& name) { return read_manifest(*target_, name).ok(); })),
          local_({deps_.self, deps_.storage_path + "/tmp", target_.get(), deps_.registry, deps_.log,
                  deps_.snapshots, deps_.shared, deps_.pause,
                  [this](std::uint64_t run) { return supervisor_.is_responsible_for(run); }}),
          peers_(deps_.self, deps_.calls, local_, *deps_.log) {
        if (deps_.options.schedule) schedule_.emplace(*deps_.options.schedule, wall_clock_sec());
    }
    ~BackupCoordinator() override { stop(); }

    void register_handlers(CallTable& table) override {
        kBackupMethod.serve(table, [this](PeerId, BackupRequest request, const Deadline&,
                                          Reply<BackupResponse> reply) {
            local_.handle(std::move(request), std::move(reply));
        });
    }

    void start() override {
        maintenance_.start();
        scheduling_.start();
    }
    [[nodiscard]] std::vector<Finding> findings() const override {
        auto finding = find_failing_backups(supervisor_.jobs(), deps_.options.schedule.has_value());
        if (!finding) return {};
        return {*std::move(finding)};
    }
    void begin_shutdown() override {
        stopping_.store(true);
        local_.begin_shutdown();
    }
    void stop() override {
        begin_shutdown();
        scheduling_.stop();
        maintenance_.stop();
        requests_.stop();
        work_.stop();
        local_.stop();
    }

    void make(std::set<std::string> collections, bool wait,
              Reply<BackupDescription> reply) override {
        const auto now = deps_.log->published();
        std::set<std::string> chosen;
        for (const auto& name : collections) {
            const auto alias = now->state.aliases().find(name);
            const auto& resolved = alias == now->state.aliases().end() ? name : alias->second;
            if (!now->state.collection(resolved) || meta::is_staged(resolved))
                return reply(collection_not_found(name));
            chosen.insert(resolved);
        }
        JobRecord record;
        record.name = backup_name_at(SystemClock::instance().wall_micros() / 1000);
        record.scope = scope_of(chosen);
        begin(std::move(record), wait, std::move(reply),
              [this, chosen](Job& job) { return run_backup(job, chosen); });
    }
    void verify(std::string name, bool wait, Reply<BackupDescription> reply) override {
        begin_for_stored_backup(
            Kind::kVerify, std::move(name), wait, std::move(reply),
            [](const BackupManifest&) { return Status(); },
            [this](Job& job) { return run_verification(job); });
    }
    void restore(std::string name, BackupRestoreOptions options, bool wait,
                 Reply<BackupDescription> reply) override {
        begin_for_stored_backup(
            Kind::kRestore, std::move(name), wait, std::move(reply),
            [this, options](const BackupManifest& manifest) -> Status {
                catch_up();
                QD_TRY(check_no_restore_elsewhere());
                return check_restore(manifest, options, deps_.log->published()->state,
                                     peers_.is_standalone());
            },
            [this, options](Job& job) { return run_restore(job, options); });
    }
    void list(Reply<std::vector<BackupDescription>> reply) override {
        reply_from(requests_, std::move(reply), [this] { return list_descriptions(); });
    }
    void find(std::string name, Reply<BackupDescription> reply) override {
        reply_from(requests_, std::move(reply),
                   [this, name = std::move(name)] { return find_description(name); });
    }
    void remove(std::string name, Reply<bool> reply) override {
        reply_from(requests_, std::move(reply), [this, name = std::move(name)]() -> Result<bool> {
            QD_TRY(remove_backup(name));
            return true;
        });
    }

  private:
    /// The response to the request that began a job.
    class Response {
      public:
        explicit Response(Reply<BackupDescription> reply) : reply_(std::move(reply)) {}
        /// False if it was sent before.
        bool send(Result<BackupDescription> result) {
            auto waiting = std::exchange(*reply_.lock(), {});
            if (!waiting) return false;
            waiting(std::move(result));
            return true;
        }

      private:
        Guarded<Reply<BackupDescription>> reply_;
    };

    /// A long-running job. This process runs one at a time.
    struct Job {
        explicit Job(JobSupervisor& supervisor) : active(supervisor) {}

        [[nodiscard]] JobRecord current() const {
            auto now = record;
            now.work.done = done.load();
            now.work.total = total.load();
            return now;
        }

        JobSupervisor::Active active;
        JobRecord record;  // as of its start
        bool wait = false;
        std::shared_ptr<Response> response;
        std::atomic<bool> admitted{false};
        std::atomic<std::uint64_t> done{0}, total{0};
    };
    using JobPtr = std::shared_ptr<Job>;
    using JobWork = std::function<Result<BackupDescription>(Job&)>;

    [[nodiscard]] Status check_cancelled() const {
        if (!stopping_.load()) return {};
        return Error{ErrorCode::kUnavailable, "the server is stopping"};
    }

    // --- jobs ---

    void begin(JobRecord record, bool wait, Reply<BackupDescription> reply, JobWork work) {
        auto job = std::make_shared<Job>(supervisor_);
        job->record = std::move(record);
        job->record.run = job->active.run();
        job->record.coordinator = deps_.self;
        job->record.started_sec = wall_clock_sec();
        supervisor_.journal().assign_order(job->record);
        job->wait = wait;
        job->response = std::make_shared<Response>(std::move(reply));
        auto begun = occupy(job);
        if (begun.ok()) {
            begun = work_.post([this, job, work = std::move(work)] { end(*job, work(*job)); });
            if (!begun.ok()) job_.lock()->reset();
        }
        if (!begun.ok()) {
            job->response->send(begun.error());
        } else if (!wait) {
            Timer::instance().after(kAdmissionTime,
                                    [response = job->response, running = describe(job->record)] {
                                        response->send(running);
                                    });
        }
    }

    Status occupy(const JobPtr& job) {
        const auto current = job_.lock();
        if (*current) {
            const auto& other = (*current)->record;
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("a job for backup {} is already running on this peer ({}); "
                                     "try again when it has ended",
                                     other.name, job_kind_name(other.work.kind))};
        }
        *current = job;
        return {};
    }

    /// Begins a job on an existing backup. An invalid request is rejected immediately.
    void begin_for_stored_backup(Kind kind, std::string name, bool wait,
                                 Reply<BackupDescription> reply,
                                 std::function<Status(const BackupManifest&)> check, JobWork work) {
        auto shared_reply = std::make_shared<Reply<BackupDescription>>(std::move(reply));
        const auto posted = requests_.post([this, kind, name = std::move(name), wait, shared_reply,
                                            check = std::move(check), work = std::move(work)] {
            const auto manifest = read_manifest(*target_, name);
            const auto checked = manifest.ok() ? check(*manifest) : Status(manifest.error());
            if (!checked.ok()) return (*shared_reply)(checked.error());
            JobRecord record;
            record.name = name;
            record.work.kind = kind;
            begin(std::move(record), wait, std::move(*shared_reply), work);
        });
        if (!posted.ok()) (*shared_reply)(posted.error());
    }

    /// From here on the job is part of the history.
    void admit(Job& job) {
        job.admitted.store(true);
        supervisor_.publish(job.record);
        if (!job.wait) job.response->send(describe(job.record));
    }

    void end(Job& job, Result<BackupDescription> result) {
        // A request that lost to another peer's is rejected; no backup has failed.
        if (!result.ok() && !job.admitted.load() &&
            result.error().code == ErrorCode::kAlreadyExists) {
            job_.lock()->reset();
            if (job.response->send(result)) return;
        }
        auto record = job.current();
        record.work.state = result.ok() ? State::kDone : State::kFailed;
        if (result.ok()) {
            if (result->verified) record.corrupt = result->verified->corrupt;
            log_info("cluster", "backup_job_finished", "what={} name={} bytes={}",
                     job_kind_name(record.work.kind), record.name, record.work.done);
        } else {
            record.work.error = result.error().message;
            log_warn("cluster", "backup_failed", "what={} name={} error={:?}",
                     job_kind_name(record.work.kind), record.name, describe(result.error()));
            counter("qdrantd_cluster_backups_failed_total",
                    "Backups, verifications and restores that failed.")
                .add();
        }
        supervisor_.publish(record);
        update_gauges();
        if (const auto current = job_.lock(); current->get() == &job) current->reset();
        job.response->send(job.wait ? std::move(result)
                                    : Result<BackupDescription>(describe(record)));
    }

    Status report_progress(Job& job, std::uint64_t done, std::uint64_t total) const {
        job.done.store(done);
        job.total.store(total);
        return check_cancelled();
    }

    // --- claims ---

    [[nodiscard]] BackupRun claim_for(std::uint64_t run, const std::string& name) const {
        BackupRun claim;
        claim.number = run;
        claim.peer = deps_.self;
        claim.cluster = deps_.cluster_id();
        claim.name = name;
        return claim;
    }

    /// Another cluster may use the same peer ids.
    [[nodiscard]] bool may_be_ours(const BackupRun& claim) const {
        return claim.cluster == 0 || claim.cluster == deps_.cluster_id();
    }

    Result<std::unique_ptr<RunClaim>> acquire_claim(std::uint64_t run, const std::string& name) {
        return RunClaim::acquire(*target_, claim_for(run, name), [this](const BackupRun& other) {
            using Liveness = JobSupervisor::Liveness;
            const auto liveness = may_be_ours(other) ? supervisor_.probe(other.peer, other.number)
                                                     : Liveness::kUnknown;
            return liveness == Liveness::kUnknown ? is_stale(other, wall_clock_sec())
                                                  : liveness == Liveness::kStopped;
        });
    }

    /// A read barrier, so that a request is not rejected because of stale metadata.
    void catch_up() const {
        if (deps_.leader() == PeerId()) return;
        ignore_result(wait_for_current_metadata(*deps_.log, kCatchUpTime),
                      "without a quorum the job fails at its first change");
    }

    [[nodiscard]] Status check_no_restore_elsewhere() const {
        for (const auto& job : supervisor_.jobs()) {
            if (!job.is(Kind::kRestore, State::kRunning) || job.coordinator == deps_.self) continue;
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("peer {} is restoring backup {}; try again when it has ended",
                                     job.coordinator.value, job.name)};
        }
        return {};
    }

    // --- job bodies ---

    Result<BackupDescription> run_backup(Job& job, const std::set<std::string>& collections) {
        QD_ASSIGN(const auto claim, acquire_claim(job.record.run, job.record.name));
        admit(job);
        return make_backup({target_.get(), &deps_.options, &peers_, deps_.log, claim.get(),
                            job.record, collections,
                            [&](std::uint64_t done, std::uint64_t total) -> Status {
                                QD_TRY(report_progress(job, done, total));
                                return claim->renew(done, total);
                            }});
    }

    Result<BackupDescription> run_verification(Job& job) {
        admit(job);
        QD_ASSIGN(const auto manifest, read_manifest(*target_, job.record.name));
        job.total.store(manifest.bytes());
        const TransferContext reading{[this] { return check_cancelled(); }, &job.done};
        QD_ASSIGN(const auto corrupt, count_corrupt_parts(*target_, manifest, reading));
        auto backup = describe_manifest(manifest);
        backup.verified = {wall_clock_sec(), corrupt};
        store_verification(*target_, job.record.name, *backup.verified);
        return backup;
    }

    Result<BackupDescription> run_restore(Job& job, const BackupRestoreOptions& options) {
        admit(job);
        BackupPin pin(deps_.options, claim_for(job.record.run, job.record.name));
        QD_ASSIGN(const auto manifest, read_manifest(*target_, job.record.name));
        const auto on_progress = [&](std::uint64_t done, std::uint64_t total) {
            pin.renew();
            return report_progress(job, done, total);
        };
        QD_TRY(restore_backup(
            {target_.get(), &peers_, deps_.log, deps_.collections, job.record, on_progress},
            manifest, options));
        return describe_manifest(manifest);
    }

    Status remove_backup(const std::string& name) {
        QD_ASSIGN(const auto names, list_backups(*target_));
        if (std::find(names.begin(), names.end(), name) == names.end())
            return dismiss_failure(name);
        const JobSupervisor::Active active(supervisor_);
        QD_ASSIGN(const auto claim, acquire_claim(active.run(), {}));
        QD_ASSIGN(const auto pinned, claim->pinned_backups());
        if (pinned.contains(name)) {
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("backup {} is being restored; delete it afterwards", name)};
        }
        QD_TRY(adopt_target(*target_));
        QD_TRY(remove_manifest(*target_, name));
        // The backup is deleted. The next cleanup removes any parts that remain.
        const auto removed = remove_unreferenced_parts(*target_, [&]() -> Status {
            QD_TRY(check_cancelled());
            return claim->renew(0, 0);
        });
        if (!removed.ok())
            log_warn("cluster", "backup_cleanup_failed", "error={:?}", describe(removed.error()));
        return {};
    }

    /// Dismisses a failed backup, and the failed attempts at the same backup before it.
    Status dismiss_failure(const std::string& name) {
        const auto jobs = supervisor_.jobs();
        const auto named = std::find_if(jobs.begin(), jobs.end(), [&](const JobRecord& job) {
            return job.name == name && job.is(Kind::kCreate, State::kFailed);
        });
        if (named == jobs.end())
            return Error{ErrorCode::kNotFound, fmt::format("there is no backup {}", name)};
        for (const auto& failed : outstanding_failures({jobs.begin(), named})) {
            if (failed.scope == named->scope) QD_TRY(supervisor_.journal().erase(failed.run));
        }
        QD_TRY(supervisor_.journal().erase(named->run));
        update_gauges();
        return {};
    }

    // --- listing ---

    [[nodiscard]] Result<Catalog> catalog() const {
        return read_catalog(*target_, deps_.cluster_id(), deps_.log->published()->state);
    }

    [[nodiscard]] BackupDescription describe_manifest(const BackupManifest& manifest) const {
        auto backup = describe(manifest, true);
        backup.this_cluster =
            is_made_by(manifest, deps_.cluster_id(), deps_.log->published()->state);
        return backup;
    }

    void add_verification(BackupDescription& backup) const {
        const auto verification = target_->get(kVerificationPrefix + backup.name);
        if (verification.ok()) backup.verified = decode_verification(*verification);
    }

    /// The history, in which this process's job counts as running until the next one can begin.
    [[nodiscard]] std::vector<JobRecord> jobs_with_progress() const {
        const JobPtr local_job = *job_.read();
        auto jobs = supervisor_.jobs();
        if (!local_job) return jobs;
        std::erase_if(jobs, [&](const JobRecord& job) { return job.run == local_job->record.run; });
        jobs.push_back(local_job->current());
        return jobs;
    }

    /// Claims report the progress of other peers' backups, and of backups that are missing from the
    /// history because an older version or another cluster makes them.
    Status add_claims(std::vector<JobRecord>& jobs) const {
        QD_ASSIGN(const auto claims, list_runs(*target_));
        for (const auto& claim : claims) {
            if (claim.name.empty() || claim.read_only) continue;
            const BackupJobStatus work{Kind::kCreate, State::kRunning, claim.done, claim.total, {}};
            const auto known = std::find_if(jobs.begin(), jobs.end(), [&](const JobRecord& job) {
                return job.run == claim.number;
            });
            if (known != jobs.end()) {
                if (known->coordinator != deps_.self && known->work.state == State::kRunning)
                    known->work = work;
                continue;
            }
            if (is_stale(claim, wall_clock_sec()) ||
                (may_be_ours(claim) && supervisor_.has_stopped(claim.peer, claim.number)) ||
                target_->get(kManifestPrefix + claim.name).ok())
                continue;
            auto& job = jobs.emplace_back();
            job.name = claim.name;
            job.started_sec = claim.started_sec;
            job.work = work;
        }
        return {};
    }

    Result<std::vector<BackupDescription>> list_descriptions() {
        // The jobs come first, because a backup that ends meanwhile is then in the catalog.
        auto jobs = jobs_with_progress();
        QD_TRY(add_claims(jobs));
        QD_ASSIGN(auto stored, catalog());
        for (auto& entry : stored.entries)
            add_verification(entry.backup);
        return merge_listing(stored, jobs);
    }

    Result<BackupDescription> find_description(const std::string& name) {
        auto jobs = jobs_with_progress();
        const auto incomplete = [&] {
            return std::find_if(jobs.begin(), jobs.end(), [&](const JobRecord& job) {
                return job.name == name && is_incomplete_backup(job);
            });
        };
        // A client that waits for a backup polls often, and the target need not see that.
        if (const auto job = incomplete(); job != jobs.end() && job->coordinator == deps_.self &&
                                           job->work.state == State::kRunning)
            return describe(*job);
        auto manifest = read_manifest(*target_, name);
        if (manifest.ok()) {
            auto backup = describe_manifest(*manifest);
            add_verification(backup);
            add_newest_job(backup, jobs);
            return backup;
        }
        ignore_result(add_claims(jobs), "the history, or the error of the manifest, says more");
        const auto job = incomplete();
        if (job == jobs.end()) return std::move(manifest).error();
        return describe(*job);
    }

    // --- metrics and the schedule ---

    void update_gauges() {
        const std::lock_guard in_order(gauges_mutex_);
        const auto jobs = supervisor_.jobs();
        gauge("qdrantd_cluster_backup_failures", "Consecutive failed backups of the cluster.")
            .set(static_cast<std::int64_t>(outstanding_failures(jobs).size()));
        const auto latest = wall_clock_sec() + kClockSkewSec;
        const auto recorded = last_success_sec(jobs, latest);
        if (recorded != 0) last_backup_sec_.store(recorded);
        if (const auto last = last_backup_sec_.load(); last != 0) {
            gauge("qdrantd_cluster_last_backup_seconds",
                  "When the cluster began its newest complete backup of all collections, in "
                  "seconds since 1970.")
                .set(last);
        }
    }

    /// The history does not reach back to backups of earlier versions, so the target is read once.
    void read_last_backup() {
        if (!catalog_due_.passed()) return;
        const auto stored = catalog();
        catalog_due_ = stored.ok() ? Deadline::never() : Deadline::after(kCatalogRetry);
        if (!stored.ok()) {
            log_warn("cluster", "backup_target_unreadable", "error={:?}", describe(stored.error()));
            return;
        }
        const auto latest = wall_clock_sec() + kClockSkewSec;
        for (const auto& entry : stored->entries) {
            if (entry.backup.time_sec > latest)
                log_warn("cluster", "backup_dated_in_future", "name={}", entry.backup.name);
        }
        std::int64_t unknown = 0;
        last_backup_sec_.compare_exchange_strong(unknown, stored->last_full_sec(latest, false));
    }

    /// The leader follows the schedule. Without a quorum there is none, and the reachable peer with
    /// the lowest id does.
    void follow_schedule() {
        const auto reachable = peers_.members();
        const bool has_quorum = peers_.is_quorum(reachable);
        const auto responsible =
            has_quorum ? deps_.leader() : *std::min_element(reachable.begin(), reachable.end());
        if (responsible != deps_.self) return schedule_->reset();
        const auto last_backup_sec = [&] {
            const auto stored = catalog();
            if (stored.ok()) return stored->last_full_sec(wall_clock_sec(), has_quorum);
            // The backup is attempted when it is due all the same, so that its failure is reported.
            log_warn("cluster", "backup_target_unreadable", "error={:?}", describe(stored.error()));
            return last_success_sec(supervisor_.jobs(), wall_clock_sec());
        };
        // The outcome is logged and recorded.
        if (schedule_->is_due(wall_clock_sec(), last_backup_sec))
            make({}, true, [](const Result<BackupDescription>&) {});
    }

    const Dependencies deps_;
    std::atomic<bool> stopping_{false};
    const std::unique_ptr<ObjectStore> target_;
    JobSupervisor supervisor_;
    Guarded<JobPtr> job_;
    std::mutex gauges_mutex_;
    std::atomic<std::int64_t> last_backup_sec_{0};
    // Only scheduling_ uses these two.
    std::optional<ScheduleTimer> schedule_;
    Deadline catalog_due_ = Deadline::after({});
    BackupParticipant local_;
    const BackupParticipants peers_;
    TaskQueue work_{{.name = "backup-job", .queue_capacity = 4, .priority = TaskPriority::kLow}};
    TaskQueue requests_{{.name = "backup-request", .concurrency = 2, .queue_capacity = 100}};
    TaskQueue periodic_{{.name = "backup-maintenance", .concurrency = 2}};
    PeriodicTask maintenance_{periodic_, kMaintenanceInterval, [this] {
                                  local_.expire_idle_sessions();
                                  update_gauges();
                                  supervisor_.tick();
                              }};
    /// Separate from maintenance_, because it blocks on the target.
    PeriodicTask scheduling_{periodic_, kMaintenanceInterval, [this] {
                                 read_last_backup();
                                 if (schedule_) follow_schedule();
                             }};
};

}  // namespace

std::unique_ptr<ClusterBackups> ClusterBackups::open(Dependencies dependencies) {
    if (!dependencies.options.has_target()) return std::make_unique<NoBackups>(dependencies);
    return std::make_unique<BackupCoordinator>(std::move(dependencies));
}

}  // namespace qdrantd::cluster
