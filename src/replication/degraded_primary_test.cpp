// SPDX-License-Identifier: Apache-2.0
#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

constexpr std::uint64_t kOwnEpoch = 1'000'000;

SetChange adoption(std::uint64_t peer, std::uint64_t start, std::uint64_t epoch_floor) {
    SetChange change;
    change.kind = ChangeKind::kForcePromote;
    change.peer = PeerId(peer);
    change.start = ProcessStart(start);
    change.epoch_floor = Epoch(epoch_floor);
    return change;
}

SetChange removal(std::uint64_t peer) {
    SetChange change;
    change.kind = ChangeKind::kRemove;
    change.peer = PeerId(peer);
    return change;
}

/// The copy of peer 2, which followed peer 1 up to 1/4, where 3 is confirmed.
struct StandIn : testing::Test {
    StandIn() : set(set_of({1, 2})), copy(2, set) {
        copy.step(append(1, {}, {1, 1, 1, 1}, 3));
        EXPECT_EQ(copy.applied(), OpSeq(3));
    }
    void become_degraded_primary() {
        ASSERT_TRUE(copy.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
        copy.settle();
    }

    ReplicaSet set;
    TestReplica copy;
};

TEST_F(StandIn, ConfirmsByItselfWhatItHadAndWhatComes) {
    become_degraded_primary();
    EXPECT_TRUE(copy.replica.degraded_mode());
    EXPECT_EQ(copy.applied(), OpSeq(5));  // and the first entry of its own epoch
    ASSERT_TRUE(copy.propose(7, "x").ok());
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0], (WriteResponse{7, WriteStatus::kDone, OpSeq(6)}));
}

TEST_F(StandIn, TheMarkIsInTheBatchOfTheFirstEntry) {
    ASSERT_TRUE(copy.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(ready.write->hard_state && ready.write->hard_state->divergence);
    EXPECT_EQ(ready.write->hard_state->divergence->applied, OpSeq(3));
    EXPECT_EQ(ready.write->entries.back().position, at(kOwnEpoch, 5));
    copy.replica.written();
    copy.settle();
    EXPECT_TRUE(copy.replica.report().divergence);
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(4));
}

TEST_F(StandIn, OnlyAMemberThatDoesNotDoubtInAnEpochThatIsNew) {
    EXPECT_EQ(copy.replica.become_degraded_primary(Epoch(1)).error().code, ErrorCode::kPreconditionFailed);
    TestReplica outside(3, set_of({1, 2}, {3}));
    EXPECT_EQ(outside.replica.become_degraded_primary(Epoch(kOwnEpoch)).error().code,
              ErrorCode::kPreconditionFailed);
    StartState may_have_lost_entries;
    may_have_lost_entries.may_have_lost_entries = true;
    TestReplica doubts(2, set, may_have_lost_entries);
    EXPECT_EQ(doubts.replica.become_degraded_primary(Epoch(kOwnEpoch)).error().code,
              ErrorCode::kPreconditionFailed);
}

TEST_F(StandIn, APrimaryWhoseFollowerIsLostGoesOnWithWhatWaits) {
    TestReplica primary(1, set);
    ASSERT_TRUE(primary.propose(1, "x", {5, 1}).ok());
    EXPECT_TRUE(primary.responses.empty());
    ASSERT_TRUE(primary.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    primary.settle();
    ASSERT_EQ(primary.responses.size(), 1U);
    EXPECT_EQ(primary.responses[0].kind, WriteStatus::kUnknown);
    // The client's coordinator asks again, with the same id.
    const auto end = primary.replica.core().log().last().seq;
    Operation again{2, {5, 1}, mutation("x"), true, OpSeq(2)};
    ASSERT_TRUE(primary.replica.propose(again).ok());
    primary.settle();
    EXPECT_EQ(primary.responses.back(), (WriteResponse{2, WriteStatus::kDone, OpSeq(2)}));
    EXPECT_EQ(primary.replica.core().log().last().seq, end);
}

TEST_F(StandIn, AnAdoptedCopyReignsAloneAndDropsTheMarkWithItsFirstEntry) {
    become_degraded_primary();
    ASSERT_TRUE(copy.propose(7, "x").ok());
    const auto adopted = changed(set, adoption(2, 21, kOwnEpoch));
    EXPECT_EQ(adopted.epoch, Epoch(kOwnEpoch + 1));
    EXPECT_EQ(adopted.forced_promotions, 0U);
    EXPECT_EQ(adopted.in_sync_count(), 1U);
    copy.replica.on_replica_set_changed(adopted);
    const auto ready = copy.take();
    ASSERT_TRUE(ready.write && ready.write->hard_state);
    EXPECT_FALSE(ready.write->hard_state->divergence);
    EXPECT_EQ(ready.write->entries.back().position, at(kOwnEpoch + 1, 7));
    copy.replica.written();
    copy.settle();
    EXPECT_FALSE(copy.replica.degraded_mode());
    EXPECT_EQ(copy.replica.role(), Role::kPrimary);
    EXPECT_FALSE(copy.replica.report().divergence);
}

TEST_F(StandIn, APlainPromotionDoesNotMakeItReignOverCopiesThatLackItsBranch) {
    become_degraded_primary();
    SetChange promotion;
    promotion.kind = ChangeKind::kPromote;
    promotion.peer = PeerId(2);
    promotion.start = ProcessStart(21);
    promotion.epoch_floor = Epoch(kOwnEpoch);
    copy.replica.on_replica_set_changed(changed(set, promotion));
    copy.settle();
    EXPECT_EQ(copy.replica.role(), Role::kFollower);
    EXPECT_FALSE(copy.replica.begin_read_barrier());
}

TEST_F(StandIn, WhatItTookAloneIsMergedWhereAnotherLineWentOn) {
    become_degraded_primary();
    ASSERT_TRUE(copy.propose(7, "x").ok());
    EXPECT_FALSE(copy.replica.divergence());
    const auto without = changed(set, removal(2));
    copy.replica.on_replica_set_changed(without);
    copy.settle();
    EXPECT_FALSE(copy.replica.begin_read_barrier());
    ASSERT_TRUE(copy.replica.divergence());
    EXPECT_EQ(*copy.replica.divergence(), (DivergentRange{OpSeq(3), OpSeq(6), PeerId(1)}));
    // Until that is done it takes nothing of another line.
    copy.sent.clear();
    copy.step(append(kOwnEpoch + 1, at(1, 4), {kOwnEpoch + 1}, 5));
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].kind, MessageKind::kFailed);
    SnapshotPosition state;
    state.primary_term = Epoch(kOwnEpoch + 1);
    state.at = at(kOwnEpoch + 1, 9);
    state.history = {{Epoch(1), OpSeq(1)}, {Epoch(kOwnEpoch + 1), OpSeq(5)}};
    EXPECT_EQ(copy.replica.begin_install(state).error().code, ErrorCode::kPreconditionFailed);
    copy.replica.divergence_merged();
    copy.settle();
    EXPECT_FALSE(copy.replica.divergence());
    EXPECT_FALSE(copy.durable.divergence);
}

TEST_F(StandIn, IsAskedForItsBranchOnceAllOfItIsOnTheDisk) {
    become_degraded_primary();
    ASSERT_TRUE(copy.replica.propose({7, {}, mutation("x")}).ok());
    auto ready = copy.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(copy.replica.propose({8, {}, mutation("y")}).ok());
    copy.replica.on_replica_set_changed(changed(set, removal(2)));
    EXPECT_FALSE(copy.replica.divergence());
    copy.replica.written();
    EXPECT_FALSE(copy.replica.divergence());
    copy.settle();
    ASSERT_TRUE(copy.replica.divergence());
    EXPECT_EQ(copy.replica.divergence()->last, OpSeq(7));
}

TEST_F(StandIn, AForcedPromotionElsewhereGivesTheBranchUp) {
    become_degraded_primary();
    auto forced = adoption(1, 11, 0);
    copy.replica.on_replica_set_changed(changed(set, forced));
    copy.settle();
    EXPECT_FALSE(copy.durable.divergence);
}

TEST_F(StandIn, TheMarkOutlivesARestart) {
    become_degraded_primary();
    StartState state;
    state.hard_state = copy.durable;
    state.log_last = at(kOwnEpoch, 5);
    state.history = {{Epoch(1), OpSeq(1)}, {Epoch(kOwnEpoch), OpSeq(5)}};
    state.applied = OpSeq(5);
    Config other = eager();
    other.start = ProcessStart(22);
    TestReplica again(2, set, state, other);
    EXPECT_TRUE(again.replica.report().divergence);
    EXPECT_FALSE(again.replica.begin_read_barrier());
    ASSERT_TRUE(again.replica.become_degraded_primary(Epoch(2 * kOwnEpoch)).ok());
    again.settle();
    ASSERT_TRUE(again.durable.divergence);
    EXPECT_EQ(again.durable.divergence->applied, OpSeq(3));
}

TEST_F(StandIn, ALaterEpochThatWasHeardOfEndsTheReignAndNotTheNeedForOne) {
    become_degraded_primary();
    copy.step(append(3 * kOwnEpoch, at(1, 4), {}, 4));
    EXPECT_EQ(copy.replica.role(), Role::kFollower);
    ASSERT_TRUE(copy.replica.become_degraded_primary(Epoch(4 * kOwnEpoch)).ok());
    copy.settle();
    EXPECT_EQ(copy.replica.role(), Role::kPrimary);
    EXPECT_EQ(copy.durable.divergence->applied, OpSeq(3));
}

TEST(Adoption, DoesNotWaitForTheLeaseOfACopyThatHadLeftBefore) {
    auto set = set_of({1, 2}, {3});
    set.replicas[2].lease_ms = 2000;
    set.replicas[2].state = ReplicaState::kDead;
    TestReplica copy(2, set);
    copy.ticks(30);
    ASSERT_TRUE(copy.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    copy.settle();
    copy.replica.on_replica_set_changed(changed(set, adoption(2, 21, kOwnEpoch)));
    copy.settle();
    ASSERT_TRUE(copy.propose(7, "x").ok());
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0].kind, WriteStatus::kDone);
}

TEST_F(StandIn, WhatItTookAloneStaysInTheLogForTheOthersAfterItsAdoption) {
    become_degraded_primary();
    ASSERT_TRUE(copy.propose(7, "x").ok());
    auto now = changed(set, adoption(2, 21, kOwnEpoch));
    copy.replica.on_replica_set_changed(now);
    copy.settle();
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(4));
    SetChange feed;
    feed.kind = ChangeKind::kSetState;
    feed.peer = PeerId(1);
    feed.state = ReplicaState::kCatchingUp;
    copy.replica.on_replica_set_changed(changed(now, feed));
    copy.settle();
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(4));
    copy.step(copy.appended(1, 7));
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(7));
}

TEST_F(StandIn, MergesNothingItself) {
    become_degraded_primary();
    ASSERT_TRUE(copy.propose(5, nullptr, {9, 1}).ok());
    const auto end = copy.replica.core().log().last().seq;
    copy.replica.merged(5, {{mutation("m"), {8, 3}, WriteTime(400)}});
    copy.settle();
    EXPECT_EQ(copy.responses.back().kind, WriteStatus::kRejected);
    EXPECT_EQ(copy.replica.core().log().last().seq, end);
}

TEST(Merge, IsDecidedByTheAppliedStateAndAnsweredByAnEntryBehindIt) {
    TestReplica copy(1, set_of({1, 2}));
    copy.replica.set_cluster_time(WriteTime(1000));
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(5, nullptr, {9, 1}).ok());
    // Copy::settle() takes what is to be resolved; the fixture's ticket is the only one.
    copy.replica.merged(5, {{mutation("m"), {8, 3}, WriteTime(400)}});
    copy.settle();
    EXPECT_TRUE(copy.responses.empty());
    const auto& log = copy.replica.core().log();
    EXPECT_EQ(log.last().seq, OpSeq(3));
    copy.step(copy.appended(2, 3));
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0], (WriteResponse{5, WriteStatus::kDone, OpSeq(3)}));
    // Nothing to log: the answer still waits for an entry.
    ASSERT_TRUE(copy.propose(6, nullptr, {9, 2}).ok());
    copy.replica.merged(6, {});
    copy.settle();
    EXPECT_EQ(copy.responses.size(), 1U);
    copy.step(copy.appended(2, 4));
    EXPECT_EQ(copy.responses.size(), 2U);
}

TEST(Merge, TimesGoOnBeyondThoseOfMergedWrites) {
    TestReplica copy(1, set_of({1, 2}));
    copy.replica.set_cluster_time(WriteTime(1000));
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(5, nullptr).ok());
    copy.replica.merged(5, {{mutation("m"), {}, WriteTime(5000)}});
    ASSERT_TRUE(copy.replica.propose({6, {}, mutation("x")}).ok());
    const auto entries = copy.replica.core().log().copy(OpSeq(2), OpSeq(4), SIZE_MAX, SIZE_MAX);
    EXPECT_EQ(entries[0].time, WriteTime(5000));
    EXPECT_GT(entries[1].time, WriteTime(5000));
    EXPECT_GT(entries[2].time, entries[1].time);
}

}  // namespace
}  // namespace qdrantd::replication
