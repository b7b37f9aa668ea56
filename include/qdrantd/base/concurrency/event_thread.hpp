// SPDX-License-Identifier: Apache-2.0
// Lets network threads run short work inline, because handing a small search to a pool and its
// response back costs more than the search itself.
// Usage: a network thread holds an EventThread. Code with work that is certain to be short checks
// is_current() and, if it is true, posts to an InlineExecutor instead of a pool.
// Thread safety: all state is thread-local.
#pragma once

#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd {

/// Marks the current thread as an event thread for the lifetime of this object.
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
