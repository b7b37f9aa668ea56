// SPDX-License-Identifier: Apache-2.0
// One copy on its own: every sentence of the protocol without which a write is lost or copies
// differ (marked there with a dagger), and the limits. Whole cases are in tests/replication.
#include <qdrantd/replication/lease_release.hpp>

#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

/// The primary of the second epoch, which found three entries of the first.
TestReplica second_primary(ReplicaSet set) {
    StartState state;
    state.log_last = at(1, 3);
    state.history = {{Epoch(1), OpSeq(1)}};
    set.epoch = Epoch(2);
    return TestReplica(1, set, state);
}

/// All applied; what is before `first` was cut.
StartState kept_from(std::uint64_t first, std::uint64_t last) {
    StartState state;
    state.log_first = OpSeq(first);
    state.log_last = at(1, last);
    state.applied = OpSeq(last);
    state.history = {{Epoch(1), OpSeq(1)}};
    return state;
}

TEST(Primary, ConfirmsWhatEveryMemberLogged) {
    TestReplica copy(1, set_of({1, 2, 3}));
    ASSERT_EQ(copy.replica.role(), Role::kPrimary);
    ASSERT_TRUE(copy.propose(7, "x").ok());
    copy.step(copy.appended(2, 2));
    EXPECT_EQ(copy.committed(), OpSeq(0));
    copy.step(copy.appended(3, 2));
    EXPECT_EQ(copy.committed(), OpSeq(2));
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0], (WriteResponse{7, WriteStatus::kDone, OpSeq(2), kNoPeer}));
}

TEST(Primary, CountsItselfOnlyWhenDurable) {
    TestReplica copy(1, set_of({1, 2}));
    ASSERT_TRUE(copy.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.write);
    ASSERT_TRUE(copy.replica.step(copy.appended(2, 2)).ok());
    EXPECT_EQ(copy.committed(), OpSeq(1));
    copy.replica.written();
    EXPECT_EQ(copy.committed(), OpSeq(2));
}

TEST(Primary, SendsWhileItsOwnDiskWrites) {
    TestReplica copy(1, set_of({1, 2}));
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = copy.take();
    EXPECT_TRUE(ready.write);
    ASSERT_FALSE(ready.messages.empty());
    EXPECT_EQ(ready.messages.back().entries.size(), 1U);
}

// † A primary counts only answers of its own epoch and of the current incarnation.
TEST(Primary, IgnoresAnswersOfAnotherEpochOrLife) {
    TestReplica copy(1, set_of({1, 2}));
    auto other_epoch = copy.appended(2, 1);
    other_epoch.epoch = Epoch(0);
    copy.step(other_epoch);
    auto other_life = copy.appended(2, 1);
    other_life.incarnation = Incarnation(7);
    copy.step(other_life);
    EXPECT_EQ(copy.committed(), OpSeq(0));
    copy.step(copy.appended(2, 1));
    EXPECT_EQ(copy.committed(), OpSeq(1));
}

// † A primary never continues an epoch after a restart.
TEST(Primary, PromotionForAnotherStartIsIgnored) {
    Config options;
    options.start = ProcessStart(99);
    TestReplica copy(1, set_of({1, 2}), {}, options);
    EXPECT_EQ(copy.replica.role(), Role::kFollower);
}

TEST(Primary, ReignsNoLongerWhenItLearnsOfANewerEpoch) {
    TestReplica copy(1, set_of({1, 2}));
    ASSERT_TRUE(copy.propose(7, "x").ok());
    Message stale;
    stale.kind = MessageKind::kStale;
    stale.from = PeerId(2);
    stale.to = PeerId(1);
    stale.epoch = Epoch(2);
    copy.step(stale);
    EXPECT_EQ(copy.replica.role(), Role::kFollower);
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0].kind, WriteStatus::kUnknown);
    EXPECT_EQ(copy.durable.epoch, Epoch(2));
}

TEST(Primary, ConfirmsOlderEntriesOnlyWithItsOwnFirst) {
    auto copy = second_primary(set_of({1, 2}));
    copy.step(copy.appended(2, 3));
    EXPECT_EQ(copy.committed(), OpSeq(0));
    copy.step(copy.appended(2, 4));
    EXPECT_EQ(copy.committed(), OpSeq(4));
}

TEST(Primary, FactorIsAFloorOverCopiesThatCanHoldTheEntry) {
    auto set = set_of({1}, {2});
    set.write_consistency_factor = 2;
    TestReplica copy(1, set);
    EXPECT_EQ(copy.committed(), OpSeq(1));  // 2 is not known to follow the log yet
    copy.step(copy.appended(2, 0));
    ASSERT_TRUE(copy.propose(7, "x").ok());
    EXPECT_EQ(copy.committed(), OpSeq(1));
    copy.step(copy.appended(2, 2));
    EXPECT_EQ(copy.committed(), OpSeq(2));
}

TEST(Primary, OnlyCopyAppliesWithTheWrite) {
    TestReplica copy(1, set_of({1}));
    ASSERT_TRUE(copy.replica.propose({7, {}, mutation("x"), true, std::nullopt}).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.write);
    EXPECT_TRUE(ready.write->apply_with_write);
    copy.replica.written();
    copy.settle();
    EXPECT_EQ(copy.applied(), OpSeq(2));
    EXPECT_EQ(copy.responses.size(), 1U);
}

TEST(Primary, RefusesMoreThanItsLimits) {
    Config options;
    options.uncommitted_operations_max = 3;
    TestReplica copy(1, set_of({1, 2}), {}, options);
    ASSERT_TRUE(copy.propose(1, "x").ok());
    ASSERT_TRUE(copy.propose(2, "x").ok());
    EXPECT_EQ(copy.propose(3, "x").error().code, ErrorCode::kUnavailable);
    copy.step(copy.appended(2, 3));
    EXPECT_TRUE(copy.propose(4, "x").ok());
}

TEST(Primary, WindowBoundsWhatIsUnderWay) {
    Config options;
    options.inflight_messages_max = 2;
    TestReplica copy(1, set_of({1, 2}), {}, options);
    copy.step(copy.appended(2, 1));
    copy.sent.clear();
    for (std::uint64_t ticket = 1; ticket <= 5; ++ticket)
        ASSERT_TRUE(copy.propose(ticket, "x").ok());
    EXPECT_EQ(copy.sent.size(), 2U);
    copy.step(copy.appended(2, 3));
    EXPECT_EQ(copy.sent.back().entries.size(), 3U);
}

TEST(Primary, FailsWritesAfterAWhileWithoutAMajority) {
    TestReplica copy(1, set_of({1, 2}));
    copy.replica.set_quorum_available(false);
    ASSERT_TRUE(copy.propose(7, "x").ok());
    copy.ticks(99);
    EXPECT_TRUE(copy.responses.empty());
    copy.ticks(1);
    ASSERT_EQ(copy.responses.size(), 1U);
    EXPECT_EQ(copy.responses[0].kind, WriteStatus::kNoMajority);
}

TEST(Primary, WhatWaitsBehindAFailedOperationGoesOn) {
    TestReplica copy(1, set_of({1, 2}));
    copy.replica.set_quorum_available(false);
    ASSERT_TRUE(copy.propose(1, "x").ok());
    ASSERT_TRUE(copy.propose(2, nullptr).ok()) << "depends on the state, so on x";
    copy.ticks(60);
    ASSERT_TRUE(copy.propose(3, "y").ok());
    const auto before = copy.replica.core().log().last().seq;
    copy.ticks(40);
    ASSERT_EQ(copy.responses.size(), 2U);
    EXPECT_EQ(copy.replica.core().log().last().seq, next(before));
}

TEST(OperationIds, RetryIsWrittenOnceAndAnsweredTwice) {
    TestReplica copy(1, set_of({1, 2}));
    ASSERT_TRUE(copy.propose(1, "x", {5, 1}).ok());
    ASSERT_TRUE(copy.propose(2, "x", {5, 1}).ok());
    EXPECT_EQ(copy.replica.core().log().last().seq, OpSeq(2));
    copy.step(copy.appended(2, 2));
    EXPECT_EQ(copy.responses.size(), 2U);
    // Applied and out of memory: the driver's table knows it.
    Operation again{3, {5, 1}, mutation("x"), true, OpSeq(2)};
    ASSERT_TRUE(copy.replica.propose(again).ok());
    copy.settle();
    EXPECT_EQ(copy.replica.core().log().last().seq, OpSeq(2));
    EXPECT_EQ(copy.responses.size(), 3U);
}

TEST(OperationIds, RetriesThatWaitBehindADependentOneAreOne) {
    TestReplica copy(1, set_of({1, 2}));
    ASSERT_TRUE(copy.propose(1, nullptr, {5, 1}).ok());
    ASSERT_TRUE(copy.propose(2, nullptr, {5, 1}).ok());
    ASSERT_TRUE(copy.propose(3, "z").ok());
    ASSERT_TRUE(copy.replica.step(copy.appended(2, 1)).ok());
    std::optional<std::uint64_t> resolve;
    while (copy.replica.has_ready()) {
        const auto ready = copy.take();
        if (ready.write) copy.replica.written();
        if (ready.apply) copy.replica.applied(ready.apply->last);
        if (ready.resolve) resolve = ready.resolve;
    }
    ASSERT_EQ(resolve, 1U);
    copy.replica.resolved(1, mutation("y"));
    copy.settle();
    EXPECT_EQ(copy.replica.core().log().last().seq, OpSeq(3));
    copy.step(copy.appended(2, 3));
    EXPECT_EQ(copy.responses.size(), 3U);
}

// † The epoch a copy knows is durable before it acts on a message of it.
TEST(Follower, AnswersOnlyWhenEpochAndEntriesAreDurable) {
    TestReplica copy(2, set_of({1, 2}));
    ASSERT_TRUE(copy.replica.step(append(5, {}, {5}, 0)).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.write);
    EXPECT_EQ(ready.write->hard_state->epoch, Epoch(5));
    EXPECT_TRUE(ready.messages.empty());
    copy.replica.written();
    copy.settle();
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].match, OpSeq(1));
    // And after a restart it still refuses the older one.
    StartState state;
    state.hard_state = {Epoch(5), false};
    state.log_last = at(5, 1);
    state.history = {{Epoch(5), OpSeq(1)}};
    TestReplica again(2, set_of({1, 2}), state);
    again.step(append(4, {}, {4}, 0));
    ASSERT_EQ(again.sent.size(), 1U);
    EXPECT_EQ(again.sent[0].kind, MessageKind::kStale);
}

TEST(Follower, TakesOldEntriesOfANewPrimary) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(5, {}, {1, 1, 4}, 0));
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].match, OpSeq(3));
}

// † An answer names the last sequence of the message.
TEST(Follower, AnswerNamesNothingBehindTheMessage) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1, 1}, 0));
    copy.step(append(2, {}, {1}, 0, 3));
    EXPECT_EQ(copy.sent.back().match, OpSeq(1));
}

// † Replicas apply up to min(confirmed, last sequence of the message that carried it).
TEST(Follower, ConfirmedMarkCoversOnlyTheMessage) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1, 1}, 0));
    copy.step(append(2, {}, {1}, 3, 3));
    EXPECT_EQ(copy.applied(), OpSeq(1));
}

TEST(Follower, CutsWhatConflictsAndOnlyThat) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1, 1}, 1));
    copy.step(append(2, at(1, 1), {1}, 1, 3));
    EXPECT_EQ(copy.replica.core().log().last(), at(1, 3));
    copy.step(append(2, at(1, 2), {2}, 1, 3));
    EXPECT_EQ(copy.replica.core().log().last(), at(2, 3));
    EXPECT_EQ(copy.applied(), OpSeq(1));
}

TEST(Follower, TellsItsHistoryWhereThePreviousEntryIsMissing) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1}, 0));
    copy.step(append(2, at(2, 2), {2}, 0, 3));
    ASSERT_EQ(copy.sent.back().kind, MessageKind::kMismatch);
    EXPECT_EQ(copy.sent.back().history, (std::vector<EpochStart>{{Epoch(1), OpSeq(1)}}));
}

TEST(Follower, MalformedAppendsAreRefused) {
    TestReplica copy(2, set_of({1, 2}));
    auto gap = append(1, {}, {1, 1}, 0);
    gap.entries[1].position.seq = OpSeq(5);
    EXPECT_EQ(copy.replica.step(gap).error().code, ErrorCode::kBadInput);
    EXPECT_FALSE(copy.replica.step(append(1, {}, {2}, 0)).ok());
    EXPECT_FALSE(copy.replica.step(append(1, {}, {1}, 0, 2)).ok());
}

TEST(Follower, FullDiskIsToldAndTriedAgain) {
    TestReplica copy(2, set_of({1, 2}));
    ASSERT_TRUE(copy.replica.step(append(1, {}, {1}, 0)).ok());
    ASSERT_TRUE(copy.take().write);
    copy.replica.on_write_failed();
    EXPECT_FALSE(copy.take().write);
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].kind, MessageKind::kFailed);
    copy.ticks(5);
    EXPECT_EQ(copy.sent.back().kind, MessageKind::kAppended);
}

TEST(Primary, CountsNoAnswerToAnEarlierReign) {
    auto copy = second_primary(set_of({1, 2}));
    auto answer = copy.appended(2, 4);
    answer.epoch = Epoch(1);
    copy.step(answer);
    EXPECT_LT(copy.committed(), OpSeq(4));
    copy.step(copy.appended(2, 4));
    EXPECT_EQ(copy.committed(), OpSeq(4));
}

// † Admission: the confirmed mark and the primary's first entry of this epoch.
TEST(Membership, AdmitsWhatReachedTheFirstEntryOfTheEpoch) {
    auto copy = second_primary(set_of({1, 2}, {3}));
    copy.step(copy.appended(3, 3));
    EXPECT_TRUE(copy.proposals.empty());
    copy.step(copy.appended(3, 4));
    ASSERT_EQ(copy.proposals.size(), 1U);
    EXPECT_EQ(copy.proposals[0].kind, ChangeKind::kAdmit);
}

TEST(Membership, ProposedAdmissionCountsUntilItIsAppliedOrVoid) {
    const auto set = set_of({1, 2}, {3});
    TestReplica copy(1, set);
    copy.step(copy.appended(2, 1));
    copy.step(copy.appended(3, 1));
    ASSERT_EQ(copy.proposals.size(), 1U);
    ASSERT_TRUE(copy.propose(7, "x").ok());
    copy.step(copy.appended(2, 2));
    EXPECT_EQ(copy.committed(), OpSeq(1));
    copy.ticks(10);
    EXPECT_EQ(copy.proposals.size(), 2U);
    EXPECT_EQ(copy.proposals[0], copy.proposals[1]);
    // Another change moves the version: the admission is void, and a new one is not made in
    // silence.
    SetChange dead;
    dead.kind = ChangeKind::kSetState;
    dead.peer = PeerId(3);
    dead.state = ReplicaState::kDead;
    copy.replica.on_replica_set_changed(changed(set, dead));
    copy.settle();
    EXPECT_EQ(copy.committed(), OpSeq(2));
}

TEST(Membership, SilentMemberIsRemovedAndCountsUntilThatIsApplied) {
    TestReplica copy(1, set_of({1, 2, 3}));
    copy.step(copy.appended(2, 1));
    for (int i = 0; i < 10; ++i) {
        copy.ticks(5);
        copy.step(copy.appended(2, 1));
    }
    ASSERT_FALSE(copy.proposals.empty());
    EXPECT_EQ(copy.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_EQ(copy.proposals[0].peer, PeerId(3));
    EXPECT_EQ(copy.committed(), OpSeq(0));
    copy.replica.on_replica_set_changed(changed(copy.replica.set(), copy.proposals[0]));
    copy.settle();
    EXPECT_EQ(copy.committed(), OpSeq(1));
}

TEST(Membership, ErrorsAreNoSignOfLife) {
    TestReplica copy(1, set_of({1, 2}));
    auto failed = copy.appended(2, 0);
    failed.kind = MessageKind::kFailed;
    for (int i = 0; i < 10; ++i) {
        copy.ticks(5);
        copy.step(failed);
    }
    ASSERT_FALSE(copy.proposals.empty());
    EXPECT_EQ(copy.proposals[0].kind, ChangeKind::kRemove);
}

// † Nothing is confirmed that the removed replica has not logged until its lease has run out.
TEST(Membership, LeaseOfARemovedReplicaHoldsConfirmationBack) {
    const auto set = set_of({1, 2, 3});
    TestReplica copy(1, set);
    copy.step(copy.appended(2, 1));
    copy.step(copy.appended(3, 1));
    SetChange remove;
    remove.kind = ChangeKind::kRemove;
    remove.peer = PeerId(3);
    remove.lease_ms = 450;
    const auto after = changed(set, remove);
    copy.replica.on_replica_set_changed(after);
    ASSERT_TRUE(copy.propose(7, "x").ok());
    copy.step(copy.appended(2, 2));
    copy.ticks(5);
    EXPECT_EQ(copy.committed(), OpSeq(1));
    copy.ticks(1);
    EXPECT_EQ(copy.committed(), OpSeq(2));
    // Afresh after a restart.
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
    TestReplica again(1, changed(after, promote), state, options);
    ASSERT_EQ(again.replica.role(), Role::kPrimary);
    again.step(again.appended(2, 3));
    EXPECT_EQ(again.committed(), OpSeq(0));
    again.ticks(6);
    EXPECT_EQ(again.committed(), OpSeq(3));
}

TEST(Membership, WhoHasAppliedItsRemovalIsNotWaitedFor) {
    const auto set = set_of({1, 2, 3});
    SetChange remove;
    remove.kind = ChangeKind::kRemove;
    remove.peer = PeerId(3);
    remove.lease_ms = 450;
    const auto after = changed(set, remove);
    const auto told = release_messages(set, after, PeerId(3));
    ASSERT_EQ(told.size(), 2U);
    EXPECT_EQ(told.front().to, PeerId(1));
    EXPECT_TRUE(release_messages(set, after, PeerId(2)).empty());
    EXPECT_TRUE(release_messages(after, after, PeerId(3)).empty());
    EXPECT_EQ(release_messages({}, after, PeerId(3)).size(), 2U) << "afresh after a restart";
    // Before the removal is applied here, and after.
    for (const bool early : {true, false}) {
        TestReplica copy(1, set);
        copy.step(copy.appended(2, 1));
        copy.step(copy.appended(3, 1));
        if (early) copy.step(told.front());
        copy.replica.on_replica_set_changed(after);
        ASSERT_TRUE(copy.propose(7, "x").ok());
        copy.step(copy.appended(2, 2));
        EXPECT_EQ(copy.committed(), OpSeq(early ? 2 : 1));
        copy.step(told.front());
        EXPECT_EQ(copy.committed(), OpSeq(2));
        // What it told of this life says nothing of the next.
        SetChange back;
        back.kind = ChangeKind::kSetState;
        back.peer = PeerId(3);
        const auto again = changed(after, back);
        back.kind = ChangeKind::kAdmit;
        copy.replica.on_replica_set_changed(changed(changed(again, back), remove));
        ASSERT_TRUE(copy.propose(8, "y").ok());
        copy.step(copy.appended(2, 3));
        copy.step(told.front());
        EXPECT_EQ(copy.committed(), OpSeq(2));
    }
}

TEST(Membership, NewPrimaryWaitsForTheLeaseOfTheReplacedOne) {
    auto set = set_of({1, 2, 3});
    TestReplica copy(2, set);
    SetChange promote;
    promote.kind = ChangeKind::kPromote;
    promote.peer = PeerId(2);
    promote.start = ProcessStart(21);
    promote.removed = PeerId(1);
    promote.lease_ms = 300;
    copy.replica.on_replica_set_changed(changed(set, promote));
    copy.settle();
    ASSERT_EQ(copy.replica.role(), Role::kPrimary);
    copy.step(copy.appended(3, 1));
    EXPECT_EQ(copy.committed(), OpSeq(0));
    copy.ticks(4);
    EXPECT_EQ(copy.committed(), OpSeq(1));
}

// † A doubting copy has its removal committed before it answers anything, member or not.
TEST(Membership, DoubtingCopyIsSilentUntilItsRemovalIsApplied) {
    const auto set = set_of({1}, {2});
    StartState state;
    state.may_have_lost_entries = true;
    TestReplica copy(2, set, state);
    EXPECT_TRUE(copy.durable.fenced);
    copy.step(append(1, {}, {1}, 0));
    EXPECT_TRUE(copy.sent.empty());
    EXPECT_FALSE(copy.replica.begin_read_barrier());
    ASSERT_EQ(copy.proposals.size(), 1U);
    EXPECT_EQ(copy.proposals[0].start, ProcessStart(21));
    copy.replica.on_replica_set_changed(changed(set, copy.proposals[0]));
    copy.settle();
    EXPECT_FALSE(copy.durable.fenced);
    copy.step(append(1, {}, {1}, 0));
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].incarnation, Incarnation(2));
}

TEST(Membership, DoubtSurvivesAnotherRestart) {
    StartState state;
    state.hard_state.fenced = true;
    TestReplica copy(2, set_of({1, 2}), state);
    EXPECT_EQ(copy.proposals.size(), 1U);
}

// † While in doubt it does not reign.
TEST(Membership, DoubtingCopyDoesNotReign) {
    StartState state;
    state.may_have_lost_entries = true;
    TestReplica copy(1, set_of({1, 2}), state);
    EXPECT_EQ(copy.replica.role(), Role::kFollower);
}

TEST(Membership, HandingOverBringsTheTargetLevelAndHoldsWrites) {
    TestReplica copy(1, set_of({1, 2}));
    ASSERT_TRUE(copy.propose(1, "x").ok());
    ASSERT_TRUE(copy.replica.transfer_leadership(PeerId(2)).ok());
    ASSERT_TRUE(copy.propose(2, "y").ok());
    EXPECT_EQ(copy.replica.core().log().last().seq, OpSeq(2));
    copy.step(copy.appended(2, 2));
    ASSERT_EQ(copy.proposals.size(), 1U);
    EXPECT_EQ(copy.proposals[0].kind, ChangeKind::kPromote);
    EXPECT_EQ(copy.proposals[0].start, ProcessStart(21));
    copy.replica.on_replica_set_changed(changed(copy.replica.set(), copy.proposals[0]));
    copy.settle();
    ASSERT_EQ(copy.responses.size(), 2U);
    EXPECT_EQ(copy.responses[1], (WriteResponse{2, WriteStatus::kRejected, OpSeq(0), PeerId(2)}));
}

TEST(Membership, HandingOverToWhoAnswersAndLacksLeast) {
    TestReplica copy(1, set_of({1, 2, 3, 4}));
    EXPECT_EQ(copy.replica.transfer_leadership(kNoPeer).error().code, ErrorCode::kUnavailable);
    ASSERT_TRUE(copy.propose(1, "x").ok());
    ASSERT_TRUE(copy.propose(2, "y").ok());
    copy.step(copy.appended(4, 3));
    copy.ticks(20);
    EXPECT_EQ(copy.replica.transfer_leadership(kNoPeer).error().code, ErrorCode::kUnavailable)
        << "none was heard of late";
    EXPECT_TRUE(copy.proposals.empty());
    copy.step(copy.appended(2, 2));
    copy.step(copy.appended(3, 1));
    ASSERT_TRUE(copy.replica.transfer_leadership(kNoPeer).ok());
    copy.settle();
    for (const auto peer : {3U, 4U})
        copy.step(copy.appended(peer, 3));
    EXPECT_TRUE(copy.proposals.empty()) << "2 is to be level";
    copy.step(copy.appended(2, 3));
    ASSERT_EQ(copy.proposals.size(), 1U);
    EXPECT_EQ(copy.proposals[0].peer, PeerId(2));
    // Given up, it is not asked for again.
    copy.ticks(31);
    const auto asked = copy.proposals.size();
    for (int i = 0; i < 40; ++i) {
        for (const auto peer : {2U, 3U, 4U})
            copy.step(copy.appended(peer, 3));
        copy.ticks(1);
    }
    EXPECT_EQ(copy.proposals.size(), asked);
}

TEST(Membership, AClosedCopyStaysUntilItLacksSomething) {
    TestReplica copy(1, set_of({1, 2}));
    copy.step(copy.appended(2, 1));
    auto closed = copy.appended(2, 0);
    closed.kind = MessageKind::kClosed;
    for (int i = 0; i < 200; ++i) {
        copy.ticks(1);
        copy.step(closed);
    }
    EXPECT_TRUE(copy.proposals.empty());
    ASSERT_TRUE(copy.propose(1, "x").ok());
    copy.step(closed);
    copy.ticks(1);
    ASSERT_EQ(copy.proposals.size(), 1U) << "nobody waits for it";
    EXPECT_EQ(copy.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_TRUE(copy.responses.empty());
    copy.replica.on_replica_set_changed(changed(copy.replica.set(), copy.proposals[0]));
    copy.settle();
    EXPECT_EQ(copy.responses.size(), 1U);
}

TEST(Membership, AListenerIsFedAndNeverCounts) {
    auto set = set_of({1}, {2});
    set.write_consistency_factor = 2;
    set.find(PeerId(2))->state = ReplicaState::kListener;
    TestReplica copy(1, set);
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(1, "x").ok());
    EXPECT_EQ(copy.responses.size(), 1U) << "nobody waits for it";
    EXPECT_EQ(copy.sent.back().to, PeerId(2));
    copy.step(copy.appended(2, 2));
    copy.ticks(20);
    EXPECT_TRUE(copy.proposals.empty());
    // The log is kept for it, but not while it is silent.
    ASSERT_TRUE(copy.propose(2, "y").ok());
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(3));
    copy.ticks(60);
    EXPECT_EQ(copy.applied(), OpSeq(3));
    ASSERT_TRUE(copy.propose(3, "z").ok());
    EXPECT_EQ(copy.replica.retain_log_from(), OpSeq(4));
    EXPECT_TRUE(copy.proposals.empty());
}

TEST(CatchUp, WholeStateWhereTheLogDoesNotReach) {
    const auto state = kept_from(10, 10);
    TestReplica primary(1, set_of({1}, {2}), state);
    auto mismatch = primary.appended(2, 0);
    mismatch.kind = MessageKind::kMismatch;
    mismatch.match = OpSeq(11);
    primary.step(mismatch);
    ASSERT_EQ(primary.transfers.size(), 1U);
    const auto mark = primary.replica.pin(PeerId(2));
    ASSERT_TRUE(mark);
    EXPECT_LE(primary.replica.retain_log_from(), OpSeq(mark->at.seq.value + 1));

    TestReplica target(2, set_of({1}, {2}));
    ASSERT_TRUE(target.replica.begin_install(*mark).ok());
    target.step(append(1, {}, {1}, 0));
    EXPECT_TRUE(target.sent.empty());
    target.replica.end_install(true);
    target.settle();
    EXPECT_EQ(target.applied(), mark->at.seq);
    target.step(append(1, mark->at, {1}, 0));
    EXPECT_EQ(target.sent.back().match, next(mark->at.seq));
    // The same state again would undo what was logged since.
    EXPECT_EQ(target.replica.begin_install(*mark).error().code, ErrorCode::kPreconditionFailed);
}

TEST(CatchUp, WholeStateForANewCopyOfALongLog) {
    const auto state = kept_from(1, 20);
    for (const std::size_t most : {20U, 21U}) {
        Config options;
        options.bootstrap_log_entries_max = most;
        TestReplica primary(1, set_of({1}, {2}), state, options);
        auto mismatch = primary.appended(2, 0);
        mismatch.kind = MessageKind::kMismatch;
        mismatch.match = primary.sent.back().previous.seq;
        primary.step(mismatch);
        EXPECT_EQ(primary.transfers.size(), most == 20 ? 1U : 0U)
            << "its reign began with an entry";
    }
}

TEST(CatchUp, TheLogIsKeptForACopyThatIsFedFromTheDisk) {
    const auto state = kept_from(5, 20);
    TestReplica primary(1, set_of({1}, {2}), state);
    auto mismatch = primary.appended(2, 0);
    mismatch.kind = MessageKind::kMismatch;
    mismatch.match = primary.sent.back().previous.seq;
    mismatch.history = {{Epoch(1), OpSeq(1)}};
    mismatch.last = OpSeq(8);
    mismatch.applied = OpSeq(8);
    primary.step(mismatch);
    EXPECT_NE(primary.sent.back().fill_through, OpSeq(0));
    EXPECT_EQ(primary.replica.retain_log_from(), OpSeq(9)) << "asked for, not there yet";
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
    EXPECT_TRUE(primary.transfers.empty()) << "nothing it needs is gone";
}

TEST(CatchUp, TheLogIsKeptForAWholeStateUntilItArrivedOrWasGivenUp) {
    const auto state = kept_from(10, 10);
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
    // It arrived: what the copy answers keeps the log, and does not while it is dead.
    primary.step(primary.appended(2, from.value));
    EXPECT_EQ(primary.replica.retain_log_from(), OpSeq(from.value + 1));
    set.find(PeerId(2))->state = ReplicaState::kDead;
    set.version.value += 1;
    primary.replica.on_replica_set_changed(set);
    primary.settle();
    write(3);
    EXPECT_EQ(primary.replica.retain_log_from(), primary.applied());
    // Another one is given up in the middle.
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

TEST(CatchUp, CopyOfAnotherLineIsRebuilt) {
    // Epoch 2 was forced from a log that ended at 3; this copy had applied 5 entries of epoch 1.
    StartState state;
    state.log_last = at(1, 5);
    state.applied = OpSeq(5);
    state.history = {{Epoch(1), OpSeq(1)}};
    auto set = set_of({1}, {2});
    set.epoch = Epoch(2);
    TestReplica copy(2, set, state);
    copy.step(append(2, at(1, 3), {2}, 4));
    EXPECT_EQ(copy.sent.back().kind, MessageKind::kMismatch);
    EXPECT_EQ(copy.sent.back().applied, OpSeq(5));
    const SnapshotPosition mark{Epoch(2), at(2, 4), {{Epoch(1), OpSeq(1)}, {Epoch(2), OpSeq(4)}}};
    EXPECT_FALSE(copy.replica.begin_install(mark).ok());
    auto told = append(2, at(2, 4), {}, 4);
    told.history = mark.history;
    copy.step(told);
    ASSERT_TRUE(copy.replica.begin_install(mark).ok());
    copy.replica.end_install(true);
    EXPECT_EQ(copy.applied(), OpSeq(4));
}

TEST(Follower, AnOldWordThatItsLineWasGivenUpDoesNotTakeItBack) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1, 1, 1, 1}, 5));
    // Sent when the primary's log ended at 3, and this copy had yet to be filled.
    auto old = append(1, at(1, 3), {}, 3);
    old.history = {{Epoch(1), OpSeq(1)}};
    copy.step(old);
    SnapshotPosition state;
    state.primary_term = Epoch(1);
    state.at = at(1, 3);
    state.history = old.history;
    EXPECT_EQ(copy.replica.begin_install(state).error().code, ErrorCode::kPreconditionFailed);
}

}  // namespace
}  // namespace qdrantd::replication
