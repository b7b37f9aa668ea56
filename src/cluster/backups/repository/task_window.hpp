// SPDX-License-Identifier: Apache-2.0
// Runs tasks on a pool with bounded concurrency, for one thread that waits for them.
// How to use: call run() for each task, then finish(), which returns the first error.
// Thread safety: call run() and finish() from one thread.
// Ownership: borrows the pool. The destructor waits for all tasks.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd::cluster {

class TaskWindow {
  public:
    explicit TaskWindow(Executor& pool, std::size_t concurrency = 4)
        : pool_(pool), concurrency_(concurrency) {}
    ~TaskWindow() { ignore_result(finish(), "callers that need the status call finish()"); }
    TaskWindow(const TaskWindow&) = delete;
    TaskWindow& operator=(const TaskWindow&) = delete;

    /// Waits for a free slot. If an earlier task has failed, returns its error and skips this one.
    Status run(std::function<Status()> work) {
        {
            std::unique_lock lock(mutex_);
            changed_.wait(lock, [this] { return running_ < concurrency_; });
            if (!status_.ok()) return status_;
            ++running_;
        }
        const auto posted = pool_.post([this, work = std::move(work)] { end(work()); });
        if (!posted.ok()) end(posted);
        return {};
    }
    Status finish() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return running_ == 0; });
        return status_;
    }

  private:
    void end(const Status& status) {
        const std::lock_guard lock(mutex_);
        --running_;
        if (status_.ok()) status_ = status;
        changed_.notify_all();
    }

    Executor& pool_;
    const std::size_t concurrency_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t running_ = 0;
    Status status_;
};

}  // namespace qdrantd::cluster
