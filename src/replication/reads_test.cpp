// SPDX-License-Identifier: Apache-2.0
// Tests read barriers on a single replica, and the commit updates and applies that they trigger.
#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

TEST(Reads, WaitUntilEntriesPresentOnArrivalAreApplied) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1, 1}, 1));
    const auto barrier = node.replica.begin_read_barrier();
    ASSERT_TRUE(barrier);
    ASSERT_TRUE(node.replica.await_read(4, *barrier).ok());
    node.settle();
    EXPECT_TRUE(node.reads.empty());
    node.step(append(1, at(1, 2), {1}, 2));
    ASSERT_EQ(node.reads.size(), 1U);
    EXPECT_TRUE(node.reads[0].caught_up);
}

TEST(Reads, DoNotWaitForUnsyncedEntries) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1}, 1));
    ASSERT_TRUE(node.replica.step(append(1, at(1, 1), {1}, 1)).ok());
    ASSERT_TRUE(node.take().write);
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    node.replica.written();
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, DoNotWaitOnPrimaryForUncommittedEntries) {
    TestReplica node(1, set_of({1, 2}));
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(1))
        << "the term's first entry commits all earlier ones";
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(7, "x").ok());
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    node.step(node.appended(2, 2));
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, DoNotWaitOnPrimaryForUnexposedEntries) {
    TestReplica node(1, set_of({1, 2}));
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(7, "x").ok());
    ASSERT_TRUE(node.replica.step(node.appended(2, 2)).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.apply);
    EXPECT_EQ(node.committed(), OpSeq(2));
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(1));
    node.replica.applied(ready.apply->last);
    node.settle();
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, WaitOnPrimaryForAcknowledgedUnappliedEntries) {
    TestReplica node(1, set_of({1, 2}));
    node.step(node.appended(2, 1));
    Operation operation;
    operation.ticket = 7;
    operation.mutation = mutation("x");
    operation.wait = false;
    ASSERT_TRUE(node.replica.propose(operation).ok());
    node.settle();
    ASSERT_TRUE(node.replica.step(node.appended(2, 2)).ok());
    const auto ready = node.take();
    ASSERT_TRUE(ready.apply);
    ASSERT_EQ(ready.responses.size(), 1U);
    EXPECT_EQ(node.replica.begin_read_barrier()->barrier_seq, OpSeq(2));
}

TEST(Reads, SendNoAcknowledgementWhileDiskFails) {
    TestReplica node(2, set_of({1, 2}), {}, Config{});
    node.step(append(1, {}, {1, 1}, 1));
    ASSERT_TRUE(node.replica.step(append(1, at(1, 2), {1}, 1)).ok());
    ASSERT_TRUE(node.take().write);
    node.replica.on_write_failed();
    node.settle();
    node.sent.clear();
    ASSERT_TRUE(node.replica.await_read(4, *node.replica.begin_read_barrier()).ok());
    node.settle();
    EXPECT_TRUE(node.sent.empty());
}

TEST(Reads, RequestCommitUpdates) {
    TestReplica node(2, set_of({1, 2}), {}, Config{});
    node.step(append(1, {}, {1, 1}, 1));
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].last, OpSeq(0));
    for (const auto ticket : {4U, 5U}) {
        ASSERT_TRUE(node.replica.await_read(ticket, *node.replica.begin_read_barrier()).ok());
        node.settle();
    }
    ASSERT_EQ(node.sent.size(), 2U);
    EXPECT_EQ(node.sent[1].match, OpSeq(2));
    EXPECT_EQ(node.sent[1].last, OpSeq(2));
    node.step(append(1, at(1, 2), {}, 2));
    EXPECT_EQ(node.reads.size(), 2U);
}

TEST(Reads, KeepApplyImmediateAcrossTicks) {
    TestReplica node(2, set_of({1, 2}), {}, Config{});
    node.step(append(1, {}, {1, 1, 1, 1}, 1));
    ASSERT_TRUE(node.replica.await_read(4, *node.replica.begin_read_barrier()).ok());
    node.ticks(1);
    node.step(append(1, at(1, 4), {}, 3));
    EXPECT_TRUE(node.reads.empty());
    node.step(append(1, at(1, 4), {}, 4));
    EXPECT_EQ(node.reads.size(), 1U);
}

TEST(Primary, SendsCommitUpdateImmediatelyToReplicaWithReads) {
    TestReplica node(1, set_of({1, 2}), {}, Config{});
    node.step(node.appended(2, 1));
    ASSERT_TRUE(node.propose(7, "x").ok());
    node.sent.clear();
    auto response = node.appended(2, 2);
    node.step(response);
    EXPECT_TRUE(node.sent.empty());
    response.last = OpSeq(2);
    node.step(response);
    ASSERT_EQ(node.sent.size(), 1U);
    EXPECT_EQ(node.sent[0].committed, OpSeq(2));
}

TEST(Follower, AppliesOncePerTickWithoutReads) {
    TestReplica node(2, set_of({1, 2}), {}, Config{});
    node.step(append(1, {}, {1}, 1));
    node.step(append(1, at(1, 1), {1}, 2));
    node.step(append(1, at(1, 2), {1}, 3));
    EXPECT_EQ(node.applied(), OpSeq(1));
    node.ticks(1);
    EXPECT_EQ(node.applied(), OpSeq(3));
}

TEST(Reads, FailWhenBarrierTimesOut) {
    TestReplica node(2, set_of({1, 2}));
    node.step(append(1, {}, {1}, 0));
    ASSERT_TRUE(node.replica.await_read(4, *node.replica.begin_read_barrier()).ok());
    node.ticks(3);
    ASSERT_EQ(node.reads.size(), 1U);
    EXPECT_FALSE(node.reads[0].caught_up);
}

TEST(Reads, AreUnavailableOnOutOfSyncReplica) {
    TestReplica node(2, set_of({1}, {2}));
    EXPECT_FALSE(node.replica.begin_read_barrier());
}

}  // namespace
}  // namespace qdrantd::replication
