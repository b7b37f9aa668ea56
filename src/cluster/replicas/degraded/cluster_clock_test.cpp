// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::WriteTime;

TimePoint at_second(int number) { return TimePoint(std::chrono::seconds(number)); }

TEST(ClusterClock, UsesWallClockOnlyUntilTimeIsObserved) {
    ClusterClock time;
    EXPECT_EQ(time.now(at_second(5), 7'000'000), WriteTime(7'000'000));
    EXPECT_EQ(time.advertised(at_second(5)), WriteTime(0)) << "no peer may follow this wall clock";
    time.observe(WriteTime(3'000'000), at_second(6));
    EXPECT_EQ(time.now(at_second(8), 99'000'000), WriteTime(5'000'000));
    EXPECT_EQ(time.advertised(at_second(8)), WriteTime(5'000'000));
}

TEST(ClusterClock, FollowsLatestTimeAndNeverGoesBack) {
    ClusterClock time;
    time.observe(WriteTime(30'000'000), at_second(10));
    time.observe(WriteTime(20'000'000), at_second(11));
    EXPECT_EQ(time.now(at_second(11), 0), WriteTime(31'000'000));
    time.observe(WriteTime(40'000'000), at_second(11));
    EXPECT_EQ(time.now(at_second(12), 0), WriteTime(41'000'000));
    time.observe(WriteTime(0), at_second(12));
    time.observe(WriteTime(UINT64_MAX), at_second(12));
    EXPECT_EQ(time.now(at_second(12), 0), WriteTime(41'000'000));
}

}  // namespace
}  // namespace qdrantd::cluster
