// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/collection_cluster.hpp"

#include <gtest/gtest.h>
#include <qdrantd/base/concurrency/sync_wait.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

class CollectionClusterTest : public ::testing::Test {
  protected:
    explicit CollectionClusterTest(ReplicaReportCollector* reports = nullptr)
        : log_(committed_), peer_(directory_.sub("a"), kSelf, log_, &transport_, reports) {
        transport_.logs = {{kSelf, &log_}};
        EXPECT_TRUE(peer_.start().ok());
        propose(meta::PutPeer{kSelf, "http://a/"});
    }
    void propose(meta::Change change) {
        ASSERT_TRUE(sync_wait<bool>([&](auto reply) {
                        log_.propose(std::move(change), Deadline::never(), std::move(reply));
                    }).ok());
    }
    CollectionClusterInfo info(const std::string& name, bool digests = false) {
        auto reported = sync_wait<CollectionClusterInfo>([&](auto reply) {
            peer_.collections.cluster_info(name, digests, TestPeer::default_deadline(),
                                           std::move(reply));
        });
        EXPECT_TRUE(reported.ok());
        return reported.ok() ? *reported : CollectionClusterInfo{};
    }
    std::string change(const std::string& name, CollectionClusterOperation operation) {
        const auto result = sync_wait<bool>([&](auto reply) {
            peer_.collections.change_cluster(name, std::move(operation),
                                             TestPeer::default_deadline(), std::move(reply));
        });
        return result.ok() ? "" : result.error().message;
    }
    auto keys(const std::string& name) {
        return sync_wait<std::optional<std::vector<model::ShardKey>>>(
            [&](auto reply) { peer_.collections.shard_keys(name, std::move(reply)); });
    }
    Result<bool> create_custom() {
        model::CreateCollection request;
        request.vectors.single = true;
        request.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        request.custom_sharding = true;
        return sync_wait<bool>([&](auto reply) {
            peer_.collections.create("k", request, TestPeer::default_deadline(), std::move(reply));
        });
    }

    TestDirectory directory_;
    std::shared_ptr<CommittedEntries> committed_ = std::make_shared<CommittedEntries>();
    FakeLog log_;
    FakeTransport transport_;
    TestPeer peer_;
};

TEST_F(CollectionClusterTest, ReportsLocalAndRemoteReplicas) {
    ASSERT_TRUE(peer_.create("c", 1).ok());
    ASSERT_TRUE(peer_.put("c", 1, 5).ok());
    auto reported = info("c");
    EXPECT_EQ(reported.peer, kSelf);
    EXPECT_EQ(reported.shard_count, 1U);
    ASSERT_EQ(reported.local.size(), 1U);
    EXPECT_EQ(reported.local.front().points, 5U);
    EXPECT_EQ(reported.local.front().state, "Active");
    EXPECT_TRUE(reported.local.front().primary);
    EXPECT_TRUE(reported.remote.empty());
    EXPECT_EQ(reported.local.front().digest, std::nullopt);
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
    reported = info("c");
    ASSERT_EQ(reported.remote.size(), 1U);
    EXPECT_EQ(reported.remote.front().peer, kOther);
    EXPECT_EQ(reported.remote.front().state, "Recovery");
    EXPECT_EQ(reported.transfers, std::vector{transfer});
    propose(meta::MarkTransferFilled{"c", record->incarnation, transfer.key});
    EXPECT_EQ(info("c").remote.front().state, "Partial");
    EXPECT_EQ(change("c", AbortShardTransfer{transfer.key}), "");
    reported = info("c");
    EXPECT_EQ(reported.remote.front().state, "Dead");
    EXPECT_TRUE(reported.transfers.empty());
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}),
              "Shard 0 must have at least one active replica after removing 1");
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kOther}), "");
    EXPECT_TRUE(info("c").remote.empty());
}

TEST_F(CollectionClusterTest, ForcedPromotionRequiresAcceptingDataLoss) {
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
    const auto rejection = force(lagging, false);
    EXPECT_NE(rejection.find("is not in sync: promoting it loses every acknowledged write"),
              std::string::npos)
        << rejection;
    EXPECT_NE(rejection.find(fmt::format("{}", primary.value)), std::string::npos);
    EXPECT_EQ(force(PeerId(9), true), "Peer 9 does not exist");
    transport_.failures[lagging == kOther ? "http://b" : "http://c"] = {};
    EXPECT_EQ(force(lagging, true), fmt::format("Peer {} cannot be reached", lagging.value));
    transport_.failures.clear();
    EXPECT_EQ(set().forced_promotions, 0U);
    EXPECT_EQ(force(lagging, true), "");
    EXPECT_EQ(set().primary, lagging);
    EXPECT_EQ(set().in_sync_count(), 1U);
    EXPECT_EQ(set().forced_promotions, 1U) << "it is counted";
    // A dropped replica cannot be promoted.
    apply(replication::ChangeKind::kSetState, primary);
    EXPECT_EQ(force(primary, true),
              fmt::format("Peer {} has no replica of shard 0", primary.value));
}

TEST_F(CollectionClusterTest, RejectsPromotionOfNeverFilledReplica) {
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

/// Replicas that respond to requests for their reports.
struct ScriptedReplicas {
    ScriptedReplicas() {
        for (const auto peer : {kOther, PeerId(3)}) {
            replicas.push_back(collector_on(peer));
            replicas.back()->register_handlers(tables[peer]);
        }
    }
    std::unique_ptr<ReplicaReportCollector> collector_on(PeerId peer) {
        return std::make_unique<ReplicaReportCollector>(ReplicaReportCollector::Dependencies{
            peer, &calls, [this, peer](const GlobalShardId&) { return reports[peer]; }});
    }
    /// Makes exactly these peers respond, with logs of the given lengths.
    void respond_with(const std::map<PeerId, std::uint64_t>& logs) {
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
    std::unique_ptr<ReplicaReportCollector> local_collector = collector_on(kSelf);
};

class ReplicaReportsTest : private ScriptedReplicas, public CollectionClusterTest {
  protected:
    ReplicaReportsTest() : CollectionClusterTest(local_collector.get()) {
        propose(meta::PutPeer{kOther, "http://b/"});
        propose(meta::PutPeer{PeerId(3), "http://c/"});
        EXPECT_TRUE(peer_.create("c", 1, 3).ok());
    }
    using ScriptedReplicas::respond_with;
};

TEST_F(ReplicaReportsTest, DoesNotDropOnlyResponsiveReplica) {
    respond_with({{kSelf, 10}});
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}),
              "Shard 0 must have at least one active replica after removing 1");
    // An unresponsive replica may be dropped, and so may any replica while another one responds.
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), PeerId(3)}), "");
    respond_with({{kSelf, 10}, {kOther, 10}});
    EXPECT_EQ(change("c", DropShardReplica{ShardId(0), kSelf}), "");
}

TEST_F(ReplicaReportsTest, PromotesOnlyLongestKnownLog) {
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
    respond_with({{lagging, 100}, {member, 1000}});
    const auto force = ForcePromoteReplica{ShardId(0), lagging, true};
    EXPECT_EQ(change("c", force),
              fmt::format("The replica of shard 0 on peer {} is behind the one on peer {}, whose "
                          "log ends at 1.1000 and not at 1.100: promote that one",
                          lagging.value, member.value));
    respond_with({{member, 1000}});
    EXPECT_EQ(change("c", force), fmt::format("Peer {} cannot be reached", lagging.value));
    respond_with({{lagging, 100}});
    EXPECT_EQ(change("c", force), "");
}

TEST_F(CollectionClusterTest, ReportsNeverSyncedReplicaAsInitializing) {
    propose(meta::PutPeer{kOther, "http://b/"});
    transport_.failures["http://b"] = {};
    ASSERT_TRUE(peer_.create("c", 1, 2).ok());
    const auto reported = info("c");
    ASSERT_EQ(reported.remote.size(), 1U);
    EXPECT_EQ(reported.remote.front().state, "Initializing");
    EXPECT_EQ(log_.published()->state.collection("c")->shards.front().set.primary, kSelf);
}

TEST_F(CollectionClusterTest, CreatesAndDropsShardKeysWithTheirShards) {
    ASSERT_TRUE(create_custom().ok());
    EXPECT_TRUE(keys("k").value()->empty());
    EXPECT_EQ(change("k", CreateShardingKey{"b"}), "");
    EXPECT_EQ(change("k", CreateShardingKey{std::uint64_t{7}, 2}), "");
    EXPECT_EQ(*keys("k").value(), (std::vector<model::ShardKey>{std::uint64_t{7}, "b"}));
    const auto reported = info("k");
    ASSERT_EQ(reported.local.size(), 3U);
    EXPECT_EQ(reported.local.front().shard, ShardId(1));
    EXPECT_EQ(reported.local.front().key, model::ShardKey("b"));
    EXPECT_EQ(reported.local.back().key, model::ShardKey(std::uint64_t{7}));
    const auto record = log_.published()->state.collection("k");
    const auto shard_directory = fmt::format("{}/collections/{}-{}/1", directory_.sub("a"),
                                             record->uid, record->incarnation);
    EXPECT_TRUE(std::filesystem::exists(shard_directory));
    EXPECT_EQ(change("k", DropShardingKey{"b"}), "");
    EXPECT_FALSE(std::filesystem::exists(shard_directory));
    EXPECT_EQ(info("k").shard_count, 2U);
    EXPECT_EQ(change("k", DropShardingKey{"b"}),
              "Sharding key \"b\" does not exist for collection k");
}

TEST_F(CollectionClusterTest, CreatesShardKeyInPartialState) {
    ASSERT_TRUE(create_custom().ok());
    CreateShardingKey partial{"a"};
    partial.initial_state = "Partial";
    EXPECT_EQ(change("k", partial), "");
    EXPECT_EQ(info("k").local.front().state, "Partial");
    const auto record = log_.published()->state.collection("k");
    EXPECT_EQ(record->shards.front().set.in_sync_count(), 1U) << "its replicas are in sync";
}

TEST_F(CollectionClusterTest, RejectsWithQdrantErrorTexts) {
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

TEST(TransferComment, ReportsStageAndProgress) {
    using Kind = TransferStage::Kind;
    const TimePoint started_at{std::chrono::seconds(10)};
    const auto at = [&](double seconds) {
        return started_at +
               std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    };
    EXPECT_EQ(transfer_comment({Kind::kPreparing, started_at, 0, 0}, false, 12, at(0.25)),
              "creating snapshot (0.25s)");
    EXPECT_EQ(transfer_comment({Kind::kSending, started_at, 0, 400}, false, 12, at(0.5)),
              "transferring (0.50s) | Transferring records (0/12)");
    EXPECT_EQ(transfer_comment({Kind::kSending, started_at, 100, 400}, false, 12, at(1.5)),
              "transferring (1.50s) | Transferring records (3/12), ETA: 4.50s");
    EXPECT_EQ(transfer_comment({Kind::kSent, started_at, 400, 400}, false, 12, at(2)),
              "recovering (2.00s)");
    EXPECT_EQ(transfer_comment({Kind::kSending, started_at, 100, 400}, true, 0, at(2)),
              "downloading (2.00s)");
    EXPECT_EQ(transfer_comment({Kind::kSent, started_at, 400, 400}, true, 0, at(2)),
              "restoring (2.00s)");
}

}  // namespace
}  // namespace qdrantd::cluster
