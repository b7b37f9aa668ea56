// SPDX-License-Identifier: Apache-2.0
#include "audit/rejection_limiter.hpp"

#include <gtest/gtest.h>

namespace qdrantd::audit {
namespace {

constexpr TimePoint kStart{std::chrono::hours(1)};

/// Submits `count` rejections and returns how many of them get their own line.
std::uint64_t logged_lines(RejectionLimiter& limiter, int count, TimePoint now,
                           std::string_view remote = "a") {
    std::uint64_t lines = 0;
    for (int i = 0; i < count; ++i)
        lines += limiter.should_log(remote, now) ? 1U : 0U;
    return lines;
}

TEST(RejectionLimiter, SuppressesRejectionsAboveTheLimit) {
    RejectionLimiter limiter;
    EXPECT_EQ(logged_lines(limiter, 60, kStart), 60U);
    EXPECT_EQ(limiter.due(), TimePoint::max());
    const auto later = kStart + std::chrono::seconds(59);
    EXPECT_EQ(logged_lines(limiter, 1000, later), 0U);
    EXPECT_EQ(logged_lines(limiter, 1, later, "b"), 0U);
    EXPECT_EQ(limiter.due(), kStart + RejectionLimiter::kWindow);
    EXPECT_EQ(limiter.take(), "1001 more requests were refused within a minute, from 2 addresses");
    EXPECT_EQ(limiter.due(), TimePoint::max());
}

TEST(RejectionLimiter, LogsAgainInTheNextWindow) {
    RejectionLimiter limiter;
    EXPECT_EQ(logged_lines(limiter, 61, kStart), 60U);
    const auto next = kStart + RejectionLimiter::kWindow;
    EXPECT_EQ(logged_lines(limiter, 70, next), 60U);
    // The summary of the previous window stays due until it is taken.
    EXPECT_EQ(limiter.due(), next);
    EXPECT_EQ(limiter.take(), "11 more requests were refused within a minute, from 1 address");
}

TEST(RejectionLimiter, BoundsTheNumberOfRememberedAddresses) {
    RejectionLimiter limiter;
    logged_lines(limiter, 60, kStart);
    for (int i = 0; i < 5000; ++i)
        EXPECT_FALSE(limiter.should_log(std::to_string(i), kStart));
    EXPECT_EQ(limiter.take(),
              "5000 more requests were refused within a minute, from at least 1000 addresses");
}

}  // namespace
}  // namespace qdrantd::audit
