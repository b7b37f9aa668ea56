// SPDX-License-Identifier: Apache-2.0
// Runs a ReshardingJob for each resharding operation in the metadata while this peer is the Raft
// leader, and serves the calls of those jobs on every peer.
// How to use: register_handlers() during start-up, then start(); stop() while the collections and
// the metadata log are still running.
// Thread safety: all methods; stop() once.
// Ownership: borrows the Dependencies.
// Errors: logged, and retried with exponential backoff.
// Limits: kRunsMax collections at a time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/migration/resharding_job.hpp>

namespace qdrantd::cluster {

class ReshardingScheduler {
  public:
    static constexpr std::size_t kRunsMax = 2;

    /// The scheduler sets `stopping` in the dependencies.
    explicit ReshardingScheduler(const ReshardingJob::Dependencies& dependencies);
    ~ReshardingScheduler() { stop(); }
    ReshardingScheduler(const ReshardingScheduler&) = delete;
    ReshardingScheduler& operator=(const ReshardingScheduler&) = delete;

    void register_handlers(CallTable& table);
    void start() { schedule(); }
    void stop();

  private:
    using CollectionKey = std::pair<std::uint64_t, std::uint64_t>;  // uid and incarnation
    struct JobEntry {
        std::shared_ptr<ReshardingJob> job;
        bool running = false;
        TimePoint retry_at{};
        Duration pause{};
    };

    void schedule();
    [[nodiscard]] bool has_work() const;
    void poll();
    void run(const CollectionKey& collection_key, const std::shared_ptr<ReshardingJob>& job);

    ReshardingJob::Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    std::mutex mutex_;  // guards the next two
    std::map<CollectionKey, JobEntry> runs_;
    Timer::Ticket timer_{};
    const std::shared_ptr<Gate> gate_ =
        std::make_shared<Gate>();  // for the timer, which may fire late
    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
