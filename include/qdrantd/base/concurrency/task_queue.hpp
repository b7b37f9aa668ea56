// SPDX-License-Identifier: Apache-2.0
// A component's own bounded queue of tasks, which may block. It has no threads: it borrows up to
// `concurrency` of them from a pool that the whole process shares. Those pools grow with the number
// of running tasks, so a queue never waits for another queue. With a concurrency of 1, the queue is
// a strand: tasks run in order, and each sees the writes of those before it.
// Thread safety: all methods, but a task must not call stop() on its own queue.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>

#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd {

enum class TaskPriority : std::uint8_t {
    kNormal,  // a request or the cluster's availability depends on the task
    kLow,     // bulk work, which yields the CPU to requests
};

class TaskQueue final : public Executor {
  public:
    struct Options {
        std::string name;  // appears in the error of a full queue
        std::size_t concurrency = 1;
        std::size_t queue_capacity = 1024;
        TaskPriority priority = TaskPriority::kNormal;
    };

    explicit TaskQueue(Options options);
    ~TaskQueue() override;

    Status post(Task task) override;
    /// Rejects new tasks, and waits until the queued ones have run. Idempotent.
    void stop();
    [[nodiscard]] std::size_t queued() const;

  private:
    void drain();

    const Options options_;
    Executor& pool_;
    mutable std::mutex mutex_;
    std::condition_variable drained_;
    std::deque<Task> tasks_;
    std::size_t borrowed_threads_ = 0;
    bool stopped_ = false;
};

}  // namespace qdrantd
