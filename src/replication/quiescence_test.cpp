// SPDX-License-Identifier: Apache-2.0
// Tests when a replica quiesces, and that quiescence delays no required action.
#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

constexpr std::uint32_t kQuiescentTicks = 10;

/// A primary whose follower is caught up and responds to heartbeats.
struct QuiescentPrimary : TestReplica {
    QuiescentPrimary() : TestReplica(1, set_of({1, 2}), {}, Config{}) {
        acknowledge_heartbeats(1, 5);
    }
    /// Delivers single ticks and responds to each heartbeat immediately.
    void acknowledge_heartbeats(std::uint64_t match, std::uint32_t count) {
        step(appended(2, match));
        for (std::uint32_t i = 0; i < count; ++i) {
            sent.clear();
            ticks(1);
            if (!sent.empty()) step(appended(2, match));
        }
    }
    /// Delivers a batch of ticks, as the driver does for a quiescent replica.
    void ticks_at_once(std::uint32_t count) {
        sent.clear();
        for (std::uint32_t i = 0; i < count; ++i)
            replica.tick();
        settle();
    }
};

TEST(Quiescence, BeginsOnceFollowersAcknowledgeLatestCommit) {
    TestReplica primary(1, set_of({1, 2}), {}, Config{});
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.step(primary.appended(2, 1));
    EXPECT_FALSE(primary.replica.is_quiescent()) << "the commit index was not announced";
    for (int i = 0; i < 2; ++i) {
        EXPECT_FALSE(primary.replica.is_quiescent());
        primary.ticks(2);
        primary.step(primary.appended(2, 1));
    }
    EXPECT_TRUE(primary.replica.is_quiescent());
}

TEST(Quiescence, SendsOneHeartbeatPerBatchOfTicks) {
    QuiescentPrimary primary;
    ASSERT_TRUE(primary.replica.is_quiescent());
    for (int i = 0; i < 20; ++i) {
        primary.ticks_at_once(kQuiescentTicks);
        ASSERT_EQ(primary.sent.size(), 1U);
        EXPECT_TRUE(primary.proposals.empty());
        primary.step(primary.appended(2, 1));
        EXPECT_TRUE(primary.replica.is_quiescent());
    }
}

TEST(Quiescence, EndsWithWriteAndResumesAfterIt) {
    QuiescentPrimary primary;
    ASSERT_TRUE(primary.propose(7, "x").ok());
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.step(primary.appended(2, 2));
    ASSERT_EQ(primary.responses.size(), 1U);
    EXPECT_FALSE(primary.replica.is_quiescent()) << "the follower does not know of the commit yet";
    primary.acknowledge_heartbeats(2, 5);
    EXPECT_TRUE(primary.replica.is_quiescent());
}

TEST(Quiescence, EndsOnMissedHeartbeatSoRemovalIsTimely) {
    QuiescentPrimary primary;
    primary.ticks_at_once(kQuiescentTicks);
    ASSERT_EQ(primary.sent.size(), 1U);
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.ticks(Config{}.unresponsive_ticks - kQuiescentTicks - 2);
    EXPECT_TRUE(primary.proposals.empty());
    primary.ticks(2);
    ASSERT_EQ(primary.proposals.size(), 1U);
    EXPECT_EQ(primary.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_EQ(primary.proposals[0].peer, PeerId(2));
}

TEST(Quiescence, FollowerThatAcknowledgedLastHeartbeatCanTakeOver) {
    QuiescentPrimary primary;
    primary.ticks_at_once(kQuiescentTicks);
    primary.step(primary.appended(2, 1));
    for (std::uint32_t i = 1; i < kQuiescentTicks; ++i)
        primary.replica.tick();
    ASSERT_TRUE(primary.replica.transfer_leadership(kNoPeer).ok());
    primary.settle();
    ASSERT_EQ(primary.proposals.size(), 1U);
    EXPECT_EQ(primary.proposals[0].kind, ChangeKind::kPromote);
    EXPECT_FALSE(primary.replica.is_quiescent());
}

TEST(Quiescence, FollowerQuiescesOnceEverythingIsApplied) {
    TestReplica follower(2, set_of({1, 2}), {}, Config{});
    EXPECT_TRUE(follower.replica.is_quiescent());
    follower.step(append(1, {}, {1, 1}, 1));
    EXPECT_FALSE(follower.replica.is_quiescent());
    follower.ticks(1);
    follower.step(append(1, at(1, 2), {}, 2));
    EXPECT_EQ(follower.applied(), OpSeq(2));
    EXPECT_TRUE(follower.replica.is_quiescent());
}

TEST(Quiescence, CatchingUpReplicaKeepsPrimaryActive) {
    TestReplica primary(1, set_of({1}, {2}), {}, Config{});
    primary.ticks(20);
    EXPECT_FALSE(primary.replica.is_quiescent());
}

}  // namespace
}  // namespace qdrantd::replication
