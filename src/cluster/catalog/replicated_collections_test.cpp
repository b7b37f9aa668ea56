// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/replicated_collections.hpp"

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/meta/feature_version.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

/// Two peers that share one list of committed entries. Each applies the other's entries on request.
class TwoPeersTest : public ::testing::Test {
  protected:
    TwoPeersTest() {
        transport_.logs = {{kFirst, &first_log_}, {kSecond, &second_log_}};
        for (const auto peer : {kFirst, kSecond}) {
            const auto put = sync_wait<bool>([&](auto reply) {
                first_log_.propose(meta::PutPeer{peer, fmt::format("http://{}", peer.value)},
                                   Deadline::never(), std::move(reply));
            });
            EXPECT_TRUE(put.ok());
        }
        ignore_result(second_log_.catch_up(), "the proposer gets the result");
        first_ = std::make_unique<TestPeer>(directory_.sub("1"), kFirst, first_log_, &transport_);
        second_ =
            std::make_unique<TestPeer>(directory_.sub("2"), kSecond, second_log_, &transport_);
        EXPECT_TRUE(first_->start().ok());
        EXPECT_TRUE(second_->start().ok());
        first_->calls.handlers = {{kSecond, &second_->table}};
        second_->calls.handlers = {{kFirst, &first_->table}};
    }
    ~TwoPeersTest() override {
        // Stop both first, so that neither is called while it is being destroyed.
        first_->stop();
        second_->stop();
    }

    static constexpr PeerId kFirst{1};
    static constexpr PeerId kSecond{2};
    TestDirectory directory_;
    std::shared_ptr<CommittedEntries> committed_ = std::make_shared<CommittedEntries>();
    FakeLog first_log_{committed_};
    FakeLog second_log_{committed_};
    FakeTransport transport_;
    std::unique_ptr<TestPeer> first_;
    std::unique_ptr<TestPeer> second_;
};

TEST_F(TwoPeersTest, CreationIsVisibleOnBothPeersAtReply) {
    ASSERT_TRUE(first_->create("c").ok());
    const auto record = second_log_.published()->state.collection("c");
    ASSERT_NE(record, nullptr);
    EXPECT_EQ(record->config.params.shard_number, 2U);  // one per peer
    EXPECT_TRUE(second_->registry.find("c").ok());
    EXPECT_TRUE(second_->info("c").ok());
    ASSERT_TRUE(second_->remove("c").ok());
    EXPECT_FALSE(first_->registry.find("c").ok());
    EXPECT_FALSE(*first_->remove("c"));
}

TEST_F(TwoPeersTest, RejectsFeatureUntilAllMembersSupportIt) {
    ASSERT_TRUE(first_->create("c").ok());
    const auto add = [this] {
        return sync_wait<model::UpdateResult>([this](auto reply) {
            first_->collections.create_vector("c", "words", model::SparseVectorParams{}, true,
                                              TestPeer::default_deadline(), std::move(reply));
        });
    };
    EXPECT_EQ(add().error().code, ErrorCode::kPreconditionFailed);
    EXPECT_FALSE(first_log_.published()->state.collection("c")->config.created_at.has_value());
    ASSERT_TRUE(*sync_wait<bool>([this](auto reply) {
        first_log_.propose(
            meta::RaiseFeatureVersion{meta::kCurrentFeatureVersion, {kFirst, kSecond}},
            Deadline::never(), std::move(reply));
    }));
    for (int round = 0; round < 2; ++round) {
        const auto added = add();
        ASSERT_TRUE(added.ok()) << describe(added.error());
        EXPECT_EQ(added->status, model::UpdateStatus::kCompleted);
        // Writes through the other peer can use the vector immediately.
        const auto collection = *second_->registry.find("c");
        EXPECT_TRUE(collection->config()->params.has_vector("words"));
    }
    ASSERT_TRUE(first_->create("d").ok());
    EXPECT_TRUE(first_log_.published()->state.collection("d")->config.created_at.has_value());
}

TEST_F(TwoPeersTest, RejectsOneOfTwoConcurrentCreations) {
    for (int round = 0; round < 10; ++round) {
        const auto name = std::to_string(round);
        auto other = std::async(std::launch::async, [&] { return second_->create(name, 1); });
        const auto first_result = first_->create(name, 1);
        const auto second_result = other.get();
        ASSERT_NE(first_result.ok(), second_result.ok());
        const auto& rejection = first_result.ok() ? second_result.error() : first_result.error();
        EXPECT_EQ(rejection.code, ErrorCode::kAlreadyExists);
        EXPECT_EQ(rejection.message, fmt::format("Collection `{}` already exists!", name));
    }
}

TEST_F(TwoPeersTest, EitherPeerServesAllPoints) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    ASSERT_TRUE(first_->put("c", 1, 60).ok());
    ASSERT_TRUE(second_->put("c", 61, 40).ok());
    for (auto* peer : {first_.get(), second_.get()}) {
        EXPECT_EQ(*peer->count("c"), 100U);
        const auto info = peer->info("c");
        ASSERT_TRUE(info.ok());
        EXPECT_EQ(info->points_count, 100U);
        EXPECT_NE(info->status, CollectionStatus::kRed) << info->optimizer_error;
        model::ScrollRequest scroll;
        scroll.limit = 1000;
        const auto page = sync_wait<model::ScrollPage>(
            [&](auto reply) { peer->points.scroll("c", scroll, {}, std::move(reply)); });
        ASSERT_TRUE(page.ok());
        ASSERT_EQ(page->points.size(), 100U);
        for (std::uint64_t i = 0; i < 100; ++i)
            EXPECT_EQ(page->points[i].id, model::PointId(i + 1));
        model::Query near_seven;
        near_seven.root.query = model::NearestInput{model::PointId(7), {}};
        near_seven.root.limit = 99;
        using Lists = std::vector<std::vector<model::ScoredPoint>>;
        const auto hits = sync_wait<Lists>(
            [&](auto reply) { peer->queries.query("c", {near_seven}, {}, std::move(reply)); });
        ASSERT_TRUE(hits.ok()) << describe(hits.error());
        EXPECT_EQ(hits->front().size(), 99U);
    }
}

TEST_F(TwoPeersTest, ForwardsErrorsOfRemoteShardsUnchanged) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    model::SetPayload missing;
    missing.payload = model::Payload::trusted(R"({"a":1})");
    for (std::uint64_t id = 1000; id < 1010; ++id) {
        missing.selector = std::vector<model::PointId>{model::PointId(id)};
        std::set<std::string> texts;
        for (auto* peer : {first_.get(), second_.get()}) {
            const auto set = sync_wait<std::vector<model::UpdateResult>>([&](auto reply) {
                peer->points.update("c", {missing}, {true, TestPeer::default_deadline()},
                                    std::move(reply));
            });
            ASSERT_FALSE(set.ok());
            texts.insert(describe(set.error()));
        }
        EXPECT_EQ(texts.size(), 1U) << *texts.begin() << " and " << *texts.rbegin();
    }
}

TEST_F(TwoPeersTest, UnreachableShardFailsOnlyRequestsThatNeedIt) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    ASSERT_TRUE(first_->put("c", 1, 100).ok());
    const auto collection = first_->registry.find("c").value();
    first_->calls.handlers.clear();
    first_->calls.refusing = {kSecond};
    EXPECT_EQ(first_->count("c").error().code, ErrorCode::kUnavailable);
    // The write spans both shards, and the local one must stay unchanged.
    EXPECT_EQ(first_->put("c", 101, 100).error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(*second_->count("c"), 100U);
    const auto info = first_->info("c");
    ASSERT_TRUE(info.ok());
    EXPECT_GT(info->points_count, 0U);
    EXPECT_LT(info->points_count, 100U);
    EXPECT_EQ(info->status, CollectionStatus::kRed);
    int served = 0;
    for (std::uint64_t id = 1; id <= 20; ++id)
        served += first_->put("c", id, 1).ok() ? 1 : 0;
    EXPECT_GT(served, 0);
    EXPECT_LT(served, 20);
}

TEST_F(TwoPeersTest, IndexCreationWaitsForRemoteShard) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    ASSERT_TRUE(first_->put("c", 1, 100).ok());
    const auto path = model::JsonPath::key("k");
    const auto created = sync_wait<model::UpdateResult>([&](auto reply) {
        first_->collections.create_field_index("c", path, {model::FieldType::kInteger}, true,
                                               TestPeer::default_deadline(), std::move(reply));
    });
    ASSERT_TRUE(created.ok()) << describe(created.error());
    EXPECT_EQ(created->status, model::UpdateStatus::kCompleted);
    EXPECT_EQ(second_->info("c")->payload_schema.at(path).points, 100U);
    EXPECT_EQ(first_->info("c")->payload_schema.at(path).points, 100U);
}

TEST_F(TwoPeersTest, IndexCreationWaitsForLaggingPeer) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    ASSERT_TRUE(first_->put("c", 1, 100).ok());
    transport_.logs.erase(kSecond);  // the second peer does not catch up by itself
    const auto path = model::JsonPath::key("k");
    const auto create = [&](Deadline deadline) {
        return sync_wait<model::UpdateResult>([&](auto reply) {
            first_->collections.create_field_index("c", path, {model::FieldType::kInteger}, true,
                                                   deadline, std::move(reply));
        });
    };
    const auto timed_out = create(Deadline::after(std::chrono::milliseconds(200)));
    ASSERT_TRUE(timed_out.ok()) << describe(timed_out.error());
    EXPECT_EQ(timed_out->status, model::UpdateStatus::kWaitTimeout);
    EXPECT_TRUE(second_->info("c")->payload_schema.empty());
    auto created =
        std::async(std::launch::async, [&] { return create(TestPeer::default_deadline()); });
    while (created.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready)
        ignore_result(second_log_.catch_up(), "the proposer gets the result");
    EXPECT_EQ(created.get()->status, model::UpdateStatus::kCompleted);
    EXPECT_EQ(second_->info("c")->payload_schema.at(path).points, 100U);
}

TEST_F(TwoPeersTest, ShardRpcWaitsForUnknownCollection) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    const auto record = first_log_.published()->state.collection("c");
    ShardAddress next{record->uid + 1, 77, ShardId(0)};
    std::string body;
    append_address(next, body);
    append_read_options({}, body);
    std::promise<Result<std::string>> promise;
    auto future = promise.get_future();
    second_->table.handle(
        kFirst, CallKind::kShardInfo, body, TestPeer::default_deadline(),
        [&](Result<std::string> result) { promise.set_value(std::move(result)); });
    EXPECT_EQ(future.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
    ASSERT_TRUE(second_->create("d", 1).ok());
    EXPECT_EQ(future.get().error().code, ErrorCode::kUnavailable);  // another incarnation
    second_->table.handle(kFirst, CallKind::kShardInfo, "malformed", TestPeer::default_deadline(),
                          [](const Result<std::string>& result) {
                              EXPECT_EQ(result.error().code, ErrorCode::kFormat);
                          });
    second_->table.handle(kFirst, static_cast<CallKind>(200), body, TestPeer::default_deadline(),
                          [](const Result<std::string>& result) {
                              EXPECT_EQ(result.error().code, ErrorCode::kUnsupported);
                          });
}

TEST_F(TwoPeersTest, DoesNotServeReplicatedShardWithoutRouter) {
    ASSERT_TRUE(first_->create("c", 1, 2).ok());
    for (auto* peer : {first_.get(), second_.get()}) {
        const auto point_count = peer->count("c");
        ASSERT_FALSE(point_count.ok());
        EXPECT_EQ(point_count.error().code, ErrorCode::kUnavailable);
        EXPECT_NE(point_count.error().message.find("replicas on peers"), std::string::npos);
    }
}

TEST_F(TwoPeersTest, UnresponsivePeerDoesNotFailChange) {
    transport_.logs.erase(kSecond);
    EXPECT_TRUE(first_->create("c", 1).ok());
    transport_.failures["http://2"].count = 1;
    EXPECT_TRUE(first_->remove("c").ok());
}

TEST_F(TwoPeersTest, PatchesOfTwoPeersAreBothKept) {
    ASSERT_TRUE(first_->create("c", 1).ok());
    const auto patch = [](TestPeer& peer, const std::string& metadata) {
        model::CollectionPatch change;
        change.metadata_json = metadata;
        return sync_wait<bool>([&](auto reply) {
            peer.collections.patch("c", change, TestPeer::default_deadline(), std::move(reply));
        });
    };
    for (int round = 0; round < 20; ++round) {
        const auto key = std::to_string(round);
        auto other = std::async(std::launch::async, [&] {
            return patch(*second_, fmt::format(R"({{"b{}":1}})", key));
        });
        ASSERT_TRUE(patch(*first_, fmt::format(R"({{"a{}":1}})", key)).ok());
        ASSERT_TRUE(other.get().ok());
    }
    ignore_result(first_log_.catch_up(), "the proposer gets the result");
    const auto metadata = first_->info("c")->config.metadata_json;
    for (int round = 0; round < 20; ++round) {
        EXPECT_NE(metadata.find(fmt::format("\"a{}\"", round)), std::string::npos) << metadata;
        EXPECT_NE(metadata.find(fmt::format("\"b{}\"", round)), std::string::npos) << metadata;
    }
}

TEST_F(TwoPeersTest, ChangeIgnoresOtherIncarnationOfName) {
    ASSERT_TRUE(first_->create("c", 1).ok());
    const auto old = first_log_.published()->state.collection("c");
    ASSERT_TRUE(second_->remove("c").ok());
    ASSERT_TRUE(second_->create("c", 1).ok());
    const auto set = sync_wait<bool>([&](auto reply) {
        first_log_.propose(
            meta::SetCollectionConfig{"c", old->config_version, old->config, old->incarnation},
            Deadline::never(), std::move(reply));
    });
    EXPECT_FALSE(*set);
    const auto undone = sync_wait<bool>([&](auto reply) {
        first_log_.propose(meta::RemoveCollection{"c", old->incarnation}, Deadline::never(),
                           std::move(reply));
    });
    EXPECT_FALSE(*undone);
    EXPECT_NE(first_log_.published()->state.collection("c"), nullptr);
}

TEST_F(TwoPeersTest, DoesNotRejectChangesBasedOnStaleMetadata) {
    // The second peer learns of the first peer's changes only through a read barrier.
    transport_.logs.erase(kSecond);
    const auto patch = [&](const std::string& name) {
        model::CollectionPatch change;
        change.metadata_json = R"({"a":1})";
        return sync_wait<bool>([&](auto reply) {
            second_->collections.patch(name, change, TestPeer::default_deadline(),
                                       std::move(reply));
        });
    };
    const auto index = [&](const std::string& name) {
        return sync_wait<model::UpdateResult>([&](auto reply) {
            second_->collections.create_field_index(
                name, model::JsonPath::key("k"), model::FieldSchema{model::FieldType::kInteger},
                true, TestPeer::default_deadline(), std::move(reply));
        });
    };
    const auto alias = [&](const std::string& target) {
        return sync_wait<bool>([&](auto reply) {
            first_->collections.update_aliases({CreateAlias{target, "alias"}},
                                               TestPeer::default_deadline(), std::move(reply));
        });
    };
    ASSERT_TRUE(first_->create("a", 1).ok());
    EXPECT_TRUE(patch("a").ok());
    ASSERT_TRUE(first_->create("b", 1).ok());
    EXPECT_TRUE(index("b").ok());
    ASSERT_TRUE(first_->remove("a").ok());
    EXPECT_TRUE(second_->create("a", 1).ok());
    // The alias has moved to another collection in the meantime.
    ASSERT_TRUE(alias("a").ok());
    ASSERT_EQ(second_->registry.resolve("alias"), "");
    ASSERT_TRUE(patch("alias").ok());
    ASSERT_TRUE(alias("b").ok());
    ASSERT_EQ(second_->registry.resolve("alias"), "a");
    ASSERT_TRUE(patch("alias").ok());
    EXPECT_NE(second_log_.published()->state.collection("b")->config.metadata_json, "");
    // Without a leader these fail like any other change, but an invalid request is still rejected.
    second_log_.without_leader = true;
    const auto undecided = second_->create("b", 1);
    EXPECT_EQ(undecided.error().code, ErrorCode::kInternal);
    EXPECT_TRUE(undecided.error().message.starts_with("Waiting for consensus operation commit"));
    EXPECT_EQ(patch("absent").error().code, ErrorCode::kInternal);
    EXPECT_EQ(index("absent").error().code, ErrorCode::kInternal);
    EXPECT_EQ(second_->create("a/b", 1).error().code, ErrorCode::kValidation);
}

TEST_F(TwoPeersTest, PlacementRespectsADrainThatThePeerHasNotAppliedYet) {
    const auto set_drain_on_first = [this](const std::optional<DrainLabel>& label) {
        return sync_wait<bool>([&](auto reply) {
            first_log_.propose(set_drain(kFirst, label), Deadline::never(), std::move(reply));
        });
    };
    ASSERT_TRUE(set_drain_on_first(DrainLabel{1, 0}).ok());
    ASSERT_TRUE(second_->create("c", 2).ok());
    const auto created = second_log_.published()->state.collection("c");
    for (const auto& placement : created->shards)
        EXPECT_TRUE(placement.is_only_on(kSecond));

    ASSERT_TRUE(set_drain_on_first(std::nullopt).ok());
    model::CreateCollection keyed;
    keyed.vectors.single = true;
    keyed.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
    keyed.custom_sharding = true;
    ASSERT_TRUE(sync_wait<bool>([&](auto reply) {
                    second_->collections.create("keyed", keyed, TestPeer::default_deadline(),
                                                std::move(reply));
                }).ok());
    ASSERT_TRUE(set_drain_on_first(DrainLabel{2, 0}).ok());
    CreateShardingKey key;
    key.key = model::ShardKey(std::string("tenant"));
    key.placement = std::vector<PeerId>{kFirst};
    const auto rejected = sync_wait<bool>([&](auto reply) {
        second_->collections.change_cluster("keyed", key, TestPeer::default_deadline(),
                                            std::move(reply));
    });
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().message, "Peer 1 is being drained and gets no new replicas");
}

TEST_F(TwoPeersTest, RemovedPeerGetsNoShardsAndDeletesItsOwn) {
    ASSERT_TRUE(first_->create("c", 2).ok());
    const auto removed = sync_wait<bool>([&](auto reply) {
        first_log_.propose(meta::RemovePeer{kSecond}, Deadline::never(), std::move(reply));
    });
    ASSERT_TRUE(removed.ok());
    ASSERT_TRUE(first_->create("d").ok());
    EXPECT_EQ(first_log_.published()->state.collection("d")->shards.size(), 1U);
    const auto record = first_log_.published()->state.collection("c");
    const auto uid = record->uid;
    const auto first_reconciled = sync_wait<bool>([&](auto reply) {
        first_->reconciler.when_reconciled(uid, first_log_.published()->index, Deadline::never(),
                                           std::move(reply));
    });
    ASSERT_TRUE(first_reconciled.ok());
    EXPECT_NE(first_->count("c").error().message.find("no replica"), std::string::npos);
    // The removed peer deletes its shards once it applies the removal.
    const auto shards =
        directory_.sub("2") + fmt::format("/collections/{}-{}", uid, record->incarnation);
    ASSERT_FALSE(std::filesystem::is_empty(shards));
    ignore_result(second_log_.catch_up(), "the proposer gets the result");
    const auto second_reconciled = sync_wait<bool>([&](auto reply) {
        second_->reconciler.when_reconciled(uid, second_log_.published()->index, Deadline::never(),
                                            std::move(reply));
    });
    ASSERT_TRUE(second_reconciled.ok());
    EXPECT_TRUE(std::filesystem::is_empty(shards));
}

TEST(ReplicatedCollections, CompletesIndexChangesInOrder) {
    const TestDirectory directory;
    FakeLog log(std::make_shared<CommittedEntries>());
    TestPeer peer(directory.sub("storage"), PeerId(1), log, nullptr);
    ASSERT_TRUE(peer.start().ok());
    ASSERT_TRUE(peer.create("c", 2).ok());
    ASSERT_TRUE(peer.put("c", 1, 500).ok());
    const auto path = model::JsonPath::key("k");
    const model::FieldSchema schema{model::FieldType::kInteger};
    const auto create = [&](bool wait) {
        return sync_wait<model::UpdateResult>([&](auto reply) {
            peer.collections.create_field_index("c", path, schema, wait, Deadline::never(),
                                                std::move(reply));
        });
    };
    const auto drop = [&] {
        return sync_wait<model::UpdateResult>([&](auto reply) {
            peer.collections.delete_field_index("c", path, true, Deadline::never(),
                                                std::move(reply));
        });
    };
    for (int round = 0; round < 20; ++round) {
        ASSERT_EQ(create(false)->status, model::UpdateStatus::kAcknowledged);
        // Repeating the request waits for the build in progress.
        ASSERT_EQ(create(true)->status, model::UpdateStatus::kCompleted);
        ASSERT_EQ(peer.info("c")->payload_schema.at(path).points, 500U);
        ASSERT_EQ(drop()->status, model::UpdateStatus::kCompleted);
        ASSERT_TRUE(peer.info("c")->payload_schema.empty());
    }
    EXPECT_EQ(sync_wait<model::UpdateResult>([&](auto reply) {
                  peer.collections.create_field_index("absent", path, schema, true,
                                                      Deadline::never(), std::move(reply));
              })
                  .error()
                  .message,
              "Collection `absent` doesn't exist!");
}

TEST(ReplicatedCollections, ManyShardsDoNotHoldUpTheNextCollection) {
    const TestDirectory directory;
    FakeLog log(std::make_shared<CommittedEntries>());
    TestPeer peer(directory.sub("storage"), PeerId(1), log, nullptr);
    ASSERT_TRUE(peer.start().ok());
    // There are too many shards to create before the test ends, however it is scheduled.
    auto large = std::async(std::launch::async, [&] { return peer.create("large", 1000); });
    while (!log.published()->state.collection("large"))
        std::this_thread::yield();
    ASSERT_TRUE(peer.create("small", 1).ok());
    EXPECT_NE(large.wait_for(std::chrono::seconds(0)), std::future_status::ready);
    ASSERT_TRUE(peer.remove("large").ok());
    EXPECT_TRUE(large.get().ok());
    EXPECT_EQ(*peer.count("small"), 0U);
}

}  // namespace
}  // namespace qdrantd::cluster
