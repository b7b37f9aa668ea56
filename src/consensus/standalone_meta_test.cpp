// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/standalone_meta.hpp>

#include <gtest/gtest.h>

#include <qdrantd/storage/memory_store.hpp>

#include "consensus/durable_meta.hpp"
#include "consensus/start.hpp"
#include "consensus/testing/meta_commands.hpp"

namespace qdrantd::consensus {
namespace {

class Observer final : public MetaObserver {
  public:
    void on_applied(std::shared_ptr<const MetaSnapshot> snapshot,
                    std::vector<meta::Delta> deltas) override {
        seen.emplace_back(snapshot->index, std::move(deltas));
    }
    void on_replaced(std::shared_ptr<const MetaSnapshot>) override { ADD_FAILURE() << "replaced"; }

    std::vector<std::pair<std::uint64_t, std::vector<meta::Delta>>> seen;
};

Result<bool> propose(MetaLog& log, meta::Change change) {
    std::optional<Result<bool>> result;
    log.propose(std::move(change), Deadline::never(),
                [&result](Result<bool> outcome) { result = std::move(outcome); });
    return result ? *result : Result<bool>(Error{ErrorCode::kInternal, "no reply"});
}

TEST(StandaloneMeta, AppliesPublishesNotifiesAndPersists) {
    const TestDirectory directory("standalone");
    storage::SharedResources shared{storage::SharedResources::Options{}};
    Observer observer;
    std::uint64_t hash = 0;
    {
        auto log = make_standalone_meta(*MetaStore::open(directory / "meta", shared, {}), observer);
        ASSERT_TRUE(log.ok()) << describe(log.error());
        EXPECT_TRUE(*propose(**log, meta::CreateCollection{"c", make_test_config(4), {}}));
        EXPECT_EQ(propose(**log, meta::CreateCollection{"c", make_test_config(4), {}}).error().code,
                  ErrorCode::kAlreadyExists);
        EXPECT_TRUE(*propose(**log, meta::SetClusterKey{"k", "1"}));
        EXPECT_FALSE(*propose(**log, meta::RemoveCollection{"d"}));
        EXPECT_EQ((*log)->published()->index, 2U);
        (*log)->barrier(Deadline::never(),
                        [](Result<std::uint64_t> index) { EXPECT_EQ(*index, 2U); });
        ASSERT_EQ(observer.seen.size(), 2U);
        EXPECT_EQ(observer.seen[0].second,
                  (std::vector<meta::Delta>{meta::CollectionCreated{"c"}}));
        EXPECT_EQ(observer.seen[1].first, 2U);
        hash = (*log)->published()->state.hash();
    }
    auto log = make_standalone_meta(*MetaStore::open(directory / "meta", shared, {}), observer);
    ASSERT_TRUE(log.ok()) << describe(log.error());
    EXPECT_EQ((*log)->published()->index, 2U);
    EXPECT_EQ((*log)->published()->state.hash(), hash);
    EXPECT_EQ(observer.seen.size(), 2U);
}

TEST(StandaloneMeta, AfterAStorageErrorNothingIsChangedUntilARestart) {
    auto memory = std::make_unique<storage::MemoryStore>(kFamilies);
    auto* const disk = memory.get();
    auto opener = [&memory](storage::OpenMode) -> Result<std::unique_ptr<storage::KvStore>> {
        return std::unique_ptr<storage::KvStore>(std::move(memory));
    };
    Observer observer;
    auto log = make_standalone_meta(*DurableMeta::open(opener, "", PeerId(1)), observer);
    ASSERT_TRUE(log.ok());
    EXPECT_TRUE(*propose(**log, meta::SetClusterKey{"a", "1"}));
    disk->fail_writes(1, {ErrorCode::kInsufficientStorage, "simulated"});
    EXPECT_EQ(propose(**log, meta::SetClusterKey{"b", "1"}).error().code,
              ErrorCode::kInsufficientStorage);
    EXPECT_EQ(propose(**log, meta::SetClusterKey{"b", "1"}).error().code, ErrorCode::kUnavailable);
    EXPECT_EQ((*log)->published()->state.cluster_keys().size(), 1U);
    EXPECT_EQ(observer.seen.size(), 1U);
}

/// The store of a peer that has bootstrapped a cluster.
class LeaveClusterTest : public ::testing::Test {
  protected:
    LeaveClusterTest() {
        meta::State state;
        state.apply(
            {{}, meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {kSelf}}}}});
        EXPECT_TRUE(store_->write({.state = &state}).ok());
        EXPECT_TRUE(prepare_start(*store_, Bootstrap{"http://a/"}).ok());
    }
    /// Appends `change` and sets the stored commit index to `commit`.
    void log(const meta::Change& change, raft::Index commit) {
        const std::vector<raft::Entry> entries{
            {.index = store_->last_index() + 1,
             .term = 1,
             .kind = raft::EntryKind::kData,
             .data = meta::encode(meta::Command{{7, ++proposals_}, change})}};
        const raft::HardState hard{1, raft::kNoPeer, commit, false};
        ASSERT_TRUE(store_->write({.entries = &entries, .hard_state = hard}).ok());
    }
    Result<std::unique_ptr<MetaLog>> open_standalone() {
        return make_standalone_meta(std::move(store_), observer_);
    }

    static constexpr PeerId kSelf{1};
    std::unique_ptr<DurableMeta> store_ = *DurableMeta::open(
        [](storage::OpenMode) -> Result<std::unique_ptr<storage::KvStore>> {
            return std::unique_ptr<storage::KvStore>(
                std::make_unique<storage::MemoryStore>(kFamilies));
        },
        "", kSelf);
    Observer observer_;
    std::uint64_t proposals_ = 0;
};

TEST_F(LeaveClusterTest, OnlyMemberAppliesItsWholeLog) {
    log(meta::SetClusterKey{"k", "1"}, 2);
    log(meta::SetClusterKey{"l", "1"}, 2);
    const auto standalone = open_standalone();
    ASSERT_TRUE(standalone.ok()) << describe(standalone.error());
    const auto snapshot = (*standalone)->published();
    EXPECT_EQ(snapshot->index, 3U);
    EXPECT_EQ(snapshot->state.cluster_keys().size(), 2U);
    EXPECT_TRUE(snapshot->state.peers().empty());
    EXPECT_TRUE(snapshot->state.collection("c")->shards.front().is_only_on(kSelf));
    EXPECT_TRUE(*propose(**standalone, meta::SetClusterKey{"m", "1"}));
}

TEST_F(LeaveClusterTest, CanBootstrapAgainAfterLeaving) {
    ASSERT_TRUE(leave_cluster(*store_).ok());
    EXPECT_FALSE(store_->has_raft_state());
    EXPECT_EQ(store_->identity(), (Identity{kSelf, 0, ""}));
    ASSERT_TRUE(leave_cluster(*store_).ok()) << "nothing to do";
    ASSERT_TRUE(prepare_start(*store_, Bootstrap{"http://b/"}).ok());
    EXPECT_EQ(store_->state().peers().at(kSelf), "http://b/");
    EXPECT_NE(store_->state().collection("c"), nullptr);
}

TEST_F(LeaveClusterTest, RejectsLeavingWhileOtherMembersExist) {
    const IndexedMembership both{1, {{kSelf, PeerId(2)}, {}}};
    ASSERT_TRUE(store_->write({.membership = both}).ok());
    const auto rejected = leave_cluster(*store_);
    EXPECT_EQ(rejected.error().code, ErrorCode::kBadRequest);
    EXPECT_TRUE(store_->has_raft_state());
}

TEST_F(LeaveClusterTest, RejectsLeavingWhileShardIsElsewhere) {
    log(meta::CreateCollection{"d", make_test_config(4), {{ShardId(3), {PeerId(9)}}}}, 2);
    const auto rejected = leave_cluster(*store_);
    ASSERT_FALSE(rejected.ok());
    EXPECT_NE(rejected.error().message.find("shard 3 of collection `d`"), std::string::npos);
    EXPECT_TRUE(store_->has_raft_state());
    EXPECT_EQ(store_->applied(), 1U);
}

}  // namespace
}  // namespace qdrantd::consensus
