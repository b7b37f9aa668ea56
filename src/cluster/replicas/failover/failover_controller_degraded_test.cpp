// SPDX-License-Identifier: Apache-2.0
// Tests a leader that may have been partitioned: it must learn of degraded primaries before it
// decides anything.
#include <gtest/gtest.h>

#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::ProcessStart;
using replication::ReplicaState;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PeerId kReturning{1};
constexpr PeerId kSurvivor{2};
constexpr Epoch kDegradedEpoch{1UL << 40U};
const GlobalShardId kDegradedShard{1, 9, ShardId(0)};

class FailoverAfterPartitionTest : public ::testing::Test {
  protected:
    FailoverAfterPartitionTest() {
        table_.index = 10;
        auto& set = table_.sets[kDegradedShard];
        set.primary = kReturning;
        set.primary_start = start_of(kReturning);
        for (const auto peer : {kReturning, kSurvivor})
            set.replicas.push_back({.peer = peer, .in_sync = true, .state = ReplicaState::kActive});
    }
    static ProcessStart start_of(PeerId peer) { return ProcessStart(peer.value * 100); }

    void report(PeerId peer, bool divergence) {
        PeerHeartbeat heartbeat;
        heartbeat.lease.peer = peer;
        heartbeat.start = start_of(peer);
        heartbeat.is_full_report = true;
        ShardReport shard_report{kDegradedShard, {}};
        shard_report.report.start = heartbeat.start;
        shard_report.report.epoch = divergence ? kDegradedEpoch : Epoch(1);
        shard_report.report.appended = {shard_report.report.epoch, OpSeq(divergence ? 20 : 10)};
        shard_report.report.divergence = divergence;
        heartbeat.shards.push_back(shard_report);
        controller_.on_report(peer, heartbeat, table_, now_);
    }
    std::vector<ShardChange> next() {
        return controller_.next(
            table_, [this](PeerId peer) { return peer == refusing_; }, now_);
    }
    bool grants(PeerId peer) {
        return controller_.grant({peer, ++number_, table_.index}, table_.index, now_).has_value();
    }

    TimePoint now_{seconds(500)};
    FailoverController controller_{now_, {}, true};
    ReplicaSetTable table_;
    PeerId refusing_;
    std::uint64_t number_ = 0;
};

TEST_F(FailoverAfterPartitionTest, DecidesNothingBeforeAllReplicasReport) {
    report(kReturning, false);
    EXPECT_TRUE(next().empty());
    EXPECT_FALSE(grants(kReturning));
    report(kSurvivor, false);
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(grants(kReturning));
}

TEST_F(FailoverAfterPartitionTest, SkipsPeerThatIsDownAndTimesOutUnresponsivePeer) {
    report(kReturning, false);
    refusing_ = kSurvivor;
    next();
    EXPECT_TRUE(grants(kReturning));
    FailoverController another(now_, {}, true);
    const auto never_refuses = [](PeerId) { return false; };
    EXPECT_TRUE(another.next(table_, never_refuses, now_ + milliseconds(2900)).empty());
    EXPECT_FALSE(another.grant({kReturning, 1, table_.index}, table_.index, now_));
    another.next(table_, never_refuses, now_ + seconds(3));
    EXPECT_TRUE(another.grant({kReturning, 2, table_.index}, table_.index, now_ + seconds(3)));
}

TEST_F(FailoverAfterPartitionTest, AdoptsDegradedPrimaryBeforeGrantingLeases) {
    report(kReturning, false);
    report(kSurvivor, true);
    EXPECT_FALSE(grants(kReturning));
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kForcePromote);
    EXPECT_EQ(changes[0].change.peer, kSurvivor);
    EXPECT_EQ(changes[0].change.epoch_floor, kDegradedEpoch);
    EXPECT_FALSE(grants(kSurvivor)) << "not applied yet";
    auto& set = table_.sets[kDegradedShard];
    ++table_.index;
    ASSERT_TRUE(replication::apply(set, changes[0].change));
    controller_.on_applied(changes, table_);
    EXPECT_EQ(set.in_sync_count(), 1U);
    EXPECT_EQ(set.forced_promotions, 0U);
    EXPECT_TRUE(grants(kSurvivor));
    // The other replica catches up at once, without the recovery delay.
    report(kSurvivor, false);
    const auto recoveries = next();
    ASSERT_EQ(recoveries.size(), 1U);
    EXPECT_EQ(recoveries[0].change.kind, ChangeKind::kSetState);
    EXPECT_EQ(recoveries[0].change.peer, kReturning);
    EXPECT_EQ(recoveries[0].change.state, ReplicaState::kCatchingUp);
}

TEST_F(FailoverAfterPartitionTest, DoesNotWaitForDegradedPrimaryThatIsDownAgain) {
    report(kReturning, false);
    report(kSurvivor, true);
    refusing_ = kSurvivor;
    next();
    EXPECT_TRUE(grants(kReturning));
}

}  // namespace
}  // namespace qdrantd::cluster
