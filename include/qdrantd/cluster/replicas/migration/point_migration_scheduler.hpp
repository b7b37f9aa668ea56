// SPDX-License-Identifier: Apache-2.0
// Does this peer's share of the listed transfers, beyond the replication protocol: it runs the
// point migrations that start here, and marks a transfer as filled once the local replica has
// received its data.
// How to use: start(); stop() while the collections and the metadata log are still running.
// Thread safety: all methods; stop() once.
// Ownership: borrows the Dependencies.
// Errors: logged, and retried with exponential backoff.
// Limits: `concurrency_max` migrations at a time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>

namespace qdrantd::cluster {

class PointMigrationScheduler {
  public:
    struct Dependencies {
        PointMigration::Dependencies copy;  // the scheduler sets `stopping`
        /// Whether a snapshot transfer to the local replica is running.
        std::function<bool(const GlobalShardId&)> filling;
        std::size_t concurrency_max = 2;
    };
    explicit PointMigrationScheduler(const Dependencies& dependencies);
    ~PointMigrationScheduler() { stop(); }
    PointMigrationScheduler(const PointMigrationScheduler&) = delete;
    PointMigrationScheduler& operator=(const PointMigrationScheduler&) = delete;

    void start() { schedule(); }
    void stop();
    /// The progress of the migration from the local `shard` to shard `to`.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard,
                                                        ShardId to) const;

  private:
    using Name = std::pair<GlobalShardId, ShardId>;  // source and target
    struct MigrationEntry {
        meta::TransferKey key;
        std::shared_ptr<PointMigration> migration;
        bool running = false;
        TimePoint retry_at{};
        Duration pause{};
    };

    void schedule();
    /// Called between two polls.
    [[nodiscard]] bool has_work() const;
    void poll();
    void run(const Name& name, const std::shared_ptr<PointMigration>& migration);
    void start_migrations(const consensus::MetaSnapshot& published);
    void propose_filled_transfers(const consensus::MetaSnapshot& published);

    Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    mutable std::mutex mutex_;  // guards the next two
    std::map<Name, MigrationEntry> migrations_;
    Timer::Ticket timer_{};
    const std::shared_ptr<Gate> gate_ =
        std::make_shared<Gate>();  // for the timer, which may fire late
    /// The log end of each local replica when its transfer was first seen. Used only by poll() and
    /// has_work().
    std::map<GlobalShardId, OpSeq> log_end_at_start_;
    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
