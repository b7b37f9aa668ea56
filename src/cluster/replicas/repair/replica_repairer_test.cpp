// SPDX-License-Identifier: Apache-2.0
// What a damaged copy does next. The whole way between processes: tests/cluster/test_damage.py.
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ReplicaState;
using replication::ProcessStart;

constexpr PeerId kSelf{2};
constexpr PeerId kOther{1};

class MendStepTest : public ::testing::Test {
  protected:
    MendStepTest() {
        for (const auto peer : {kOther, kSelf}) {
            replication::ReplicaRecord copy;
            copy.peer = peer;
            copy.in_sync = true;
            copy.state = ReplicaState::kActive;
            set_.replicas.push_back(copy);
        }
        set_.primary = kOther;
    }
    [[nodiscard]] RepairStep step() const { return next_repair_step(set_, kSelf, corruption_); }
    replication::ReplicaRecord& self() { return *set_.find(kSelf); }
    /// As consensus does it.
    void leave() {
        replication::SetChange change;
        change.kind = replication::ChangeKind::kRemove;
        change.epoch = set_.epoch;
        change.version = set_.version;
        change.peer = kSelf;
        change.start = corruption_.start;
        ASSERT_TRUE(replication::apply(set_, change));
    }

    replication::ReplicaSet set_;
    shard::ReplicaCorruption corruption_{{ErrorCode::kChecksum, "damaged"}, ProcessStart(7), false};
};

TEST_F(MendStepTest, ADamagedMemberLeavesAndIsFilled) {
    EXPECT_EQ(step(), RepairStep::kLeave);
    leave();
    EXPECT_EQ(step(), RepairStep::kWait);  // the controller lets it rest
    self().state = ReplicaState::kCatchingUp;
    EXPECT_EQ(step(), RepairStep::kFetch);
}

TEST_F(MendStepTest, TheLastCopyStays) {
    set_.find(kOther)->in_sync = false;
    EXPECT_EQ(step(), RepairStep::kWait);
    corruption_.open = true;
    set_.primary = kSelf;
    EXPECT_EQ(step(), RepairStep::kWait);
}

TEST_F(MendStepTest, WhoReignsAndWorksHandsOverFirst) {
    set_.primary = kSelf;
    EXPECT_EQ(step(), RepairStep::kLeave);  // closed, it cannot
    corruption_.open = true;
    EXPECT_EQ(step(), RepairStep::kTransferLeadership);
    set_.primary = kOther;
    EXPECT_EQ(step(), RepairStep::kLeave);
}

TEST_F(MendStepTest, NothingIsFetchedBeforeAllPromisesAreVoid) {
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
    // It was removed for an earlier damage.
    corruption_.start = ProcessStart(8);
    EXPECT_EQ(step(), RepairStep::kLeave);
}

TEST_F(MendStepTest, ADroppedCopyIsLeftAlone) {
    self().in_sync = false;
    self().state = ReplicaState::kDropped;
    EXPECT_EQ(step(), RepairStep::kWait);
}

}  // namespace
}  // namespace qdrantd::cluster
