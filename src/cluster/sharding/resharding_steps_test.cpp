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
        const auto found = progress_of("c", record_, operation);
        if (!found.ok()) return found.error().message;
        if (*found == StepProgress::kDone) return "done";
        return *found == StepProgress::kInProgress ? "under way" : "to propose";
    }
    meta::CollectionRecord record_;
};

TEST_F(ReshardingStepsTest, AStepIsMadeOrWaitedFor) {
    using Step = ReshardingStep;
    EXPECT_EQ(progress(Stage::kMigrating, Step::kFinishMigratingPoints), "under way");
    EXPECT_EQ(progress(Stage::kClosing, Step::kFinishMigratingPoints), "under way");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kFinishMigratingPoints), "done");
    EXPECT_EQ(progress(Stage::kMigrating, Step::kCommitReadHashRing),
              "resharding of collection c is in stage migrating_points, and must be in stage "
              "read_hash_ring_committed for this");
    EXPECT_EQ(progress(Stage::kReadCommitted, Step::kCommitReadHashRing), "done");
    EXPECT_EQ(progress(Stage::kReadCommitted, Step::kCommitWriteHashRing), "under way");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kCommitWriteHashRing), "done");
    EXPECT_EQ(progress(Stage::kWriteCommitted, Step::kFinish), "under way");
    EXPECT_NE(progress(Stage::kReadCommitted, Step::kFinish), "under way");
    for (const auto step :
         {Step::kFinishMigratingPoints, Step::kCommitReadHashRing, Step::kCommitWriteHashRing})
        EXPECT_EQ(progress(Stage::kFinished, step), "done");
    EXPECT_EQ(progress(Stage::kFinished, Step::kFinish), "to propose");
    EXPECT_EQ(progress(Stage::kMigrating, Step::kAbort), "to propose");
    record_.resharding.reset();
    EXPECT_EQ(progress_of("c", record_, Step::kFinish).error().message,
              "resharding is not in progress for collection c");
}

TEST_F(ReshardingStepsTest, TheServerCopiesWhatAProgramAsksItToCopy) {
    TransferShard copy{{ShardId(0), ShardId(1), PeerId(1), PeerId(2)},
                       true,
                       meta::TransferMethod::kReshardingStreamRecords};
    EXPECT_EQ(progress(Stage::kMigrating, copy), "done");
    copy.key.to_shard = ShardId(7);
    EXPECT_EQ(progress(Stage::kMigrating, copy), "to propose");
}

TEST_F(ReshardingStepsTest, StatesTellWhoReceivesPoints) {
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "");
    EXPECT_EQ(resharding_state(record_, record_.shards[1]), "Resharding");
    record_.resharding->up = false;
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "ReshardingScaleDown");
    record_.resharding->stage = Stage::kReadCommitted;
    EXPECT_EQ(resharding_state(record_, record_.shards[0]), "");
}

}  // namespace
}  // namespace qdrantd::cluster
