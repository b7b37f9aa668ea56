// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <future>

#include <qdrantd/base/concurrency/large_reply.hpp>
#include <qdrantd/base/concurrency/trampoline.hpp>

namespace qdrantd {
namespace {

TEST(Trampoline, SynchronousRepliesDoNotNest) {
    Trampoline trampoline;
    int steps = 0;
    int depth = 0;
    int depth_max = 0;
    std::function<void()> step = [&] {
        depth_max = std::max(depth_max, ++depth);
        if (++steps < 1000) trampoline.run(step);
        --depth;
    };
    trampoline.run(step);
    EXPECT_EQ(steps, 1000);
    EXPECT_EQ(depth_max, 1);
}

TEST(Trampoline, RepliesFromOtherThreadsRunEveryStepOnce) {
    Trampoline trampoline;
    ThreadPool pool({.name = "replies", .threads = 2});
    std::promise<void> finished;
    int steps = 0;
    std::function<void()> step = [&] {
        if (++steps == 1000) return finished.set_value();
        EXPECT_TRUE(pool.post([&] { trampoline.run(step); }).ok());
    };
    trampoline.run(step);
    finished.get_future().wait();
    pool.stop();
    EXPECT_EQ(steps, 1000);
}

/// Returns whether a result of `bytes` was delivered on the calling thread.
bool is_delivered_inline(std::size_t bytes, Executor& workers, int& delivered) {
    const auto reservation = ResponseBudget().make();
    auto reply = offload_if_large<int>(
        reservation, workers, [&delivered](const Result<int>& result) { delivered = *result; });
    EXPECT_TRUE(reservation->take(bytes).ok());
    delivered = 0;
    reply(7);
    return delivered == 7;
}

TEST(LargeReply, OnlyLargeResultsMoveToTheWorkers) {
    ManualExecutor workers;
    int delivered = 0;
    EXPECT_TRUE(is_delivered_inline(kInlineReplyBytesMax, workers, delivered));
    EXPECT_FALSE(is_delivered_inline(kInlineReplyBytesMax + 1, workers, delivered));
    EXPECT_EQ(workers.run_all(), 1U);
    EXPECT_EQ(delivered, 7);
}

TEST(LargeReply, IsDeliveredWhenTheWorkersRejectIt) {
    ThreadPool workers({.name = "stopped"});
    workers.stop();
    int delivered = 0;
    EXPECT_TRUE(is_delivered_inline(kInlineReplyBytesMax + 1, workers, delivered));
}

}  // namespace
}  // namespace qdrantd
