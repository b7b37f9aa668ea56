// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ProcessStart;

constexpr PeerId kLow{1};
constexpr PeerId kMiddle{2};
constexpr PeerId kHigh{3};

replication::ReplicaSet set_on(const std::vector<PeerId>& members, PeerId primary) {
    replication::ReplicaSet set;
    set.primary = primary;
    for (const auto peer : members)
        set.replicas.push_back({.peer = peer, .in_sync = true});
    return set;
}

DegradedWritePolicy replicas(std::uint32_t factor) { return {true, true, factor}; }

TEST(StandInRule, TheLastOfTwoOrThreeTakesWrites) {
    const auto two = set_on({kLow, kMiddle}, kLow);
    EXPECT_EQ(choose_degraded_primary(two, replicas(2), {2, {kMiddle}, false}).peer, kMiddle);
    const auto three = set_on({kLow, kMiddle, kHigh}, kLow);
    EXPECT_EQ(choose_degraded_primary(three, replicas(3), {3, {kHigh}, false}).peer, kHigh);
}

TEST(StandInRule, AsManyPeersAwayAsCopiesMayHaveGoneOn) {
    const auto set = set_on({kLow, kMiddle}, kLow);
    const auto choice = choose_degraded_primary(set, replicas(2), {3, {kMiddle}, false});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_EQ(choice.unavailable_reason,
              "2 of 3 peers cannot be reached, as many as there are copies or more");
}

TEST(StandInRule, SettingsAndOlderPeersForbidIt) {
    auto set = set_on({kLow, kMiddle}, kLow);
    const Reachability alone{2, {kMiddle}, false};
    EXPECT_NE(choose_degraded_primary(set, {false, true, 2}, alone).unavailable_reason.find("`refuse`"),
              std::string::npos);
    EXPECT_FALSE(choose_degraded_primary(set, {true, false, 2}, alone).unavailable_reason.empty());
    set.write_consistency_factor = 2;
    const auto choice = choose_degraded_primary(set, replicas(2), alone);
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_NE(choice.unavailable_reason.find("write_consistency_factor is 2"), std::string::npos);
}

TEST(StandInRule, WhereALeaderIsNearNobodyDoesAndItIsNoRefusal) {
    const auto set = set_on({kLow, kMiddle, kHigh}, kLow);
    const auto choice = choose_degraded_primary(set, replicas(3), {5, {kMiddle, kHigh, PeerId(4)}, true});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_TRUE(choice.unavailable_reason.empty());
}

TEST(StandInRule, APeerThatIsBackIsNotChosenWhereItMakesAMajority) {
    const auto set = set_on({kLow, kMiddle}, kLow);
    const auto choice = choose_degraded_primary(set, replicas(2), {2, {kLow, kMiddle}, false});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_TRUE(choice.unavailable_reason.empty());
}

TEST(StandInRule, AllOfOneSideChooseTheSame) {
    auto set = set_on({kLow, kMiddle, kHigh, PeerId(4)}, kHigh);
    const Reachability side{6, {kMiddle, kHigh, PeerId(6)}, false};
    EXPECT_EQ(choose_degraded_primary(set, replicas(4), side).peer, kHigh) << "the primary";
    set.primary = kLow;
    EXPECT_EQ(choose_degraded_primary(set, replicas(4), side).peer, kMiddle) << "the lowest id";
    set.replicas[1].in_sync = false;
    EXPECT_EQ(choose_degraded_primary(set, replicas(4), side).peer, kHigh) << "only members";
    set.replicas[2].in_sync = false;
    EXPECT_FALSE(choose_degraded_primary(set, replicas(4), side).unavailable_reason.empty());
}

TEST(StandInRule, TheCopyMustBeOpenAndWithoutDoubt) {
    EXPECT_TRUE(ineligibility_reason(std::nullopt));
    replication::ReplicaReport report;
    EXPECT_FALSE(ineligibility_reason(report));
    report.fenced = true;
    EXPECT_TRUE(ineligibility_reason(report));
    report = {};
    report.is_listener = true;
    EXPECT_TRUE(ineligibility_reason(report));
}

TEST(StandInRule, NoTwoReignsHaveOneEpoch) {
    const auto first = degraded_epoch(Epoch(7), kLow, ProcessStart(1));
    EXPECT_GT(first.value, std::uint64_t{1} << 32U);
    EXPECT_NE(first, degraded_epoch(Epoch(7), kMiddle, ProcessStart(1)));
    EXPECT_NE(first, degraded_epoch(Epoch(7), kLow, ProcessStart(2)));
    EXPECT_GT(degraded_epoch(first, kLow, ProcessStart(1)), first);
}

}  // namespace
}  // namespace qdrantd::cluster
