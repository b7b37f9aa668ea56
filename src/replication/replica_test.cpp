// SPDX-License-Identifier: Apache-2.0
// Tests a single replica: the protocol's limits, and each rule that prevents lost writes or
// diverging replicas (marked "Safety"). Scenarios with several replicas are in tests/replication.
#include <qdrantd/replication/lease_release.hpp>

#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

/// Returns a primary of epoch 2 that inherited three entries from epoch 1.
TestReplica second_primary(ReplicaSet set) {
    StartState state;
    state.log_last = at(1, 3);
    state.history = {{Epoch(1), OpSeq(1)}};
    set.epoch = Epoch(2);
    return TestReplica(1, set, state);
}

/// Returns a fully applied log that is compacted before `first`.
StartState retained_from(std::uint64_t first, std::uint64_t last) {
    StartState state;
    state.log_first = OpSeq(first);
    state.log_last = at(1, last);
    state.applied = OpSeq(last);
    state.history = {{Epoch(1), OpSeq(1)}};
    return state;
}

TEST(Primary, CommitsOnceEveryMemberHasAppended) {
    TestReplica node(1, set_of({1, 2, 3}));
    ASSERT_EQ(node.replica.role(), Role::kPrimary);
    ASSERT_TRUE(node.propose(7, "x").ok());
    node.step(node.appended(2, 2));
    EXPECT_EQ(node.committed(), OpSeq(0));
    node.step(node.appended(3, 2));
    EXPECT_EQ(node.committed(), OpSeq(2));
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0], (WriteResponse{7, WriteStatus::kDone, OpSeq(2), kNoPeer}));
}

TEST(Primary, CountsItselfOnlyWhenDurable) {
    TestReplica node(1, set_of({1, 2}));
    ASSERT_TRUE(node.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(node.replica.step(node.appended(2, 2)).ok());
    EXPECT_EQ(node.committed(), OpSeq(1));
    node.replica.written();
    EXPECT_EQ(node.committed(), OpSeq(2));
}

TEST(Primary, SendsWhileItsOwnDiskWrites) {
    TestReplica node(1, set_of({1, 2}));
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = node.take();
    EXPECT_TRUE(ready.write);
    ASSERT_FALSE(ready.messages.empty());
    EXPECT_EQ(ready.messages.back().entries.size(), 1U);
}

// Safety: a primary counts only responses from its own epoch and the current incarnation.
TEST(Primary, IgnoresResponsesFromOtherEpochOrIncarnation) {
    TestReplica node(1, set_of({1, 2}));
    auto other_epoch = node.appended(2, 1);
    other_epoch.epoch = Epoch(0);
    node.step(other_epoch);
    auto other_incarnation = node.appended(2, 1);
    other_incarnation.incarnation = Incarnation(7);
    node.step(other_incarnation);
    EXPECT_EQ(node.committed(), OpSeq(0));
    node.step(node.appended(2, 1));
    EXPECT_EQ(node.committed(), OpSeq(1));
}

// Safety: a primary never continues an epoch after a restart.
TEST(Primary, PromotionForAnotherStartIsIgnored) {
    Config options;
    options.start = ProcessStart(99);
    TestReplica node(1, set_of({1, 2}), {}, options);
    EXPECT_EQ(node.replica.role(), Role::kFollower);
}

TEST(Primary, StepsDownOnNewerEpoch) {
    TestReplica node(1, set_of({1, 2}));
    ASSERT_TRUE(node.propose(7, "x").ok());
    Message stale;
    stale.kind = MessageKind::kStale;
    stale.from = PeerId(2);
    stale.to = PeerId(1);
    stale.epoch = Epoch(2);
    node.step(stale);
    EXPECT_EQ(node.replica.role(), Role::kFollower);
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0].kind, WriteStatus::kUnknown);
    EXPECT_EQ(node.durable.epoch, Epoch(2));
}

TEST(Primary, CommitsOlderEntriesOnlyWithItsFirstEntry) {
    auto node = second_primary(set_of({1, 2}));
    node.step(node.appended(2, 3));
    EXPECT_EQ(node.committed(), OpSeq(0));
    node.step(node.appended(2, 4));
    EXPECT_EQ(node.committed(), OpSeq(4));
}

TEST(Primary, ConsistencyFactorCountsOnlyReplicasThatCanHoldEntry) {
    auto set = set_of({1}, {2});
    set.write_consistency_factor = 2;
    TestReplica node(1, set);
    EXPECT_EQ(node.committed(), OpSeq(1));  // Replica 2's log is not known to match yet.
    node.step(node.appended(2, 0));
    ASSERT_TRUE(node.propose(7, "x").ok());
    EXPECT_EQ(node.committed(), OpSeq(1));
    node.step(node.appended(2, 2));
    EXPECT_EQ(node.committed(), OpSeq(2));
}

TEST(Primary, SoleReplicaAppliesWithWrite) {
    TestReplica node(1, set_of({1}));
    ASSERT_TRUE(node.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.write);
    EXPECT_TRUE(ready.write->apply_with_write);
    node.replica.written();
    node.settle();
    EXPECT_EQ(node.applied(), OpSeq(2));
    EXPECT_EQ(node.responses.size(), 1U);
}

TEST(Primary, RejectsWritesBeyondLimits) {
    Config options;
    options.uncommitted_operations_max = 3;
    TestReplica node(1, set_of({1, 2}), {}, options);
    ASSERT_TRUE(node.propose(1, "x").ok());
    ASSERT_TRUE(node.propose(2, "x").ok());
    EXPECT_EQ(node.propose(3, "x").error().code, ErrorCode::kUnavailable);
    node.step(node.appended(2, 3));
    EXPECT_TRUE(node.propose(4, "x").ok());
}

TEST(Primary, WindowBoundsInflightMessages) {
    Config options;
    options.inflight_messages_max = 2;
    TestReplica node(1, set_of({1, 2}), {}, options);
    node.step(node.appended(2, 1));
    node.sent.clear();
    for (std::uint64_t ticket = 1; ticket <= 5; ++ticket)
        ASSERT_TRUE(node.propose(ticket, "x").ok());
    EXPECT_EQ(node.sent.size(), 2U);
    node.step(node.appended(2, 3));
    EXPECT_EQ(node.sent.back().entries.size(), 3U);
}

TEST(Primary, WritesTimeOutWithoutQuorum) {
    TestReplica node(1, set_of({1, 2}));
    node.replica.set_quorum_available(false);
    ASSERT_TRUE(node.propose(7, "x").ok());
    node.ticks(99);
    EXPECT_TRUE(node.responses.empty());
    node.ticks(1);
    ASSERT_EQ(node.responses.size(), 1U);
    EXPECT_EQ(node.responses[0].kind, WriteStatus::kNoMajority);
}

TEST(Primary, QueueProceedsAfterFailedOperation) {
    TestReplica node(1, set_of({1, 2}));
    node.replica.set_quorum_available(false);
    ASSERT_TRUE(node.propose(1, "x").ok());
    ASSERT_TRUE(node.propose(2, nullptr).ok()) << "depends on the state, so on x";
    node.ticks(60);
    ASSERT_TRUE(node.propose(3, "y").ok());
    const auto before = node.replica.core().log().last().seq;
    node.ticks(40);
    ASSERT_EQ(node.responses.size(), 2U);
    EXPECT_EQ(node.replica.core().log().last().seq, next(before));
}

TEST(OperationIds, RetryIsAppendedOnceAndAcknowledgedTwice) {
    TestReplica node(1, set_of({1, 2}));
    ASSERT_TRUE(node.propose(1, "x", {5, 1}).ok());
    ASSERT_TRUE(node.propose(2, "x", {5, 1}).ok());
    EXPECT_EQ(node.replica.core().log().last().seq, OpSeq(2));
    node.step(node.appended(2, 2));
    EXPECT_EQ(node.responses.size(), 2U);
    // The entry is applied and freed, so only the driver's table knows its id.
    Operation retry{3, {5, 1}, mutation("x"), true, OpSeq(2)};
    ASSERT_TRUE(node.replica.propose(retry).ok());
    node.settle();
    EXPECT_EQ(node.replica.core().log().last().seq, OpSeq(2));
    EXPECT_EQ(node.responses.size(), 3U);
}

TEST(OperationIds, DeduplicatesQueuedRetries) {
    TestReplica node(1, set_of({1, 2}));
    ASSERT_TRUE(node.propose(1, nullptr, {5, 1}).ok());
    ASSERT_TRUE(node.propose(2, nullptr, {5, 1}).ok());
    ASSERT_TRUE(node.propose(3, "z").ok());
    ASSERT_TRUE(node.replica.step(node.appended(2, 1)).ok());
    std::optional<std::uint64_t> resolve;
    while (node.replica.has_ready()) {
        const auto ready = node.take();
        if (ready.write) node.replica.written();
        if (ready.apply) node.replica.applied(ready.apply->last);
        if (ready.resolve) resolve = ready.resolve;
    }
    ASSERT_EQ(resolve, 1U);
    node.replica.resolved(1, mutation("y"));
    node.settle();
    EXPECT_EQ(node.replica.core().log().last().seq, OpSeq(3));
    node.step(node.appended(2, 3));
    EXPECT_EQ(node.responses.size(), 3U);
}

// Safety: a replica makes an epoch durable before it acts on a message from that epoch.
TEST(Follower, RespondsOnlyWhenEpochAndEntriesAreDurable) {
    TestReplica node(2, set_of({1, 2}));
    ASSERT_TRUE(node.replica.step(append(5, {}, {5}, 0)).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.write);
    EXPECT_EQ(ready.write->hard_state->epoch, Epoch(5));
    EXPECT_TRUE(ready.messages.empty());
    node.replica.written();
    node.settle();
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].match, OpSeq(1));
    // After a restart, it still rejects the older epoch.
    StartState state;
    state.hard_state = {Epoch(5), false};
    state.log_last = at(5, 1);
    state.history = {{Epoch(5), OpSeq(1)}};
    TestReplica restarted(2, set_of({1, 2}), state);
    restarted.step(append(4, {}, {4}, 0));
    ASSERT_EQ(restarted.sent.size(), 1U);
    EXPECT_EQ(restarted.sent[0].kind, MessageKind::kStale);
}

TEST(Follower, AcceptsOldEntriesFromNewPrimary) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(5, {}, {1, 1, 4}, 0));
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].match, OpSeq(3));
}

// Safety: a response acknowledges only up to the last entry of the append.
TEST(Follower, AcknowledgesNothingBeyondAppend) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1, 1}, 0));
    node.step(append(2, {}, {1}, 0, 3));
    EXPECT_EQ(node.sent.back().match, OpSeq(1));
}

// Safety: a follower applies up to the commit index or the end of the append, whichever is lower.
TEST(Follower, CommitsNothingBeyondAppend) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1, 1}, 0));
    node.step(append(2, {}, {1}, 3, 3));
    EXPECT_EQ(node.applied(), OpSeq(1));
}

TEST(Follower, TruncatesOnlyConflictingEntries) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1, 1}, 1));
    node.step(append(2, at(1, 1), {1}, 1, 3));
    EXPECT_EQ(node.replica.core().log().last(), at(1, 3));
    node.step(append(2, at(1, 2), {2}, 1, 3));
    EXPECT_EQ(node.replica.core().log().last(), at(2, 3));
    EXPECT_EQ(node.applied(), OpSeq(1));
}

TEST(Follower, ReportsHistoryIfPreviousEntryIsMissing) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1}, 0));
    node.step(append(2, at(2, 2), {2}, 0, 3));
    ASSERT_EQ(node.sent.back().kind, MessageKind::kMismatch);
    EXPECT_EQ(node.sent.back().history, (std::vector<EpochStart>{{Epoch(1), OpSeq(1)}}));
}

TEST(Follower, RejectsMalformedAppends) {
    TestReplica node(2, set_of({1, 2}));
    auto gap = append(1, {}, {1, 1}, 0);
    gap.entries[1].position.seq = OpSeq(5);
    EXPECT_EQ(node.replica.step(gap).error().code, ErrorCode::kBadInput);
    EXPECT_FALSE(node.replica.step(append(1, {}, {2}, 0)).ok());
    EXPECT_FALSE(node.replica.step(append(1, {}, {1}, 0, 2)).ok());
}

TEST(Follower, ReportsFullDiskAndRetries) {
    TestReplica node(2, set_of({1, 2}));
    ASSERT_TRUE(node.replica.step(append(1, {}, {1}, 0)).ok());
    ASSERT_TRUE(node.take().write);
    node.replica.on_write_failed();
    EXPECT_FALSE(node.take().write);
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].kind, MessageKind::kFailed);
    node.ticks(5);
    EXPECT_EQ(node.sent.back().kind, MessageKind::kAppended);
}

TEST(Primary, IgnoresResponseToEarlierTerm) {
    auto node = second_primary(set_of({1, 2}));
    auto response = node.appended(2, 4);
    response.epoch = Epoch(1);
    node.step(response);
    EXPECT_LT(node.committed(), OpSeq(4));
    node.step(node.appended(2, 4));
    EXPECT_EQ(node.committed(), OpSeq(4));
}

// Safety: admission requires all committed entries and the first entry of the primary's epoch.
TEST(Membership, AdmitsReplicaThatHasFirstEntryOfEpoch) {
    auto node = second_primary(set_of({1, 2}, {3}));
    node.step(node.appended(3, 3));
    EXPECT_TRUE(node.proposals.empty());
    node.step(node.appended(3, 4));
    ASSERT_EQ(node.proposals.size(), 1U);
    EXPECT_EQ(node.proposals[0].kind, ChangeKind::kAdmit);
}

TEST(Membership, ProposedAdmissionCountsUntilItIsAppliedOrVoid) {
    const auto set = set_of({1, 2}, {3});
    TestReplica node(1, set);
    node.step(node.appended(2, 1));
    node.step(node.appended(3, 1));
    ASSERT_EQ(node.proposals.size(), 1U);
    ASSERT_TRUE(node.propose(7, "x").ok());
    node.step(node.appended(2, 2));
    EXPECT_EQ(node.committed(), OpSeq(1));
    node.ticks(10);
    EXPECT_EQ(node.proposals.size(), 2U);
    EXPECT_EQ(node.proposals[0], node.proposals[1]);
    // Another change advances the version and voids the admission. A dead replica gets no new one.
    SetChange dead;
    dead.kind = ChangeKind::kSetState;
    dead.peer = PeerId(3);
    dead.state = ReplicaState::kDead;
    node.replica.on_replica_set_changed(changed(set, dead));
    node.settle();
    EXPECT_EQ(node.committed(), OpSeq(2));
}

TEST(Membership, UnresponsiveMemberCountsUntilItsRemovalIsApplied) {
    TestReplica node(1, set_of({1, 2, 3}));
    node.step(node.appended(2, 1));
    for (int i = 0; i < 10; ++i) {
        node.ticks(5);
        node.step(node.appended(2, 1));
    }
    ASSERT_FALSE(node.proposals.empty());
    EXPECT_EQ(node.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_EQ(node.proposals[0].peer, PeerId(3));
    EXPECT_EQ(node.committed(), OpSeq(0));
    node.replica.on_replica_set_changed(changed(node.replica.set(), node.proposals[0]));
    node.settle();
    EXPECT_EQ(node.committed(), OpSeq(1));
}

TEST(Membership, ErrorResponsesDoNotCountAsHeartbeats) {
    TestReplica node(1, set_of({1, 2}));
    auto failed = node.appended(2, 0);
    failed.kind = MessageKind::kFailed;
    for (int i = 0; i < 10; ++i) {
        node.ticks(5);
        node.step(failed);
    }
    ASSERT_FALSE(node.proposals.empty());
    EXPECT_EQ(node.proposals[0].kind, ChangeKind::kRemove);
}

// Safety: no entry that a removed replica lacks commits until that replica's lease has expired.
TEST(Membership, LeaseOfRemovedReplicaDelaysCommits) {
    const auto set = set_of({1, 2, 3});
    TestReplica node(1, set);
    node.step(node.appended(2, 1));
    node.step(node.appended(3, 1));
    SetChange remove;
    remove.kind = ChangeKind::kRemove;
    remove.peer = PeerId(3);
    remove.lease_ms = 450;
    const auto after = changed(set, remove);
    node.replica.on_replica_set_changed(after);
    ASSERT_TRUE(node.propose(7, "x").ok());
    node.step(node.appended(2, 2));
    node.ticks(5);
    EXPECT_EQ(node.committed(), OpSeq(1));
    node.ticks(1);
    EXPECT_EQ(node.committed(), OpSeq(2));
    // The wait starts again after a restart.
    SetChange promote;
    promote.kind = ChangeKind::kPromote;
    promote.peer = PeerId(1);
    promote.start = ProcessStart(99);
    StartState state;
    state.hard_state = {Epoch(1), false};
    state.log_last = at(1, 2);
    state.history = {{Epoch(1), OpSeq(1)}};
    Config options;
    options.start = ProcessStart(99);
    TestReplica restarted(1, changed(after, promote), state, options);
    ASSERT_EQ(restarted.replica.role(), Role::kPrimary);
    restarted.step(restarted.appended(2, 3));
    EXPECT_EQ(restarted.committed(), OpSeq(0));
    restarted.ticks(6);
    EXPECT_EQ(restarted.committed(), OpSeq(3));
}

TEST(Membership, LeaseReleaseEndsWait) {
    const auto set = set_of({1, 2, 3});
    SetChange remove;
    remove.kind = ChangeKind::kRemove;
    remove.peer = PeerId(3);
    remove.lease_ms = 450;
    const auto after = changed(set, remove);
    const auto releases = release_messages(set, after, PeerId(3));
    ASSERT_EQ(releases.size(), 2U);
    EXPECT_EQ(releases.front().to, PeerId(1));
    EXPECT_TRUE(release_messages(set, after, PeerId(2)).empty());
    EXPECT_TRUE(release_messages(after, after, PeerId(3)).empty());
    EXPECT_EQ(release_messages({}, after, PeerId(3)).size(), 2U) << "sent again after a restart";
    // The release may arrive before or after the removal is applied here.
    for (const bool early : {true, false}) {
        TestReplica node(1, set);
        node.step(node.appended(2, 1));
        node.step(node.appended(3, 1));
        if (early) node.step(releases.front());
        node.replica.on_replica_set_changed(after);
        ASSERT_TRUE(node.propose(7, "x").ok());
        node.step(node.appended(2, 2));
        EXPECT_EQ(node.committed(), OpSeq(early ? 2 : 1));
        node.step(releases.front());
        EXPECT_EQ(node.committed(), OpSeq(2));
        // A release for one incarnation does not apply to the next.
        SetChange back;
        back.kind = ChangeKind::kSetState;
        back.peer = PeerId(3);
        const auto readded = changed(after, back);
        back.kind = ChangeKind::kAdmit;
        node.replica.on_replica_set_changed(changed(changed(readded, back), remove));
        ASSERT_TRUE(node.propose(8, "y").ok());
        node.step(node.appended(2, 3));
        node.step(releases.front());
        EXPECT_EQ(node.committed(), OpSeq(2));
    }
}

TEST(Membership, NewPrimaryWaitsForTheLeaseOfTheReplacedOne) {
    auto set = set_of({1, 2, 3});
    TestReplica node(2, set);
    SetChange promote;
    promote.kind = ChangeKind::kPromote;
    promote.peer = PeerId(2);
    promote.start = ProcessStart(21);
    promote.removed = PeerId(1);
    promote.lease_ms = 300;
    node.replica.on_replica_set_changed(changed(set, promote));
    node.settle();
    ASSERT_EQ(node.replica.role(), Role::kPrimary);
    node.step(node.appended(3, 1));
    EXPECT_EQ(node.committed(), OpSeq(0));
    node.ticks(4);
    EXPECT_EQ(node.committed(), OpSeq(1));
}

// Safety: a fenced replica, in sync or not, responds to nothing until its removal commits.
TEST(Membership, FencedReplicaDoesNotRespondUntilItsRemovalIsApplied) {
    const auto set = set_of({1}, {2});
    StartState state;
    state.may_have_lost_entries = true;
    TestReplica node(2, set, state);
    EXPECT_TRUE(node.durable.fenced);
    node.step(append(1, {}, {1}, 0));
    EXPECT_TRUE(node.sent.empty());
    EXPECT_FALSE(node.replica.begin_read_barrier());
    ASSERT_EQ(node.proposals.size(), 1U);
    EXPECT_EQ(node.proposals[0].start, ProcessStart(21));
    node.replica.on_replica_set_changed(changed(set, node.proposals[0]));
    node.settle();
    EXPECT_FALSE(node.durable.fenced);
    node.step(append(1, {}, {1}, 0));
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].incarnation, Incarnation(2));
}

TEST(Membership, FencingSurvivesAnotherRestart) {
    StartState state;
    state.hard_state.fenced = true;
    TestReplica node(2, set_of({1, 2}), state);
    EXPECT_EQ(node.proposals.size(), 1U);
}

// Safety: a fenced replica does not become primary.
TEST(Membership, FencedReplicaDoesNotBecomePrimary) {
    StartState state;
    state.may_have_lost_entries = true;
    TestReplica node(1, set_of({1, 2}), state);
    EXPECT_EQ(node.replica.role(), Role::kFollower);
}

TEST(Membership, LeadershipTransferHoldsWritesUntilTargetCatchesUp) {
    TestReplica node(1, set_of({1, 2}));
    ASSERT_TRUE(node.propose(1, "x").ok());
    ASSERT_TRUE(node.replica.transfer_leadership(PeerId(2)).ok());
    ASSERT_TRUE(node.propose(2, "y").ok());
    EXPECT_EQ(node.replica.core().log().last().seq, OpSeq(2));
    node.step(node.appended(2, 2));
    ASSERT_EQ(node.proposals.size(), 1U);
    EXPECT_EQ(node.proposals[0].kind, ChangeKind::kPromote);
    EXPECT_EQ(node.proposals[0].start, ProcessStart(21));
    node.replica.on_replica_set_changed(changed(node.replica.set(), node.proposals[0]));
    node.settle();
    ASSERT_EQ(node.responses.size(), 2U);
    EXPECT_EQ(node.responses[1], (WriteResponse{2, WriteStatus::kRejected, OpSeq(0), PeerId(2)}));
}

TEST(Membership, LeadershipTransferPicksMostUpToDateResponsiveReplica) {
    TestReplica node(1, set_of({1, 2, 3, 4}));
    EXPECT_EQ(node.replica.transfer_leadership(kNoPeer).error().code, ErrorCode::kUnavailable);
    ASSERT_TRUE(node.propose(1, "x").ok());
    ASSERT_TRUE(node.propose(2, "y").ok());
    node.step(node.appended(4, 3));
    node.ticks(20);
    EXPECT_EQ(node.replica.transfer_leadership(kNoPeer).error().code, ErrorCode::kUnavailable)
        << "no replica responded recently";
    EXPECT_TRUE(node.proposals.empty());
    node.step(node.appended(2, 2));
    node.step(node.appended(3, 1));
    ASSERT_TRUE(node.replica.transfer_leadership(kNoPeer).ok());
    node.settle();
    for (const auto peer : {3U, 4U})
        node.step(node.appended(peer, 3));
    EXPECT_TRUE(node.proposals.empty()) << "replica 2 must catch up first";
    node.step(node.appended(2, 3));
    ASSERT_EQ(node.proposals.size(), 1U);
    EXPECT_EQ(node.proposals[0].peer, PeerId(2));
    // An aborted transfer is not proposed again.
    node.ticks(31);
    const auto proposal_count = node.proposals.size();
    for (int i = 0; i < 40; ++i) {
        for (const auto peer : {2U, 3U, 4U})
            node.step(node.appended(peer, 3));
        node.ticks(1);
    }
    EXPECT_EQ(node.proposals.size(), proposal_count);
}

TEST(Membership, ClosedReplicaStaysUntilItLacksAnEntry) {
    TestReplica node(1, set_of({1, 2}));
    node.step(node.appended(2, 1));
    auto closed = node.appended(2, 0);
    closed.kind = MessageKind::kClosed;
    for (int i = 0; i < 200; ++i) {
        node.ticks(1);
        node.step(closed);
    }
    EXPECT_TRUE(node.proposals.empty());
    ASSERT_TRUE(node.propose(1, "x").ok());
    node.step(closed);
    node.ticks(1);
    ASSERT_EQ(node.proposals.size(), 1U) << "writes do not wait for it";
    EXPECT_EQ(node.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_TRUE(node.responses.empty());
    node.replica.on_replica_set_changed(changed(node.replica.set(), node.proposals[0]));
    node.settle();
    EXPECT_EQ(node.responses.size(), 1U);
}

TEST(Membership, ListenerReceivesEntriesButNeverCounts) {
    auto set = set_of({1}, {2});
    set.write_consistency_factor = 2;
    set.find(PeerId(2))->state = ReplicaState::kListener;
    TestReplica node(1, set);
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(1, "x").ok());
    EXPECT_EQ(node.responses.size(), 1U) << "writes do not wait for it";
    EXPECT_EQ(node.sent.back().to, PeerId(2));
    node.step(node.appended(2, 2));
    node.ticks(20);
    EXPECT_TRUE(node.proposals.empty());
    // The log is retained for a listener only while it is responsive.
    ASSERT_TRUE(node.propose(2, "y").ok());
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(3));
    node.ticks(60);
    EXPECT_EQ(node.applied(), OpSeq(3));
    ASSERT_TRUE(node.propose(3, "z").ok());
    EXPECT_EQ(node.replica.retain_log_from(), OpSeq(4));
    EXPECT_TRUE(node.proposals.empty());
}

TEST(CatchUp, UsesSnapshotIfLogDoesNotReachBack) {
    const auto state = retained_from(10, 10);
    TestReplica primary(1, set_of({1}, {2}), state);
    auto mismatch = primary.appended(2, 0);
    mismatch.kind = MessageKind::kMismatch;
    mismatch.match = OpSeq(11);
    primary.step(mismatch);
    ASSERT_EQ(primary.transfers.size(), 1U);
    const auto position = primary.replica.pin(PeerId(2));
    ASSERT_TRUE(position);
    EXPECT_LE(primary.replica.retain_log_from(), OpSeq(position->at.seq.value + 1));

    TestReplica target(2, set_of({1}, {2}));
    ASSERT_TRUE(target.replica.begin_install(*position).ok());
    target.step(append(1, {}, {1}, 0));
    EXPECT_TRUE(target.sent.empty());
    target.replica.end_install(true);
    target.settle();
    EXPECT_EQ(target.applied(), position->at.seq);
    target.step(append(1, position->at, {1}, 0));
    EXPECT_EQ(target.sent.back().match, next(position->at.seq));
    // Installing the same snapshot again would undo the entries appended since.
    EXPECT_EQ(target.replica.begin_install(*position).error().code, ErrorCode::kPreconditionFailed);
}

TEST(CatchUp, UsesSnapshotForNewReplicaIfLogIsLong) {
    const auto state = retained_from(1, 20);
    for (const std::size_t entries_max : {20U, 21U}) {
        Config options;
        options.bootstrap_log_entries_max = entries_max;
        TestReplica primary(1, set_of({1}, {2}), state, options);
        auto mismatch = primary.appended(2, 0);
        mismatch.kind = MessageKind::kMismatch;
        mismatch.match = primary.sent.back().previous.seq;
        primary.step(mismatch);
        EXPECT_EQ(primary.transfers.size(), entries_max == 20 ? 1U : 0U)
            << "the term's first entry counts too";
    }
}

TEST(CatchUp, RetainsLogForReplicaCatchingUpFromDisk) {
    const auto state = retained_from(5, 20);
    TestReplica primary(1, set_of({1}, {2}), state);
    auto mismatch = primary.appended(2, 0);
    mismatch.kind = MessageKind::kMismatch;
    mismatch.match = primary.sent.back().previous.seq;
    mismatch.history = {{Epoch(1), OpSeq(1)}};
    mismatch.last = OpSeq(8);
    mismatch.applied = OpSeq(8);
    primary.step(mismatch);
    EXPECT_NE(primary.sent.back().fill_through, OpSeq(0));
    EXPECT_EQ(primary.replica.retain_log_from(), OpSeq(9)) << "sent but not acknowledged";
    EXPECT_TRUE(primary.replica.catching_up_replicas().empty());
    primary.step(primary.appended(2, 12));
    ASSERT_EQ(primary.replica.catching_up_replicas().size(), 1U);
    EXPECT_EQ(primary.replica.catching_up_replicas()[0].match, OpSeq(12));
    EXPECT_EQ(primary.replica.catching_up_replicas()[0].last, OpSeq(21));
    EXPECT_NE(primary.sent.back().fill_through, OpSeq(0));
    EXPECT_EQ(primary.replica.retain_log_from(), OpSeq(13));
    EXPECT_TRUE(primary.transfers.empty());
    primary.replica.on_log_compacted(primary.replica.retain_log_from());
    primary.step(primary.appended(2, 14));
    EXPECT_TRUE(primary.transfers.empty()) << "no needed entry was compacted";
}

TEST(CatchUp, RetainsLogUntilSnapshotArrivesOrIsAborted) {
    const auto state = retained_from(10, 10);
    auto set = set_of({1}, {2});
    TestReplica primary(1, set, state);
    const auto pinned = primary.replica.pin(PeerId(2));
    ASSERT_TRUE(pinned);
    const auto from = OpSeq(pinned->at.seq.value + 1);
    const auto write = [&](std::uint64_t ticket) {
        ASSERT_TRUE(primary.propose(ticket, "x").ok());
    };
    write(1);
    write(2);
    EXPECT_EQ(primary.replica.retain_log_from(), from);
    // Once the snapshot has arrived, the replica's match index retains the log, unless it is dead.
    primary.step(primary.appended(2, from.value));
    EXPECT_EQ(primary.replica.retain_log_from(), OpSeq(from.value + 1));
    set.find(PeerId(2))->state = ReplicaState::kDead;
    set.version.value += 1;
    primary.replica.on_replica_set_changed(set);
    primary.settle();
    write(3);
    EXPECT_EQ(primary.replica.retain_log_from(), primary.applied());
    // A second transfer is aborted midway.
    set.find(PeerId(2))->state = ReplicaState::kCatchingUp;
    set.version.value += 1;
    primary.replica.on_replica_set_changed(set);
    primary.settle();
    ASSERT_TRUE(primary.replica.pin(PeerId(2)));
    set.find(PeerId(2))->state = ReplicaState::kDead;
    set.version.value += 1;
    primary.replica.on_replica_set_changed(set);
    primary.settle();
    write(4);
    EXPECT_EQ(primary.replica.retain_log_from(), primary.applied());
}

TEST(CatchUp, RebuildsDivergedReplica) {
    // Epoch 2 was forced from a log that ended at 3, but this replica applied 5 entries of epoch 1.
    StartState state;
    state.log_last = at(1, 5);
    state.applied = OpSeq(5);
    state.history = {{Epoch(1), OpSeq(1)}};
    auto set = set_of({1}, {2});
    set.epoch = Epoch(2);
    TestReplica node(2, set, state);
    node.step(append(2, at(1, 3), {2}, 4));
    EXPECT_EQ(node.sent.back().kind, MessageKind::kMismatch);
    EXPECT_EQ(node.sent.back().applied, OpSeq(5));
    const SnapshotPosition position{
        Epoch(2), at(2, 4), {{Epoch(1), OpSeq(1)}, {Epoch(2), OpSeq(4)}}};
    EXPECT_FALSE(node.replica.begin_install(position).ok());
    auto rebuild_request = append(2, at(2, 4), {}, 4);
    rebuild_request.history = position.history;
    node.step(rebuild_request);
    ASSERT_TRUE(node.replica.begin_install(position).ok());
    node.replica.end_install(true);
    EXPECT_EQ(node.applied(), OpSeq(4));
}

TEST(Follower, IgnoresStaleRebuildRequest) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1, 1, 1, 1}, 5));
    // This was sent when the primary's log ended at 3 and this replica still needed a resync.
    auto old = append(1, at(1, 3), {}, 3);
    old.history = {{Epoch(1), OpSeq(1)}};
    node.step(old);
    SnapshotPosition state;
    state.primary_term = Epoch(1);
    state.at = at(1, 3);
    state.history = old.history;
    EXPECT_EQ(node.replica.begin_install(state).error().code, ErrorCode::kPreconditionFailed);
}

}  // namespace
}  // namespace qdrantd::replication
