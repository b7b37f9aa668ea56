// SPDX-License-Identifier: Apache-2.0
#include "shard/write/visibility_waiters.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::UpdateStatus;

class VisibilityWaitersTest : public ::testing::Test {
  protected:
    /// Completes a write as operation `seq`, and returns where its status will be stored.
    std::shared_ptr<std::optional<UpdateStatus>> write(std::uint64_t seq) {
        auto status = std::make_shared<std::optional<UpdateStatus>>();
        const auto waiter = std::make_shared<UpdateWaiter>(
            true,
            [status](Result<model::UpdateResult> result) {
                if (result.ok()) *status = result->status;
            },
            waiters);
        waiter->respond_done(OpSeq(seq), {});
        return status;
    }

    std::optional<OpSeq> visible = OpSeq(0);
    std::shared_ptr<VisibilityWaiters> waiters =
        std::make_shared<VisibilityWaiters>([this] { return visible; });
};

TEST_F(VisibilityWaitersTest, RespondsOnceTheWriteIsVisible) {
    EXPECT_EQ(*write(1), UpdateStatus::kCompleted) << "nothing is deferred";
    waiters->set_active(true);
    const auto first = write(1);
    const auto second = write(2);
    EXPECT_FALSE(first->has_value());
    visible = OpSeq(1);
    waiters->poll();
    EXPECT_EQ(*first, UpdateStatus::kCompleted);
    EXPECT_FALSE(second->has_value());
    EXPECT_EQ(*write(1), UpdateStatus::kCompleted);
    visible.reset();
    waiters->poll();
    EXPECT_EQ(*second, UpdateStatus::kWaitTimeout) << "the shard failed after applying the write";
}

TEST_F(VisibilityWaitersTest, EndReleasesCurrentAndFutureWaiters) {
    waiters->set_active(true);
    const auto before = write(1);
    waiters->end();
    EXPECT_EQ(*before, UpdateStatus::kWaitTimeout);
    EXPECT_EQ(*write(2), UpdateStatus::kWaitTimeout);
}

TEST_F(VisibilityWaitersTest, DropsWaitersThatHaveTimedOut) {
    waiters->set_active(true);
    const auto pending = write(1);
    std::vector<std::weak_ptr<UpdateWaiter>> timed_out;
    for (std::uint64_t seq = 2; seq <= 1000; ++seq) {
        const auto waiter = std::make_shared<UpdateWaiter>(
            true, [](const Result<model::UpdateResult>&) {}, waiters);
        waiter->respond_done(OpSeq(seq), {});
        waiter->respond_timed_out();
        timed_out.push_back(waiter);
    }
    const auto retained = std::count_if(timed_out.begin(), timed_out.end(),
                                        [](const auto& weak) { return !weak.expired(); });
    EXPECT_LT(retained, 100);
    EXPECT_FALSE(pending->has_value());
    visible = OpSeq(1000);
    waiters->poll();
    EXPECT_EQ(*pending, UpdateStatus::kCompleted);
}

TEST(DeferredPointsTest, WaitedWriteIsVisible) {
    ShardTestEnv env;
    const auto directory = ::testing::TempDir() + "/deferred_points_test";
    ASSERT_TRUE(Shard::destroy(directory).ok());
    auto options = env.options(directory);
    options.config.optimizers.indexing_threshold = 1;
    options.config.optimizers.prevent_unoptimized = true;
    auto opened = Shard::open(std::move(options));
    ASSERT_TRUE(opened.ok()) << describe(opened.error());
    auto& shard = **opened;
    constexpr std::uint64_t kBatchPoints = 500;
    for (std::uint64_t from = 0; from < 4 * kBatchPoints; from += kBatchPoints) {
        std::vector<model::Point> points;
        for (auto id = from; id < from + kBatchPoints; ++id)
            points.push_back(test_point(id, 1));
        const auto result = apply(shard, upsert(std::move(points)));
        ASSERT_TRUE(result.ok()) << describe(result.error());
        EXPECT_EQ(result->status, UpdateStatus::kCompleted);
        EXPECT_EQ(shard.count({}, Deadline::never()).value(), from + kBatchPoints);
    }
    EXPECT_EQ(shard.info().deferred_points, 0U);
    opened->reset();
    ASSERT_TRUE(Shard::destroy(directory).ok());
}

}  // namespace
}  // namespace qdrantd::shard
