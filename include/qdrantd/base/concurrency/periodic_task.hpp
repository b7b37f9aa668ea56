// SPDX-License-Identifier: Apache-2.0
// Runs a task on an executor again and again, with a pause after each run. Runs never overlap. If
// the executor rejects a run, the next one follows after the pause.
// Thread safety: all methods, but the task must not call stop().
// Ownership: borrows the executor until stop(), which the destructor calls.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd {

class PeriodicTask {
  public:
    /// REQUIRES: `executor` does not run tasks inline.
    PeriodicTask(Executor& executor, Duration pause, std::function<void()> task);
    ~PeriodicTask();
    PeriodicTask(const PeriodicTask&) = delete;
    PeriodicTask& operator=(const PeriodicTask&) = delete;

    /// Schedules a run within `delay`. The first call starts the repetition, and later calls
    /// shorten the current pause. During a run, it shortens the pause that follows.
    void run_within(Duration delay);
    void start() { run_within({}); }
    /// Waits for a run in progress. No run starts afterwards. Idempotent.
    void stop();

  private:
    class State;
    const std::shared_ptr<State> state_;
};

}  // namespace qdrantd
