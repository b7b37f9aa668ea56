// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/failover.hpp>

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

struct Failover : testing::Test {
    Failover() {
        set.primary = PeerId(1);
        set.primary_start = ProcessStart(1);
        for (std::uint64_t peer = 1; peer <= 3; ++peer) {
            ReplicaRecord record;
            record.peer = PeerId(peer);
            record.in_sync = true;
            record.state = ReplicaState::kActive;
            set.replicas.push_back(record);
            auto& view = views[PeerId(peer)];
            view.reported = true;
            view.report.start = ProcessStart(peer);
            view.report.appended = {Epoch(1), OpSeq(10 * peer)};
        }
    }
    std::optional<SetChange> next() const { return plan_failover(set, views, {}); }
    PeerView& view(std::uint64_t peer) { return views[PeerId(peer)]; }

    ReplicaSet set;
    PeerViews views;
};

TEST_F(Failover, DoesNothingWhileAllAreHealthy) { EXPECT_FALSE(next()); }

TEST_F(Failover, UnresponsivePrimaryIsReplacedAndRemovedInOneEntry) {
    view(1).unresponsive_ms = 3000;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kPromote);
    EXPECT_EQ(change->peer, PeerId(3));  // It has the longest log.
    EXPECT_EQ(change->start, ProcessStart(3));
    EXPECT_EQ(change->removed, PeerId(1));
}

TEST_F(Failover, ReplacesLivePrimaryWhoseShardIsNotOpen) {
    view(1).reported = false;
    view(1).absent_ms = 2999;
    EXPECT_FALSE(next());
    view(1).absent_ms = 3000;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kPromote);
    EXPECT_EQ(change->peer, PeerId(3));
    EXPECT_EQ(change->removed, kNoPeer);
    // The last report remains valid until it is replaced.
    view(1).reported = true;
    EXPECT_FALSE(next());
}

TEST_F(Failover, AdoptsDegradedPrimaryFirst) {
    view(1).unresponsive_ms = 3000;
    view(2).report.divergence = true;
    view(2).report.epoch = Epoch(500);
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kForcePromote);
    EXPECT_EQ(change->peer, PeerId(2));
    EXPECT_EQ(change->epoch_floor, Epoch(500));
    ASSERT_TRUE(apply(set, *change));
    EXPECT_EQ(set.epoch, Epoch(501));
    EXPECT_FALSE(set.in_sync(PeerId(3)));
    EXPECT_FALSE(next());  // The replica has not reported yet that its marker is cleared.
}

TEST_F(Failover, AdoptsDegradedPrimaryWithLongestLog) {
    view(1).report.divergence = view(2).report.divergence = true;
    EXPECT_EQ(next()->peer, PeerId(2));
}

TEST_F(Failover, DoesNotAdoptOutOfSyncDegradedPrimary) {
    view(3).report.divergence = true;
    set.find(PeerId(3))->in_sync = false;
    set.find(PeerId(3))->state = ReplicaState::kDead;
    EXPECT_FALSE(next());
    SetChange change;
    change.kind = ChangeKind::kForcePromote;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = PeerId(3);
    change.epoch_floor = Epoch(9);
    EXPECT_FALSE(apply(set, change));
}

TEST_F(Failover, LeadershipTransferRequiresSameResponsiveProcess) {
    SetChange change;
    change.kind = ChangeKind::kPromote;
    change.peer = PeerId(2);
    change.start = ProcessStart(2);
    EXPECT_TRUE(allows_proposal(set, views, {}, change));
    view(2).unresponsive_ms = 3000;
    EXPECT_FALSE(allows_proposal(set, views, {}, change));
    view(2).unresponsive_ms = 0;
    view(2).report.start = ProcessStart(102);
    EXPECT_FALSE(allows_proposal(set, views, {}, change));
}

TEST_F(Failover, LaterEpochCountsBeforeLength) {
    view(1).connection_refused = true;
    view(2).report.appended = {Epoch(2), OpSeq(5)};
    EXPECT_EQ(next()->peer, PeerId(2));
}

TEST_F(Failover, RestartedPrimaryStaysInTheSet) {
    view(1).report.start = ProcessStart(101);
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->removed, kNoPeer);
    EXPECT_EQ(change->peer, PeerId(3));
}

TEST_F(Failover, OnlyMemberThatRestartedIsPromotedForItsNewStart) {
    set.replicas[1].in_sync = set.replicas[2].in_sync = false;
    view(1).report.start = ProcessStart(101);
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->peer, PeerId(1));
    EXPECT_EQ(change->start, ProcessStart(101));
}

TEST_F(Failover, PrimaryThatCannotLogIsReplaced) {
    view(1).report.resigning = true;
    ASSERT_TRUE(next());
    EXPECT_EQ(next()->removed, kNoPeer);
}

TEST_F(Failover, PrimaryWithFullDiskYieldsToReplicaWithSpace) {
    view(1).report.full = view(3).report.full = true;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kPromote);
    EXPECT_EQ(change->peer, PeerId(2)) << "although its log is shorter";
    EXPECT_EQ(change->removed, kNoPeer);
    view(2).report.full = true;
    EXPECT_FALSE(next()) << "every disk is full";
    view(1).connection_refused = true;
    ASSERT_TRUE(next());
    EXPECT_EQ(next()->peer, PeerId(3)) << "it serves reads and deletes";
}

TEST_F(Failover, ListenersLeaveInSyncSetExceptLastOne) {
    view(1).report.is_listener = view(3).report.is_listener = true;
    const auto promote = next();
    ASSERT_TRUE(promote);
    EXPECT_EQ(promote->kind, ChangeKind::kPromote);
    EXPECT_EQ(promote->peer, PeerId(2));
    ASSERT_TRUE(apply(set, *promote));
    for (const std::uint64_t peer : {1U, 3U}) {
        const auto change = next();
        ASSERT_TRUE(change);
        EXPECT_TRUE(allows_proposal(set, views, {}, *change));
        ASSERT_TRUE(apply(set, *change));
        EXPECT_EQ(set.find(PeerId(peer))->state, ReplicaState::kListener);
        EXPECT_FALSE(set.in_sync(PeerId(peer)));
    }
    EXPECT_FALSE(next());
    // Peers restart with different node types.
    view(2).report.is_listener = true;
    EXPECT_FALSE(next()) << "the last one stays";
    view(1).report.is_listener = false;
    const auto back = next();
    ASSERT_TRUE(back);
    ASSERT_TRUE(apply(set, *back));
    EXPECT_EQ(set.find(PeerId(1))->state, ReplicaState::kCatchingUp);
}

TEST_F(Failover, DivergedReplicaBecomesListenerOnlyAfterMerge) {
    view(3).report.is_listener = true;
    ASSERT_TRUE(next());
    EXPECT_EQ(next()->state, ReplicaState::kListener);
    view(3).report.divergence = true;
    const auto change = next();
    EXPECT_TRUE(!change || change->state != ReplicaState::kListener);
}

TEST_F(Failover, AListenerThatCaughtUpIsNotAdmitted) {
    set.replicas[2].in_sync = false;
    set.replicas[2].state = ReplicaState::kCatchingUp;
    SetChange admit;
    admit.epoch = set.epoch;
    admit.version = set.version;
    admit.peer = PeerId(3);
    admit.incarnation = set.replicas[2].incarnation;
    EXPECT_EQ(adjust_admission(set, views, {}, admit), admit);
    view(3).report.is_listener = true;
    auto listening = set;
    ASSERT_TRUE(apply(listening, adjust_admission(set, views, {}, admit)));
    EXPECT_EQ(listening.find(PeerId(3))->state, ReplicaState::kListener);
    view(1).report.is_listener = view(2).report.is_listener = true;
    EXPECT_EQ(adjust_admission(set, views, {}, admit), admit) << "no other replica could serve";
}

TEST_F(Failover, SkipsPastEpochOfAnotherCluster) {
    set.replicas[2].in_sync = false;
    set.replicas[2].state = ReplicaState::kDead;
    view(3).report.epoch = Epoch(700);
    auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kPromote);
    EXPECT_EQ(change->removed, kNoPeer);
    change->version = set.version;
    ASSERT_TRUE(apply(set, *change));
    EXPECT_EQ(set.epoch, Epoch(700 + (std::uint64_t{1} << 31U)));
    view(change->peer.value).report.start = set.primary_start;
    EXPECT_FALSE(next());
}

TEST_F(Failover, NeverPromotesOutOfSyncReplica) {
    set.replicas[1].in_sync = set.replicas[2].in_sync = false;
    view(1).unresponsive_ms = 60'000;
    EXPECT_FALSE(next());
}

TEST_F(Failover, RemovesUnresponsiveReplicaAfterTenSeconds) {
    view(2).unresponsive_ms = 9'999;
    EXPECT_FALSE(next());
    view(2).unresponsive_ms = 10'000;
    ASSERT_TRUE(next());
    EXPECT_EQ(next()->kind, ChangeKind::kRemove);
    EXPECT_EQ(next()->peer, PeerId(2));
}

TEST_F(Failover, PrimaryThatShutsDownIsReplacedAndRemovedInOneEntry) {
    view(1).shutting_down = true;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kPromote);
    EXPECT_EQ(change->peer, PeerId(3));
    EXPECT_EQ(change->removed, PeerId(1));
    EXPECT_TRUE(allows_proposal(set, views, {}, *change));
    ASSERT_TRUE(apply(set, *change));
    EXPECT_FALSE(next());
}

TEST_F(Failover, RemovesFollowerThatShutsDown) {
    view(2).shutting_down = true;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kRemove);
    EXPECT_EQ(change->peer, PeerId(2));
    SetChange back;
    back.kind = ChangeKind::kPromote;
    back.peer = PeerId(2);
    back.start = ProcessStart(2);
    EXPECT_FALSE(allows_proposal(set, views, {}, back)) << "a peer that shuts down is not promoted";
}

TEST_F(Failover, KeepsReplicaThatShutsDownWithoutSuccessor) {
    view(1).shutting_down = view(2).shutting_down = view(3).shutting_down = true;
    EXPECT_FALSE(next());
    view(2).shutting_down = false;
    EXPECT_EQ(next()->peer, PeerId(2)) << "although its log is shorter";
    view(2).report.resigning = true;
    EXPECT_FALSE(next());
    set.replicas[1].in_sync = set.replicas[2].in_sync = false;
    EXPECT_FALSE(next());
}

TEST_F(Failover, RemovesFencedReplicaOnlyIfAnotherIsHealthy) {
    SetChange remove;
    remove.kind = ChangeKind::kRemove;
    remove.peer = PeerId(1);
    remove.start = ProcessStart(1);
    view(1).report.fenced = true;
    EXPECT_TRUE(allows_proposal(set, views, {}, remove));
    view(2).report.fenced = true;
    view(3).unresponsive_ms = 5000;
    EXPECT_FALSE(allows_proposal(set, views, {}, remove));
}

TEST_F(Failover, ForcePromotesLongestLogWhenAllAreFenced) {
    for (std::uint64_t peer = 1; peer <= 3; ++peer)
        view(peer).report.fenced = true;
    view(3).unresponsive_ms = 5000;
    EXPECT_FALSE(next());  // Peer 3 may hold entries that the others lost.
    view(3).unresponsive_ms = 0;
    const auto change = next();
    ASSERT_TRUE(change);
    EXPECT_EQ(change->kind, ChangeKind::kForcePromote);
    EXPECT_EQ(change->peer, PeerId(3));
}

}  // namespace
}  // namespace qdrantd::replication
