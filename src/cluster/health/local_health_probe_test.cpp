// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/local_health_probe.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using std::chrono::seconds;

TEST(StallDetector, MeasuresTimeSinceLastProgress) {
    const ShardAddress replica{1, 10, ShardId(0)};
    const ShardAddress other{1, 10, ShardId(1)};
    const TimePoint start(seconds(1000));
    StallDetector detector;
    detector.begin();
    EXPECT_EQ(detector.of(replica, 5, start), seconds(0));
    detector.begin();
    EXPECT_EQ(detector.of(replica, 5, start + seconds(10)), seconds(10));
    EXPECT_EQ(detector.of(other, 5, start + seconds(10)), seconds(0));
    detector.begin();
    EXPECT_EQ(detector.of(replica, 6, start + seconds(20)), seconds(0));
    EXPECT_EQ(detector.of(other, 5, start + seconds(20)), seconds(10));
    // The resync finished, and another one starts later.
    detector.begin();
    detector.begin();
    EXPECT_EQ(detector.of(replica, 6, start + seconds(40)), seconds(0));
}

}  // namespace
}  // namespace qdrantd::cluster
