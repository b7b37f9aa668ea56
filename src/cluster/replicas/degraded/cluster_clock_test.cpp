// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::WriteTime;

TimePoint second(int number) { return TimePoint(std::chrono::seconds(number)); }

TEST(ClusterClock, TheOwnWallClockCountsOnlyUntilSomebodyIsHeard) {
    ClusterClock time;
    EXPECT_EQ(time.now(second(5), 7'000'000), WriteTime(7'000'000));
    EXPECT_EQ(time.advertised(second(5)), WriteTime(0)) << "nobody is to follow it";
    time.observe(WriteTime(3'000'000), second(6));
    EXPECT_EQ(time.now(second(8), 99'000'000), WriteTime(5'000'000));
    EXPECT_EQ(time.advertised(second(8)), WriteTime(5'000'000));
}

TEST(ClusterClock, FollowsTheLatestAndNeverGoesBack) {
    ClusterClock time;
    time.observe(WriteTime(30'000'000), second(10));
    time.observe(WriteTime(20'000'000), second(11));
    EXPECT_EQ(time.now(second(11), 0), WriteTime(31'000'000));
    time.observe(WriteTime(40'000'000), second(11));
    EXPECT_EQ(time.now(second(12), 0), WriteTime(41'000'000));
    time.observe(WriteTime(0), second(12));
    time.observe(WriteTime(UINT64_MAX), second(12));
    EXPECT_EQ(time.now(second(12), 0), WriteTime(41'000'000));
}

}  // namespace
}  // namespace qdrantd::cluster
