// SPDX-License-Identifier: Apache-2.0
// Tests the choice of the next repair step. Repairs across processes are tested in
// tests/cluster/test_replica_corruption.py.
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ProcessStart;
using replication::ReplicaState;

constexpr PeerId kCorruptPeer{2};
constexpr PeerId kHealthyPeer{1};

class RepairStepTest : public ::testing::Test {
  protected:
    RepairStepTest() {
        for (const auto peer : {kHealthyPeer, kCorruptPeer}) {
            replication::ReplicaRecord replica;
            replica.peer = peer;
            replica.in_sync = true;
            replica.state = ReplicaState::kActive;
            set_.replicas.push_back(replica);
        }
        set_.primary = kHealthyPeer;
    }
    [[nodiscard]] RepairStep step() const {
        return next_repair_step(set_, kCorruptPeer, corruption_);
    }
    replication::ReplicaRecord& self() { return *set_.find(kCorruptPeer); }
    /// Applies the replica's removal, as the metadata would.
    void leave() {
        replication::SetChange change;
        change.kind = replication::ChangeKind::kRemove;
        change.epoch = set_.epoch;
        change.version = set_.version;
        change.peer = kCorruptPeer;
        change.start = corruption_.start;
        ASSERT_TRUE(replication::apply(set_, change));
    }

    replication::ReplicaSet set_;
    shard::ReplicaCorruption corruption_{{ErrorCode::kChecksum, "corrupt"}, ProcessStart(7), false};
};

TEST_F(RepairStepTest, CorruptReplicaLeavesSetAndResyncs) {
    EXPECT_EQ(step(), RepairStep::kLeave);
    leave();
    EXPECT_EQ(step(), RepairStep::kWait);  // until the controller starts the recovery
    self().state = ReplicaState::kCatchingUp;
    EXPECT_EQ(step(), RepairStep::kFetch);
}

TEST_F(RepairStepTest, KeepsLastReplica) {
    set_.find(kHealthyPeer)->in_sync = false;
    EXPECT_EQ(step(), RepairStep::kWait);
    corruption_.open = true;
    set_.primary = kCorruptPeer;
    EXPECT_EQ(step(), RepairStep::kWait);
}

TEST_F(RepairStepTest, OpenPrimaryTransfersLeadershipFirst) {
    set_.primary = kCorruptPeer;
    EXPECT_EQ(step(), RepairStep::kLeave);  // a closed primary cannot transfer it
    corruption_.open = true;
    EXPECT_EQ(step(), RepairStep::kTransferLeadership);
    set_.primary = kHealthyPeer;
    EXPECT_EQ(step(), RepairStep::kLeave);
}

TEST_F(RepairStepTest, FetchesOnlyAfterRemovalIsCommitted) {
    self().in_sync = false;
    self().state = ReplicaState::kCatchingUp;
    EXPECT_EQ(step(), RepairStep::kLeave);
    const auto before = self().incarnation;
    leave();
    EXPECT_GT(self().incarnation, before);
    corruption_.open = true;
    EXPECT_EQ(step(), RepairStep::kWait);
    corruption_.open = false;
    EXPECT_EQ(step(), RepairStep::kFetch);
    // The committed removal belongs to an earlier corruption.
    corruption_.start = ProcessStart(8);
    EXPECT_EQ(step(), RepairStep::kLeave);
}

TEST_F(RepairStepTest, IgnoresDroppedReplica) {
    self().in_sync = false;
    self().state = ReplicaState::kDropped;
    EXPECT_EQ(step(), RepairStep::kWait);
}

}  // namespace
}  // namespace qdrantd::cluster
