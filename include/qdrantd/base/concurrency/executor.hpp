// SPDX-License-Identifier: Apache-2.0
// Executors. A ThreadPool runs the tasks of one bounded queue. It starts threads as its load
// requires, up to a limit, and ends those that it has not needed for some time. A component with
// blocking work of its own uses a TaskQueue instead of a pool.
// Thread safety: all methods are thread-safe.
// Errors: a full or stopped executor rejects a task immediately and never runs it.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>

namespace qdrantd {

using Task = UniqueFunction<void()>;

class Executor {
  public:
    virtual ~Executor() = default;
    /// Returns kUnavailable, and destroys the task without running it, if the queue is full or the
    /// executor has stopped.
    virtual Status post(Task task) = 0;
};

class ThreadPool final : public Executor {
  public:
    struct Options {
        std::string name;         // at most 15 characters, shown by the operating system
        std::size_t threads = 1;  // the limit; at least 1
        std::size_t queue_capacity = 1024;
        int nice = 0;  // priority of the threads; 19 is the lowest
        Duration idle_timeout = std::chrono::seconds(10);
    };

    explicit ThreadPool(Options options);
    ~ThreadPool() override;

    Status post(Task task) override;
    /// Rejects new tasks, runs the queued ones and joins the threads. Idempotent.
    void stop();
    [[nodiscard]] std::size_t queued() const;
    [[nodiscard]] std::size_t running_threads() const;

  private:
    using Threads = std::list<std::thread>;

    void start_spare_thread();
    void run(Threads::iterator self);
    /// Returns false if the calling thread is to end.
    bool wait_for_task(std::unique_lock<std::mutex>& lock);

    const Options options_;
    std::mutex stop_mutex_;  // makes a second stop() wait for the first
    mutable std::mutex mutex_;
    std::condition_variable ready_;
    std::deque<Task> tasks_;
    bool stopped_ = false;
    Threads threads_;
    std::thread retired_;  // a surplus thread that has ended, until an idle one joins it
    std::size_t idle_ = 0;
    bool start_failed_ = false;  // limits the warning to one per series of failures
    TimePoint all_needed_at_;
};

/// The errors of Executor::post().
Error executor_stopped();
Error executor_full(std::string_view name, std::size_t queued);

/// An executor for tests, which runs tasks only on demand.
class ManualExecutor final : public Executor {
  public:
    Status post(Task task) override;
    /// Runs one task. Returns false if the queue is empty.
    bool run_one();
    /// Runs tasks until the queue is empty, and returns their number.
    std::size_t run_all();

  private:
    std::mutex mutex_;
    std::deque<Task> tasks_;
};

}  // namespace qdrantd
