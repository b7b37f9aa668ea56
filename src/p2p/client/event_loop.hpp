// SPDX-License-Identifier: Apache-2.0
// One thread on which connections to peers keep their state: tasks in order, and tasks at a time.
// What gRPC's own threads learn is posted here, so that no other locks are needed.
// Thread safety: all methods. Ownership: owns its thread.
// Bounds: every poster limits what it has under way; the loop itself refuses nothing until stopped.
#pragma once

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <thread>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd::p2p {

class EventLoop {
  public:
    EventLoop();
    EventLoop(const EventLoop&) = delete;
    EventLoop& operator=(const EventLoop&) = delete;
    ~EventLoop();

    /// False after stop(): the task was destroyed unrun.
    bool post(Task task);
    /// Runs once the time has passed; destroyed unrun when the loop stops before.
    bool after(Duration time, Task task);
    /// Runs what was posted, joins the thread. May be called more than once; not from a task.
    void stop();

  private:
    void run();
    bool take(Task& task);

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Task> tasks_;
    std::multimap<TimePoint, Task> timers_;
    bool stopped_ = false;
    std::thread thread_;
};

}  // namespace qdrantd::p2p
