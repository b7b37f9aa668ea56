// SPDX-License-Identifier: Apache-2.0
// Where this peer leads the consensus, carries on what the metadata says of changes of the number
// of shards; on every peer, answers what that asks. How to use: register_handlers() while the node is put
// together, start(), stop() while collections and log still serve. Thread safety: all methods;
// stop() once. Ownership: borrows Parts. Errors: logged, and tried again after a pause that grows.
// Limits: kRunsMax collections at one time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/migration/resharding_job.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

class ReshardingScheduler {
  public:
    static constexpr std::size_t kRunsMax = 2;

    /// `stopping` is filled in.
    explicit ReshardingScheduler(const ReshardingJob::Dependencies& parts);
    ~ReshardingScheduler() { stop(); }
    ReshardingScheduler(const ReshardingScheduler&) = delete;
    ReshardingScheduler& operator=(const ReshardingScheduler&) = delete;

    void register_handlers(CallTable& table);
    void start() { schedule(); }
    void stop();

  private:
    using CollectionKey = std::pair<std::uint64_t, std::uint64_t>;  // uid and incarnation of a collection
    struct JobEntry {
        std::shared_ptr<ReshardingJob> run;
        bool running = false;
        TimePoint retry_at{};
        Duration pause{};
    };

    void schedule();
    [[nodiscard]] bool has_work() const;
    void poll();
    void run(const CollectionKey& collection_key, const std::shared_ptr<ReshardingJob>& run);

    ReshardingJob::Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    std::mutex mutex_;  // guards the next two
    std::map<CollectionKey, JobEntry> runs_;
    Timer::Ticket timer_{};
    const std::shared_ptr<Gate> gate_ =
        std::make_shared<Gate>();  // of the timer, which may be late
    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
