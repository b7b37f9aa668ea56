// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/bounded_tasks.hpp>

#include <atomic>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(BoundedTasks, RunsAllTasksWithinConcurrencyLimit) {
    ThreadPool pool({.name = "pool", .threads = 8});
    std::atomic<int> running{0};
    std::atomic<int> peak{0};
    std::atomic<int> ran{0};
    {
        BoundedTasks tasks(pool, 3);
        for (int i = 0; i < 100; ++i) {
            tasks.start([&] {
                const int current = ++running;
                for (int seen = peak;
                     seen < current && !peak.compare_exchange_weak(seen, current);) {
                }
                std::this_thread::yield();
                --running;
                ++ran;
                return Status();
            });
        }
        EXPECT_TRUE(tasks.wait().ok());
    }
    EXPECT_EQ(ran, 100);
    EXPECT_LE(peak, 3);
    pool.stop();
}

TEST(BoundedTasks, ReportsFirstErrorAndRunsRejectedTasksInline) {
    ThreadPool pool({.name = "pool", .threads = 1});
    pool.stop();
    BoundedTasks tasks(pool, 2);
    int ran = 0;
    for (const char* message : {"", "one", "two"}) {
        tasks.start([&ran, message] {
            ++ran;
            return *message == '\0' ? Status() : Status(Error{ErrorCode::kIo, message});
        });
    }
    EXPECT_EQ(tasks.error().error().message, "one");
    EXPECT_EQ(tasks.wait().error().message, "one");
    EXPECT_EQ(ran, 3);
}

}  // namespace
}  // namespace qdrantd
