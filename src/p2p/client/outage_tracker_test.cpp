// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/outage_tracker.hpp"

#include <gtest/gtest.h>

namespace qdrantd::p2p {
namespace {

TEST(OutageTracker, WarnsOnceAndOnlyAboutLongOutages) {
    const TimePoint start{std::chrono::hours(1)};
    OutageTracker outage;
    EXPECT_FALSE(outage.should_warn(start));
    EXPECT_FALSE(outage.should_warn(start + OutageTracker::kWarnAfter / 2));
    outage.end();
    EXPECT_FALSE(outage.should_warn(start + OutageTracker::kWarnAfter));
    EXPECT_TRUE(outage.should_warn(start + 2 * OutageTracker::kWarnAfter));
    EXPECT_FALSE(outage.should_warn(start + 3 * OutageTracker::kWarnAfter));
}

}  // namespace
}  // namespace qdrantd::p2p
