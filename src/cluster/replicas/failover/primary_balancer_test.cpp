// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ReplicaState;
using std::chrono::seconds;

constexpr PeerId kOne(1);
constexpr PeerId kTwo(2);
constexpr PeerId kThree(3);

class ReignBalanceTest : public ::testing::Test {
  protected:
    void add(std::uint64_t collection, const std::vector<PeerId>& members) {
        auto& set = table_.sets[{collection, 9, ShardId(next_++)}];
        set.primary = members.front();
        for (const auto peer : members) {
            replication::ReplicaRecord copy;
            copy.peer = peer;
            copy.in_sync = true;
            copy.state = ReplicaState::kActive;
            set.replicas.push_back(copy);
        }
    }
    std::vector<PrimaryMove> next() {
        return balance_.next(
            table_, [this](const GlobalShardId&, PeerId peer) { return !away_.contains(peer); }, now_);
    }
    /// Until nothing moves any more; how many shards moved.
    std::size_t settle() {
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
    std::map<PeerId, int> reigns(std::uint64_t collection = 0) {
        std::map<PeerId, int> count;
        for (const auto& [shard, set] : table_.sets) {
            if (collection == 0 || shard.uid == collection) ++count[set.primary];
        }
        return count;
    }

    ReplicaSetTable table_;
    std::uint32_t next_ = 0;
    std::set<PeerId> away_;
    TimePoint now_{seconds(100)};
    PrimaryBalancer balance_{{}};
};

TEST_F(ReignBalanceTest, AfterARollingRestartEveryPeerGetsItsShareBack) {
    for (int i = 0; i < 20; ++i) {
        add(1, {kOne, kTwo});
        add(1, {kTwo, kThree});
        add(1, {kOne, kThree});
    }
    EXPECT_EQ(settle(), 20U) << "no more than needed, and none twice";
    EXPECT_EQ(reigns(), (std::map<PeerId, int>{{kOne, 20}, {kTwo, 20}, {kThree, 20}}));
}

TEST_F(ReignBalanceTest, EveryCollectionIsSpreadToo) {
    for (int i = 0; i < 3; ++i) {
        add(1, {kOne, kTwo, kThree});
        add(2, {kTwo, kOne, kThree});
        add(3, {kThree, kOne, kTwo});
    }
    EXPECT_GT(settle(), 0U);
    for (std::uint64_t collection = 1; collection <= 3; ++collection) {
        for (const auto& [peer, count] : reigns(collection))
            EXPECT_EQ(count, 1) << collection << " " << peer.value;
    }
}

TEST_F(ReignBalanceTest, NothingMovesBeforeAllIsQuiet) {
    for (int i = 0; i < 6; ++i)
        add(1, {kOne, kTwo, kThree});
    EXPECT_TRUE(next().empty());
    now_ += seconds(9);
    EXPECT_TRUE(next().empty());
    // One is filled: it begins anew.
    auto* copy = table_.sets.begin()->second.find(kThree);
    copy->in_sync = false;
    copy->state = ReplicaState::kCatchingUp;
    now_ += seconds(2);
    EXPECT_TRUE(next().empty());
    copy->in_sync = true;
    copy->state = ReplicaState::kActive;
    EXPECT_TRUE(next().empty());
    now_ += seconds(9);
    EXPECT_TRUE(next().empty());
    now_ += seconds(1);
    EXPECT_EQ(next().size(), 4U);
    // They are under way; should they not go they are not asked for again and again.
    now_ += seconds(1);
    EXPECT_TRUE(next().empty());
    now_ += seconds(5);
    EXPECT_EQ(next().size(), 2U) << "others are tried";
    now_ += seconds(6);
    EXPECT_TRUE(next().empty());
}

TEST_F(ReignBalanceTest, APeerThatIsAwayIsNotWaitedFor) {
    for (int i = 0; i < 6; ++i)
        add(1, {kOne, kTwo, kThree});
    away_ = {kThree};
    for (auto& [shard, set] : table_.sets) {
        set.find(kThree)->in_sync = false;
        set.find(kThree)->state = ReplicaState::kDead;
    }
    EXPECT_EQ(settle(), 3U);
    EXPECT_EQ(reigns(), (std::map<PeerId, int>{{kOne, 3}, {kTwo, 3}}));
}

}  // namespace
}  // namespace qdrantd::cluster
