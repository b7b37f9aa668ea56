// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "collection/local/rate_limits.hpp"

namespace qdrantd::collection {
namespace {

model::StrictMode limited(std::uint64_t reads, std::uint64_t writes) {
    model::StrictMode limits;
    limits.enabled = true;
    limits.read_rate_limit = reads;
    limits.write_rate_limit = writes;
    return limits;
}

TEST(RateLimits, BucketEmptiesAndRefillsOverTime) {
    ManualClock clock;
    RateLimits limits(clock);
    limits.set(limited(60, 30));
    for (int i = 0; i < 60; ++i)
        ASSERT_TRUE(limits.charge_read(1).ok()) << i;
    const auto rejected = limits.charge_read(3);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kRateLimited);
    EXPECT_EQ(rejected.error().message,
              "Read rate limit exceeded: Operation requires 3 tokens but only 0.0 were available. "
              "Retry after 3s");
    EXPECT_EQ(rejected.error().retry_after_sec, 3U);
    EXPECT_TRUE(limits.charge_write(30).ok());  // writes have their own bucket
    clock.advance(std::chrono::seconds(3));
    EXPECT_TRUE(limits.charge_read(3).ok());
    EXPECT_FALSE(limits.charge_read(1).ok());
    clock.advance(std::chrono::hours(1));
    EXPECT_TRUE(limits.charge_read(60).ok());  // the refill stops at the capacity
    EXPECT_FALSE(limits.charge_read(1).ok());
}

TEST(RateLimits, ARequestLargerThanTheBucketNeverFits) {
    ManualClock clock;
    RateLimits limits(clock);
    limits.set(limited(10, 10));
    const auto rejected = limits.charge_write(11);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().message,
              "Write rate limit exceeded, request larger than rate limiter capacity, please try to "
              "split your request");
    EXPECT_FALSE(rejected.error().retry_after_sec.has_value());
    EXPECT_TRUE(limits.charge_write(10).ok());
}

TEST(RateLimits, KeepsBucketWhoseLimitIsUnchanged) {
    ManualClock clock;
    RateLimits limits(clock);
    EXPECT_TRUE(limits.charge_read(1000).ok());  // no limits yet
    limits.set(limited(5, 5));
    EXPECT_TRUE(limits.charge_read(5).ok());
    limits.set(limited(5, 7));
    EXPECT_FALSE(limits.charge_read(1).ok());
    EXPECT_TRUE(limits.charge_write(7).ok());
    auto off = limited(5, 5);
    off.enabled = false;
    limits.set(off);
    EXPECT_FALSE(limits.limits_writes());
    EXPECT_TRUE(limits.charge_read(1000).ok());
}

TEST(RateLimits, WritesCostThePointsTheyName) {
    const std::vector<model::PointId> ids{model::PointId(1), model::PointId(2)};
    EXPECT_EQ(explicit_point_count(model::DeletePoints{ids}), 2U);
    EXPECT_EQ(explicit_point_count(model::DeleteVectors{{"v"}, ids, std::nullopt}), 2U);
    EXPECT_EQ(explicit_point_count(model::UpsertPoints{}), 1U);
    const model::UpdateOperation by_filter = model::DeletePoints{model::Filter{}};
    EXPECT_FALSE(explicit_point_count(by_filter).has_value());
    EXPECT_NE(selector_filter(by_filter), nullptr);
    EXPECT_EQ(selector_filter(model::UpdateOperation(model::DeletePoints{ids})), nullptr);
}

}  // namespace
}  // namespace qdrantd::collection
