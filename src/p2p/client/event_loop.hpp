// SPDX-License-Identifier: Apache-2.0
// The thread that owns the state of peer connections. It runs posted tasks in order, and timers.
// gRPC's threads post their events here, so that this state needs no other locks.
// Thread safety: all methods.
// Ownership: owns its thread.
// Bounds: the queue has no limit of its own; each poster limits its work in flight.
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

    /// After stop(), destroys the task without running it and returns false.
    bool post(Task task);
    /// Runs the task after `time`. If the loop stops first, the task is destroyed without running.
    bool after(Duration time, Task task);
    /// Runs the posted tasks and joins the thread. Idempotent. It must not be called from a task.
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
