// SPDX-License-Identifier: Apache-2.0
#include "audit/rejection_limiter.hpp"

#include <gtest/gtest.h>

namespace qdrantd::audit {
namespace {

constexpr TimePoint kStart{std::chrono::hours(1)};

/// How many of them get a line.
std::uint64_t listed(RejectionLimiter& rejections, int count, TimePoint now, std::string_view remote = "a") {
    std::uint64_t lines = 0;
    for (int i = 0; i < count; ++i)
        lines += rejections.should_log(remote, now) ? 1U : 0U;
    return lines;
}

TEST(RejectionLimiter, AreListedUntilTheyAreTooManyForAMinute) {
    RejectionLimiter rejections;
    EXPECT_EQ(listed(rejections, 60, kStart), 60U);
    EXPECT_EQ(rejections.due(), TimePoint::max());
    const auto later = kStart + std::chrono::seconds(59);
    EXPECT_EQ(listed(rejections, 1000, later), 0U);
    EXPECT_EQ(listed(rejections, 1, later, "b"), 0U);
    EXPECT_EQ(rejections.due(), kStart + RejectionLimiter::kWindow);
    EXPECT_EQ(rejections.take(), "1001 more requests were refused within a minute, from 2 addresses");
    EXPECT_EQ(rejections.due(), TimePoint::max());
}

TEST(RejectionLimiter, AMinuteLaterTheyAreListedAnew) {
    RejectionLimiter rejections;
    EXPECT_EQ(listed(rejections, 61, kStart), 60U);
    const auto next = kStart + RejectionLimiter::kWindow;
    EXPECT_EQ(listed(rejections, 70, next), 60U);
    // What was counted before nobody asked stays due.
    EXPECT_EQ(rejections.due(), next);
    EXPECT_EQ(rejections.take(), "11 more requests were refused within a minute, from 1 address");
}

TEST(RejectionLimiter, FewAddressesAreRemembered) {
    RejectionLimiter rejections;
    listed(rejections, 60, kStart);
    for (int i = 0; i < 5000; ++i)
        EXPECT_FALSE(rejections.should_log(std::to_string(i), kStart));
    EXPECT_EQ(rejections.take(),
              "5000 more requests were refused within a minute, from at least 1000 addresses");
}

}  // namespace
}  // namespace qdrantd::audit
