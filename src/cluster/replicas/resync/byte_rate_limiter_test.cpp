// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/resync/byte_rate_limiter.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

constexpr TimePoint kStart{std::chrono::hours(1)};

TEST(ByteRateLimiter, LetsBytesOutAsFastAsItSays) {
    ByteRateLimiter rate(1000);
    EXPECT_EQ(rate.reserve(500, kStart), Duration::zero());
    EXPECT_EQ(rate.reserve(500, kStart), std::chrono::milliseconds(500));
    EXPECT_EQ(rate.reserve(1000, kStart), std::chrono::seconds(1));
    // Time in which nobody sent is not made up for.
    const auto later = kStart + std::chrono::minutes(1);
    EXPECT_EQ(rate.reserve(1000, later), Duration::zero());
    EXPECT_EQ(rate.reserve(1, later), std::chrono::seconds(1));
}

TEST(ByteRateLimiter, MakesPartsSmallWhereItIsSlow) {
    EXPECT_EQ(ByteRateLimiter(0).part_bytes(1U << 20), 1U << 20);
    EXPECT_EQ(ByteRateLimiter(1U << 20).part_bytes(1U << 20), 1U << 17);
    EXPECT_EQ(ByteRateLimiter(1000).part_bytes(1U << 20), 4096U);
    EXPECT_EQ(ByteRateLimiter(0).reserve(UINT64_MAX, kStart), Duration::zero());
}

}  // namespace
}  // namespace qdrantd::cluster
