// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/periodic_task.hpp>

#include <atomic>
#include <future>
#include <latch>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd {
namespace {

/// Returns once the timer has run all tasks that are due.
void wait_for_due_timers() {
    std::promise<void> fired;
    auto future = fired.get_future();
    Timer::instance().after({}, [fired = std::move(fired)]() mutable { fired.set_value(); });
    future.wait();
}

std::size_t run_due_tasks(ManualExecutor& executor) {
    wait_for_due_timers();
    return executor.run_all();
}

TEST(PeriodicTask, RepeatsWithoutOverlapUntilStopped) {
    TaskQueue queue({.name = "test", .concurrency = 4});
    std::latch enough(1);
    std::atomic<int> running{0};
    int runs = 0;
    PeriodicTask task(queue, {}, [&] {
        EXPECT_EQ(++running, 1);
        if (++runs == 100) enough.count_down();
        --running;
    });
    task.start();
    while (!enough.try_wait()) {
        task.run_within({});
        std::this_thread::yield();
    }
    task.stop();
    const int runs_at_stop = runs;
    task.start();
    wait_for_due_timers();
    queue.stop();
    EXPECT_EQ(runs, runs_at_stop);
}

TEST(PeriodicTask, RunWithinOnlyShortensThePause) {
    ManualExecutor executor;
    PeriodicTask task(executor, Duration::max(), [] {});
    EXPECT_EQ(run_due_tasks(executor), 0U);
    task.run_within(std::chrono::hours(1));
    EXPECT_EQ(run_due_tasks(executor), 0U);
    task.run_within({});
    task.run_within(std::chrono::hours(1));
    EXPECT_EQ(run_due_tasks(executor), 1U);
    EXPECT_EQ(run_due_tasks(executor), 0U);
}

TEST(PeriodicTask, RequestDuringARunCausesAnotherRun) {
    ManualExecutor executor;
    int runs = 0;
    PeriodicTask task(executor, std::chrono::hours(1), [&] {
        if (++runs == 1) task.run_within({});
    });
    task.start();
    for (int i = 0; i < 3; ++i)
        run_due_tasks(executor);
    EXPECT_EQ(runs, 2);
}

TEST(PeriodicTask, QueuedRunOutlivesTheTaskButNotItsCaptures) {
    ManualExecutor executor;
    const auto runs = std::make_shared<int>(0);
    {
        PeriodicTask task(executor, {}, [runs] { ++*runs; });
        task.start();
        wait_for_due_timers();
    }
    EXPECT_EQ(runs.use_count(), 1);
    EXPECT_EQ(executor.run_all(), 1U);
    EXPECT_EQ(*runs, 0);
}

TEST(PeriodicTask, StopWaitsForTheRunInProgress) {
    TaskQueue queue({.name = "test"});
    std::latch started(1);
    std::latch stopping(1);
    bool finished = false;
    PeriodicTask task(queue, std::chrono::hours(1), [&] {
        started.count_down();
        stopping.wait();
        finished = true;
    });
    task.start();
    started.wait();
    stopping.count_down();
    task.stop();
    EXPECT_TRUE(finished);
}

TEST(PeriodicTask, RetriesARejectedRun) {
    struct RejectsOnce final : Executor {
        Status post(Task task) override {
            return std::exchange(rejected, true) ? queue.post(std::move(task))
                                                 : executor_full("test", 0);
        }
        bool rejected = false;
        TaskQueue queue{{.name = "test"}};
    } executor;
    std::latch ran(1);
    bool is_first = true;
    PeriodicTask task(executor, std::chrono::milliseconds(1), [&] {
        if (std::exchange(is_first, false)) ran.count_down();
    });
    task.start();
    ran.wait();
}

}  // namespace
}  // namespace qdrantd
