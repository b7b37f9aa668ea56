// SPDX-License-Identifier: Apache-2.0
// Runs short tasks at a given time, such as request timeouts and flush intervals. One thread serves
// the whole process.
// Usage: Timer::instance().at(when, task) returns a ticket for cancel().
// Thread safety: all methods are thread-safe. Tasks run on the timer thread and must not block;
// post long work to an executor.
// Ownership: a task that has not started is destroyed by cancel() or with the timer.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd {

class Timer {
  public:
    /// The due time and a unique number. {TimePoint(), 0} refers to no task.
    using Ticket = std::pair<TimePoint, std::uint64_t>;

    Timer();
    ~Timer();
    Timer(const Timer&) = delete;
    Timer& operator=(const Timer&) = delete;
    /// Lives as long as the process.
    static Timer& instance();

    Ticket at(TimePoint when, Task task);
    Ticket after(Duration time, Task task);
    /// Returns false if the task has already started or does not exist. Does not wait for the task.
    bool cancel(Ticket ticket);

  private:
    void run();

    std::mutex mutex_;
    std::condition_variable changed_;
    std::map<Ticket, Task> tasks_;
    std::uint64_t next_ = 1;
    bool stopped_ = false;
    std::thread thread_;
};

}  // namespace qdrantd
