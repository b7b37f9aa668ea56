// SPDX-License-Identifier: Apache-2.0
// Threads that wait for requests, and what they may do themselves: to hand a small search to a pool
// and the answer back costs more than the search. How to use: such a thread keeps an EventThread;
// who has work that surely ends soon asks is_current(), and gives it to InlineExecutor rather than to a pool.
// Thread safety: everything here is of the thread that calls. Errors: none.
#pragma once

#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd {

/// While it lives its thread is one of them.
class EventThread {
  public:
    EventThread() : previous_(is_event_thread) { is_event_thread = true; }
    ~EventThread() { is_event_thread = previous_; }
    EventThread(const EventThread&) = delete;
    EventThread& operator=(const EventThread&) = delete;
    static bool is_current() { return is_event_thread; }

  private:
    inline static thread_local bool is_event_thread = false;
    const bool previous_;
};

/// Runs each task before post() returns.
class InlineExecutor final : public Executor {
  public:
    Status post(Task task) override {
        task();
        return {};
    }
};

}  // namespace qdrantd
