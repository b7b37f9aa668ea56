// SPDX-License-Identifier: Apache-2.0
// Runs a task that may block periodically, on a dedicated thread.
// Thread safety: start() once; stop() from any thread but the task's, and it waits for the task.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

class PeriodicTask {
  public:
    PeriodicTask(std::string name, Duration pause, std::function<void()> task)
        : pause_(pause),
          task_(std::move(task)),
          pool_(std::make_shared<ThreadPool>(
              ThreadPool::Options{.name = std::move(name), .threads = 1, .queue_capacity = 1})) {}
    ~PeriodicTask() { stop(); }
    PeriodicTask(const PeriodicTask&) = delete;
    PeriodicTask& operator=(const PeriodicTask&) = delete;

    void start() { run_after({}); }
    void stop() { pool_->stop(); }

  private:
    void run_after(Duration pause) {
        // A stopped pool rejects the task, so `this` is not used after stop().
        Timer::instance().after(pause, [this, pool = pool_] {
            const auto posted = pool->post([this] {
                task_();
                run_after(pause_);
            });
            ignore_result(posted, "the ticker has stopped");
        });
    }

    const Duration pause_;
    const std::function<void()> task_;
    const std::shared_ptr<ThreadPool> pool_;
};

}  // namespace qdrantd::cluster
