// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/controller_loop.hpp>

#include <future>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

TEST(ControllerLoop, StopEndsTheWaitOfAStepAndToleratesALateReply) {
    std::promise<void> waiting;
    Reply<bool> late;
    Result<bool> result = true;
    ControllerLoop loop({.name = "test"}, ControllerLoop::kOnDemand, [&] {
        result = loop.wait<bool>([&](Reply<bool> reply) {
            late = std::move(reply);
            waiting.set_value();
        });
    });
    auto started = waiting.get_future();
    loop.run_within();
    started.wait();
    loop.stop();
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kUnavailable);
    late(true);
}

TEST(ControllerLoop, PostedWorkRepliesOrIsRejected) {
    ControllerLoop loop({.name = "test"}, ControllerLoop::kOnDemand, [] {});
    const auto post = [&] {
        return sync_wait<int>([&](Reply<int> reply) {
            post_with_reply(loop.strand(), std::move(reply),
                            [](Reply<int> respond) { respond(7); });
        });
    };
    EXPECT_EQ(*post(), 7);
    loop.stop();
    EXPECT_EQ(post().error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace qdrantd::cluster
