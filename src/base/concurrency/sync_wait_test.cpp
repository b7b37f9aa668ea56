// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/sync_wait.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/task_queue.hpp>

namespace qdrantd {
namespace {

Result<int> wait_for_seven(Executor& executor, const std::function<Status()>& check = {}) {
    return sync_wait<int>(
        [&executor](Reply<int> reply) {
            ignore_result(executor.post([reply = std::move(reply)]() mutable { reply(7); }),
                          "a rejected task drops its reply");
        },
        check);
}

TEST(SyncWait, ReturnsTheReplyOrFailsIfItIsDropped) {
    TaskQueue queue({.name = "test"});
    EXPECT_EQ(wait_for_seven(queue).value(), 7);
    queue.stop();
    EXPECT_EQ(wait_for_seven(queue).error().code, ErrorCode::kUnavailable);
}

TEST(SyncWait, CancellationEndsTheWaitAndALateReplyIsHarmless) {
    ManualExecutor executor;
    const Error cancelled{ErrorCode::kCancelled, "cancelled"};
    EXPECT_EQ(wait_for_seven(executor, [&] { return Status(cancelled); }).error(), cancelled);
    EXPECT_EQ(executor.run_all(), 1U);
}

}  // namespace
}  // namespace qdrantd
