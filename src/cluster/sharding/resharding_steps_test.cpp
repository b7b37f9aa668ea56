// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/resharding_steps.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using Stage = meta::ReshardingStage;

class ReshardingStepsTest : public ::testing::Test {
  protected:
    ReshardingStepsTest() {
        record_.shards = {{ShardId(0), {PeerId(1)}}, {ShardId(1), {PeerId(2)}}};
        record_.resharding.emplace();
        record_.resharding->shard = ShardId(1);
    }
    std::string progress(Stage stage, const CollectionClusterOperation& operation) {
        record_.resharding->stage = stage;
        const auto result = progress_of("c", record_, operation);
        if (!result.ok()) return result.error().message;
        if (*result == StepProgress::kDone) return "done";
        return *result == StepProgress::kInProgress ? "in progress" : "needs proposal";
    }
    meta::CollectionRecord record_;
};

TEST_F(ReshardingStepsTest, StepIsDoneOrInProgress) {
    using Step = ReshardingStep;
    EXPECT_EQ(progress(Stage::kMigrating, Step::kFinishMigratingPoints), "in progress");
    EXPECT_EQ(progress(Stage::kClosing, Step::kFinishMigratingPoints), "in progress");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kFinishMigratingPoints), "done");
    EXPECT_EQ(progress(Stage::kMigrating, Step::kCommitReadHashRing),
              "resharding of collection c is in stage migrating_points, and must be in stage "
              "read_hash_ring_committed for this");
    EXPECT_EQ(progress(Stage::kReadCommitted, Step::kCommitReadHashRing), "done");
    EXPECT_EQ(progress(Stage::kReadCommitted, Step::kCommitWriteHashRing), "in progress");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kCommitWriteHashRing), "done");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kFinish), "in progress");
    EXPECT_NE(progress(Stage::kReadCommitted, Step::kFinish), "in progress");
    for (const auto step :
         {Step::kFinishMigratingPoints, Step::kCommitReadHashRing, Step::kCommitWriteHashRing})
        EXPECT_EQ(progress(Stage::kFinished, step), "done");
    EXPECT_EQ(progress(Stage::kFinished, Step::kFinish), "needs proposal");
    EXPECT_EQ(progress(Stage::kMigrating, Step::kAbort), "needs proposal");
    record_.resharding.reset();
    EXPECT_EQ(progress_of("c", record_, Step::kFinish).error().message,
              "resharding is not in progress for collection c");
}

TEST_F(ReshardingStepsTest, TreatsRequestedMigrationAsDone) {
    TransferShard transfer{{ShardId(0), ShardId(1), PeerId(1), PeerId(2)},
                           true,
                           meta::TransferMethod::kReshardingStreamRecords};
    EXPECT_EQ(progress(Stage::kMigrating, transfer), "done");
    transfer.key.to_shard = ShardId(7);
    EXPECT_EQ(progress(Stage::kMigrating, transfer), "needs proposal");
}

TEST_F(ReshardingStepsTest, ReplicaStatesShowWhichShardsReceivePoints) {
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "");
    EXPECT_EQ(resharding_state(record_, record_.shards[1]), "Resharding");
    record_.resharding->up = false;
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "ReshardingScaleDown");
    record_.resharding->stage = Stage::kReadCommitted;
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "");
}

}  // namespace
}  // namespace qdrantd::cluster
