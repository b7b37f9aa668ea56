// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/write_pause.hpp>

#include <future>
#include <thread>

#include <gtest/gtest.h>

namespace qdrantd::shard {
namespace {

constexpr Duration kLong = std::chrono::minutes(1);

TEST(WritePauseTest, HoldsWritesUntilItsEnd) {
    const auto pause = WritePause::make();
    int written = 0;
    const auto write = [&] { pause->pass(&written, [&] { ++written; }); };
    write();
    EXPECT_EQ(written, 1);
    const auto begun = pause->begin(kLong);
    ASSERT_TRUE(begun.ok());
    EXPECT_TRUE(pause->is_active());
    write();
    write();
    EXPECT_EQ(written, 1);
    EXPECT_TRUE(pause->end(*begun));
    EXPECT_EQ(written, 3);
    EXPECT_FALSE(pause->end(*begun));
}

TEST(WritePauseTest, RejectsSecondPause) {
    const auto pause = WritePause::make();
    const auto first = pause->begin(kLong);
    ASSERT_TRUE(first.ok());
    const auto second = pause->begin(kLong);
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, ErrorCode::kUnavailable);
    EXPECT_TRUE(pause->end(*first));
    EXPECT_TRUE(pause->begin(kLong).ok());
    EXPECT_FALSE(pause->end(*first)) << "a stale id does not end the new pause";
    EXPECT_TRUE(pause->is_active());
}

TEST(WritePauseTest, ExpiresByItself) {
    const auto pause = WritePause::make();
    const auto begun = pause->begin(std::chrono::milliseconds(1));
    ASSERT_TRUE(begun.ok());
    std::promise<void> written;
    pause->pass(&written, [&] { written.set_value(); });
    EXPECT_EQ(written.get_future().wait_for(std::chrono::seconds(30)), std::future_status::ready);
    EXPECT_FALSE(pause->end(*begun));
}

TEST(WritePauseTest, DrainRunsOnlyTheWritesOfOneShard) {
    const auto pause = WritePause::make();
    const auto begun = pause->begin(kLong);
    ASSERT_TRUE(begun.ok());
    int drained = 0;
    int other = 0;
    pause->pass(&drained, [&] { ++drained; });
    pause->pass(&other, [&] { ++other; });
    pause->drain(&drained);
    EXPECT_EQ(drained, 1);
    EXPECT_EQ(other, 0);
    EXPECT_TRUE(pause->end(*begun));
    EXPECT_EQ(drained, 1);
    EXPECT_EQ(other, 1);
}

}  // namespace
}  // namespace qdrantd::shard
