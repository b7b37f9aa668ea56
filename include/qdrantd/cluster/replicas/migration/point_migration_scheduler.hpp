// SPDX-License-Identifier: Apache-2.0
// Carries out what listed transfers ask of this peer beside the copies' own protocol: it copies the
// points of those that come from here to another shard, and tells of copies here that have got
// their data. How to use: start(), stop() while collections and log still serve. Thread safety: all
// methods; stop() once. Ownership: borrows Parts. Errors: logged, and tried again after a pause
// that grows. Limits: copyings at one time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/cluster/replicas/migration/point_migration.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

class PointMigrationScheduler {
  public:
    struct Dependencies {
        PointMigration::Dependencies copy;  // `stopping` is filled in
        /// Whether a whole state is on its way to the copy here.
        std::function<bool(const GlobalShardId&)> filling;
        std::size_t concurrency_max = 2;
    };
    explicit PointMigrationScheduler(const Dependencies& parts);
    ~PointMigrationScheduler() { stop(); }
    PointMigrationScheduler(const PointMigrationScheduler&) = delete;
    PointMigrationScheduler& operator=(const PointMigrationScheduler&) = delete;

    void start() { schedule(); }
    void stop();
    /// Of points that go from the shard here to the other one.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard, ShardId to) const;

  private:
    using Name = std::pair<GlobalShardId, ShardId>;  // source and target
    struct MigrationEntry {
        meta::TransferKey key;
        std::shared_ptr<PointMigration> copy;
        bool running = false;
        TimePoint retry_at{};
        Duration pause{};
    };

    void schedule();
    /// Asked between two looks.
    [[nodiscard]] bool has_work() const;
    void poll();
    void run(const Name& name, const std::shared_ptr<PointMigration>& copy);
    void start_migrations(const consensus::MetaSnapshot& now);
    void propose_filled_transfers(const consensus::MetaSnapshot& now);

    Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    mutable std::mutex mutex_;  // guards the next two
    std::map<Name, MigrationEntry> migrations_;
    Timer::Ticket timer_{};
    const std::shared_ptr<Gate> gate_ =
        std::make_shared<Gate>();  // of the timer, which may be late
    /// Where the log of a copy here stood when its transfer was first seen. Of poll() and
    /// has_work().
    std::map<GlobalShardId, OpSeq> log_end_at_start_;
    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
