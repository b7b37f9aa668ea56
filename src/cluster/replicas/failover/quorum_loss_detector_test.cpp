// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/quorum_loss_detector.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

bool tick_repeatedly(QuorumLossDetector& detector, std::uint32_t ticks, bool leader_known,
                     bool majority_down) {
    bool last = false;
    for (std::uint32_t i = 0; i < ticks; ++i)
        last = detector.tick(leader_known, majority_down);
    return last;
}

TEST(QuorumLossDetector, OutlastsAnElection) {
    QuorumLossDetector detector;
    EXPECT_FALSE(detector.tick(true, false));
    EXPECT_FALSE(
        tick_repeatedly(detector, QuorumLossDetector::kTicksWithoutLeader - 1, false, false));
    EXPECT_TRUE(detector.tick(false, false));
    EXPECT_FALSE(detector.tick(true, false));
    EXPECT_FALSE(
        tick_repeatedly(detector, QuorumLossDetector::kTicksWithoutLeader - 1, false, false))
        << "the count restarts";
}

TEST(QuorumLossDetector, DetectsLossSoonerWhenMajorityIsDown) {
    QuorumLossDetector detector;
    EXPECT_FALSE(
        tick_repeatedly(detector, QuorumLossDetector::kTicksWithPeersDown - 1, false, true));
    EXPECT_FALSE(detector.tick(false, false)) << "a peer came back";
    EXPECT_FALSE(
        tick_repeatedly(detector, QuorumLossDetector::kTicksWithPeersDown - 1, false, true));
    EXPECT_TRUE(detector.tick(false, true));
}

TEST(QuorumLossDetector, ReportsNoLossWhileLeaderResponds) {
    QuorumLossDetector detector;
    EXPECT_FALSE(tick_repeatedly(detector, QuorumLossDetector::kTicksWithoutLeader, true, true));
}

}  // namespace
}  // namespace qdrantd::cluster
