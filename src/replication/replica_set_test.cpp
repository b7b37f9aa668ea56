// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/replica_set.hpp>

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

ReplicaSet three() {
    ReplicaSet set;
    set.primary = PeerId(1);
    set.primary_start = ProcessStart(11);
    for (std::uint64_t peer = 1; peer <= 3; ++peer) {
        ReplicaRecord copy;
        copy.peer = PeerId(peer);
        copy.in_sync = peer != 3;
        copy.state = peer != 3 ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(copy);
    }
    return set;
}

SetChange change(const ReplicaSet& set, ChangeKind kind, std::uint64_t peer) {
    SetChange made;
    made.kind = kind;
    made.epoch = set.epoch;
    made.version = set.version;
    made.peer = PeerId(peer);
    if (const auto* copy = set.find(PeerId(peer))) made.incarnation = copy->incarnation;
    made.start = kind == ChangeKind::kPromote || kind == ChangeKind::kForcePromote
                     ? ProcessStart(peer * 10 + 2)
                     : ProcessStart{};
    return made;
}

TEST(ReplicaSet, AdmissionMakesAMember) {
    auto set = three();
    ASSERT_TRUE(apply(set, change(set, ChangeKind::kAdmit, 3)));
    EXPECT_TRUE(set.in_sync(PeerId(3)));
    EXPECT_EQ(set.version, SetVersion(2));
    // Its index may still catch up.
    EXPECT_EQ(set.find(PeerId(3))->state, ReplicaState::kCatchingUp);
    auto active = change(set, ChangeKind::kSetState, 3);
    active.state = ReplicaState::kActive;
    ASSERT_TRUE(apply(set, active));
    EXPECT_EQ(set.find(PeerId(3))->state, ReplicaState::kActive);
    active.version = set.version;
    EXPECT_FALSE(apply(set, active));
}

TEST(ReplicaSet, ChangeForAnOlderVersionOrEpochIsVoid) {
    auto set = three();
    const auto admit = change(set, ChangeKind::kAdmit, 3);
    const auto remove = change(set, ChangeKind::kRemove, 2);
    auto promoted = set;
    ASSERT_TRUE(apply(promoted, change(set, ChangeKind::kPromote, 2)));
    promoted.version = set.version;  // so that the epoch alone tells them apart
    const auto after_promotion = promoted;
    EXPECT_FALSE(apply(promoted, admit));
    EXPECT_EQ(promoted, after_promotion);
    ASSERT_TRUE(apply(set, remove));
    const auto after_removal = set;
    EXPECT_FALSE(apply(set, admit));
    EXPECT_EQ(set, after_removal);
}

TEST(ReplicaSet, RemovalEndsTheIncarnationAndCarriesTheLease) {
    auto set = three();
    auto remove = change(set, ChangeKind::kRemove, 2);
    remove.lease_ms = 700;
    EXPECT_EQ(removed_by(set, remove), std::vector<PeerId>{PeerId(2)});
    ASSERT_TRUE(apply(set, remove));
    const auto* copy = set.find(PeerId(2));
    EXPECT_EQ(copy->incarnation, Incarnation(2));
    EXPECT_EQ(copy->lease_ms, 700U);
    EXPECT_EQ(copy->state, ReplicaState::kDead);
}

TEST(ReplicaSet, NeitherTheLastMemberNorTheReigningPrimaryIsRemoved) {
    auto set = three();
    EXPECT_FALSE(apply(set, change(set, ChangeKind::kRemove, 1)));
    ASSERT_TRUE(apply(set, change(set, ChangeKind::kRemove, 2)));
    auto fenced = change(set, ChangeKind::kRemove, 1);
    fenced.start = ProcessStart(13);
    EXPECT_FALSE(apply(set, fenced));
}

// † A candidate that loses its tail while its admission is on the way.
TEST(ReplicaSet, DoubtOfACopyOutsideVoidsItsAdmission) {
    auto set = three();
    const auto admit = change(set, ChangeKind::kAdmit, 3);
    auto fenced = change(set, ChangeKind::kRemove, 3);
    fenced.start = ProcessStart(33);
    ASSERT_TRUE(apply(set, fenced));
    EXPECT_EQ(set.find(PeerId(3))->incarnation, Incarnation(2));
    EXPECT_EQ(set.find(PeerId(3))->unfenced_start, ProcessStart(33));
    EXPECT_FALSE(apply(set, admit));
}

TEST(ReplicaSet, PromotionOfAMemberMayRemoveTheSilentPrimary) {
    auto set = three();
    auto promote = change(set, ChangeKind::kPromote, 2);
    promote.removed = PeerId(1);
    ASSERT_TRUE(apply(set, promote));
    EXPECT_EQ(set.epoch, Epoch(2));
    EXPECT_EQ(set.primary, PeerId(2));
    EXPECT_FALSE(set.in_sync(PeerId(1)));
    EXPECT_FALSE(apply(set, change(set, ChangeKind::kPromote, 3)));  // not a member
}

TEST(ReplicaSet, ForcedPromotionIsCountedAndEndsEveryOtherLife) {
    auto set = three();
    ASSERT_TRUE(apply(set, change(set, ChangeKind::kForcePromote, 3)));
    EXPECT_EQ(set.in_sync_count(), 1U);
    EXPECT_EQ(set.forced_promotions, 1U);
    EXPECT_EQ(set.find(PeerId(1))->incarnation, Incarnation(2));
    EXPECT_EQ(set.find(PeerId(1))->state, ReplicaState::kDead);
}

TEST(ReplicaSet, StateOfMembersIsNotSet) {
    auto set = three();
    auto dead = change(set, ChangeKind::kSetState, 2);
    dead.state = ReplicaState::kDead;
    EXPECT_FALSE(apply(set, dead));
    dead.peer = PeerId(3);
    ASSERT_TRUE(apply(set, dead));
    auto added = change(set, ChangeKind::kSetState, 9);
    added.state = ReplicaState::kCatchingUp;
    ASSERT_TRUE(apply(set, added));
    EXPECT_EQ(set.replicas.back().peer, PeerId(9));
}

}  // namespace
}  // namespace qdrantd::replication
