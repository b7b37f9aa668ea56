// SPDX-License-Identifier: Apache-2.0
// Runs tasks on an executor with bounded concurrency, for a caller that waits for all of them.
// How to use: start() each task, check error() to stop early, and call wait() at the end.
// Thread safety: one thread, which must not belong to the executor.
// Ownership: borrows the executor.
// Errors: the first error of any task; later ones are dropped.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd {

class BoundedTasks {
  public:
    BoundedTasks(Executor& executor, std::size_t concurrency)
        : executor_(executor), concurrency_(concurrency) {}
    BoundedTasks(const BoundedTasks&) = delete;
    BoundedTasks& operator=(const BoundedTasks&) = delete;
    ~BoundedTasks() { wait_until_running(0); }

    /// Waits for a free slot. If the executor rejects the task, it runs on the calling thread.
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
    void wait_until_running(std::size_t limit) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this, limit] { return running_ <= limit; });
    }

    Executor& executor_;
    const std::size_t concurrency_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t running_ = 0;
    Status error_;
};

}  // namespace qdrantd
