// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/byte_rate_limiter.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

constexpr TimePoint kRateTestStart{std::chrono::hours(1)};

TEST(ByteRateLimiter, PacesBytesAtConfiguredRate) {
    ByteRateLimiter rate(1000);
    EXPECT_EQ(rate.reserve(500, kRateTestStart), Duration::zero());
    EXPECT_EQ(rate.reserve(500, kRateTestStart), std::chrono::milliseconds(500));
    EXPECT_EQ(rate.reserve(1000, kRateTestStart), std::chrono::seconds(1));
    // Idle time earns no credit.
    const auto later = kRateTestStart + std::chrono::minutes(1);
    EXPECT_EQ(rate.reserve(1000, later), Duration::zero());
    EXPECT_EQ(rate.reserve(1, later), std::chrono::seconds(1));
}

TEST(ByteRateLimiter, ShrinksPartsAtLowRates) {
    EXPECT_EQ(ByteRateLimiter(0).part_bytes(1U << 20), 1U << 20);
    EXPECT_EQ(ByteRateLimiter(1U << 20).part_bytes(1U << 20), 1U << 17);
    EXPECT_EQ(ByteRateLimiter(1000).part_bytes(1U << 20), 4096U);
    EXPECT_EQ(ByteRateLimiter(0).reserve(UINT64_MAX, kRateTestStart), Duration::zero());
}

}  // namespace
}  // namespace qdrantd::cluster
