// SPDX-License-Identifier: Apache-2.0
// Tests the metadata of point migrations between shard keys.
#include <gtest/gtest.h>

#include <qdrantd/meta/state.hpp>

#include "meta/testing/test_peers.hpp"

namespace qdrantd::meta {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;

constexpr ShardId kSource(1);
constexpr ShardId kTarget(2);

class PointMigrationRulesTest : public ::testing::Test {
  protected:
    PointMigrationRulesTest() {
        for (const auto peer : {kOne, kTwo})
            apply(PutPeer{peer, "http://peer/"});
        model::CollectionConfig config;
        config.params.vectors.single = true;
        config.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
        config.params.custom_sharding = true;
        apply(CreateCollection{"c", config, {}, 7});
        apply(CreateShardKey{"c", 7, "all", {{ShardId(0), {kOne, kTwo}}}});
        ShardPlacement target(ShardId(0), {kTwo});
        target.stage = ShardStage::kPartial;
        apply(CreateShardKey{"c", 7, "one", {target}});
    }
    Outcome apply(Change change) { return state_.apply({{}, std::move(change)}); }
    bool start() { return apply(StartTransfer{"c", 7, transfer()}).result.ok(); }
    bool step(ShardStage before, ShardStage stage, std::uint64_t min_keys_version = 0) {
        return *apply(SetShardStage{"c", 7, transfer().key, before, stage, min_keys_version})
                    .result;
    }
    static Transfer transfer() {
        return {{kSource, kTarget, kOne, kTwo}, true, TransferMethod::kStreamRecords, "filter"};
    }
    [[nodiscard]] CollectionPtr record() const { return state_.collection("c"); }
    [[nodiscard]] ShardStage stage() const { return record()->shards[1].stage; }
    [[nodiscard]] std::uint64_t min_keys_version() const {
        return record()->shards[0].min_keys_version;
    }
    void remove_source_replica() {
        replication::SetChange change;
        change.kind = ChangeKind::kPromote;
        change.epoch = record()->shards[0].set.epoch;
        change.version = record()->shards[0].set.version;
        change.peer = kTwo;
        change.removed = kOne;
        ASSERT_TRUE(*apply(ChangeReplicas{{{"c", 7, kSource, change}}, 0}).result);
    }
    State state_;
};

TEST_F(PointMigrationRulesTest, MigrationAdvancesThroughStages) {
    EXPECT_EQ(stage(), ShardStage::kPartial);
    ASSERT_TRUE(start());
    EXPECT_EQ(record()->transfers, std::vector{transfer()});
    EXPECT_TRUE(step(ShardStage::kPartial, ShardStage::kClosing));
    EXPECT_EQ(min_keys_version(), record()->keys_version);
    EXPECT_FALSE(step(ShardStage::kPartial, ShardStage::kClosing))
        << "the target is no longer partial";
    EXPECT_FALSE(step(ShardStage::kClosing, ShardStage::kActiveRead, min_keys_version() - 1))
        << "the source was closed again meanwhile";
    EXPECT_TRUE(step(ShardStage::kClosing, ShardStage::kActiveRead, min_keys_version()));
    EXPECT_EQ(State::decode(state_.encode()).value(), state_);
    EXPECT_TRUE(step(ShardStage::kActiveRead, ShardStage::kActive));
    EXPECT_EQ(stage(), ShardStage::kActive);
    EXPECT_TRUE(record()->transfers.empty());
    EXPECT_FALSE(step(ShardStage::kActive, ShardStage::kActive)) << "the migration has ended";
}

TEST_F(PointMigrationRulesTest, AbortedMigrationCanBeRestarted) {
    start();
    EXPECT_TRUE(*apply(AbortTransfer{"c", 7, transfer().key}).result);
    EXPECT_EQ(stage(), ShardStage::kAbandoned);
    EXPECT_TRUE(record()->transfers.empty());
    EXPECT_EQ(record()->shards[0].set.in_sync_count(), 2U) << "the source keeps all its replicas";
    ASSERT_TRUE(start());
    EXPECT_EQ(stage(), ShardStage::kPartial);
}

TEST_F(PointMigrationRulesTest, WritesResumeIfSourceReplicaFallsOutOfSync) {
    start();
    step(ShardStage::kPartial, ShardStage::kClosing);
    const auto closed = min_keys_version();
    remove_source_replica();
    EXPECT_EQ(stage(), ShardStage::kPartial);
    EXPECT_EQ(record()->transfers.size(), 1U) << "it continues once the replica is back";
    EXPECT_FALSE(step(ShardStage::kClosing, ShardStage::kActiveRead, closed));
}

TEST_F(PointMigrationRulesTest, MigrationEndsWhenItsSourceIsRemoved) {
    start();
    const auto before = state_;
    apply(RemoveShardKey{"c", 7, "all"});
    EXPECT_TRUE(record()->transfers.empty());
    EXPECT_EQ(record()->shards.front().stage, ShardStage::kAbandoned);
    state_ = before;
    apply(DropReplica{"c", 7, kSource, kOne});
    EXPECT_EQ(stage(), ShardStage::kAbandoned);
    state_ = before;
    apply(RemovePeer{kOne});
    EXPECT_EQ(stage(), ShardStage::kAbandoned);
    EXPECT_TRUE(record()->transfers.empty());
}

TEST_F(PointMigrationRulesTest, RejectsOtherTransfersOfTargetShard) {
    start();
    const auto duplicate = apply(StartTransfer{"c", 7, transfer()}).result;
    EXPECT_EQ(duplicate.error().message, "Shard 1 is already involved in transfer 1 -> 2");
    Transfer replicate{{kTarget, std::nullopt, kTwo, kOne}, true, TransferMethod::kSnapshot, ""};
    EXPECT_EQ(apply(StartTransfer{"c", 7, replicate}).result.error().message,
              "Shard 2 is not active on peer 2");
}

TEST_F(PointMigrationRulesTest, TransferIsMarkedFilledOnce) {
    Transfer replicate{{kTarget, std::nullopt, kTwo, kOne}, true, TransferMethod::kSnapshot, ""};
    start();
    step(ShardStage::kPartial, ShardStage::kActive);
    ASSERT_TRUE(apply(StartTransfer{"c", 7, replicate}).result.ok());
    EXPECT_TRUE(*apply(MarkTransferFilled{"c", 7, replicate.key}).result);
    EXPECT_TRUE(record()->transfers.front().filled);
    EXPECT_FALSE(*apply(MarkTransferFilled{"c", 7, replicate.key}).result);
}

}  // namespace
}  // namespace qdrantd::meta
