// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/reconciler.hpp"

#include <fstream>
#include <set>
#include <thread>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

namespace fs = std::filesystem;

constexpr PeerId kSelf(7);
constexpr PeerId kOther(8);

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
    void settle() {
        const auto deadline = TestPeer::patience();
        while (!peer_->reconciler.ready() && !deadline.passed())
            std::this_thread::yield();
        ASSERT_TRUE(peer_->reconciler.ready());
        for (const auto& [name, record] : log_.published()->state.collections()) {
            const auto settled = await_reply<bool>([&, uid = record->uid](auto reply) {
                peer_->reconciler.when_reconciled(uid, log_.published()->index, Deadline::never(),
                                               std::move(reply));
            });
            ASSERT_TRUE(settled.ok()) << describe(settled.error());
        }
    }
    /// What is here is what the metadata says, in memory and on disk.
    void compare() {
        settle();
        const auto now = log_.published();
        const auto table = peer_->registry.table();
        std::set<std::string> directories;
        ASSERT_EQ(table->collections.size(), now->state.collections().size());
        for (const auto& [name, record] : now->state.collections()) {
            ASSERT_TRUE(table->collections.contains(name)) << name;
            const auto directory = fmt::format("{}-{}", record->uid, record->incarnation);
            directories.insert(directory);
            directories.insert(directory + shard::ShardRegistry::kExtension);
            std::set<std::string> shards;
            for (const auto& placement : record->shards)
                shards.insert(std::to_string(placement.shard.value));
            EXPECT_EQ(names_in(collection_folder(*record)), shards);
            for (const auto& [path, schema] : record->schema) {
                const auto built =
                    await_reply<model::UpdateResult>([&, p = path, s = schema](auto reply) {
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
        EXPECT_EQ(aliases, now->state.aliases());
    }
    std::string collection_folder(std::uint64_t uid, std::uint64_t incarnation) const {
        return fmt::format("{}/collections/{}-{}", storage_, uid, incarnation);
    }
    std::string collection_folder(const meta::CollectionRecord& record) const {
        return collection_folder(record.uid, record.incarnation);
    }
    std::uint64_t uid_of(const std::string& name) const {
        return log_.published()->state.collection(name)->uid;
    }
    Result<bool> propose(meta::Change change) {
        return await_reply<bool>([&](auto reply) {
            log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
    }
    /// All copies of all shards are on this peer, and then it goes and comes again.
    void lose_all() {
        ASSERT_TRUE(propose(meta::RemovePeer{kSelf}).ok());
        for (const auto peer : {kSelf, kOther})
            ASSERT_TRUE(propose(meta::AdmitPeer{peer, "http://peer"}).ok());
        settle();
    }
    /// A lost shard gets its only copy on `peer`, by force.
    void adopt(const std::string& name, ShardId shard, PeerId peer) {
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
        for (const auto& one : {listed, promoted})
            change.changes.push_back({name, record->incarnation, shard, one});
        const auto applied = propose(change);
        ASSERT_TRUE(applied.ok()) << describe(applied.error());
        ASSERT_TRUE(*applied);
    }
    Result<std::uint64_t> count_here(const std::string& name, ShardId shard) {
        QD_ASSIGN(const auto collection, peer_->registry.find(name));
        const auto here = collection->here(shard);
        if (!here) return Error{ErrorCode::kNotFound, "not here"};
        return await_reply<std::uint64_t>([&](auto reply) { here->count({}, {}, std::move(reply)); });
    }
    /// Any change, valid or not; answered or, where the peer stops under it, not.
    void change_something(Random& random) {
        const auto name = std::string(1, "abcd"[random.below(4)]);
        const auto path = model::JsonPath::key("k");
        switch (random.below(8)) {
            case 0:
            case 1: {
                const auto made =
                    peer_->create(name, static_cast<std::uint32_t>(random.below(2) + 1));
                if (!made.ok()) break;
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
                              "refused where there is no such collection");
                break;
            case 6:
                ignore_result(propose(meta::SetFieldIndex{name, path, std::nullopt}),
                              "refused where there is no such collection");
                break;
            default:
                ignore_result(propose(meta::ChangeAliases{{meta::PutAlias{"x" + name, name}}}),
                              "refused where there is no such collection");
        }
    }

    TestDirectory directory_;
    const std::string storage_ = directory_.sub("storage");
    FakeLog log_;
    std::unique_ptr<TestPeer> peer_;
};

TEST_F(ReconcilerTest, FollowsAnyCommandsThroughRestarts) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    start();
    for (int step = 0; step < 60 && !HasFatalFailure(); ++step) {
        change_something(random);
        if (random.chance(0.1)) restart();
        if (random.chance(0.1)) compare();
    }
    compare();
    restart();
    compare();
}

TEST_F(ReconcilerTest, ChangesMadeWhileItWasDownAreFollowed) {
    start();
    ASSERT_TRUE(peer_->create("kept").ok());
    ASSERT_TRUE(peer_->create("gone").ok());
    ASSERT_TRUE(peer_->put("kept", 1, 10).ok());
    peer_.reset();
    ASSERT_TRUE(propose(meta::RemoveCollection{"gone"}).ok());
    ASSERT_TRUE(propose(meta::SetFieldIndex{"kept", model::JsonPath::key("k"),
                                            model::FieldSchema{model::FieldType::kInteger}})
                    .ok());
    const auto made = log_.published()->state.collection("kept");
    ASSERT_TRUE(propose(meta::CreateCollection{"made", made->config, made->shards}).ok());
    start();
    compare();
    EXPECT_EQ(*peer_->count("kept"), 10U);
    EXPECT_EQ(*peer_->count("made"), 0U);
}

TEST_F(ReconcilerTest, ACollectionMadeAnewUnderItsNameStartsEmpty) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->put("c", 1, 10).ok());
    const auto record = log_.published()->state.collection("c");
    // Both steps are seen at once, as by a peer that gets a snapshot.
    log_.observe(nullptr);
    ASSERT_TRUE(propose(meta::RemoveCollection{"c"}).ok());
    ASSERT_TRUE(propose(meta::CreateCollection{"c", record->config, record->shards}).ok());
    log_.observe(&peer_->reconciler);
    log_.install_snapshot();
    settle();
    EXPECT_EQ(*peer_->count("c"), 0U);
    const auto gone = await_reply<bool>([&](auto reply) {
        peer_->reconciler.when_reconciled(record->uid, log_.published()->index, Deadline::never(),
                                       std::move(reply));
    });
    ASSERT_TRUE(gone.ok());
    EXPECT_FALSE(fs::exists(collection_folder(*record)));
    compare();
}

TEST_F(ReconcilerTest, RemovingFilesDoesNotHoldUpOtherCollections) {
    start();
    ASSERT_TRUE(peer_->create("large").ok());
    ASSERT_TRUE(peer_->create("other").ok());
    const auto directory = collection_folder(*log_.published()->state.collection("large"));
    std::promise<void> removing;
    std::promise<void> release;
    const auto begun = removing.get_future();
    const auto released = release.get_future();
    install_fault_handler([&](std::string_view name) {
        if (name != "cluster.collection.remove_files") return false;
        removing.set_value();
        released.wait();
        return false;
    });
    auto deletion = std::async(std::launch::async, [this] { return peer_->remove("large"); });
    begun.wait();
    model::CollectionPatch patch;
    patch.metadata_json = R"({"a":1})";
    EXPECT_TRUE(await_reply<bool>([&](auto reply) {
                    peer_->collections.patch("other", patch, TestPeer::patience(),
                                             std::move(reply));
                }).ok());
    EXPECT_TRUE(peer_->reconciler.routes_current(""));
    EXPECT_NE(deletion.wait_for(std::chrono::seconds(0)), std::future_status::ready);
    release.set_value();
    EXPECT_TRUE(deletion.get().ok());
    install_fault_handler({});
    EXPECT_FALSE(fs::exists(directory));
}

TEST_F(ReconcilerTest, WhoWaitsForWhatNeverComesIsForgotten) {
    start();
    constexpr std::uint64_t kNever = 1'000'000;  // of a collection that nobody made
    std::size_t late = 0;
    std::size_t refused = 0;
    const auto wait = [&](Deadline deadline) {
        peer_->reconciler.when_reconciled(kNever, 0, deadline, [&](const Result<bool>& settled) {
            if (settled.error().code == ErrorCode::kTimeout) ++late;
            if (settled.error().code == ErrorCode::kUnavailable) ++refused;
        });
    };
    for (int i = 0; i < 10'000; ++i)
        wait(Deadline::after(-std::chrono::minutes(1)));
    EXPECT_EQ(late, 10'000U);
    EXPECT_EQ(refused, 0U);
    for (int i = 0; i < 10'000; ++i)
        wait(Deadline::never());
    EXPECT_EQ(refused, 10'000U - 4096U);
    peer_->stop();
    EXPECT_EQ(refused, 10'000U) << "the others at the end";
}

TEST_F(ReconcilerTest, FoldersThatNobodyAllottedStay) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    const auto uid = uid_of("c");
    const auto folder_of_c = collection_folder(*log_.published()->state.collection("c"));
    peer_.reset();
    const auto stranger = collection_folder(1000, 5);
    const auto number = storage_ + "/collections/1000";
    const auto word = storage_ + "/collections/notes";
    const auto odd = storage_ + "/collections/007";
    const auto left = collection_folder(uid + 1, 0);
    for (const auto& path : {stranger, number, word, odd, left})
        fs::create_directories(path + "/0");
    // Records of made shards go with their folders, and without them.
    const auto record_left = shard::ShardRegistry::path_of(left);
    const auto record_of_c = shard::ShardRegistry::path_of(folder_of_c);
    ASSERT_TRUE(storage::write_file_durably(record_left, "").ok());
    EXPECT_TRUE(fs::exists(record_of_c));
    // Allotted and not there any more: what a crash left.
    const auto record = log_.published()->state.collection("c");
    ASSERT_TRUE(propose(meta::CreateCollection{"d", record->config, record->shards}).ok());
    ASSERT_TRUE(propose(meta::RemoveCollection{"d"}).ok());
    start();
    settle();
    EXPECT_FALSE(fs::exists(stranger));
    EXPECT_TRUE(fs::exists(storage_ + "/collections.aside/1000-5/0"));
    EXPECT_TRUE(fs::exists(number));
    EXPECT_TRUE(fs::exists(word));
    EXPECT_TRUE(fs::exists(odd));
    EXPECT_FALSE(fs::exists(left));
    EXPECT_FALSE(fs::exists(record_left));
    EXPECT_TRUE(fs::exists(record_of_c));
    EXPECT_TRUE(fs::exists(folder_of_c));
}

TEST_F(ReconcilerTest, MetadataThatIsGoneBesideDataIsRefusedAtEveryStart) {
    fs::create_directories(collection_folder(1, 5));
    for (int i = 0; i < 2; ++i) {
        TestPeer peer(storage_, kSelf, log_, nullptr);
        const auto started = peer.start();
        ASSERT_FALSE(started.ok());
        EXPECT_NE(started.error().message.find("the metadata of this peer is missing"),
                  std::string::npos);
        EXPECT_TRUE(fs::exists(collection_folder(1, 5)));
    }
}

TEST_F(ReconcilerTest, APeerThatComesBackFindsItsDataAgainAndNoOther) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->create("other").ok());
    ASSERT_TRUE(peer_->put("c", 1, 10).ok());
    ASSERT_TRUE(peer_->put("other", 1, 7).ok());
    const auto record = log_.published()->state.collection("c");
    const auto other = log_.published()->state.collection("other");
    peer_.reset();
    // In the metadata that comes, the second collection is another one of the same number.
    FakeLog now(std::make_shared<CommittedEntries>());
    TestPeer back(storage_, kSelf, now, nullptr);
    ASSERT_TRUE(back.start(true).ok());
    EXPECT_TRUE(names_in(storage_ + "/collections").empty());
    const auto make = [&](const std::string& name, std::uint64_t incarnation) {
        const auto made = await_reply<bool>([&](auto reply) {
            now.propose(meta::CreateCollection{name, record->config, record->shards, incarnation},
                        Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(made.ok()) << describe(made.error());
    };
    make("c", record->incarnation);
    make("other", other->incarnation + 1);
    EXPECT_EQ(*back.count("c"), 10U);
    EXPECT_EQ(*back.count("other"), 0U);
    EXPECT_TRUE(fs::exists(
        fmt::format("{}/collections.aside/{}-{}/0", storage_, other->uid, other->incarnation)));
}

TEST_F(ReconcilerTest, AShardOfAnEarlierLifeOfThePeerIsNotMadeEmpty) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    ASSERT_TRUE(peer_->create("kept").ok());
    ASSERT_TRUE(peer_->put("kept", 1, 10).ok());
    const auto directory = collection_folder(*log_.published()->state.collection("c"));
    peer_.reset();
    ASSERT_TRUE(propose(meta::AdmitPeer{kSelf, "http://self"}).ok());
    fs::remove_all(directory);
    fs::remove(shard::ShardRegistry::path_of(directory));
    start();
    const auto counted = peer_->count("c");
    ASSERT_FALSE(counted.ok());
    EXPECT_EQ(counted.error().code, ErrorCode::kInternal);
    EXPECT_EQ(peer_->info("c")->status, CollectionStatus::kRed);
    EXPECT_FALSE(fs::exists(directory + "/0"));
    EXPECT_EQ(*peer_->count("kept"), 10U);
    ASSERT_TRUE(peer_->create("new").ok());
    EXPECT_EQ(*peer_->count("new"), 0U);
}

TEST_F(ReconcilerTest, ALostShardOnItsWayBackOutlivesOtherChangesAndARestart) {
    start();
    ASSERT_TRUE(peer_->create("c", 2).ok());
    ASSERT_TRUE(peer_->put("c", 1, 100).ok());
    const auto before = count_here("c", ShardId(0));
    ASSERT_TRUE(before.ok());
    ASSERT_GT(*before, 0U);
    const auto staged = directory_.sub("staged");
    ASSERT_TRUE((*peer_->registry.find("c"))->snapshot(ShardId(0), staged).ok());
    lose_all();
    EXPECT_EQ((*peer_->registry.find("c"))->local_shards().size(), 0U);
    const auto directory = collection_folder(*log_.published()->state.collection("c"));
    fs::remove_all(directory + "/0");
    const auto collection = *peer_->registry.find("c");
    ASSERT_TRUE(collection->prepare({{ShardId(0), staged}}, {}, {}).ok());
    const auto brought = collection->add_restored_shards({{ShardId(0), staged}});
    ASSERT_TRUE(brought.ok()) << describe(brought.error());
    // The metadata lists no copy of it yet.
    adopt("c", ShardId(1), kOther);
    settle();
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    restart();
    settle();
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    EXPECT_TRUE(*shard::ShardRegistry(directory).contains(ShardId(0)));
    adopt("c", ShardId(0), kSelf);
    settle();
    const auto after = count_here("c", ShardId(0));
    ASSERT_TRUE(after.ok()) << describe(after.error());
    EXPECT_EQ(*after, *before);
}

TEST_F(ReconcilerTest, APeerThatWasRemovedKeepsNothingOfLostShards) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    for (const auto peer : {kSelf, kOther})
        ASSERT_TRUE(propose(meta::AdmitPeer{peer, "http://peer"}).ok());
    settle();
    const auto directory = collection_folder(*log_.published()->state.collection("c"));
    EXPECT_EQ(names_in(directory), std::set<std::string>{"0"});
    ASSERT_TRUE(propose(meta::RemovePeer{kSelf}).ok());
    settle();
    EXPECT_EQ(names_in(directory), std::set<std::string>());
    EXPECT_FALSE(*shard::ShardRegistry(directory).contains(ShardId(0)));
}

TEST_F(ReconcilerTest, AnOnlyCopyMadeByForceIsNotMadeEmpty) {
    start();
    ASSERT_TRUE(peer_->create("c").ok());
    lose_all();
    // Another peer has it for a while, so nothing of it stays here.
    adopt("c", ShardId(0), kOther);
    settle();
    const auto directory = collection_folder(*log_.published()->state.collection("c"));
    EXPECT_EQ(names_in(directory), std::set<std::string>());
    EXPECT_FALSE(*shard::ShardRegistry(directory).contains(ShardId(0)));
    ASSERT_TRUE(propose(meta::RemovePeer{kOther}).ok());
    adopt("c", ShardId(0), kSelf);
    // The lane has placed it; whether the answer still tells of the failure does not matter.
    ignore_result(await_reply<bool>([&](auto reply) {
                      peer_->reconciler.when_reconciled(uid_of("c"), log_.published()->index,
                                                     Deadline::never(), std::move(reply));
                  }),
                  "counting tells");
    const auto counted = count_here("c", ShardId(0));
    ASSERT_FALSE(counted.ok());
    EXPECT_EQ(counted.error().code, ErrorCode::kInternal);
    EXPECT_FALSE(fs::exists(directory + "/0"));
}

TEST_F(ReconcilerTest, ACreationThatCannotMakeItsShardsFailsAndIsUndone) {
    start();
    ASSERT_TRUE(peer_->create("first").ok());
    // A folder that nothing can be made in: which one is next is not known beforehand.
    const auto root = storage_ + "/collections";
    fs::rename(root, root + ".hold");
    std::ofstream(root).put('x');
    const auto made = peer_->create("second");
    ASSERT_FALSE(made.ok());
    EXPECT_EQ(made.error().code, ErrorCode::kIo);
    EXPECT_FALSE(log_.published()->state.collections().contains("second"));
    fs::remove(root);
    fs::rename(root + ".hold", root);
    ASSERT_TRUE(peer_->create("second").ok());
    EXPECT_EQ(*peer_->count("second"), 0U);
}

TEST_F(ReconcilerTest, StoppingAnswersWhoWaits) {
    start();
    std::vector<std::future<Result<bool>>> answers;
    for (int i = 0; i < 8; ++i) {
        answers.push_back(std::async(std::launch::async,
                                     [this, i] { return peer_->create(std::to_string(i), 4); }));
    }
    peer_->stop();
    for (auto& answer : answers) {
        const auto made = answer.get();
        EXPECT_TRUE(made.ok() || made.error().code == ErrorCode::kUnavailable)
            << describe(made.error());
    }
    restart();
    compare();
}

}  // namespace
}  // namespace qdrantd::cluster
