// SPDX-License-Identifier: Apache-2.0
// When a copy rests, and that nothing is missed by it.
#include "replication/testing/test_replica.hpp"

namespace qdrantd::replication {
namespace {

constexpr std::uint32_t kRest = 10;

/// A primary whose other copy has all, and answers signs of life.
struct Resting : TestReplica {
    Resting() : TestReplica(1, set_of({1, 2}), {}, Config{}) { answer_beats(1, 5); }
    /// Ticks one by one, each sign of life answered at once.
    void answer_beats(std::uint64_t match, std::uint32_t count) {
        step(appended(2, match));
        for (std::uint32_t i = 0; i < count; ++i) {
            sent.clear();
            ticks(1);
            if (!sent.empty()) step(appended(2, match));
        }
    }
    /// What the driver does after a rest.
    void ticks_at_once(std::uint32_t count) {
        sent.clear();
        for (std::uint32_t i = 0; i < count; ++i)
            replica.tick();
        settle();
    }
};

TEST(Rest, BeginsWhenTheOthersAnsweredWithTheLastMark) {
    TestReplica primary(1, set_of({1, 2}), {}, Config{});
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.step(primary.appended(2, 1));
    EXPECT_FALSE(primary.replica.is_quiescent()) << "the mark was not told";
    for (int i = 0; i < 2; ++i) {
        EXPECT_FALSE(primary.replica.is_quiescent());
        primary.ticks(2);
        primary.step(primary.appended(2, 1));
    }
    EXPECT_TRUE(primary.replica.is_quiescent());
}

TEST(Rest, HasOneSignOfLifeForAllItsTicks) {
    Resting primary;
    ASSERT_TRUE(primary.replica.is_quiescent());
    for (int i = 0; i < 20; ++i) {
        primary.ticks_at_once(kRest);
        ASSERT_EQ(primary.sent.size(), 1U);
        EXPECT_TRUE(primary.proposals.empty());
        primary.step(primary.appended(2, 1));
        EXPECT_TRUE(primary.replica.is_quiescent());
    }
}

TEST(Rest, EndsWithAWriteAndBeginsAgainBehindIt) {
    Resting primary;
    ASSERT_TRUE(primary.propose(7, "x").ok());
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.step(primary.appended(2, 2));
    ASSERT_EQ(primary.responses.size(), 1U);
    EXPECT_FALSE(primary.replica.is_quiescent()) << "the other copy does not know that it is confirmed";
    primary.answer_beats(2, 5);
    EXPECT_TRUE(primary.replica.is_quiescent());
}

TEST(Rest, EndsWhereASignOfLifeIsNotAnsweredSoTheCopyIsRemovedInTime) {
    Resting primary;
    primary.ticks_at_once(kRest);
    ASSERT_EQ(primary.sent.size(), 1U);
    EXPECT_FALSE(primary.replica.is_quiescent());
    primary.ticks(Config{}.unresponsive_ticks - kRest - 2);
    EXPECT_TRUE(primary.proposals.empty());
    primary.ticks(2);
    ASSERT_EQ(primary.proposals.size(), 1U);
    EXPECT_EQ(primary.proposals[0].kind, ChangeKind::kRemove);
    EXPECT_EQ(primary.proposals[0].peer, PeerId(2));
}

TEST(Rest, ACopyThatAnsweredTheLastSignOfLifeCanTakeOver) {
    Resting primary;
    primary.ticks_at_once(kRest);
    primary.step(primary.appended(2, 1));
    for (std::uint32_t i = 1; i < kRest; ++i)
        primary.replica.tick();
    ASSERT_TRUE(primary.replica.transfer_leadership(kNoPeer).ok());
    primary.settle();
    ASSERT_EQ(primary.proposals.size(), 1U);
    EXPECT_EQ(primary.proposals[0].kind, ChangeKind::kPromote);
    EXPECT_FALSE(primary.replica.is_quiescent());
}

TEST(Rest, AFollowerRestsOnceItHasAppliedAllItHas) {
    TestReplica follower(2, set_of({1, 2}), {}, Config{});
    EXPECT_TRUE(follower.replica.is_quiescent());
    follower.step(append(1, {}, {1, 1}, 1));
    EXPECT_FALSE(follower.replica.is_quiescent());
    follower.ticks(1);
    follower.step(append(1, at(1, 2), {}, 2));
    EXPECT_EQ(follower.applied(), OpSeq(2));
    EXPECT_TRUE(follower.replica.is_quiescent());
}

TEST(Rest, ACopyThatCatchesUpKeepsThePrimaryAwake) {
    TestReplica primary(1, set_of({1}, {2}), {}, Config{});
    primary.ticks(20);
    EXPECT_FALSE(primary.replica.is_quiescent());
}

}  // namespace
}  // namespace qdrantd::replication
