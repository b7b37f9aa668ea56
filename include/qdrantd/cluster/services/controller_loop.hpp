// SPDX-License-Identifier: Apache-2.0
// The runtime of a controller: a strand, and a step that runs on it periodically.
// How to use: declare it as the controller's last member, so that it stops before the others are
// destroyed. A step may block in wait().
// Thread safety: all methods, but a task on the strand must not call stop().
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>

namespace qdrantd::cluster {

class ControllerLoop {
  public:
    /// The pause of a step that is needed only when run_within() requests it.
    static constexpr Duration kOnDemand = std::chrono::hours(1);

    ControllerLoop(TaskQueue::Options strand, Duration pause, std::function<void()> step)
        : strand_(std::move(strand)), task_(strand_, pause, std::move(step)) {}
    ~ControllerLoop() { stop(); }

    /// See PeriodicTask::run_within().
    void run_within(Duration delay = {}) { task_.run_within(delay); }
    /// Interrupts wait(), and returns once the strand is idle. Idempotent.
    void stop() {
        stopping_ = true;
        task_.stop();
        strand_.stop();
    }
    [[nodiscard]] Executor& strand() { return strand_; }

    /// Like sync_wait(). The reply may arrive after stop() has ended the wait, so the callbacks of
    /// `call` must own what they use.
    template <typename T, typename Call>
    Result<T> wait(Call&& call) const {
        return sync_wait<T>(std::forward<Call>(call),
                            [this] { return stopping_ ? Status(executor_stopped()) : Status(); });
    }

  private:
    std::atomic<bool> stopping_ = false;
    TaskQueue strand_;
    PeriodicTask task_;
};

/// Runs `work(reply)` on `executor`, or replies with the reason why the executor rejected it.
template <typename T, typename Work>
void post_with_reply(Executor& executor, Reply<T> reply, Work work) {
    // The reply is shared because the executor destroys a task that it rejects.
    auto shared_reply = std::make_shared<Reply<T>>(std::move(reply));
    auto posted = executor.post(
        [shared_reply, work = std::move(work)]() mutable { work(std::move(*shared_reply)); });
    if (!posted.ok()) (*shared_reply)(std::move(posted).error());
}

}  // namespace qdrantd::cluster
