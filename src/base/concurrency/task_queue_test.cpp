// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/task_queue.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <latch>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(TaskQueue, StrandRunsTasksInOrder) {
    std::vector<int> order;
    TaskQueue strand({.name = "test"});
    for (int i = 0; i < 1000; ++i)
        ASSERT_TRUE(strand.post([&order, i] { order.push_back(i); }).ok());
    strand.stop();
    EXPECT_EQ(order.size(), 1000U);
    EXPECT_TRUE(std::is_sorted(order.begin(), order.end()));
}

TEST(TaskQueue, LimitsConcurrencyAndCapacity) {
    std::latch started(3);
    std::latch release(1);
    std::atomic<int> ran{0};
    TaskQueue queue({.name = "test", .concurrency = 3, .queue_capacity = 4});
    for (int i = 0; i < 3; ++i) {
        EXPECT_TRUE(queue.post([&] {
            started.count_down();
            release.wait();
        }));
    }
    started.wait();
    for (int i = 0; i < 4; ++i)
        EXPECT_TRUE(queue.post([&ran] { ++ran; }).ok());
    EXPECT_EQ(queue.queued(), 4U);
    EXPECT_EQ(queue.post([&ran] { ++ran; }).error(), executor_full("test", 4));
    release.count_down();
    queue.stop();
    EXPECT_EQ(ran, 4);
    EXPECT_EQ(queue.post([] {}).error(), executor_stopped());
}

TEST(TaskQueue, BlockedQueuesDoNotDelayOthers) {
    constexpr int kQueues = 32;
    std::latch all(kQueues);
    std::list<TaskQueue> queues;
    for (int i = 0; i < kQueues; ++i) {
        auto& queue = queues.emplace_back(TaskQueue::Options{.name = "test"});
        EXPECT_TRUE(queue.post([&all] { all.arrive_and_wait(); }).ok());
    }
    all.wait();
}

TEST(TaskQueue, DestructorWaitsUntilTasksAreDestroyed) {
    for (int round = 0; round < 200; ++round) {
        const auto captured = std::make_shared<int>();
        auto queue = std::make_unique<TaskQueue>(TaskQueue::Options{"test", 2});
        for (int i = 0; i < 3; ++i)
            ASSERT_TRUE(queue->post([captured] {}).ok());
        queue.reset();
        ASSERT_EQ(captured.use_count(), 1);
    }
}

TEST(TaskQueue, TasksPostedByLowPriorityTasksKeepNormalPriority) {
    constexpr int kTasks = 48;  // more than the shared pool has threads
    const int normal_nice = ::getpriority(PRIO_PROCESS, 0);
    std::latch all(kTasks);
    TaskQueue normal({.name = "normal", .concurrency = kTasks});
    TaskQueue low({.name = "low", .priority = TaskPriority::kLow});
    const auto check = [&] {
        EXPECT_EQ(::getpriority(PRIO_PROCESS, 0), normal_nice);
        all.arrive_and_wait();
    };
    ASSERT_TRUE(low.post([&] {
        EXPECT_GE(::getpriority(PRIO_PROCESS, 0), 10);
        for (int i = 0; i < kTasks; ++i)
            EXPECT_TRUE(normal.post(check).ok());
    }));
    low.stop();
    normal.stop();
}

}  // namespace
}  // namespace qdrantd
