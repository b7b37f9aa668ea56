// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/collection_cluster.hpp"

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kSelf(1);
constexpr PeerId kOther(2);

class CollectionClusterTest : public ::testing::Test {
  protected:
    explicit CollectionClusterTest(ReplicaReportCollector* reports = nullptr)
        : log_(agreed_), peer_(directory_.sub("a"), kSelf, log_, &transport_, reports) {
        transport_.logs = {{kSelf, &log_}};
        EXPECT_TRUE(peer_.start().ok());
        propose(meta::PutPeer{kSelf, "http://a/"});
    }
    void propose(meta::Change change) {
        ASSERT_TRUE(await_reply<bool>([&](auto reply) {
                        log_.propose(std::move(change), Deadline::never(), std::move(reply));
                    }).ok());
    }
    CollectionClusterInfo info(const std::string& name, bool digests = false) {
        auto told = await_reply<CollectionClusterInfo>([&](auto reply) {
            peer_.collections.cluster_info(name, digests, TestPeer::patience(), std::move(reply));
        });
        EXPECT_TRUE(told.ok());
        return told.ok() ? *told : CollectionClusterInfo{};
    }
    std::string change(const std::string& name, CollectionClusterOperation operation) {
        const auto answer = await_reply<bool>([&](auto reply) {
            peer_.collections.change_cluster(name, std::move(operation), TestPeer::patience(),
                                             std::move(reply));
        });
        return answer.ok() ? "" : answer.error().message;
    }
    auto keys(const std::string& name) {
        return await_reply<std::optional<std::vector<model::ShardKey>>>(
            [&](auto reply) { peer_.collections.shard_keys(name, std::move(reply)); });
    }
    Result<bool> create_custom() {
        model::CreateCollection request;
        request.vectors.single = true;
        request.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        request.custom_sharding = true;
        return await_reply<bool>([&](auto reply) {
            peer_.collections.create("k", request, TestPeer::patience(), std::move(reply));
        });
    }

    TestDirectory directory_;
    std::shared_ptr<CommittedEntries> agreed_ = std::make_shared<CommittedEntries>();
    FakeLog log_;
    FakeTransport transport_;
    TestPeer peer_;
};

TEST_F(CollectionClusterTest, TellsTheCopiesHereWithTheirCountsAndThoseElsewhere) {
    ASSERT_TRUE(peer_.create("c", 1).ok());
    ASSERT_TRUE(peer_.put("c", 1, 5).ok());
    auto told = info("c");
    EXPECT_EQ(told.peer, kSelf);
    EXPECT_EQ(told.shard_count, 1U);
    ASSERT_EQ(told.local.size(), 1U);
    EXPECT_EQ(told.local.front().points, 5U);
    EXPECT_EQ(told.local.front().state, "Active");
    EXPECT_TRUE(told.remote.empty());
    EXPECT_EQ(told.local.front().digest, std::nullopt);
    const auto digest = info("c", true).local.front().digest;
    ASSERT_TRUE(digest);
    EXPECT_EQ(digest->points, 5U);
    EXPECT_EQ(info("c", true).local.front().digest, digest);
    ASSERT_TRUE(peer_.put("c", 5, 6).ok());
    EXPECT_NE(info("c", true).local.front().digest->sum, digest->sum);

    propose(meta::PutPeer{kOther, "http://b/"});
    const auto record = log_.published()->state.collection("c");
    meta::Transfer transfer;
    transfer.key = {ShardId(0), std::nullopt, kSelf, kOther};
    propose(meta::StartTransfer{"c", record->incarnation, transfer});
    told = info("c");
    ASSERT_EQ(told.remote.size(), 1U);
    EXPECT_EQ(told.remote.front().peer, kOther);
    EXPECT_EQ(told.remote.front().state, "Recovery");
    EXPECT_EQ(told.transfers, std::vector{transfer});
    propose(meta::MarkTransferFilled{"c", record->incarnation, transfer.key});
    EXPECT_EQ(info("c").remote.front().state, "Partial");
    EXPECT_EQ(change("c", AbortShardTransfer{transfer.key}), "");
    told = info("c");
    EXPECT_EQ(told.remote.front().state, "Dead");
    EXPECT_TRUE(told.transfers.empty());
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}),
              "Shard 0 must have at least one active replica after removing 1");
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kOther}), "");
    EXPECT_TRUE(info("c").remote.empty());
}

TEST_F(CollectionClusterTest, AForcedPromotionNamesTheLossAndTakesTheShardOver) {
    propose(meta::PutPeer{kOther, "http://b/"});
    propose(meta::PutPeer{PeerId(3), "http://c/"});
    ASSERT_TRUE(peer_.create("c", 1, 3).ok());
    const auto set = [&] { return log_.published()->state.collection("c")->shards.front().set; };
    const auto apply = [&](replication::ChangeKind kind, PeerId peer) {
        meta::ReplicaChange change{
            "c", log_.published()->state.collection("c")->incarnation, ShardId(0), {}};
        change.change.kind = kind;
        change.change.epoch = set().epoch;
        change.change.version = set().version;
        change.change.peer = peer;
        change.change.state = replication::ReplicaState::kDropped;
        propose(meta::ChangeReplicas{{change}});
    };
    const auto force = [&](PeerId peer, bool accept) {
        return change("c", ForcePromoteReplica{ShardId(0), peer, accept});
    };
    const auto primary = set().primary;
    const auto lagging = primary == kOther ? PeerId(3) : kOther;
    EXPECT_EQ(force(lagging, true),
              fmt::format("The replica of shard 0 on peer {} is in sync and needs no forced "
                          "promotion",
                          lagging.value));
    apply(replication::ChangeKind::kRemove, lagging);
    const auto refused = force(lagging, false);
    EXPECT_NE(refused.find("is not in sync: to promote it loses every acknowledged write"),
              std::string::npos)
        << refused;
    EXPECT_NE(refused.find(fmt::format("{}", primary.value)), std::string::npos);
    EXPECT_EQ(force(PeerId(9), true), "Peer 9 does not exist");
    transport_.failures[lagging == kOther ? "http://b" : "http://c"] = {};
    EXPECT_EQ(force(lagging, true), fmt::format("Peer {} cannot be reached", lagging.value));
    transport_.failures.clear();
    EXPECT_EQ(set().forced_promotions, 0U);
    EXPECT_EQ(force(lagging, true), "");
    EXPECT_EQ(set().primary, lagging);
    EXPECT_EQ(set().in_sync_count(), 1U);
    EXPECT_EQ(set().forced_promotions, 1U) << "it is counted";
    // One that was taken off has nothing to give.
    apply(replication::ChangeKind::kSetState, primary);
    EXPECT_EQ(force(primary, true),
              fmt::format("Peer {} has no replica of shard 0", primary.value));
}

TEST_F(CollectionClusterTest, ACopyThatWasNeverFilledGivesWayToOneThatWas) {
    propose(meta::PutPeer{kOther, "http://b/"});
    ASSERT_TRUE(peer_.create("c", 1).ok());
    meta::Transfer transfer;
    transfer.key = {ShardId(0), std::nullopt, kSelf, kOther};
    const auto record = log_.published()->state.collection("c");
    propose(meta::StartTransfer{"c", record->incarnation, transfer});
    EXPECT_EQ(change("c", ForcePromoteReplica{ShardId(0), kOther, true}),
              fmt::format("The replica of shard 0 on peer {} was never filled, but one on peer {} "
                          "was",
                          kOther.value, kSelf.value));
}

/// Where copies can be asked what they have.
struct Asked {
    Asked() {
        for (const auto peer : {kOther, PeerId(3)}) {
            replicas.push_back(on(peer));
            replicas.back()->register_handlers(tables[peer]);
        }
    }
    std::unique_ptr<ReplicaReportCollector> on(PeerId peer) {
        return std::make_unique<ReplicaReportCollector>(ReplicaReportCollector::Dependencies{
            peer, &calls, [this, peer](const GlobalShardId&) { return reports[peer]; }});
    }
    /// Copies with logs of these lengths answer, and no others.
    void answer(const std::map<PeerId, std::uint64_t>& logs) {
        reports.clear();
        calls.handlers.clear();
        for (const auto& [peer, seq] : logs) {
            reports[peer].emplace().appended = {Epoch(1), OpSeq(seq)};
            if (peer != kSelf) calls.handlers[peer] = &tables[peer];
        }
    }
    FakeCalls calls{kSelf};
    std::map<PeerId, std::optional<replication::ReplicaReport>> reports;
    std::map<PeerId, CallTable> tables;
    std::vector<std::unique_ptr<ReplicaReportCollector>> replicas;
    std::unique_ptr<ReplicaReportCollector> own = on(kSelf);
};

class HeardCopiesTest : private Asked, public CollectionClusterTest {
  protected:
    HeardCopiesTest() : CollectionClusterTest(own.get()) {
        propose(meta::PutPeer{kOther, "http://b/"});
        propose(meta::PutPeer{PeerId(3), "http://c/"});
        EXPECT_TRUE(peer_.create("c", 1, 3).ok());
    }
    using Asked::answer;
};

TEST_F(HeardCopiesTest, TheOnlyCopyThatAnswersIsNotDropped) {
    answer({{kSelf, 10}});
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}),
              "Shard 0 must have at least one active replica after removing 1");
    // A silent one may go, and so may any while another one is there.
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), PeerId(3)}), "");
    answer({{kSelf, 10}, {kOther, 10}});
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}), "");
}

TEST_F(HeardCopiesTest, TheLongestLogThatIsKnownIsPromoted) {
    const auto record = log_.published()->state.collection("c");
    const auto& set = record->shards.front().set;
    const auto member = set.primary;
    const auto lagging = member == kOther ? PeerId(3) : kOther;
    replication::SetChange removal;
    removal.kind = replication::ChangeKind::kRemove;
    removal.epoch = set.epoch;
    removal.version = set.version;
    removal.peer = lagging;
    propose(meta::ChangeReplicas{{{"c", record->incarnation, ShardId(0), removal}}});
    answer({{lagging, 100}, {member, 1000}});
    const auto force = ForcePromoteReplica{ShardId(0), lagging, true};
    EXPECT_EQ(change("c", force),
              fmt::format("The replica of shard 0 on peer {} has less than the one on peer {}, "
                          "whose log ends at 1.1000 and not at 1.100: promote that one",
                          lagging.value, member.value));
    answer({{member, 1000}});
    EXPECT_EQ(change("c", force), fmt::format("Peer {} cannot be reached", lagging.value));
    answer({{lagging, 100}});
    EXPECT_EQ(change("c", force), "");
}

TEST_F(CollectionClusterTest, ACopyThatWasNeverInSyncIsInitializing) {
    propose(meta::PutPeer{kOther, "http://b/"});
    transport_.failures["http://b"] = {};
    ASSERT_TRUE(peer_.create("c", 1, 2).ok());
    const auto told = info("c");
    ASSERT_EQ(told.remote.size(), 1U);
    EXPECT_EQ(told.remote.front().state, "Initializing");
    EXPECT_EQ(log_.published()->state.collection("c")->shards.front().set.primary, kSelf);
}

TEST_F(CollectionClusterTest, KeysComeAndGoWithTheirShards) {
    ASSERT_TRUE(create_custom().ok());
    EXPECT_TRUE(keys("k").value()->empty());
    EXPECT_EQ(change("k", CreateShardingKey{"b"}), "");
    EXPECT_EQ(change("k", CreateShardingKey{std::uint64_t{7}, 2}), "");
    EXPECT_EQ(*keys("k").value(), (std::vector<model::ShardKey>{std::uint64_t{7}, "b"}));
    const auto told = info("k");
    ASSERT_EQ(told.local.size(), 3U);
    EXPECT_EQ(told.local.front().shard, ShardId(1));
    EXPECT_EQ(told.local.front().key, model::ShardKey("b"));
    EXPECT_EQ(told.local.back().key, model::ShardKey(std::uint64_t{7}));
    const auto record = log_.published()->state.collection("k");
    const auto shard_folder =
        fmt::format("{}/collections/{}-{}/1", directory_.sub("a"), record->uid, record->incarnation);
    EXPECT_TRUE(std::filesystem::exists(shard_folder));
    EXPECT_EQ(change("k", DropShardingKey{"b"}), "");
    EXPECT_FALSE(std::filesystem::exists(shard_folder));
    EXPECT_EQ(info("k").shard_count, 2U);
    EXPECT_EQ(change("k", DropShardingKey{"b"}),
              "Sharding key \"b\" does not exist for collection k");
}

TEST_F(CollectionClusterTest, AKeyMayBeginWithoutPoints) {
    ASSERT_TRUE(create_custom().ok());
    CreateShardingKey later{"a"};
    later.initial_state = "Partial";
    EXPECT_EQ(change("k", later), "");
    EXPECT_EQ(info("k").local.front().state, "Partial");
    const auto record = log_.published()->state.collection("k");
    EXPECT_EQ(record->shards.front().set.in_sync_count(), 1U) << "its copies are in sync";
}

TEST_F(CollectionClusterTest, RefusesWithTheTextsOfTheApi) {
    ASSERT_TRUE(peer_.create("c", 1).ok());
    ASSERT_TRUE(create_custom().ok());
    EXPECT_EQ(change("c", CreateShardingKey{"a"}),
              "Shard Key cannot be created with Auto sharding method");
    EXPECT_FALSE(keys("c").value().has_value());
    CreateShardingKey placed{"a"};
    placed.placement = {PeerId(9)};
    EXPECT_EQ(change("k", placed), "Peer 9 does not exist");
    placed.placement->clear();
    EXPECT_NE(change("k", placed), "");
    CreateShardingKey dead{"a"};
    dead.initial_state = "Dead";
    EXPECT_EQ(change("k", dead),
              "Initial state cannot be Dead, only Active or Partial are allowed");
    EXPECT_EQ(change("c", ReshardingStep::kFinish),
              "resharding is not in progress for collection c");
    EXPECT_EQ(change("x", ReshardingStep::kFinish), "Collection `x` doesn't exist!");
    EXPECT_EQ(change("c", TransferShard{{ShardId(0), {}, kSelf, kOther}}),
              "`replicate_shard` is not supported by this version");
    EXPECT_EQ(change("c", TransferShard{{ShardId(0), ShardId(1), kSelf, kOther}}),
              "Shard 0 cannot be transferred to another shard: to_shard_id is for resharding only");
    TransferShard method{{ShardId(0), {}, kSelf, kOther}};
    method.method = meta::TransferMethod::kReshardingStreamRecords;
    EXPECT_EQ(change("c", method), "Method resharding_stream_records is for resharding only");
    EXPECT_EQ(change("c", RestartShardTransfer{{ShardId(0), {}, kSelf, kOther}}),
              "Shard transfer 1 -> 2 for collection c:0 does not exist");
}

TEST(TransferComment, NamesAStageFromTheMetadataAlone) {
    meta::Transfer transfer;
    transfer.key = {ShardId(0), {}, kSelf, kOther};
    transfer.method = meta::TransferMethod::kSnapshot;
    const auto before = meta::ShardPlacement(ShardId(0), {kSelf}).set;
    EXPECT_EQ(transfer_stage(transfer, before, true), "creating snapshot");
    EXPECT_EQ(transfer_stage(transfer, before, false), "transferring");
    transfer.filled = true;
    EXPECT_EQ(transfer_stage(transfer, before, false), "syncing queued updates");
    const auto after = meta::ShardPlacement(ShardId(0), {kSelf, kOther}).set;
    EXPECT_EQ(transfer_stage(transfer, after, false), "finalizing");
}

TEST(TransferComment, TellsStageAndProgress) {
    using Kind = TransferStage::Kind;
    const TimePoint began{std::chrono::seconds(10)};
    const auto at = [&](double seconds) {
        return began + std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    };
    EXPECT_EQ(transfer_comment({Kind::kPreparing, began, 0, 0}, false, 12, at(0.25)),
              "creating snapshot (0.25s)");
    EXPECT_EQ(transfer_comment({Kind::kSending, began, 0, 400}, false, 12, at(0.5)),
              "transferring (0.50s) | Transferring records (0/12)");
    EXPECT_EQ(transfer_comment({Kind::kSending, began, 100, 400}, false, 12, at(1.5)),
              "transferring (1.50s) | Transferring records (3/12), ETA: 4.50s");
    EXPECT_EQ(transfer_comment({Kind::kSent, began, 400, 400}, false, 12, at(2)),
              "recovering (2.00s)");
    EXPECT_EQ(transfer_comment({Kind::kSending, began, 100, 400}, true, 0, at(2)),
              "downloading (2.00s)");
    EXPECT_EQ(transfer_comment({Kind::kSent, began, 400, 400}, true, 0, at(2)),
              "restoring (2.00s)");
}

}  // namespace
}  // namespace qdrantd::cluster
