// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/returning_copies.hpp>

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::CopyState;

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
            place(shard, CopyState::kActive);
        }
    }
    void place(const ShardName& shard, CopyState here) {
        auto set = std::make_shared<replication::ReplicaSet>();
        set->copies = {{.peer = kSelf, .in_sync = here == CopyState::kActive, .state = here},
                       {.peer = kOther, .in_sync = true, .state = CopyState::kActive}};
        sets_[shard] = std::move(set);
    }
    std::shared_ptr<ReturningCopies> make(bool recovers = true) {
        ReturningCopies::Parts parts;
        parts.self = kSelf;
        parts.own = [] { return std::vector{kFirst, kSecond}; };
        parts.set_of = [this](const ShardName& shard) { return sets_[shard]; };
        parts.copy_here = [this](const ShardName& shard) { return copies_[shard]; };
        parts.away = [this](PeerId peer) { return away_.contains(peer); };
        parts.cut_off = [this] { return cut_off_; };
        parts.is_corrupt = [this](PeerId, const ShardName& shard) {
            return corrupt_.contains(shard);
        };
        parts.is_full = [this](const ShardName&) { return full_; };
        parts.recovers = recovers;
        parts.patience = patience_;
        auto made = std::make_shared<ReturningCopies>(std::move(parts));
        made->collect();
        return made;
    }
    static bool look(ReturningCopies& copies) {
        bool looked = false;
        copies.look(Deadline::never(), [&] { looked = true; });
        EXPECT_TRUE(looked);
        return copies.none_left();
    }

    static constexpr ShardName kFirst{1, 7, ShardId(0)};
    static constexpr ShardName kSecond{1, 7, ShardId(1)};
    std::map<ShardName, std::shared_ptr<FakeCopy>> copies_;
    std::map<ShardName, std::shared_ptr<const replication::ReplicaSet>> sets_;
    std::set<PeerId> away_;
    std::set<ShardName> corrupt_;
    bool full_ = false;
    bool cut_off_ = false;
    Duration patience_ = std::chrono::hours(1);
};

TEST_F(ReturningCopiesTest, EachIsWaitedForUntilItWasHealthyOnce) {
    const auto copies = make();
    EXPECT_FALSE(look(*copies)) << "what the metadata shows is not believed";
    copies_[kFirst]->healthy = true;
    EXPECT_FALSE(look(*copies));
    copies_[kFirst]->healthy = false;
    copies_[kSecond]->healthy = true;
    EXPECT_TRUE(look(*copies));
}

TEST_F(ReturningCopiesTest, ThoseThatLeaveAreNotWaitedFor) {
    const auto copies = make();
    place(kFirst, CopyState::kGone);
    sets_[kSecond] = nullptr;
    EXPECT_TRUE(look(*copies));
}

TEST_F(ReturningCopiesTest, AnIndexThatCatchesUpIsWaitedForAndAListenerIsNot) {
    copies_[kFirst]->healthy = true;
    place(kFirst, CopyState::kCatchingUp);
    place(kSecond, CopyState::kListener);
    const auto copies = make();
    EXPECT_FALSE(look(*copies));
    place(kFirst, CopyState::kActive);
    EXPECT_TRUE(look(*copies));
}

TEST_F(ReturningCopiesTest, WhereDeadCopiesStayDeadTheyAreNotWaitedFor) {
    place(kFirst, CopyState::kDead);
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
    place(kFirst, CopyState::kDead);
    corrupt_ = {kFirst};
    const auto copies = make();
    EXPECT_FALSE(look(*copies)) << "the other shard can still recover";
    copies_[kSecond]->healthy = true;
    EXPECT_TRUE(look(*copies));
}

TEST_F(ReturningCopiesTest, AReplicaWithoutSpaceToRecoverDoesNotBlockReadiness) {
    patience_ = {};
    place(kFirst, CopyState::kDead);
    copies_[kSecond]->healthy = true;
    const auto copies = make();
    EXPECT_FALSE(look(*copies));
    full_ = true;
    EXPECT_TRUE(look(*copies));
}

}  // namespace
}  // namespace qdrantd::cluster
