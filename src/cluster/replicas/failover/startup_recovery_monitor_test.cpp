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

/// Answers as told; only sizes() is asked for.
class FakeCopy final : public collection::ShardClient {
  public:
    void update(model::UpdateOperation, collection::WriteOptions,
                Reply<model::UpdateResult>) override {}
    void query(model::QueryRequest, collection::ReadOptions,
               Reply<std::vector<model::ScoredPoint>>) override {}
    void retrieve(model::RetrieveRequest, collection::ReadOptions,
                  Reply<std::vector<model::Record>>) override {}
    void scroll(model::ScrollRequest, collection::ReadOptions, Reply<model::ScrollPage>) override {}
    void count(model::CountRequest, collection::ReadOptions, Reply<std::uint64_t>) override {}
    void facet(model::FacetRequest, collection::ReadOptions,
               Reply<std::vector<model::FacetHit>>) override {}
    void info(collection::ReadOptions, Reply<shard::ShardInfo>) override {}
    void sizes(collection::ReadOptions options, Reply<model::StoredSizes> reply) override {
        EXPECT_FALSE(options.stale_allowed);
        if (healthy) return reply(model::StoredSizes{});
        reply(Error{ErrorCode::kPreconditionFailed, "not settled"});
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq>) override {}

    bool healthy = false;
};

class ReturningCopiesTest : public ::testing::Test {
  protected:
    ReturningCopiesTest() {
        for (const auto shard : {kFirst, kSecond}) {
            copies_[shard] = std::make_shared<FakeCopy>();
            place(shard, ReplicaState::kActive);
        }
    }
    void place(const GlobalShardId& shard, ReplicaState here) {
        auto set = std::make_shared<replication::ReplicaSet>();
        set->replicas = {{.peer = kSelf, .in_sync = here == ReplicaState::kActive, .state = here},
                       {.peer = kOther, .in_sync = true, .state = ReplicaState::kActive}};
        sets_[shard] = std::move(set);
    }
    std::shared_ptr<StartupRecoveryMonitor> make(bool auto_recovery = true) {
        StartupRecoveryMonitor::Dependencies parts;
        parts.self = kSelf;
        parts.own = [] { return std::vector{kFirst, kSecond}; };
        parts.set_of = [this](const GlobalShardId& shard) { return sets_[shard]; };
        parts.local_replica = [this](const GlobalShardId& shard) { return copies_[shard]; };
        parts.away = [this](PeerId peer) { return away_.contains(peer); };
        parts.cut_off = [this] { return cut_off_; };
        parts.is_corrupt = [this](PeerId, const GlobalShardId& shard) {
            return corrupt_.contains(shard);
        };
        parts.is_full = [this](const GlobalShardId&) { return full_; };
        parts.auto_recovery = auto_recovery;
        parts.give_up_after = patience_;
        auto made = std::make_shared<StartupRecoveryMonitor>(std::move(parts));
        made->collect();
        return made;
    }
    static bool look(StartupRecoveryMonitor& replicas) {
        bool looked = false;
        replicas.look(Deadline::never(), [&] { looked = true; });
        EXPECT_TRUE(looked);
        return replicas.is_complete();
    }

    static constexpr GlobalShardId kFirst{1, 7, ShardId(0)};
    static constexpr GlobalShardId kSecond{1, 7, ShardId(1)};
    std::map<GlobalShardId, std::shared_ptr<FakeCopy>> copies_;
    std::map<GlobalShardId, std::shared_ptr<const replication::ReplicaSet>> sets_;
    std::set<PeerId> away_;
    std::set<GlobalShardId> corrupt_;
    bool full_ = false;
    bool cut_off_ = false;
    Duration patience_ = std::chrono::hours(1);
};

TEST_F(ReturningCopiesTest, EachIsWaitedForUntilItWasHealthyOnce) {
    const auto replicas = make();
    EXPECT_FALSE(look(*replicas)) << "what the metadata shows is not believed";
    copies_[kFirst]->healthy = true;
    EXPECT_FALSE(look(*replicas));
    copies_[kFirst]->healthy = false;
    copies_[kSecond]->healthy = true;
    EXPECT_TRUE(look(*replicas));
}

TEST_F(ReturningCopiesTest, ThoseThatLeaveAreNotWaitedFor) {
    const auto replicas = make();
    place(kFirst, ReplicaState::kDropped);
    sets_[kSecond] = nullptr;
    EXPECT_TRUE(look(*replicas));
}

TEST_F(ReturningCopiesTest, AnIndexThatCatchesUpIsWaitedForAndAListenerIsNot) {
    copies_[kFirst]->healthy = true;
    place(kFirst, ReplicaState::kCatchingUp);
    place(kSecond, ReplicaState::kListener);
    const auto replicas = make();
    EXPECT_FALSE(look(*replicas));
    place(kFirst, ReplicaState::kActive);
    EXPECT_TRUE(look(*replicas));
}

TEST_F(ReturningCopiesTest, WhereDeadCopiesStayDeadTheyAreNotWaitedFor) {
    place(kFirst, ReplicaState::kDead);
    copies_[kSecond]->healthy = true;
    EXPECT_FALSE(look(*make()));
    EXPECT_TRUE(look(*make(false)));
}

TEST_F(ReturningCopiesTest, WhereNobodyCanFillThemTheyHoldNothingUpForEver) {
    away_ = {kOther};
    EXPECT_FALSE(look(*make())) << "it may come soon";
    patience_ = {};
    EXPECT_TRUE(look(*make()));
    away_.clear();
    patience_ = std::chrono::hours(1);
    EXPECT_FALSE(look(*make()));
    cut_off_ = true;
    EXPECT_TRUE(look(*make()));
}

TEST_F(ReturningCopiesTest, AReplicaWhoseSourceIsCorruptDoesNotBlockReadiness) {
    patience_ = {};
    place(kFirst, ReplicaState::kDead);
    corrupt_ = {kFirst};
    const auto replicas = make();
    EXPECT_FALSE(look(*replicas)) << "the other shard can still recover";
    copies_[kSecond]->healthy = true;
    EXPECT_TRUE(look(*replicas));
}

TEST_F(ReturningCopiesTest, AReplicaWithoutSpaceToRecoverDoesNotBlockReadiness) {
    patience_ = {};
    place(kFirst, ReplicaState::kDead);
    copies_[kSecond]->healthy = true;
    const auto replicas = make();
    EXPECT_FALSE(look(*replicas));
    full_ = true;
    EXPECT_TRUE(look(*replicas));
}

}  // namespace
}  // namespace qdrantd::cluster
