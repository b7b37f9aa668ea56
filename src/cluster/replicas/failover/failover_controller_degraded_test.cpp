// SPDX-License-Identifier: Apache-2.0
// What a leader does that may have been cut off: it hears of copies that took writes alone before
// it decides on anything.
#include <gtest/gtest.h>

#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;
using replication::ProcessStart;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PeerId kBack{1};
constexpr PeerId kSurvivor{2};
constexpr Epoch kOfStandIn{1UL << 40U};
const GlobalShardId kShard{1, 9, ShardId(0)};

class ReturnTest : public ::testing::Test {
  protected:
    ReturnTest() {
        table_.index = 10;
        auto& set = table_.sets[kShard];
        set.primary = kBack;
        set.primary_start = start_of(kBack);
        for (const auto peer : {kBack, kSurvivor})
            set.replicas.push_back({.peer = peer, .in_sync = true, .state = ReplicaState::kActive});
    }
    static ProcessStart start_of(PeerId peer) { return ProcessStart(peer.value * 100); }

    void report(PeerId peer, bool divergence) {
        PeerHeartbeat standing;
        standing.lease.peer = peer;
        standing.start = start_of(peer);
        standing.is_full_report = true;
        ShardReport one{kShard, {}};
        one.report.start = standing.start;
        one.report.epoch = divergence ? kOfStandIn : Epoch(1);
        one.report.appended = {one.report.epoch, OpSeq(divergence ? 20 : 10)};
        one.report.divergence = divergence;
        standing.shards.push_back(one);
        controller_.on_report(peer, standing, table_, now_);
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

TEST_F(ReturnTest, NothingIsDecidedBeforeAllMembersWereHeard) {
    report(kBack, false);
    EXPECT_TRUE(next().empty());
    EXPECT_FALSE(grants(kBack));
    report(kSurvivor, false);
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(grants(kBack));
}

TEST_F(ReturnTest, NobodyWaitsForOneThatIsGoneNorLongForASilentOne) {
    report(kBack, false);
    refusing_ = kSurvivor;
    next();
    EXPECT_TRUE(grants(kBack));
    FailoverController another(now_, {}, true);
    const auto nobody = [](PeerId) { return false; };
    EXPECT_TRUE(another.next(table_, nobody, now_ + milliseconds(2900)).empty());
    EXPECT_FALSE(another.grant({kBack, 1, table_.index}, table_.index, now_));
    another.next(table_, nobody, now_ + seconds(3));
    EXPECT_TRUE(another.grant({kBack, 2, table_.index}, table_.index, now_ + seconds(3)));
}

TEST_F(ReturnTest, AMemberThatTookWritesAloneIsAdoptedBeforeAnyLease) {
    report(kBack, false);
    report(kSurvivor, true);
    EXPECT_FALSE(grants(kBack));
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kForcePromote);
    EXPECT_EQ(changes[0].change.peer, kSurvivor);
    EXPECT_EQ(changes[0].change.epoch_floor, kOfStandIn);
    EXPECT_FALSE(grants(kSurvivor)) << "not applied yet";
    auto& set = table_.sets[kShard];
    ++table_.index;
    ASSERT_TRUE(replication::apply(set, changes[0].change));
    controller_.on_applied(changes, table_);
    EXPECT_EQ(set.in_sync_count(), 1U);
    EXPECT_EQ(set.forced_promotions, 0U);
    EXPECT_TRUE(grants(kSurvivor));
    // The other one is fed at once, and not after the rest of dead copies.
    report(kSurvivor, false);
    const auto catching_up_replicas = next();
    ASSERT_EQ(catching_up_replicas.size(), 1U);
    EXPECT_EQ(catching_up_replicas[0].change.kind, ChangeKind::kSetState);
    EXPECT_EQ(catching_up_replicas[0].change.peer, kBack);
    EXPECT_EQ(catching_up_replicas[0].change.state, ReplicaState::kCatchingUp);
}

TEST_F(ReturnTest, OneThatIsAwayAgainHoldsNobodyUp) {
    report(kBack, false);
    report(kSurvivor, true);
    refusing_ = kSurvivor;
    next();
    EXPECT_TRUE(grants(kBack));
}

}  // namespace
}  // namespace qdrantd::cluster
