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

DegradedWritePolicy policy_at_factor(std::uint32_t factor) { return {true, true, factor}; }

TEST(DegradedWritePolicy, ChoosesLastSurvivorOfTwoOrThree) {
    const auto two = set_on({kLow, kMiddle}, kLow);
    EXPECT_EQ(choose_degraded_primary(two, policy_at_factor(2), {2, {kMiddle}, false}).peer,
              kMiddle);
    const auto three = set_on({kLow, kMiddle, kHigh}, kLow);
    EXPECT_EQ(choose_degraded_primary(three, policy_at_factor(3), {3, {kHigh}, false}).peer, kHigh);
}

TEST(DegradedWritePolicy, RejectsWhenOtherSideMayHoldAllReplicas) {
    const auto set = set_on({kLow, kMiddle}, kLow);
    const auto choice = choose_degraded_primary(set, policy_at_factor(2), {3, {kMiddle}, false});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_EQ(choice.unavailable_reason,
              "2 of 3 peers cannot be reached, at least as many as there are replicas");
}

TEST(DegradedWritePolicy, RejectsWhenSettingsOrOlderPeersForbidIt) {
    auto set = set_on({kLow, kMiddle}, kLow);
    const Reachability alone{2, {kMiddle}, false};
    EXPECT_NE(
        choose_degraded_primary(set, {false, true, 2}, alone).unavailable_reason.find("`refuse`"),
        std::string::npos);
    EXPECT_FALSE(choose_degraded_primary(set, {true, false, 2}, alone).unavailable_reason.empty());
    set.write_consistency_factor = 2;
    const auto choice = choose_degraded_primary(set, policy_at_factor(2), alone);
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_NE(choice.unavailable_reason.find("write_consistency_factor is 2"), std::string::npos);
}

TEST(DegradedWritePolicy, DefersWhileLeaderIsReachable) {
    const auto set = set_on({kLow, kMiddle, kHigh}, kLow);
    const auto choice =
        choose_degraded_primary(set, policy_at_factor(3), {5, {kMiddle, kHigh, PeerId(4)}, true});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_TRUE(choice.unavailable_reason.empty());
}

TEST(DegradedWritePolicy, DefersWhenReachablePeersFormMajority) {
    const auto set = set_on({kLow, kMiddle}, kLow);
    const auto choice =
        choose_degraded_primary(set, policy_at_factor(2), {2, {kLow, kMiddle}, false});
    EXPECT_EQ(choice.peer, replication::kNoPeer);
    EXPECT_TRUE(choice.unavailable_reason.empty());
}

TEST(DegradedWritePolicy, PeersOnOneSideChooseSameReplica) {
    auto set = set_on({kLow, kMiddle, kHigh, PeerId(4)}, kHigh);
    const Reachability side{6, {kMiddle, kHigh, PeerId(6)}, false};
    EXPECT_EQ(choose_degraded_primary(set, policy_at_factor(4), side).peer, kHigh) << "the primary";
    set.primary = kLow;
    EXPECT_EQ(choose_degraded_primary(set, policy_at_factor(4), side).peer, kMiddle)
        << "the lowest id";
    set.replicas[1].in_sync = false;
    EXPECT_EQ(choose_degraded_primary(set, policy_at_factor(4), side).peer, kHigh)
        << "only in-sync replicas";
    set.replicas[2].in_sync = false;
    EXPECT_FALSE(
        choose_degraded_primary(set, policy_at_factor(4), side).unavailable_reason.empty());
}

TEST(DegradedWritePolicy, RequiresOpenUnfencedReplica) {
    EXPECT_TRUE(ineligibility_reason(std::nullopt));
    replication::ReplicaReport report;
    EXPECT_FALSE(ineligibility_reason(report));
    report.fenced = true;
    EXPECT_TRUE(ineligibility_reason(report));
    report = {};
    report.is_listener = true;
    EXPECT_TRUE(ineligibility_reason(report));
}

TEST(DegradedWritePolicy, GivesEachPrimaryTermItsOwnEpoch) {
    const auto first = degraded_epoch(Epoch(7), kLow, ProcessStart(1));
    EXPECT_GT(first.value, std::uint64_t{1} << 32U);
    EXPECT_NE(first, degraded_epoch(Epoch(7), kMiddle, ProcessStart(1)));
    EXPECT_NE(first, degraded_epoch(Epoch(7), kLow, ProcessStart(2)));
    EXPECT_GT(degraded_epoch(first, kLow, ProcessStart(1)), first);
}

}  // namespace
}  // namespace qdrantd::cluster
