// SPDX-License-Identifier: Apache-2.0
// Runs this peer's share of the data movement that the metadata lists: a MigrationJob for each
// point migration that starts here and, on the Raft leader, for each resharding. It also serves the
// calls of other peers' jobs, and marks a replica transfer as filled once its data has arrived.
// How to use: register_handlers() during start-up, then start(); stop() while the collections and
// the metadata log are still running.
// Thread safety: all methods.
// Ownership: borrows the dependencies.
// Errors: logged, and retried with exponential backoff.
// Limits: kJobsPerKindMax point migrations and as many reshardings at a time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/replicas/migration/migration_job.hpp>

namespace qdrantd::cluster {

class MigrationScheduler {
  public:
    static constexpr std::size_t kJobsPerKindMax = 2;

    MigrationScheduler(MigrationJob::Dependencies dependencies, const ResyncManager& resyncs);
    ~MigrationScheduler() { stop(); }
    MigrationScheduler(const MigrationScheduler&) = delete;
    MigrationScheduler& operator=(const MigrationScheduler&) = delete;

    void register_handlers(CallTable& table);
    void start() { polling_.start(); }
    void stop();
    /// The progress, in points, of the migration from the local `shard` to shard `to`.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard,
                                                        ShardId to) const;

  private:
    /// The source and the target. A resharding has shard 0 of its collection, and no target.
    using JobKey = std::pair<GlobalShardId, std::optional<ShardId>>;
    struct Entry {
        std::shared_ptr<MigrationJob> job;
        bool listed = false;  // in the metadata of the last poll
        bool running = false;
        TimePoint failed_at{};
        Duration backoff{};
    };

    void poll();
    /// These two require the mutex.
    void schedule_jobs(const std::string& name, const meta::CollectionRecord& record);
    void start_if_due(const JobKey& key, const std::string& name, Duration backoff_max);
    void run(const JobKey& key, const std::string& name, MigrationJob& job);
    void propose_filled_transfers(const meta::State& state);

    const MigrationJob::Dependencies deps_;
    const ResyncManager& resyncs_;
    std::atomic<bool> stopping_ = false;
    mutable std::mutex mutex_;  // guards jobs_
    std::map<JobKey, Entry> jobs_;
    /// The log end of each local replica when its transfer was first seen. Used only by poll().
    std::map<GlobalShardId, OpSeq> log_end_at_start_;
    TaskQueue queue_;
    PeriodicTask polling_;
};

}  // namespace qdrantd::cluster
