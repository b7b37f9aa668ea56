// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ReplicaState;
using std::chrono::seconds;

constexpr PeerId kPeerA(1);
constexpr PeerId kPeerB(2);
constexpr PeerId kPeerC(3);

class PrimaryBalancerTest : public ::testing::Test {
  protected:
    void add(std::uint64_t collection, const std::vector<PeerId>& members) {
        auto& set = table_.sets[{collection, 9, ShardId(next_++)}];
        set.primary = members.front();
        for (const auto peer : members) {
            replication::ReplicaRecord replica;
            replica.peer = peer;
            replica.in_sync = true;
            replica.state = ReplicaState::kActive;
            set.replicas.push_back(replica);
        }
    }
    std::vector<PrimaryMove> next() {
        return balancer_.next(
            table_,
            [this](const GlobalShardId&, PeerId peer) { return !unreachable_.contains(peer); },
            now_);
    }
    /// Executes moves until the balancer is idle, and returns their number.
    std::size_t run_to_completion() {
        std::size_t moved = 0;
        for (int tick = 0; tick < 1000; ++tick) {
            now_ += seconds(1);
            const auto steps = next();
            EXPECT_LE(steps.size(), 4U);
            for (const auto& step : steps) {
                EXPECT_EQ(table_.sets.at(step.shard).primary, step.from);
                table_.sets.at(step.shard).primary = step.to;
            }
            moved += steps.size();
        }
        return moved;
    }
    std::map<PeerId, int> primaries(std::uint64_t collection = 0) {
        std::map<PeerId, int> count;
        for (const auto& [shard, set] : table_.sets) {
            if (collection == 0 || shard.uid == collection) ++count[set.primary];
        }
        return count;
    }

    ReplicaSetTable table_;
    std::uint32_t next_ = 0;
    std::set<PeerId> unreachable_;
    TimePoint now_{seconds(100)};
    PrimaryBalancer balancer_{{}};
};

TEST_F(PrimaryBalancerTest, RestoresEvenShareAfterRollingRestart) {
    for (int i = 0; i < 20; ++i) {
        add(1, {kPeerA, kPeerB});
        add(1, {kPeerB, kPeerC});
        add(1, {kPeerA, kPeerC});
    }
    EXPECT_EQ(run_to_completion(), 20U) << "no more than needed, and none twice";
    EXPECT_EQ(primaries(), (std::map<PeerId, int>{{kPeerA, 20}, {kPeerB, 20}, {kPeerC, 20}}));
}

TEST_F(PrimaryBalancerTest, BalancesEachCollection) {
    for (int i = 0; i < 3; ++i) {
        add(1, {kPeerA, kPeerB, kPeerC});
        add(2, {kPeerB, kPeerA, kPeerC});
        add(3, {kPeerC, kPeerA, kPeerB});
    }
    EXPECT_GT(run_to_completion(), 0U);
    for (std::uint64_t collection = 1; collection <= 3; ++collection) {
        for (const auto& [peer, count] : primaries(collection))
            EXPECT_EQ(count, 1) << collection << " " << peer.value;
    }
}

TEST_F(PrimaryBalancerTest, MovesNothingUntilReplicasAreStable) {
    for (int i = 0; i < 6; ++i)
        add(1, {kPeerA, kPeerB, kPeerC});
    EXPECT_TRUE(next().empty());
    now_ += seconds(9);
    EXPECT_TRUE(next().empty());
    // A replica that resyncs restarts the stable period.
    auto* replica = table_.sets.begin()->second.find(kPeerC);
    replica->in_sync = false;
    replica->state = ReplicaState::kCatchingUp;
    now_ += seconds(2);
    EXPECT_TRUE(next().empty());
    replica->in_sync = true;
    replica->state = ReplicaState::kActive;
    EXPECT_TRUE(next().empty());
    now_ += seconds(9);
    EXPECT_TRUE(next().empty());
    now_ += seconds(1);
    EXPECT_EQ(next().size(), 4U);
    // Pending moves are not requested again, even if they never happen.
    now_ += seconds(1);
    EXPECT_TRUE(next().empty());
    now_ += seconds(5);
    EXPECT_EQ(next().size(), 2U) << "others are tried";
    now_ += seconds(6);
    EXPECT_TRUE(next().empty());
}

TEST_F(PrimaryBalancerTest, DoesNotWaitForUnreachablePeer) {
    for (int i = 0; i < 6; ++i)
        add(1, {kPeerA, kPeerB, kPeerC});
    unreachable_ = {kPeerC};
    for (auto& [shard, set] : table_.sets) {
        set.find(kPeerC)->in_sync = false;
        set.find(kPeerC)->state = ReplicaState::kDead;
    }
    EXPECT_EQ(run_to_completion(), 3U);
    EXPECT_EQ(primaries(), (std::map<PeerId, int>{{kPeerA, 3}, {kPeerB, 3}}));
}

}  // namespace
}  // namespace qdrantd::cluster
