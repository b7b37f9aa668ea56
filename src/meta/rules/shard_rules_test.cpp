// SPDX-License-Identifier: Apache-2.0
// Tests the metadata of shard keys, transfers and dropped replicas.
#include <gtest/gtest.h>

#include <qdrantd/meta/state.hpp>

#include "meta/testing/test_peers.hpp"

namespace qdrantd::meta {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;
using replication::SetChange;

class ShardRulesTest : public ::testing::Test {
  protected:
    ShardRulesTest() {
        for (const auto peer : {kOne, kTwo, kThree})
            apply(PutPeer{peer, "http://peer/"});
        model::CollectionConfig config;
        config.params.vectors.single = true;
        config.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
        apply(CreateCollection{"auto", config, {{ShardId(0), {kOne, kTwo}}}, 77});
        config.params.custom_sharding = true;
        apply(CreateCollection{"custom", config, {}, 78});
    }
    Outcome apply(Change change) { return state_.apply({{}, std::move(change)}); }
    std::string rejection(Change change) {
        const auto before = state_;
        const auto outcome = apply(std::move(change));
        EXPECT_EQ(state_, before);
        EXPECT_TRUE(outcome.deltas.empty());
        return outcome.result.ok() ? "" : outcome.result.error().message;
    }
    Outcome key(const model::ShardKey& name, std::vector<PeerId> peers = {kOne}) {
        return apply(CreateShardKey{"custom", 78, name, {{ShardId(0), peers}}});
    }
    [[nodiscard]] const ShardPlacement& shard() const {
        return state_.collection("auto")->shards.front();
    }
    [[nodiscard]] std::vector<Transfer> listed() const {
        return state_.collection("auto")->transfers;
    }
    Outcome start(PeerId from, PeerId to, bool keep = true) {
        return apply(StartTransfer{"auto", 77, transfer(from, to, keep)});
    }
    static Transfer transfer(PeerId from, PeerId to, bool keep = true) {
        return {{ShardId(0), std::nullopt, from, to}, keep, TransferMethod::kSnapshot, ""};
    }
    bool change(ChangeKind kind, PeerId peer, ReplicaState state = ReplicaState::kCatchingUp) {
        SetChange set_change;
        set_change.kind = kind;
        set_change.epoch = shard().set.epoch;
        set_change.version = shard().set.version;
        set_change.peer = peer;
        set_change.state = state;
        if (const auto* replica = shard().set.find(peer))
            set_change.incarnation = replica->incarnation;
        return *apply(ChangeReplicas{{{"auto", 77, ShardId(0), set_change}}, 0}).result;
    }
    State state_;
};

TEST_F(ShardRulesTest, ShardIdsAreNeverReused) {
    EXPECT_EQ(key("a").deltas, (std::vector<Delta>{PlacementChanged{"custom"}}));
    EXPECT_TRUE(key(1U, {kTwo}).result.ok());
    EXPECT_TRUE(key("1", {kThree}).result.ok());
    const auto& shards = state_.collection("custom")->shards;
    ASSERT_EQ(shards.size(), 3U);
    EXPECT_EQ(shards[0].shard, ShardId(1));
    EXPECT_EQ(shards[1].key, model::ShardKey(std::uint64_t{1}));
    EXPECT_EQ(shards[2].shard, ShardId(3));
    EXPECT_EQ(shards[2].set.primary, kThree);
    EXPECT_TRUE(*apply(RemoveShardKey{"custom", 78, "1"}).result);
    key("b");
    EXPECT_EQ(state_.collection("custom")->shards.back().shard, ShardId(4));
}

TEST_F(ShardRulesTest, RejectsInvalidKeysWithQdrantMessages) {
    key("a");
    EXPECT_EQ(rejection(CreateShardKey{"custom", 78, "a", {{ShardId(0), {kOne}}}}),
              "Sharding key \"a\" already exists for collection custom");
    EXPECT_EQ(rejection(CreateShardKey{"auto", 77, "a", {{ShardId(0), {kOne}}}}),
              "Shard Key cannot be created with Auto sharding method");
    EXPECT_EQ(rejection(CreateShardKey{"custom", 78, "b", {{ShardId(0), {PeerId(9)}}}}),
              "Peer 9 does not exist");
    EXPECT_EQ(rejection(RemoveShardKey{"custom", 78, 7U}),
              "Sharding key 7 does not exist for collection custom");
    EXPECT_EQ(rejection(RemoveShardKey{"none", 78, 7U}), "Collection `none` doesn't exist!");
    EXPECT_FALSE(*apply(RemoveShardKey{"custom", 79, "a"}).result);
}

TEST_F(ShardRulesTest, AReplicationEndsWhenItsTargetIsActive) {
    EXPECT_TRUE(*start(kOne, kThree).result);
    EXPECT_EQ(listed(), std::vector{transfer(kOne, kThree)});
    EXPECT_EQ(shard().set.find(kThree)->state, ReplicaState::kCatchingUp);
    EXPECT_EQ(rejection(StartTransfer{"auto", 77, transfer(kTwo, kThree)}),
              "Shard 0 is already involved in transfer 1 -> 3");
    EXPECT_TRUE(change(ChangeKind::kAdmit, kThree));
    // The target is in sync now, but its index is still catching up.
    EXPECT_EQ(shard().set.in_sync_count(), 3U);
    EXPECT_EQ(listed().size(), 1U);
    EXPECT_EQ(rejection(StartTransfer{"auto", 77, transfer(kThree, kOne)}),
              "Shard 0 is not active on peer 3");
    EXPECT_TRUE(change(ChangeKind::kSetState, kThree, ReplicaState::kActive));
    EXPECT_TRUE(listed().empty());
    EXPECT_FALSE(change(ChangeKind::kSetState, kThree, ReplicaState::kActive));
}

TEST_F(ShardRulesTest, TransferCanBeAbortedUntilTargetIsActive) {
    for (const bool keep : {true, false}) {
        start(kOne, kThree, keep);
        EXPECT_TRUE(change(ChangeKind::kAdmit, kThree));
        const auto epoch = shard().set.epoch;
        EXPECT_TRUE(*apply(AbortTransfer{"auto", 77, transfer(kOne, kThree).key}).result);
        EXPECT_EQ(shard().set.in_sync_count(), 2U);
        EXPECT_EQ(shard().set.epoch, epoch);
        EXPECT_EQ(shard().set.find(kThree)->state,
                  keep ? ReplicaState::kDead : ReplicaState::kDropped);
        EXPECT_EQ(shard().set.find(kThree)->lease_ms, kLongestLeaseMs);
    }
}

TEST_F(ShardRulesTest, AMoveEndsWithoutItsSourceAndWithAnotherPrimary) {
    start(kOne, kThree, false);
    EXPECT_TRUE(change(ChangeKind::kAdmit, kThree));
    EXPECT_TRUE(shard().has(kOne));
    EXPECT_TRUE(change(ChangeKind::kSetState, kThree, ReplicaState::kActive));
    EXPECT_TRUE(listed().empty());
    EXPECT_FALSE(shard().has(kOne));
    EXPECT_NE(shard().set.primary, kOne);
    EXPECT_EQ(shard().set.in_sync_count(), 2U);
    EXPECT_EQ(shard().set.forced_promotions, 0U);
}

TEST_F(ShardRulesTest, ReplicatingToInSyncReplicaChangesNothing) {
    const auto set = shard().set;
    EXPECT_TRUE(*start(kOne, kTwo).result);
    EXPECT_TRUE(listed().empty());
    EXPECT_EQ(shard().set, set);
    // A move to an in-sync replica just drops the source.
    EXPECT_TRUE(*start(kOne, kTwo, false).result);
    EXPECT_EQ(shard().peers(), std::vector{kTwo});
}

TEST_F(ShardRulesTest, AbortedTransferLeavesDeadReplicaOrNone) {
    start(kOne, kThree);
    const AbortTransfer abort{"auto", 77, transfer(kOne, kThree).key};
    EXPECT_TRUE(*apply(abort).result);
    EXPECT_EQ(shard().set.find(kThree)->state, ReplicaState::kDead);
    EXPECT_EQ(rejection(abort), "Shard transfer 1 -> 3 for collection auto:0 does not exist");
    start(kOne, kThree, false);
    EXPECT_TRUE(*apply(abort).result);
    EXPECT_FALSE(shard().has(kThree));
    // The transfer also ends if the controller marks its target as dead.
    start(kOne, kThree);
    EXPECT_TRUE(change(ChangeKind::kSetState, kThree, ReplicaState::kDead));
    EXPECT_TRUE(listed().empty());
}

TEST_F(ShardRulesTest, RecoveryOfDeadReplicaIsListedAsTransfer) {
    EXPECT_TRUE(change(ChangeKind::kRemove, kTwo));
    EXPECT_TRUE(listed().empty());
    EXPECT_TRUE(change(ChangeKind::kSetState, kTwo));
    ASSERT_EQ(listed().size(), 1U);
    EXPECT_EQ(listed().front().key, transfer(kOne, kTwo).key);
    EXPECT_EQ(listed().front().method, TransferMethod::kWalDelta);
    EXPECT_TRUE(change(ChangeKind::kAdmit, kTwo));
    EXPECT_TRUE(change(ChangeKind::kSetState, kTwo, ReplicaState::kActive));
    EXPECT_TRUE(listed().empty());
}

TEST_F(ShardRulesTest, ATransferRestartsWithAnotherMethodOnly) {
    start(kOne, kThree);
    const auto key = transfer(kOne, kThree).key;
    EXPECT_NE(rejection(RestartTransfer{"auto", 77, key, TransferMethod::kSnapshot}), "");
    EXPECT_TRUE(*apply(RestartTransfer{"auto", 77, key, TransferMethod::kStreamRecords}).result);
    EXPECT_EQ(listed().front().method, TransferMethod::kStreamRecords);
    apply(RemovePeer{kThree});
    EXPECT_TRUE(listed().empty());
}

TEST_F(ShardRulesTest, RejectsInvalidTransfersWithQdrantMessages) {
    EXPECT_EQ(rejection(StartTransfer{"auto", 77, transfer(kThree, kOne)}),
              "Shard 0 is not active on peer 3");
    EXPECT_EQ(rejection(StartTransfer{"auto", 77, transfer(kOne, PeerId(9))}),
              "Peer 9 does not exist");
    auto other = transfer(kOne, kThree);
    other.key.shard = ShardId(5);
    EXPECT_EQ(rejection(StartTransfer{"auto", 77, other}), "Shard 5 of auto does not exist");
}

TEST_F(ShardRulesTest, DropsReplicaUnlessItIsLastInSync) {
    EXPECT_EQ(rejection(DropReplica{"auto", 77, ShardId(0), kThree}),
              "Peer 3 has no replica of shard 0");
    EXPECT_TRUE(*apply(DropReplica{"auto", 77, ShardId(0), kOne}).result);
    EXPECT_EQ(shard().peers(), std::vector{kTwo});
    EXPECT_EQ(shard().set.primary, kTwo);
    start(kTwo, kThree);
    EXPECT_EQ(rejection(DropReplica{"auto", 77, ShardId(0), kTwo}),
              "Shard 0 must have at least one active replica after removing 2");
    // Dropping a replica that is catching up ends its transfer.
    EXPECT_TRUE(*apply(DropReplica{"auto", 77, ShardId(0), kThree}).result);
    EXPECT_TRUE(listed().empty());
    EXPECT_EQ(State::decode(state_.encode()).value(), state_);
}

}  // namespace
}  // namespace qdrantd::meta
