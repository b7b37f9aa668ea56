// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/reconciler.hpp"

#include <fstream>
#include <set>
#include <thread>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

namespace fs = std::filesystem;

std::set<std::string> names_in(const std::string& directory) {
    std::set<std::string> names;
    if (!fs::exists(directory)) return names;
    for (const auto& entry : fs::directory_iterator(directory))
        names.insert(entry.path().filename().string());
    return names;
}

class ReconcilerTest : public ::testing::Test {
  protected:
    ReconcilerTest() : log_(std::make_shared<CommittedEntries>()) {}
    ~ReconcilerTest() override { peer_.reset(); }

    void start() {
        peer_ = std::make_unique<TestPeer>(storage_, kSelf, log_, nullptr);
        const auto started = peer_->start();
        ASSERT_TRUE(started.ok()) << describe(started.error());
    }
    void restart() {
        peer_.reset();
        start();
    }
    void wait_until_reconciled() {
        const auto deadline = TestPeer::default_deadline();
        while (!peer_->reconciler.ready() && !deadline.passed())
            std::this_thread::yield();
        ASSERT_TRUE(peer_->reconciler.ready());
        for (const auto& [name, record] : log_.published()->state.collections()) {
            const auto reconciled = sync_wait<bool>([&, uid = record->uid](auto reply) {
                peer_->reconciler.when_reconciled(uid, log_.published()->index, Deadline::never(),
                                                  std::move(reply));
            });
            ASSERT_TRUE(reconciled.ok()) << describe(reconciled.error());
        }
    }
    /// Checks that the registry and the disk match the metadata.
    void expect_matches_metadata() {
        wait_until_reconciled();
        const auto metadata = log_.published();
        const auto table = peer_->registry.table();
        std::set<std::string> directories;
        ASSERT_EQ(table->collections.size(), metadata->state.collections().size());
        for (const auto& [name, record] : metadata->state.collections()) {
            ASSERT_TRUE(table->collections.contains(name)) << name;
            const auto directory = fmt::format("{}-{}", record->uid, record->incarnation);
            directories.insert(directory);
            directories.insert(directory + shard::ShardRegistry::kExtension);
            std::set<std::string> shards;
            for (const auto& placement : record->shards)
                shards.insert(std::to_string(placement.shard.value));
            EXPECT_EQ(names_in(collection_directory(*record)), shards);
            for (const auto& [path, schema] : record->schema) {
                const auto built =
                    sync_wait<model::UpdateResult>([&, p = path, s = schema](auto reply) {
                        table->collections.at(name)->when_indexed(p, s, Deadline::never(),
                                                                  std::move(reply));
                    });
                EXPECT_TRUE(built.ok()) << describe(built.error());
            }
            const auto info = peer_->info(name);
            ASSERT_TRUE(info.ok()) << describe(info.error());
            EXPECT_EQ(info->optimizer_error, "");
            EXPECT_EQ(info->config, record->config);
            EXPECT_EQ(*table->collections.at(name)->config(), record->config);
            EXPECT_EQ(info->payload_schema.size(), record->schema.size());
            for (const auto& [path, field] : info->payload_schema)
                EXPECT_EQ(field.points, *peer_->count(name)) << path.to_string();
        }
        EXPECT_EQ(names_in(storage_ + "/collections"), directories);
        std::map<std::string, std::string> aliases(table->aliases.begin(), table->aliases.end());
        EXPECT_EQ(aliases, metadata->state.aliases());
    }
    std::string collection_directory(std::uint64_t uid, std::uint64_t incarnation) const {
        return fmt::format("{}/collections/{}-{}", storage_, uid, incarnation);
    }
    std::string collection_directory(const meta::CollectionRecord& record) const {
        return collection_directory(record.uid, record.incarnation);
    }
    std::uint64_t uid_of(const std::string& name) const {
        return log_.published()->state.collection(name)->uid;
    }
    Result<bool> propose(meta::Change change) {
        return sync_wait<bool>([&](auto reply) {
            log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
    }
    /// Removes and readmits this peer, which holds the only replica of every shard.
    void lose_all_replicas() {
        ASSERT_TRUE(propose(meta::RemovePeer{kSelf}).ok());
        for (const auto peer : {kSelf, kOther})
            ASSERT_TRUE(propose(meta::AdmitPeer{peer, "http://peer"}).ok());
        wait_until_reconciled();
    }
    /// Forces the promotion of a new replica of a lost shard on `peer`.
    void force_promote(const std::string& name, ShardId shard, PeerId peer) {
        const auto record = log_.published()->state.collection(name);
        const auto& set = record->shards.at(shard.value).set;
        replication::SetChange listed;
        listed.kind = replication::ChangeKind::kSetState;
        listed.epoch = set.epoch;
        listed.version = set.version;
        listed.peer = peer;
        auto promoted = listed;
        promoted.kind = replication::ChangeKind::kForcePromote;
        promoted.version.value += 1;
        promoted.start = log_.published()->state.started(peer);
        meta::ChangeReplicas change;
        for (const auto& set_change : {listed, promoted})
            change.changes.push_back({name, record->incarnation, shard, set_change});
        const auto applied = propose(change);
        ASSERT_TRUE(applied.ok()) << describe(applied.error());
        ASSERT_TRUE(*applied);
    }
    Result<std::uint64_t> count_local(const std::string& name, ShardId shard) {
        QD_ASSIGN(const auto collection, peer_->registry.find(name));
        const auto local = collection->here(shard);
        if (!local) return Error{ErrorCode::kNotFound, "not here"};
        return sync_wait<std::uint64_t>(
            [&](auto reply) { local->count({}, {}, std::move(reply)); });
    }
    /// Makes a random change, which may be invalid.
    void make_random_change(Random& random) {
        const auto name = std::string(1, "abcd"[random.below(4)]);
        const auto path = model::JsonPath::key("k");
        switch (random.below(8)) {
            case 0:
            case 1: {
                const auto created =
                    peer_->create(name, static_cast<std::uint32_t>(random.below(2) + 1));
                if (!created.ok()) break;
                ASSERT_TRUE(peer_->put(name, 1, 5).ok());
                break;
            }
            case 2:
                ASSERT_TRUE(peer_->remove(name).ok());
                break;
            case 3: {
                const auto record = log_.published()->state.collection(name);
                if (!record) break;
                auto config = record->config;
                config.optimizers.indexing_threshold = random.below(1000);
                ASSERT_TRUE(propose(meta::SetCollectionConfig{name, record->config_version, config,
                                                              record->incarnation})
                                .ok());
                break;
            }
            case 4:
            case 5:
                ignore_result(propose(meta::SetFieldIndex{
                                  name, path, model::FieldSchema{model::FieldType::kInteger}}),
                              "rejected if the collection does not exist");
                break;
            case 6:
                ignore_result(propose(meta::SetFieldIndex{name, path, std::nullopt}),
                              "rejected if the collection does not exist");
                break;
            default:
                ignore_result(propose(meta::ChangeAliases{{meta::PutAlias{"x" + name, name}}}),
                              "rejected if the collection does not exist");
        }
    }

    TestDirectory directory_;
    const std::string storage_ = directory_.sub("storage");
    FakeLog log_;
    std::unique_ptr<TestPeer> peer_;
};

TEST_F(ReconcilerTest, FollowsRandomChangesAcrossRestarts) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    start();
    for (int step = 0; step < 60 && !HasFatalFailure(); ++step) {
        make_random_change(random);
        if (random.chance(0.1)) restart();
        if (random.chance(0.1)) expect_matches_metadata();
    }
    expect_matches_metadata();
    restart();
    expect_matches_metadata();
}

TEST_F(ReconcilerTest, AppliesChangesMadeWhileStopped) {
    start();
    ASSERT_TRUE(peer_->create("kept").ok());
    ASSERT_TRUE(peer_->create("gone").ok());
    ASSERT_TRUE(peer_->put("kept", 1, 10).ok());
    peer_.reset();
    ASSERT_TRUE(propose(meta::RemoveCollection{"gone"}).ok());
    ASSERT_TRUE(propose(meta::SetFieldIndex{"kept", model::JsonPath::key("k"),
                                            model::FieldSchema{model::FieldType::kInteger}})
                    .ok());
    const auto existing = log_.published()->state.collection("kept");
    ASSERT_TRUE(propose(meta::CreateCollection{"made", existing->config, existing->shards}).ok());
    start();
    expect_matches_metadata();
    EXPECT_EQ(*peer_->count("kept"), 10U);
    EXPECT_EQ(*peer_->count("made"), 0U);
}

TEST_F(ReconcilerTest, RecreatedCollectionStartsEmpty) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->put("c", 1, 10).ok());
    const auto record = log_.published()->state.collection("c");
    // The reconciler sees both changes at once, like a peer that receives a metadata snapshot.
    log_.observe(nullptr);
    ASSERT_TRUE(propose(meta::RemoveCollection{"c"}).ok());
    ASSERT_TRUE(propose(meta::CreateCollection{"c", record->config, record->shards}).ok());
    log_.observe(&peer_->reconciler);
    log_.install_snapshot();
    wait_until_reconciled();
    EXPECT_EQ(*peer_->count("c"), 0U);
    const auto gone = sync_wait<bool>([&](auto reply) {
        peer_->reconciler.when_reconciled(record->uid, log_.published()->index, Deadline::never(),
                                          std::move(reply));
    });
    ASSERT_TRUE(gone.ok());
    EXPECT_FALSE(fs::exists(collection_directory(*record)));
    expect_matches_metadata();
}

TEST_F(ReconcilerTest, RemovingFilesDoesNotHoldUpOtherCollections) {
    start();
    ASSERT_TRUE(peer_->create("large").ok());
    ASSERT_TRUE(peer_->create("other").ok());
    const auto directory = collection_directory(*log_.published()->state.collection("large"));
    std::promise<void> removing;
    std::promise<void> release;
    const auto started = removing.get_future();
    const auto released = release.get_future();
    install_fault_handler([&](std::string_view name) {
        if (name != "cluster.collection.remove_files") return false;
        removing.set_value();
        released.wait();
        return false;
    });
    auto deletion = std::async(std::launch::async, [this] { return peer_->remove("large"); });
    started.wait();
    model::CollectionPatch patch;
    patch.metadata_json = R"({"a":1})";
    EXPECT_TRUE(sync_wait<bool>([&](auto reply) {
                    peer_->collections.patch("other", patch, TestPeer::default_deadline(),
                                             std::move(reply));
                }).ok());
    EXPECT_TRUE(peer_->reconciler.routes_current(""));
    EXPECT_NE(deletion.wait_for(std::chrono::seconds(0)), std::future_status::ready);
    release.set_value();
    EXPECT_TRUE(deletion.get().ok());
    install_fault_handler({});
    EXPECT_FALSE(fs::exists(directory));
}

TEST_F(ReconcilerTest, BoundsWaitersForUnknownCollection) {
    start();
    constexpr std::uint64_t kNever = 1'000'000;  // a uid that is never allocated
    std::size_t timeouts = 0;
    std::size_t rejections = 0;
    const auto wait = [&](Deadline deadline) {
        peer_->reconciler.when_reconciled(kNever, 0, deadline, [&](const Result<bool>& reconciled) {
            if (reconciled.error().code == ErrorCode::kTimeout) ++timeouts;
            if (reconciled.error().code == ErrorCode::kUnavailable) ++rejections;
        });
    };
    for (int i = 0; i < 10'000; ++i)
        wait(Deadline::after(-std::chrono::minutes(1)));
    EXPECT_EQ(timeouts, 10'000U);
    EXPECT_EQ(rejections, 0U);
    for (int i = 0; i < 10'000; ++i)
        wait(Deadline::never());
    EXPECT_EQ(rejections, 10'000U - 4096U);
    peer_->stop();
    EXPECT_EQ(rejections, 10'000U) << "stopping fails the remaining waiters";
}

TEST_F(ReconcilerTest, KeepsDirectoriesThatWereNeverAllocated) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    const auto uid = uid_of("c");
    const auto directory_of_c = collection_directory(*log_.published()->state.collection("c"));
    peer_.reset();
    const auto unknown_uid = collection_directory(1000, 5);
    const auto number = storage_ + "/collections/1000";
    const auto word = storage_ + "/collections/notes";
    const auto odd = storage_ + "/collections/007";
    const auto leftover = collection_directory(uid + 1, 0);
    for (const auto& path : {unknown_uid, number, word, odd, leftover})
        fs::create_directories(path + "/0");
    // A shard registry is removed with its directory, or on its own if there is none.
    const auto leftover_registry = shard::ShardRegistry::path_of(leftover);
    const auto registry_of_c = shard::ShardRegistry::path_of(directory_of_c);
    ASSERT_TRUE(storage::write_file_durably(leftover_registry, "").ok());
    EXPECT_TRUE(fs::exists(registry_of_c));
    // An allocated uid that no longer exists looks like the leftover of a crash.
    const auto record = log_.published()->state.collection("c");
    ASSERT_TRUE(propose(meta::CreateCollection{"d", record->config, record->shards}).ok());
    ASSERT_TRUE(propose(meta::RemoveCollection{"d"}).ok());
    start();
    wait_until_reconciled();
    EXPECT_FALSE(fs::exists(unknown_uid));
    EXPECT_TRUE(fs::exists(storage_ + "/collections.aside/1000-5/0"));
    EXPECT_TRUE(fs::exists(number));
    EXPECT_TRUE(fs::exists(word));
    EXPECT_TRUE(fs::exists(odd));
    EXPECT_FALSE(fs::exists(leftover));
    EXPECT_FALSE(fs::exists(leftover_registry));
    EXPECT_TRUE(fs::exists(registry_of_c));
    EXPECT_TRUE(fs::exists(directory_of_c));
}

TEST_F(ReconcilerTest, RefusesToStartWithDataButNoMetadata) {
    fs::create_directories(collection_directory(1, 5));
    for (int i = 0; i < 2; ++i) {
        TestPeer peer(storage_, kSelf, log_, nullptr);
        const auto started = peer.start();
        ASSERT_FALSE(started.ok());
        EXPECT_NE(started.error().message.find("the metadata of this peer is missing"),
                  std::string::npos);
        EXPECT_TRUE(fs::exists(collection_directory(1, 5)));
    }
}

TEST_F(ReconcilerTest, RejoiningPeerRestoresOnlyMatchingIncarnations) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->create("other").ok());
    ASSERT_TRUE(peer_->put("c", 1, 10).ok());
    ASSERT_TRUE(peer_->put("other", 1, 7).ok());
    const auto record = log_.published()->state.collection("c");
    const auto other = log_.published()->state.collection("other");
    peer_.reset();
    // In the new metadata, the second collection has the same uid but another incarnation.
    FakeLog new_log(std::make_shared<CommittedEntries>());
    TestPeer rejoined(storage_, kSelf, new_log, nullptr);
    ASSERT_TRUE(rejoined.start(true).ok());
    EXPECT_TRUE(names_in(storage_ + "/collections").empty());
    const auto make = [&](const std::string& name, std::uint64_t incarnation) {
        const auto created = sync_wait<bool>([&](auto reply) {
            new_log.propose(
                meta::CreateCollection{name, record->config, record->shards, incarnation},
                Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(created.ok()) << describe(created.error());
    };
    make("c", record->incarnation);
    make("other", other->incarnation + 1);
    EXPECT_EQ(*rejoined.count("c"), 10U);
    EXPECT_EQ(*rejoined.count("other"), 0U);
    EXPECT_TRUE(fs::exists(
        fmt::format("{}/collections.aside/{}-{}/0", storage_, other->uid, other->incarnation)));
}

TEST_F(ReconcilerTest, DoesNotRecreateShardOfEarlierMembership) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->create("kept").ok());
    ASSERT_TRUE(peer_->put("kept", 1, 10).ok());
    const auto directory = collection_directory(*log_.published()->state.collection("c"));
    peer_.reset();
    ASSERT_TRUE(propose(meta::AdmitPeer{kSelf, "http://self"}).ok());
    fs::remove_all(directory);
    fs::remove(shard::ShardRegistry::path_of(directory));
    start();
    const auto point_count = peer_->count("c");
    ASSERT_FALSE(point_count.ok());
    EXPECT_EQ(point_count.error().code, ErrorCode::kInternal);
    EXPECT_EQ(peer_->info("c")->status, CollectionStatus::kRed);
    EXPECT_FALSE(fs::exists(directory + "/0"));
    EXPECT_EQ(*peer_->count("kept"), 10U);
    ASSERT_TRUE(peer_->create("new").ok());
    EXPECT_EQ(*peer_->count("new"), 0U);
}

TEST_F(ReconcilerTest, KeepsRestoredLostShardAcrossChangesAndRestart) {
    start();
    ASSERT_TRUE(peer_->create("c", 2).ok());
    ASSERT_TRUE(peer_->put("c", 1, 100).ok());
    const auto before = count_local("c", ShardId(0));
    ASSERT_TRUE(before.ok());
    ASSERT_GT(*before, 0U);
    const auto staged = directory_.sub("staged");
    ASSERT_TRUE((*peer_->registry.find("c"))->snapshot(ShardId(0), staged).ok());
    lose_all_replicas();
    EXPECT_EQ((*peer_->registry.find("c"))->local_shards().size(), 0U);
    const auto directory = collection_directory(*log_.published()->state.collection("c"));
    fs::remove_all(directory + "/0");
    const auto collection = *peer_->registry.find("c");
    ASSERT_TRUE(collection->prepare({{ShardId(0), staged}}, {}, {}, {}).ok());
    const auto restored = collection->add_restored_shards({{ShardId(0), staged}});
    ASSERT_TRUE(restored.ok()) << describe(restored.error());
    // The metadata does not list a replica of the restored shard yet.
    force_promote("c", ShardId(1), kOther);
    wait_until_reconciled();
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    restart();
    wait_until_reconciled();
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    EXPECT_TRUE(*shard::ShardRegistry(directory).contains(ShardId(0)));
    force_promote("c", ShardId(0), kSelf);
    wait_until_reconciled();
    const auto after = count_local("c", ShardId(0));
    ASSERT_TRUE(after.ok()) << describe(after.error());
    EXPECT_EQ(*after, *before);
}

TEST_F(ReconcilerTest, RemovedPeerDeletesLostShards) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    for (const auto peer : {kSelf, kOther})
        ASSERT_TRUE(propose(meta::AdmitPeer{peer, "http://peer"}).ok());
    wait_until_reconciled();
    const auto directory = collection_directory(*log_.published()->state.collection("c"));
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    ASSERT_TRUE(propose(meta::RemovePeer{kSelf}).ok());
    wait_until_reconciled();
    EXPECT_EQ(names_in(directory), std::set<std::string>());
    EXPECT_FALSE(*shard::ShardRegistry(directory).contains(ShardId(0)));
}

TEST_F(ReconcilerTest, DoesNotCreateForcePromotedReplicaEmpty) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    lose_all_replicas();
    // While another peer has the replica, the local files are removed.
    force_promote("c", ShardId(0), kOther);
    wait_until_reconciled();
    const auto directory = collection_directory(*log_.published()->state.collection("c"));
    EXPECT_EQ(names_in(directory), std::set<std::string>());
    EXPECT_FALSE(*shard::ShardRegistry(directory).contains(ShardId(0)));
    ASSERT_TRUE(propose(meta::RemovePeer{kOther}).ok());
    force_promote("c", ShardId(0), kSelf);
    // Wait until the shard is placed. The reply may or may not report that it failed to open.
    ignore_result(sync_wait<bool>([&](auto reply) {
                      peer_->reconciler.when_reconciled(uid_of("c"), log_.published()->index,
                                                        Deadline::never(), std::move(reply));
                  }),
                  "the count below checks the outcome");
    const auto point_count = count_local("c", ShardId(0));
    ASSERT_FALSE(point_count.ok());
    EXPECT_EQ(point_count.error().code, ErrorCode::kInternal);
    EXPECT_FALSE(fs::exists(directory + "/0"));
}

TEST_F(ReconcilerTest, RollsBackCreationIfShardsCannotBeCreated) {
    start();
    ASSERT_TRUE(peer_->create("first").ok());
    // The name of the next directory is random, so the root is replaced by a file.
    const auto root = storage_ + "/collections";
    fs::rename(root, root + ".hold");
    std::ofstream(root).put('x');
    const auto created = peer_->create("second");
    ASSERT_FALSE(created.ok());
    EXPECT_EQ(created.error().code, ErrorCode::kIo);
    EXPECT_FALSE(log_.published()->state.collections().contains("second"));
    fs::remove(root);
    fs::rename(root + ".hold", root);
    ASSERT_TRUE(peer_->create("second").ok());
    EXPECT_EQ(*peer_->count("second"), 0U);
}

TEST_F(ReconcilerTest, StopCompletesPendingRequests) {
    start();
    std::vector<std::future<Result<bool>>> futures;
    for (int i = 0; i < 8; ++i) {
        futures.push_back(std::async(std::launch::async,
                                     [this, i] { return peer_->create(std::to_string(i), 4); }));
    }
    peer_->stop();
    for (auto& future : futures) {
        const auto created = future.get();
        EXPECT_TRUE(created.ok() || created.error().code == ErrorCode::kUnavailable)
            << describe(created.error());
    }
    restart();
    expect_matches_metadata();
}

}  // namespace
}  // namespace qdrantd::cluster
