// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ReplicaState;

constexpr PeerId kSelf{1};
constexpr PeerId kOther{2};

/// A replica whose health the test controls. Only sizes() is called.
class FakeReplica final : public collection::ShardClient {
  public:
    void update(model::WriteBatch, collection::WriteOptions, Reply<model::UpdateResult>) override {}
    void read(collection::SharedRequest, collection::ReadOptions options,
              Reply<collection::ShardResponse> reply) override {
        EXPECT_FALSE(options.stale_allowed);
        if (healthy) return reply(collection::ShardResponse(model::StoredSizes{}));
        reply(Error{ErrorCode::kPreconditionFailed, "not caught up"});
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq>) override {}

    bool healthy = false;
};

class StartupRecoveryMonitorTest : public ::testing::Test {
  protected:
    StartupRecoveryMonitorTest() {
        for (const auto shard : {kFirst, kSecond}) {
            replicas_[shard] = std::make_shared<FakeReplica>();
            place(shard, ReplicaState::kActive);
        }
    }
    void place(const GlobalShardId& shard, ReplicaState local_state) {
        auto set = std::make_shared<replication::ReplicaSet>();
        set->replicas = {
            {.peer = kSelf, .in_sync = local_state == ReplicaState::kActive, .state = local_state},
            {.peer = kOther, .in_sync = true, .state = ReplicaState::kActive}};
        sets_[shard] = std::move(set);
    }
    std::shared_ptr<StartupRecoveryMonitor> make(bool auto_recovery = true) {
        StartupRecoveryMonitor::Dependencies deps;
        deps.self = kSelf;
        deps.local_shards = [] { return std::vector{kFirst, kSecond}; };
        deps.set_of = [this](const GlobalShardId& shard) { return sets_[shard]; };
        deps.local_replica = [this](const GlobalShardId& shard) { return replicas_[shard]; };
        deps.is_unreachable = [this](PeerId peer) { return unreachable_.contains(peer); };
        deps.is_partitioned = [this] { return partitioned_; };
        deps.is_corrupt = [this](PeerId, const GlobalShardId& shard) {
            return corrupt_.contains(shard);
        };
        deps.is_full = [this](const GlobalShardId&) { return full_; };
        deps.auto_recovery = auto_recovery;
        deps.give_up_after = give_up_after_;
        auto monitor = std::make_shared<StartupRecoveryMonitor>(std::move(deps));
        monitor->collect();
        return monitor;
    }
    static bool probe(StartupRecoveryMonitor& monitor) {
        bool looked = false;
        monitor.probe(Deadline::never(), [&] { looked = true; });
        EXPECT_TRUE(looked);
        return monitor.is_complete();
    }

    static constexpr GlobalShardId kFirst{1, 7, ShardId(0)};
    static constexpr GlobalShardId kSecond{1, 7, ShardId(1)};
    std::map<GlobalShardId, std::shared_ptr<FakeReplica>> replicas_;
    std::map<GlobalShardId, std::shared_ptr<const replication::ReplicaSet>> sets_;
    std::set<PeerId> unreachable_;
    std::set<GlobalShardId> corrupt_;
    bool full_ = false;
    bool partitioned_ = false;
    Duration give_up_after_ = std::chrono::hours(1);
};

TEST_F(StartupRecoveryMonitorTest, WaitsUntilEachReplicaWasHealthyOnce) {
    const auto monitor = make();
    EXPECT_FALSE(probe(*monitor)) << "the metadata alone is not trusted";
    replicas_[kFirst]->healthy = true;
    EXPECT_FALSE(probe(*monitor));
    replicas_[kFirst]->healthy = false;
    replicas_[kSecond]->healthy = true;
    EXPECT_TRUE(probe(*monitor));
}

TEST_F(StartupRecoveryMonitorTest, IgnoresRemovedReplicas) {
    const auto monitor = make();
    place(kFirst, ReplicaState::kDropped);
    sets_[kSecond] = nullptr;
    EXPECT_TRUE(probe(*monitor));
}

TEST_F(StartupRecoveryMonitorTest, WaitsForIndexingReplicaButNotForListener) {
    replicas_[kFirst]->healthy = true;
    place(kFirst, ReplicaState::kCatchingUp);
    place(kSecond, ReplicaState::kListener);
    const auto monitor = make();
    EXPECT_FALSE(probe(*monitor));
    place(kFirst, ReplicaState::kActive);
    EXPECT_TRUE(probe(*monitor));
}

TEST_F(StartupRecoveryMonitorTest, IgnoresDeadReplicasWithoutAutoRecovery) {
    place(kFirst, ReplicaState::kDead);
    replicas_[kSecond]->healthy = true;
    EXPECT_FALSE(probe(*make()));
    EXPECT_TRUE(probe(*make(false)));
}

TEST_F(StartupRecoveryMonitorTest, GivesUpWithoutRecoverySource) {
    unreachable_ = {kOther};
    EXPECT_FALSE(probe(*make())) << "the source may return soon";
    give_up_after_ = {};
    EXPECT_TRUE(probe(*make()));
    unreachable_.clear();
    give_up_after_ = std::chrono::hours(1);
    EXPECT_FALSE(probe(*make()));
    partitioned_ = true;
    EXPECT_TRUE(probe(*make()));
}

TEST_F(StartupRecoveryMonitorTest, ReplicaWithCorruptSourceDoesNotBlockReadiness) {
    give_up_after_ = {};
    place(kFirst, ReplicaState::kDead);
    corrupt_ = {kFirst};
    const auto monitor = make();
    EXPECT_FALSE(probe(*monitor)) << "the other shard can still recover";
    replicas_[kSecond]->healthy = true;
    EXPECT_TRUE(probe(*monitor));
}

TEST_F(StartupRecoveryMonitorTest, ReplicaWithoutSpaceToRecoverDoesNotBlockReadiness) {
    give_up_after_ = {};
    place(kFirst, ReplicaState::kDead);
    replicas_[kSecond]->healthy = true;
    const auto monitor = make();
    EXPECT_FALSE(probe(*monitor));
    full_ = true;
    EXPECT_TRUE(probe(*monitor));
}

}  // namespace
}  // namespace qdrantd::cluster
