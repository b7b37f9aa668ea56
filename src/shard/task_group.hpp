// SPDX-License-Identifier: Apache-2.0
// A shard's tasks on a shared pool, immediate or delayed. No task runs after stop() returns, so
// tasks may hold raw pointers to objects that outlive that call.
// Thread safety: all methods are thread-safe. A task must not call stop().
// Ownership: borrows the executor. Create it with make_shared, because timers hold weak pointers.
// Errors: post() returns kUnavailable, and drops the task, if the pool is full or the group
// stopped.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::shard {

class TaskGroup final : public Executor, public std::enable_shared_from_this<TaskGroup> {
  public:
    explicit TaskGroup(Executor& executor) : executor_(executor) {}
    ~TaskGroup() override { stop(); }

    Status post(Task task) override { return try_post(task); }
    /// Like post(), but retries while the pool is full.
    void post_or_retry(Task task);
    /// Posts the task after `time`, and retries while the pool is full. stop() drops it.
    void after(Duration time, Task task);
    /// Returns whether running tasks should finish early.
    [[nodiscard]] bool stopping() const { return stopping_.load(std::memory_order_relaxed); }
    /// The same flag, for libraries that poll it themselves.
    [[nodiscard]] std::atomic<bool>& stop_flag() { return stopping_; }
    /// Returns whether no task is queued or running. Delayed tasks do not count.
    [[nodiscard]] bool idle() const { return gate_.empty(); }
    void stop();

  private:
    Status try_post(Task& task);

    Executor& executor_;
    std::atomic<bool> stopping_{false};
    Gate gate_;
};

}  // namespace qdrantd::shard
