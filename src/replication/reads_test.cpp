// SPDX-License-Identifier: Apache-2.0
// Reads of one copy on its own, and what is told and applied at once because of them.
#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

TEST(Reads, WaitUntilWhatWasLoggedOnArrivalIsApplied) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1, 1}, 1));
    const auto note = copy.replica.begin_read_barrier();
    ASSERT_TRUE(note);
    ASSERT_TRUE(copy.replica.await_read(4, *note).ok());
    copy.settle();
    EXPECT_TRUE(copy.reads.empty());
    copy.step(append(1, at(1, 2), {1}, 2));
    ASSERT_EQ(copy.reads.size(), 1U);
    EXPECT_TRUE(copy.reads[0].settled);
}

TEST(Reads, DoNotWaitForWhatTheDiskDoesNotHaveYet) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1}, 1));
    ASSERT_TRUE(copy.replica.step(append(1, at(1, 1), {1}, 1)).ok());
    ASSERT_TRUE(copy.take().write);
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    copy.replica.written();
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, DoNotWaitAtThePrimaryForWhatItHasNotConfirmed) {
    TestReplica copy(1, set_of({1, 2}));
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(1)) << "which confirms what was before it";
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(7, "x").ok());
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    copy.step(copy.appended(2, 2));
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, DoNotWaitAtThePrimaryForWhatItHasToldNobody) {
    TestReplica copy(1, set_of({1, 2}));
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(7, "x").ok());
    ASSERT_TRUE(copy.replica.step(copy.appended(2, 2)).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.apply);
    EXPECT_EQ(copy.committed(), OpSeq(2));
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    copy.replica.applied(ready.apply->last);
    copy.settle();
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, WaitAtThePrimaryForWhatItAnsweredBeforeItWasApplied) {
    TestReplica copy(1, set_of({1, 2}));
    copy.step(copy.appended(2, 1));
    Operation operation;
    operation.ticket = 7;
    operation.mutation = mutation("x");
    operation.wait = false;
    ASSERT_TRUE(copy.replica.propose(operation).ok());
    copy.settle();
    ASSERT_TRUE(copy.replica.step(copy.appended(2, 2)).ok());
    const auto ready = copy.take();
    ASSERT_TRUE(ready.apply);
    ASSERT_EQ(ready.responses.size(), 1U);
    EXPECT_EQ(copy.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, DoNotSoundLikeLifeWhereTheDiskFails) {
    TestReplica copy(2, set_of({1, 2}), {}, Config{});
    copy.step(append(1, {}, {1, 1}, 1));
    ASSERT_TRUE(copy.replica.step(append(1, at(1, 2), {1}, 1)).ok());
    ASSERT_TRUE(copy.take().write);
    copy.replica.on_write_failed();
    copy.settle();
    copy.sent.clear();
    ASSERT_TRUE(copy.replica.await_read(4, *copy.replica.begin_read_barrier()).ok());
    copy.settle();
    EXPECT_TRUE(copy.sent.empty());
}

TEST(Reads, AskForTheConfirmedMark) {
    TestReplica copy(2, set_of({1, 2}), {}, Config{});
    copy.step(append(1, {}, {1, 1}, 1));
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].last, OpSeq(0));
    for (const auto ticket : {4U, 5U}) {
        ASSERT_TRUE(copy.replica.await_read(ticket, *copy.replica.begin_read_barrier()).ok());
        copy.settle();
    }
    ASSERT_EQ(copy.sent.size(), 2U);
    EXPECT_EQ(copy.sent[1].match, OpSeq(2));
    EXPECT_EQ(copy.sent[1].last, OpSeq(2));
    copy.step(append(1, at(1, 2), {}, 2));
    EXPECT_EQ(copy.reads.size(), 2U);
}

TEST(Reads, HaveWhatTheyWaitForAppliedAtOnceInLaterTicksToo) {
    TestReplica copy(2, set_of({1, 2}), {}, Config{});
    copy.step(append(1, {}, {1, 1, 1, 1}, 1));
    ASSERT_TRUE(copy.replica.await_read(4, *copy.replica.begin_read_barrier()).ok());
    copy.ticks(1);
    copy.step(append(1, at(1, 4), {}, 3));
    EXPECT_TRUE(copy.reads.empty());
    copy.step(append(1, at(1, 4), {}, 4));
    EXPECT_EQ(copy.reads.size(), 1U);
}

TEST(Primary, TellsTheConfirmedMarkAtOnceToACopyThatIsRead) {
    TestReplica copy(1, set_of({1, 2}), {}, Config{});
    copy.step(copy.appended(2, 1));
    ASSERT_TRUE(copy.propose(7, "x").ok());
    copy.sent.clear();
    auto answer = copy.appended(2, 2);
    copy.step(answer);
    EXPECT_TRUE(copy.sent.empty());
    answer.last = OpSeq(2);
    copy.step(answer);
    ASSERT_EQ(copy.sent.size(), 1U);
    EXPECT_EQ(copy.sent[0].committed, OpSeq(2));
}

TEST(Follower, AppliesOnceATickWhatNobodyReads) {
    TestReplica copy(2, set_of({1, 2}), {}, Config{});
    copy.step(append(1, {}, {1}, 1));
    copy.step(append(1, at(1, 1), {1}, 2));
    copy.step(append(1, at(1, 2), {1}, 3));
    EXPECT_EQ(copy.applied(), OpSeq(1));
    copy.ticks(1);
    EXPECT_EQ(copy.applied(), OpSeq(3));
}

TEST(Reads, GoElsewhereWhenTheLogDoesNotSettle) {
    TestReplica copy(2, set_of({1, 2}));
    copy.step(append(1, {}, {1}, 0));
    ASSERT_TRUE(copy.replica.await_read(4, *copy.replica.begin_read_barrier()).ok());
    copy.ticks(3);
    ASSERT_EQ(copy.reads.size(), 1U);
    EXPECT_FALSE(copy.reads[0].settled);
}

TEST(Reads, NoneOutsideTheSet) {
    TestReplica copy(2, set_of({1}, {2}));
    EXPECT_FALSE(copy.replica.begin_read_barrier());
}

}  // namespace
}  // namespace qdrantd::replication
