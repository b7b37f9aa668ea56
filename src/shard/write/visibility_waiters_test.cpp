// SPDX-License-Identifier: Apache-2.0
#include "shard/write/visibility_waiters.hpp"

#include <fmt/format.h>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::UpdateStatus;

class ShownAnswersTest : public ::testing::Test {
  protected:
    /// The status that whoever wrote operation `seq` is told, once it is.
    std::shared_ptr<std::optional<UpdateStatus>> write(std::uint64_t seq) {
        auto told = std::make_shared<std::optional<UpdateStatus>>();
        const auto waiter = std::make_shared<UpdateWaiter>(
            true,
            [told](Result<model::UpdateResult> result) {
                if (result.ok()) *told = result->status;
            },
            answers);
        waiter->answer_done(OpSeq(seq), {});
        return told;
    }

    std::optional<OpSeq> shown = OpSeq(0);
    std::shared_ptr<VisibilityWaiters> answers =
        std::make_shared<VisibilityWaiters>([this] { return shown; });
};

TEST_F(ShownAnswersTest, WhoWaitsIsToldOnceItShows) {
    EXPECT_EQ(*write(1), UpdateStatus::kCompleted) << "nothing is hidden";
    answers->set_active(true);
    const auto first = write(1);
    const auto second = write(2);
    EXPECT_FALSE(first->has_value());
    shown = OpSeq(1);
    answers->poll();
    EXPECT_EQ(*first, UpdateStatus::kCompleted);
    EXPECT_FALSE(second->has_value());
    EXPECT_EQ(*write(1), UpdateStatus::kCompleted);
    shown.reset();
    answers->poll();
    EXPECT_EQ(*second, UpdateStatus::kWaitTimeout) << "the shard failed, the write is there";
}

TEST_F(ShownAnswersTest, NobodyWaitsForAShardThatEnds) {
    answers->set_active(true);
    const auto before = write(1);
    answers->end();
    EXPECT_EQ(*before, UpdateStatus::kWaitTimeout);
    EXPECT_EQ(*write(2), UpdateStatus::kWaitTimeout);
}

TEST(HidingShardTest, AWriteThatIsWaitedForIsSeen) {
    ShardTestEnv home;
    const auto directory = ::testing::TempDir() + "/hiding_shard_test";
    ASSERT_TRUE(Shard::destroy(directory).ok());
    auto options = home.options(directory);
    options.config.optimizers.indexing_threshold = 1;
    options.config.optimizers.prevent_unoptimized = true;
    auto opened = Shard::open(std::move(options));
    ASSERT_TRUE(opened.ok()) << describe(opened.error());
    auto& shard = **opened;
    constexpr std::uint64_t kAtOnce = 500;
    for (std::uint64_t from = 0; from < 4 * kAtOnce; from += kAtOnce) {
        std::vector<model::Point> points;
        for (auto id = from; id < from + kAtOnce; ++id)
            points.push_back(test_point(id, 1));
        const auto result = apply(shard, upsert(std::move(points)));
        ASSERT_TRUE(result.ok()) << describe(result.error());
        EXPECT_EQ(result->status, UpdateStatus::kCompleted);
        EXPECT_EQ(shard.count({}, Deadline::never()).value(), from + kAtOnce);
    }
    EXPECT_EQ(shard.info().deferred_points, 0U);
    opened->reset();
    ASSERT_TRUE(Shard::destroy(directory).ok());
}

}  // namespace
}  // namespace qdrantd::shard
