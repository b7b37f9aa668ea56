// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/quorum_loss_detector.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

bool after(QuorumLossDetector& alone, std::uint32_t turns, bool leader_known, bool most_gone) {
    bool last = false;
    for (std::uint32_t i = 0; i < turns; ++i)
        last = alone.tick(leader_known, most_gone);
    return last;
}

TEST(QuorumLossDetector, AnElectionIsNotEnough) {
    QuorumLossDetector alone;
    EXPECT_FALSE(alone.tick(true, false));
    EXPECT_FALSE(after(alone, QuorumLossDetector::kTicksWithoutLeader - 1, false, false));
    EXPECT_TRUE(alone.tick(false, false));
    EXPECT_FALSE(alone.tick(true, false));
    EXPECT_FALSE(after(alone, QuorumLossDetector::kTicksWithoutLeader - 1, false, false)) << "counted anew";
}

TEST(QuorumLossDetector, WhereMostProcessesAreGoneItIsKnownSooner) {
    QuorumLossDetector alone;
    EXPECT_FALSE(after(alone, QuorumLossDetector::kTicksWithPeersDown - 1, false, true));
    EXPECT_FALSE(alone.tick(false, false)) << "one came back";
    EXPECT_FALSE(after(alone, QuorumLossDetector::kTicksWithPeersDown - 1, false, true));
    EXPECT_TRUE(alone.tick(false, true));
}

TEST(QuorumLossDetector, WhoIsAnsweredByALeaderIsNot) {
    QuorumLossDetector alone;
    EXPECT_FALSE(after(alone, QuorumLossDetector::kTicksWithoutLeader, true, true));
}

}  // namespace
}  // namespace qdrantd::cluster
