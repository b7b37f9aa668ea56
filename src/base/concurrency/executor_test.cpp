// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/executor.hpp>

#include <atomic>
#include <latch>

#include <gtest/gtest.h>

#include <qdrantd/base/deadline.hpp>

namespace qdrantd {
namespace {

/// Posts tasks that can only finish if all of them run at the same time, and waits for them.
void run_together(ThreadPool& pool, std::ptrdiff_t count) {
    const auto all = std::make_shared<std::latch>(count + 1);
    for (std::ptrdiff_t i = 0; i < count; ++i)
        ASSERT_TRUE(pool.post([all] { all->arrive_and_wait(); }).ok());
    all->arrive_and_wait();
}

TEST(ThreadPool, GrowsWithLoadUpToItsLimit) {
    ThreadPool pool({.name = "test", .threads = 6});
    EXPECT_EQ(pool.running_threads(), 1U);
    run_together(pool, 6);
    EXPECT_EQ(pool.running_threads(), 6U);
    pool.stop();
    EXPECT_EQ(pool.running_threads(), 0U);
}

TEST(ThreadPool, EndsIdleThreadsAndGrowsAgain) {
    ThreadPool pool({.name = "test", .threads = 8, .idle_timeout = std::chrono::milliseconds(1)});
    for (int round = 0; round < 10; ++round) {
        run_together(pool, 8);
        const auto deadline = Deadline::after(std::chrono::seconds(30));
        while (pool.running_threads() > 2 && !deadline.passed())
            std::this_thread::yield();
        ASSERT_EQ(pool.running_threads(), 2U);
    }
}

TEST(ThreadPool, RunsEveryAcceptedTaskWhileThreadsStartAndEnd) {
    for (int round = 0; round < 20; ++round) {
        ThreadPool pool({.name = "test", .threads = 8, .idle_timeout = {}});
        std::atomic<int> accepted{0};
        std::atomic<int> ran{0};
        const auto post_until_stopped = [&] {
            const auto count_run = [&ran] { ++ran; };
            for (int i = 0; i < 500 && pool.post(count_run).ok(); ++i)
                ++accepted;
        };
        {
            const std::jthread first(post_until_stopped);
            const std::jthread second(post_until_stopped);
            while (accepted < 20 * round)
                std::this_thread::yield();
            pool.stop();
        }
        ASSERT_EQ(ran, accepted);
    }
}

TEST(ThreadPool, EveryConcurrentStopWaitsForTheTasks) {
    for (int round = 0; round < 20; ++round) {
        ThreadPool pool({.name = "test"});
        std::latch stopping(2);
        std::atomic<bool> finished{false};
        ASSERT_TRUE(pool.post([&] {
            stopping.wait();
            std::this_thread::yield();
            finished = true;
        }));
        const auto stop = [&] {
            stopping.count_down();
            pool.stop();
            EXPECT_TRUE(finished);
        };
        const std::jthread other(stop);
        stop();
    }
}

}  // namespace
}  // namespace qdrantd
