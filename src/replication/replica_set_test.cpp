// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/replica_set.hpp>

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

ReplicaSet three_replicas() {
    ReplicaSet set;
    set.primary = PeerId(1);
    set.primary_start = ProcessStart(11);
    for (std::uint64_t peer = 1; peer <= 3; ++peer) {
        ReplicaRecord record;
        record.peer = PeerId(peer);
        record.in_sync = peer != 3;
        record.state = peer != 3 ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(record);
    }
    return set;
}

SetChange change_for(const ReplicaSet& set, ChangeKind kind, std::uint64_t peer) {
    SetChange result;
    result.kind = kind;
    result.epoch = set.epoch;
    result.version = set.version;
    result.peer = PeerId(peer);
    if (const auto* record = set.find(PeerId(peer))) result.incarnation = record->incarnation;
    result.start = kind == ChangeKind::kPromote || kind == ChangeKind::kForcePromote
                       ? ProcessStart(peer * 10 + 2)
                       : ProcessStart{};
    return result;
}

TEST(ReplicaSet, AdmissionMakesAMember) {
    auto set = three_replicas();
    ASSERT_TRUE(apply(set, change_for(set, ChangeKind::kAdmit, 3)));
    EXPECT_TRUE(set.in_sync(PeerId(3)));
    EXPECT_EQ(set.version, SetVersion(2));
    // The replica's index may still be catching up.
    EXPECT_EQ(set.find(PeerId(3))->state, ReplicaState::kCatchingUp);
    auto active = change_for(set, ChangeKind::kSetState, 3);
    active.state = ReplicaState::kActive;
    ASSERT_TRUE(apply(set, active));
    EXPECT_EQ(set.find(PeerId(3))->state, ReplicaState::kActive);
    active.version = set.version;
    EXPECT_FALSE(apply(set, active));
}

TEST(ReplicaSet, ChangeForAnOlderVersionOrEpochIsVoid) {
    auto set = three_replicas();
    const auto admit = change_for(set, ChangeKind::kAdmit, 3);
    const auto remove = change_for(set, ChangeKind::kRemove, 2);
    auto promoted = set;
    ASSERT_TRUE(apply(promoted, change_for(set, ChangeKind::kPromote, 2)));
    promoted.version = set.version;  // Now only the epoch differs.
    const auto after_promotion = promoted;
    EXPECT_FALSE(apply(promoted, admit));
    EXPECT_EQ(promoted, after_promotion);
    ASSERT_TRUE(apply(set, remove));
    const auto after_removal = set;
    EXPECT_FALSE(apply(set, admit));
    EXPECT_EQ(set, after_removal);
}

TEST(ReplicaSet, RemovalEndsTheIncarnationAndCarriesTheLease) {
    auto set = three_replicas();
    auto remove = change_for(set, ChangeKind::kRemove, 2);
    remove.lease_ms = 700;
    EXPECT_EQ(removed_by(set, remove), std::vector<PeerId>{PeerId(2)});
    ASSERT_TRUE(apply(set, remove));
    const auto* record = set.find(PeerId(2));
    EXPECT_EQ(record->incarnation, Incarnation(2));
    EXPECT_EQ(record->lease_ms, 700U);
    EXPECT_EQ(record->state, ReplicaState::kDead);
}

TEST(ReplicaSet, NeverRemovesLastMemberOrActivePrimary) {
    auto set = three_replicas();
    EXPECT_FALSE(apply(set, change_for(set, ChangeKind::kRemove, 1)));
    ASSERT_TRUE(apply(set, change_for(set, ChangeKind::kRemove, 2)));
    auto fenced = change_for(set, ChangeKind::kRemove, 1);
    fenced.start = ProcessStart(13);
    EXPECT_FALSE(apply(set, fenced));
}

// Safety: a replica may lose entries while its admission is in flight.
TEST(ReplicaSet, FencingVoidsPendingAdmission) {
    auto set = three_replicas();
    const auto admit = change_for(set, ChangeKind::kAdmit, 3);
    auto fenced = change_for(set, ChangeKind::kRemove, 3);
    fenced.start = ProcessStart(33);
    ASSERT_TRUE(apply(set, fenced));
    EXPECT_EQ(set.find(PeerId(3))->incarnation, Incarnation(2));
    EXPECT_EQ(set.find(PeerId(3))->unfenced_start, ProcessStart(33));
    EXPECT_FALSE(apply(set, admit));
}

TEST(ReplicaSet, PromotionMayRemoveUnresponsivePrimary) {
    auto set = three_replicas();
    auto promote = change_for(set, ChangeKind::kPromote, 2);
    promote.removed = PeerId(1);
    ASSERT_TRUE(apply(set, promote));
    EXPECT_EQ(set.epoch, Epoch(2));
    EXPECT_EQ(set.primary, PeerId(2));
    EXPECT_FALSE(set.in_sync(PeerId(1)));
    EXPECT_FALSE(apply(set, change_for(set, ChangeKind::kPromote, 3)));  // Peer 3 is not in sync.
}

TEST(ReplicaSet, ForcedPromotionIsCountedAndEndsAllOtherIncarnations) {
    auto set = three_replicas();
    ASSERT_TRUE(apply(set, change_for(set, ChangeKind::kForcePromote, 3)));
    EXPECT_EQ(set.in_sync_count(), 1U);
    EXPECT_EQ(set.forced_promotions, 1U);
    EXPECT_EQ(set.find(PeerId(1))->incarnation, Incarnation(2));
    EXPECT_EQ(set.find(PeerId(1))->state, ReplicaState::kDead);
}

TEST(ReplicaSet, SetStateAppliesOnlyToOutOfSyncReplicas) {
    auto set = three_replicas();
    auto dead = change_for(set, ChangeKind::kSetState, 2);
    dead.state = ReplicaState::kDead;
    EXPECT_FALSE(apply(set, dead));
    dead.peer = PeerId(3);
    ASSERT_TRUE(apply(set, dead));
    auto added = change_for(set, ChangeKind::kSetState, 9);
    added.state = ReplicaState::kCatchingUp;
    ASSERT_TRUE(apply(set, added));
    EXPECT_EQ(set.replicas.back().peer, PeerId(9));
}

}  // namespace
}  // namespace qdrantd::replication
