// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/local_health_probe.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using std::chrono::seconds;

TEST(StallDetector, CountFromTheLastThatCame) {
    const ShardAddress copy{1, 10, ShardId(0)};
    const ShardAddress other{1, 10, ShardId(1)};
    const TimePoint begin(seconds(1000));
    StallDetector still;
    still.begin();
    EXPECT_EQ(still.of(copy, 5, begin), seconds(0));
    still.begin();
    EXPECT_EQ(still.of(copy, 5, begin + seconds(10)), seconds(10));
    EXPECT_EQ(still.of(other, 5, begin + seconds(10)), seconds(0));
    still.begin();
    EXPECT_EQ(still.of(copy, 6, begin + seconds(20)), seconds(0));
    EXPECT_EQ(still.of(other, 5, begin + seconds(20)), seconds(10));
    // It was filled, and begins anew later.
    still.begin();
    still.begin();
    EXPECT_EQ(still.of(copy, 6, begin + seconds(40)), seconds(0));
}

}  // namespace
}  // namespace qdrantd::cluster
