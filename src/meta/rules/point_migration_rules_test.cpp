// SPDX-License-Identifier: Apache-2.0
// Points that are copied from one shard key to another, in the metadata.
#include <gtest/gtest.h>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;

constexpr PeerId kOne(1);
constexpr PeerId kTwo(2);
constexpr ShardId kSource(1);
constexpr ShardId kTarget(2);

class StageRulesTest : public ::testing::Test {
  protected:
    StageRulesTest() {
        for (const auto peer : {kOne, kTwo})
            apply(PutPeer{peer, "http://peer/"});
        model::CollectionConfig config;
        config.params.vectors.single = true;
        config.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
        config.params.custom_sharding = true;
        apply(CreateCollection{"c", config, {}, 7});
        apply(CreateShardKey{"c", 7, "all", {{ShardId(0), {kOne, kTwo}}}});
        ShardPlacement fresh(ShardId(0), {kTwo});
        fresh.stage = ShardStage::kPartial;
        apply(CreateShardKey{"c", 7, "one", {fresh}});
    }
    Outcome apply(Change change) { return state_.apply({{}, std::move(change)}); }
    bool start() { return apply(StartTransfer{"c", 7, transfer()}).answer.ok(); }
    bool step(ShardStage before, ShardStage stage, std::uint64_t min_keys_version = 0) {
        return *apply(SetShardStage{"c", 7, transfer().key, before, stage, min_keys_version}).answer;
    }
    static Transfer transfer() {
        return {{kSource, kTarget, kOne, kTwo}, true, TransferMethod::kStreamRecords, "filter"};
    }
    [[nodiscard]] CollectionPtr record() const { return state_.collection("c"); }
    [[nodiscard]] ShardStage stage() const { return record()->shards[1].stage; }
    [[nodiscard]] std::uint64_t min_keys_version() const { return record()->shards[0].min_keys_version; }
    void remove_source_copy() {
        replication::SetChange change;
        change.kind = ChangeKind::kPromote;
        change.epoch = record()->shards[0].set.epoch;
        change.version = record()->shards[0].set.version;
        change.peer = kTwo;
        change.removed = kOne;
        ASSERT_TRUE(*apply(ChangeReplicas{{{"c", 7, kSource, change}}, 0}).answer);
    }
    State state_;
};

TEST_F(StageRulesTest, ACopyingGoesThroughItsStages) {
    EXPECT_EQ(stage(), ShardStage::kPartial);
    ASSERT_TRUE(start());
    EXPECT_EQ(record()->transfers, std::vector{transfer()});
    EXPECT_TRUE(step(ShardStage::kPartial, ShardStage::kClosing));
    EXPECT_EQ(min_keys_version(), record()->keys_version);
    EXPECT_FALSE(step(ShardStage::kPartial, ShardStage::kClosing)) << "it is not partial any more";
    EXPECT_FALSE(step(ShardStage::kClosing, ShardStage::kActiveRead, min_keys_version() - 1))
        << "it was closed again since";
    EXPECT_TRUE(step(ShardStage::kClosing, ShardStage::kActiveRead, min_keys_version()));
    EXPECT_EQ(State::decode(state_.encode()).value(), state_);
    EXPECT_TRUE(step(ShardStage::kActiveRead, ShardStage::kActive));
    EXPECT_EQ(stage(), ShardStage::kActive);
    EXPECT_TRUE(record()->transfers.empty());
    EXPECT_FALSE(step(ShardStage::kActive, ShardStage::kActive)) << "nothing is listed";
}

TEST_F(StageRulesTest, AnAbortedCopyingLeavesADeadShardThatMayBeginAgain) {
    start();
    EXPECT_TRUE(*apply(AbortTransfer{"c", 7, transfer().key}).answer);
    EXPECT_EQ(stage(), ShardStage::kAbandoned);
    EXPECT_TRUE(record()->transfers.empty());
    EXPECT_EQ(record()->shards[0].set.in_sync_count(), 2U) << "the source has all its copies";
    ASSERT_TRUE(start());
    EXPECT_EQ(stage(), ShardStage::kPartial);
}

TEST_F(StageRulesTest, WritesGoOnWhereTheCopierFellBehind) {
    start();
    step(ShardStage::kPartial, ShardStage::kClosing);
    const auto closed = min_keys_version();
    remove_source_copy();
    EXPECT_EQ(stage(), ShardStage::kPartial);
    EXPECT_EQ(record()->transfers.size(), 1U) << "it goes on when the copy is back";
    EXPECT_FALSE(step(ShardStage::kClosing, ShardStage::kActiveRead, closed));
}

TEST_F(StageRulesTest, ACopyingEndsWithItsShards) {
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

TEST_F(StageRulesTest, OneCopyingFillsAShard) {
    start();
    const auto again = apply(StartTransfer{"c", 7, transfer()}).answer;
    EXPECT_EQ(again.error().message, "Shard 1 is already involved in transfer 1 -> 2");
    Transfer copy{{kTarget, std::nullopt, kTwo, kOne}, true, TransferMethod::kSnapshot, ""};
    EXPECT_EQ(apply(StartTransfer{"c", 7, copy}).answer.error().message,
              "Shard 2 is not active on peer 2");
}

TEST_F(StageRulesTest, ATransferIsFilledOnce) {
    Transfer copy{{kTarget, std::nullopt, kTwo, kOne}, true, TransferMethod::kSnapshot, ""};
    start();
    step(ShardStage::kPartial, ShardStage::kActive);
    ASSERT_TRUE(apply(StartTransfer{"c", 7, copy}).answer.ok());
    EXPECT_TRUE(*apply(MarkTransferFilled{"c", 7, copy.key}).answer);
    EXPECT_TRUE(record()->transfers.front().filled);
    EXPECT_FALSE(*apply(MarkTransferFilled{"c", 7, copy.key}).answer);
}

}  // namespace
}  // namespace qdrantd::meta
