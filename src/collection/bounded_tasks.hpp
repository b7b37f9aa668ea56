// SPDX-License-Identifier: Apache-2.0
// A few tasks at a time on an executor, for one who waits for all of them. How to use: start()
// each, look at error() to end early, wait() at the end. Thread safety: one thread, which must not
// be the executor's. Ownership: borrows the executor. Errors: the first of a task; others are
// dropped.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::collection {

class BoundedTasks {
  public:
    BoundedTasks(Executor& executor, std::size_t at_once)
        : executor_(executor), concurrency_(at_once) {}
    BoundedTasks(const BoundedTasks&) = delete;
    BoundedTasks& operator=(const BoundedTasks&) = delete;
    ~BoundedTasks() { wait_until_running(0); }

    /// Waits for its turn. Where the executor refuses, the task runs here.
    void start(const std::function<Status()>& task) {
        wait_until_running(concurrency_ - 1);
        {
            const std::lock_guard lock(mutex_);
            ++running_;
        }
        if (!executor_.post([this, task] { finish(task()); }).ok()) finish(task());
    }
    [[nodiscard]] Status error() const {
        const std::lock_guard lock(mutex_);
        return error_;
    }
    Status wait() {
        wait_until_running(0);
        return error();
    }

  private:
    void finish(const Status& status) {
        const std::lock_guard lock(mutex_);
        --running_;
        if (error_.ok()) error_ = status;
        changed_.notify_all();
    }
    void wait_until_running(std::size_t most) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this, most] { return running_ <= most; });
    }

    Executor& executor_;
    const std::size_t concurrency_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t running_ = 0;
    Status error_;
};

}  // namespace qdrantd::collection
