// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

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

/// The replica on peer 2, which has followed peer 1 up to 1/4 with entry 3 committed.
struct DegradedPrimary : testing::Test {
    DegradedPrimary() : set(set_of({1, 2})), node(2, set) {
        node.step(append(1, {}, {1, 1, 1, 1}, 3));
        EXPECT_EQ(node.applied(), OpSeq(3));
    }
    void become_degraded_primary() {
        ASSERT_TRUE(node.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
        node.settle();
    }

    ReplicaSet set;
    TestReplica node;
};

TEST_F(DegradedPrimary, CommitsExistingAndNewEntriesAlone) {
    become_degraded_primary();
    EXPECT_TRUE(node.replica.degraded_mode());
    EXPECT_EQ(node.applied(), OpSeq(5));  // Includes the first entry of its own epoch.
    ASSERT_TRUE(node.propose(7, "x").ok());
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0], (WriteResponse{7, WriteStatus::kDone, OpSeq(6)}));
}

TEST_F(DegradedPrimary, WritesMarkerWithFirstEntry) {
    ASSERT_TRUE(node.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(ready.write->hard_state && ready.write->hard_state->divergence);
    EXPECT_EQ(ready.write->hard_state->divergence->applied, OpSeq(3));
    EXPECT_EQ(ready.write->entries.back().position, at(kOwnEpoch, 5));
    node.replica.written();
    node.settle();
    EXPECT_TRUE(node.replica.report().divergence);
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(4));
}

TEST_F(DegradedPrimary, RequiresUnfencedInSyncReplicaAndNewEpoch) {
    EXPECT_EQ(node.replica.become_degraded_primary(Epoch(1)).error().code,
              ErrorCode::kPreconditionFailed);
    TestReplica outside(3, set_of({1, 2}, {3}));
    EXPECT_EQ(outside.replica.become_degraded_primary(Epoch(kOwnEpoch)).error().code,
              ErrorCode::kPreconditionFailed);
    StartState unclean;
    unclean.may_have_lost_entries = true;
    TestReplica fenced(2, set, unclean);
    EXPECT_EQ(fenced.replica.become_degraded_primary(Epoch(kOwnEpoch)).error().code,
              ErrorCode::kPreconditionFailed);
}

TEST_F(DegradedPrimary, CompletesPendingWriteAfterLosingFollower) {
    TestReplica primary(1, set);
    ASSERT_TRUE(primary.propose(1, "x", {5, 1}).ok());
    EXPECT_TRUE(primary.responses.empty());
    ASSERT_TRUE(primary.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    primary.settle();
    ASSERT_EQ(primary.responses.size(), 1U);
    EXPECT_EQ(primary.responses[0].kind, WriteStatus::kUnknown);
    // The client's coordinator retries with the same id.
    const auto end = primary.replica.core().log().last().seq;
    Operation retry{2, {5, 1}, mutation("x"), true, OpSeq(2)};
    ASSERT_TRUE(primary.replica.propose(retry).ok());
    primary.settle();
    EXPECT_EQ(primary.responses.back(), (WriteResponse{2, WriteStatus::kDone, OpSeq(2)}));
    EXPECT_EQ(primary.replica.core().log().last().seq, end);
}

TEST_F(DegradedPrimary, AdoptionClearsMarkerWithFirstEntry) {
    become_degraded_primary();
    ASSERT_TRUE(node.propose(7, "x").ok());
    const auto adopted = changed(set, adoption(2, 21, kOwnEpoch));
    EXPECT_EQ(adopted.epoch, Epoch(kOwnEpoch + 1));
    EXPECT_EQ(adopted.forced_promotions, 0U);
    EXPECT_EQ(adopted.in_sync_count(), 1U);
    node.replica.on_replica_set_changed(adopted);
    const auto ready = node.take();
    ASSERT_TRUE(ready.write && ready.write->hard_state);
    EXPECT_FALSE(ready.write->hard_state->divergence);
    EXPECT_EQ(ready.write->entries.back().position, at(kOwnEpoch + 1, 7));
    node.replica.written();
    node.settle();
    EXPECT_FALSE(node.replica.degraded_mode());
    EXPECT_EQ(node.replica.role(), Role::kPrimary);
    EXPECT_FALSE(node.replica.report().divergence);
}

TEST_F(DegradedPrimary, IgnoresOrdinaryPromotionWhileDiverged) {
    become_degraded_primary();
    SetChange promotion;
    promotion.kind = ChangeKind::kPromote;
    promotion.peer = PeerId(2);
    promotion.start = ProcessStart(21);
    promotion.epoch_floor = Epoch(kOwnEpoch);
    node.replica.on_replica_set_changed(changed(set, promotion));
    node.settle();
    EXPECT_EQ(node.replica.role(), Role::kFollower);
    EXPECT_FALSE(node.replica.begin_read_barrier());
}

TEST_F(DegradedPrimary, RequestsMergeIfShardContinuedElsewhere) {
    become_degraded_primary();
    ASSERT_TRUE(node.propose(7, "x").ok());
    EXPECT_FALSE(node.replica.divergence());
    const auto without = changed(set, removal(2));
    node.replica.on_replica_set_changed(without);
    node.settle();
    EXPECT_FALSE(node.replica.begin_read_barrier());
    ASSERT_TRUE(node.replica.divergence());
    EXPECT_EQ(*node.replica.divergence(), (DivergentRange{OpSeq(3), OpSeq(6), PeerId(1)}));
    // Until the merge is done, the replica accepts nothing from the other primary.
    node.sent.clear();
    node.step(append(kOwnEpoch + 1, at(1, 4), {kOwnEpoch + 1}, 5));
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].kind, MessageKind::kFailed);
    SnapshotPosition state;
    state.primary_term = Epoch(kOwnEpoch + 1);
    state.at = at(kOwnEpoch + 1, 9);
    state.history = {{Epoch(1), OpSeq(1)}, {Epoch(kOwnEpoch + 1), OpSeq(5)}};
    EXPECT_EQ(node.replica.begin_install(state).error().code, ErrorCode::kPreconditionFailed);
    node.replica.divergence_merged();
    node.settle();
    EXPECT_FALSE(node.replica.divergence());
    EXPECT_FALSE(node.durable.divergence);
}

TEST_F(DegradedPrimary, ReportsDivergenceOnlyOnceDurable) {
    become_degraded_primary();
    ASSERT_TRUE(node.replica.propose({7, {}, mutation("x")}).ok());
    auto ready = node.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(node.replica.propose({8, {}, mutation("y")}).ok());
    node.replica.on_replica_set_changed(changed(set, removal(2)));
    EXPECT_FALSE(node.replica.divergence());
    node.replica.written();
    EXPECT_FALSE(node.replica.divergence());
    node.settle();
    ASSERT_TRUE(node.replica.divergence());
    EXPECT_EQ(node.replica.divergence()->last, OpSeq(7));
}

TEST_F(DegradedPrimary, ForcedPromotionElsewhereDiscardsDivergence) {
    become_degraded_primary();
    auto forced = adoption(1, 11, 0);
    node.replica.on_replica_set_changed(changed(set, forced));
    node.settle();
    EXPECT_FALSE(node.durable.divergence);
}

TEST_F(DegradedPrimary, MarkerSurvivesRestart) {
    become_degraded_primary();
    StartState state;
    state.hard_state = node.durable;
    state.log_last = at(kOwnEpoch, 5);
    state.history = {{Epoch(1), OpSeq(1)}, {Epoch(kOwnEpoch), OpSeq(5)}};
    state.applied = OpSeq(5);
    Config other = eager();
    other.start = ProcessStart(22);
    TestReplica restarted(2, set, state, other);
    EXPECT_TRUE(restarted.replica.report().divergence);
    EXPECT_FALSE(restarted.replica.begin_read_barrier());
    ASSERT_TRUE(restarted.replica.become_degraded_primary(Epoch(2 * kOwnEpoch)).ok());
    restarted.settle();
    ASSERT_TRUE(restarted.durable.divergence);
    EXPECT_EQ(restarted.durable.divergence->applied, OpSeq(3));
}

TEST_F(DegradedPrimary, ResumesAfterSteppingDownForLaterEpoch) {
    become_degraded_primary();
    node.step(append(3 * kOwnEpoch, at(1, 4), {}, 4));
    EXPECT_EQ(node.replica.role(), Role::kFollower);
    ASSERT_TRUE(node.replica.become_degraded_primary(Epoch(4 * kOwnEpoch)).ok());
    node.settle();
    EXPECT_EQ(node.replica.role(), Role::kPrimary);
    EXPECT_EQ(node.durable.divergence->applied, OpSeq(3));
}

TEST(Adoption, DoesNotWaitForLeaseOfReplicaRemovedEarlier) {
    auto set = set_of({1, 2}, {3});
    set.replicas[2].lease_ms = 2000;
    set.replicas[2].state = ReplicaState::kDead;
    TestReplica node(2, set);
    node.ticks(30);
    ASSERT_TRUE(node.replica.become_degraded_primary(Epoch(kOwnEpoch)).ok());
    node.settle();
    node.replica.on_replica_set_changed(changed(set, adoption(2, 21, kOwnEpoch)));
    node.settle();
    ASSERT_TRUE(node.propose(7, "x").ok());
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0].kind, WriteStatus::kDone);
}

TEST_F(DegradedPrimary, RetainsAdoptedWritesForOtherReplicas) {
    become_degraded_primary();
    ASSERT_TRUE(node.propose(7, "x").ok());
    auto adopted = changed(set, adoption(2, 21, kOwnEpoch));
    node.replica.on_replica_set_changed(adopted);
    node.settle();
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(4));
    SetChange catch_up;
    catch_up.kind = ChangeKind::kSetState;
    catch_up.peer = PeerId(1);
    catch_up.state = ReplicaState::kCatchingUp;
    node.replica.on_replica_set_changed(changed(adopted, catch_up));
    node.settle();
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(4));
    node.step(node.appended(1, 7));
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(7));
}

TEST_F(DegradedPrimary, RejectsMerges) {
    become_degraded_primary();
    ASSERT_TRUE(node.propose(5, nullptr, {9, 1}).ok());
    const auto end = node.replica.core().log().last().seq;
    node.replica.merged(5, {{mutation("m"), {8, 3}, WriteTime(400)}});
    node.settle();
    EXPECT_EQ(node.responses.back().kind, WriteStatus::kRejected);
    EXPECT_EQ(node.replica.core().log().last().seq, end);
}

TEST(Merge, CompletesOnceFollowingEntryIsApplied) {
    TestReplica node(1, set_of({1, 2}));
    node.replica.set_cluster_time(WriteTime(1000));
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(5, nullptr, {9, 1}).ok());
    // TestReplica::settle() discards Ready::resolve, but only ticket 5 can be pending.
    node.replica.merged(5, {{mutation("m"), {8, 3}, WriteTime(400)}});
    node.settle();
    EXPECT_TRUE(node.responses.empty());
    const auto& log = node.replica.core().log();
    EXPECT_EQ(log.last().seq, OpSeq(3));
    node.step(node.appended(2, 3));
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0], (WriteResponse{5, WriteStatus::kDone, OpSeq(3)}));
    // Even with nothing to merge, the response waits for an entry to commit.
    ASSERT_TRUE(node.propose(6, nullptr, {9, 2}).ok());
    node.replica.merged(6, {});
    node.settle();
    EXPECT_EQ(node.responses.size(), 1U);
    node.step(node.appended(2, 4));
    EXPECT_EQ(node.responses.size(), 2U);
}

TEST(Merge, QueuedRetriesShareTheEntryOfTheFirstRequest) {
    TestReplica node(1, set_of({1, 2}));
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(5, nullptr, {9, 1}).ok());
    ASSERT_TRUE(node.propose(6, nullptr, {9, 1}).ok());
    ASSERT_TRUE(node.propose(7, "x", {7, 1}).ok());
    ASSERT_TRUE(node.propose(8, nullptr, {9, 1}).ok());
    node.replica.merged(5, {{mutation("m"), {8, 3}, WriteTime(400)}});
    node.settle();
    EXPECT_TRUE(node.responses.empty());
    // The log holds the merged write at 2, the merge's own entry at 3 and the client's write at 4.
    node.step(node.appended(2, 4));
    const std::vector<WriteResponse> expected = {{5, WriteStatus::kDone, OpSeq(3)},
                                                 {6, WriteStatus::kDone, OpSeq(3)},
                                                 {7, WriteStatus::kDone, OpSeq(4)},
                                                 {8, WriteStatus::kDone, OpSeq(3)}};
    EXPECT_TRUE(std::ranges::is_permutation(node.responses, expected));
    // No retry is left to be decided after the write times have expired.
    EXPECT_TRUE(node.replica.core().primary_term()->waiting.empty());
    EXPECT_EQ(node.replica.core().log().last().seq, OpSeq(4));
}

TEST(Merge, LaterWritesGetLaterTimesThanMergedOnes) {
    TestReplica node(1, set_of({1, 2}));
    node.replica.set_cluster_time(WriteTime(1000));
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(5, nullptr).ok());
    node.replica.merged(5, {{mutation("m"), {}, WriteTime(5000)}});
    ASSERT_TRUE(node.replica.propose({6, {}, mutation("x")}).ok());
    const auto entries = node.replica.core().log().copy(OpSeq(2), OpSeq(4), SIZE_MAX, SIZE_MAX);
    EXPECT_EQ(entries[0].time, WriteTime(5000));
    EXPECT_GT(entries[1].time, WriteTime(5000));
    EXPECT_GT(entries[2].time, entries[1].time);
}

}  // namespace
}  // namespace qdrantd::replication
