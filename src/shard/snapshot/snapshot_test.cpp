// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/snapshot.hpp>

#include <filesystem>
#include <fstream>
#include <thread>

#include <qdrantd/base/fault_point.hpp>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kIds = 40;

/// Returns operation k, counting from 1. Every seventh deletes a point, and the others upsert one.
model::UpdateOperation operation(std::uint64_t k) {
    const auto id = k % kIds + 1;
    if (k % 7 == 0) {
        model::DeletePoints removal;
        removal.selector = std::vector<model::PointId>{model::PointId(id)};
        return removal;
    }
    return upsert({test_point(id, static_cast<float>(k), fmt::format("{{\"k\":{}}}", k))});
}

/// Maps each point that exists after `count` operations to the operation that last wrote it.
std::map<std::uint64_t, std::uint64_t> model_after(std::uint64_t count) {
    std::map<std::uint64_t, std::uint64_t> points;
    for (std::uint64_t k = 1; k <= count; ++k) {
        if (k % 7 == 0) {
            points.erase(k % kIds + 1);
        } else {
            points[k % kIds + 1] = k;
        }
    }
    return points;
}

void expect_state(const Shard& shard, std::uint64_t count) {
    EXPECT_EQ(shard.info().failure, "");
    EXPECT_EQ(shard.info().applied.value, count);
    const auto found = all_points(shard);
    ASSERT_TRUE(found.ok()) << describe(found.error());
    const auto expected = model_after(count);
    ASSERT_EQ(found->size(), expected.size());
    for (const auto& [id, k] : expected) {
        const auto at = found->find(model::PointId(id));
        ASSERT_NE(at, found->end()) << id;
        EXPECT_EQ(std::get<model::DenseVector>(at->second.vectors->front().value)[0],
                  static_cast<float>(k));
        EXPECT_EQ(at->second.payload_json, fmt::format("{{\"k\":{}}}", k));
    }
}

class SnapshotTest : public ::testing::Test {
  protected:
    SnapshotTest() {
        fs::remove_all(root_);
        fs::create_directories(root_ + "/old");
        fs::create_directories(root_ + "/new");
    }
    ~SnapshotTest() override {
        install_fault_handler({});
        fs::remove_all(root_);
    }
    std::unique_ptr<Shard> open(const std::string& collection, std::uint32_t id = 0) {
        auto options = env_.options(fmt::format("{}/{}/{}", root_, collection, id));
        options.id = ShardId(id);
        options.registry = std::make_shared<ShardRegistry>(root_ + "/" + collection);
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok()) << describe(opened.error());
        return std::move(opened).value();
    }
    SnapshotTarget target(std::uint32_t id = 3) {
        SnapshotTarget destination;
        destination.directory = fmt::format("{}/new/{}", root_, id);
        destination.id = ShardId(id);
        destination.registry = std::make_shared<ShardRegistry>(root_ + "/new");
        destination.config = test_config();
        destination.shared = &env_.shared;
        return destination;
    }
    /// Creates a snapshot after `count` operations in `directory`.
    void make(const std::string& directory, std::uint64_t count) {
        const auto shard = open("old");
        for (std::uint64_t k = 1; k <= count; ++k)
            ASSERT_TRUE(apply(*shard, operation(k)).ok());
        const auto created = shard->snapshot(directory);
        ASSERT_TRUE(created.ok()) << describe(created.error());
        EXPECT_EQ(created->applied.value, count);
        shard->stop();
        copy_listed(directory, directory + ".carried");
        fs::remove_all(directory);
        fs::rename(directory + ".carried", directory);
    }
    /// Copies what an archive would contain: the listed prefix of each file.
    static void copy_listed(const std::string& from, const std::string& to) {
        const auto list = read_snapshot_list(from);
        ASSERT_TRUE(list.ok()) << describe(list.error());
        for (const auto& file : list->files) {
            const auto target = to + "/" + file.name;
            fs::create_directories(fs::path(target).parent_path());
            fs::copy_file(from + "/" + file.name, target);
            fs::resize_file(target, file.bytes);
        }
        fs::copy_file(from + "/snapshot-list", to + "/snapshot-list");
    }
    Status restore(const std::string& staged, const SnapshotTarget& destination) {
        QD_TRY(prepare_snapshot(staged, destination));
        return install_snapshot(staged, destination);
    }

    const std::string root_ = ::testing::TempDir() + "/snapshot_test." + std::to_string(::getpid());
    const std::string staged_ = root_ + "/staged";
    ShardTestEnv env_;
};

TEST_F(SnapshotTest, LinksWhileWritesArePaused) {
    env_.pause = WritePause::make();
    const auto shard = open("old");
    for (std::uint64_t k = 1; k <= 20; ++k)
        ASSERT_TRUE(apply(*shard, operation(k)).ok());
    ASSERT_TRUE(shard->checkpoint_for_snapshot().ok());
    const auto begun = env_.pause->begin(std::chrono::minutes(1));
    ASSERT_TRUE(begun.ok());
    auto waits = send(*shard, operation(21));
    const auto linked = shard->link_snapshot(staged_, Deadline::after(std::chrono::seconds(30)));
    ASSERT_TRUE(linked.ok()) << describe(linked.error());
    EXPECT_TRUE(env_.pause->end(*begun));
    EXPECT_TRUE(waits.get().ok());
    const auto list = list_snapshot(staged_, env_.shared);
    ASSERT_TRUE(list.ok()) << describe(list.error());
    EXPECT_EQ(list->applied.value, 20);
    EXPECT_GT(list->files.size(), 3);
}

TEST_F(SnapshotTest, MatchesItsPositionDespiteConcurrentWrites) {
    const auto shard = open("old");
    std::atomic<bool> ending{false};
    std::uint64_t written = 0;
    std::thread writer([&] {
        while (!ending.load()) {
            std::vector<std::future<Result<model::UpdateResult>>> responses;
            for (int i = 0; i < 20; ++i)
                responses.push_back(send(*shard, operation(++written)));
            for (auto& response : responses)
                EXPECT_TRUE(response.get().ok());
        }
    });
    std::vector<std::uint64_t> numbers;
    for (int i = 0; i < 4; ++i) {
        const auto before = shard->info().applied.value;
        EXPECT_TRUE(wait_until([&] { return shard->info().applied.value > before + 50; }));
        const auto created = shard->snapshot(fmt::format("{}{}", staged_, i));
        if (!created.ok()) ADD_FAILURE() << describe(created.error());
        if (created.ok()) numbers.push_back(created->applied.value);
    }
    ending.store(true);
    writer.join();
    shard->stop();
    ASSERT_EQ(numbers.size(), 4U);
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        SCOPED_TRACE(numbers[i]);
        const auto directory = fmt::format("{}{}.carried", staged_, i);
        copy_listed(fmt::format("{}{}", staged_, i), directory);
        const auto id = static_cast<std::uint32_t>(i);
        const auto restored = restore(directory, target(id));
        ASSERT_TRUE(restored.ok()) << describe(restored.error());
        const auto replica = open("new", id);
        expect_state(*replica, numbers[i]);
        replica->stop();
    }
}

TEST_F(SnapshotTest, RestoredShardAcceptsWritesAndReopens) {
    make(staged_, 100);
    ASSERT_TRUE(restore(staged_, target()).ok());
    EXPECT_FALSE(fs::exists(staged_));
    {
        const auto shard = open("new", 3);
        expect_state(*shard, 100);
        for (std::uint64_t k = 101; k <= 150; ++k)
            ASSERT_TRUE(apply(*shard, operation(k)).ok());
        expect_state(*shard, 150);
    }
    const auto again = open("new", 3);
    expect_state(*again, 150);
    again->stop();
}

TEST_F(SnapshotTest, ReplacesExistingShard) {
    make(staged_, 30);
    {
        const auto old = open("new", 3);
        for (std::uint64_t k = 1; k <= 5; ++k)
            ASSERT_TRUE(apply(*old, operation(k)).ok());
    }
    ASSERT_TRUE(restore(staged_, target()).ok());
    const auto shard = open("new", 3);
    expect_state(*shard, 30);
    shard->stop();
    // The old shard has been removed.
    EXPECT_FALSE(fs::exists(staged_));
    EXPECT_EQ(std::distance(fs::directory_iterator(root_ + "/new"), {}), 1);
}

TEST_F(SnapshotTest, NewIncarnationStartsInTheGivenEpoch) {
    make(staged_, 30);
    auto destination = target();
    destination.epoch = Epoch(9);
    ASSERT_TRUE(restore(staged_, destination).ok());
    const auto shard = open("new", 3);
    expect_state(*shard, 30);
    const auto list = shard->snapshot(root_ + "/again");
    ASSERT_TRUE(list.ok()) << describe(list.error());
    EXPECT_EQ(list->epoch, Epoch(9));
    EXPECT_EQ(list->applied, OpSeq(30));
    shard->stop();
}

TEST_F(SnapshotTest, EmptyShardCanBeRestored) {
    make(staged_, 0);
    ASSERT_TRUE(restore(staged_, target()).ok());
    const auto shard = open("new", 3);
    expect_state(*shard, 0);
    ASSERT_TRUE(apply(*shard, operation(1)).ok());
    expect_state(*shard, 1);
    shard->stop();
}

TEST_F(SnapshotTest, RejectsCorruptionWithoutChangingTheTarget) {
    make(staged_, 60);
    const auto list = read_snapshot_list(staged_);
    ASSERT_TRUE(list.ok());
    const auto reject = [&](const std::string& description, const auto& corruption) {
        SCOPED_TRACE(description);
        const auto copy = root_ + "/corrupt";
        fs::remove_all(copy);
        fs::copy(staged_, copy, fs::copy_options::recursive);
        corruption(copy);
        const auto status = restore(copy, target());
        ASSERT_FALSE(status.ok());
        EXPECT_EQ(status.error().code, ErrorCode::kBadInput) << describe(status.error());
        EXPECT_FALSE(fs::exists(target().directory));
    };
    for (const auto& file : list->files) {
        const auto path = "/" + file.name;
        reject("missing " + path, [&](const std::string& at) { fs::remove(at + path); });
        if (file.bytes == 0) continue;
        reject("truncated " + path,
               [&](const std::string& at) { fs::resize_file(at + path, file.bytes - 1); });
        reject("flipped " + path, [&](const std::string& at) {
            std::fstream stream(at + path, std::ios::in | std::ios::out | std::ios::binary);
            stream.seekg(static_cast<std::streamoff>(file.bytes / 2));
            const auto byte = static_cast<char>(stream.get() ^ 0x40);
            stream.seekp(static_cast<std::streamoff>(file.bytes / 2));
            stream.put(byte);
        });
    }
    reject("one more file", [](const std::string& at) { std::ofstream(at + "/store/more") << 1; });
    reject("no list", [](const std::string& at) { fs::remove(at + "/snapshot-list"); });
    reject("truncated list",
           [](const std::string& at) { fs::resize_file(at + "/snapshot-list", 30); });
}

TEST_F(SnapshotTest, RejectsIncompatibleVectors) {
    make(staged_, 10);
    auto destination = target();
    destination.config.params.vectors.by_name[""].size = kTestDimension + 1;
    const auto status = prepare_snapshot(staged_, destination);
    ASSERT_FALSE(status.ok());
    EXPECT_NE(status.error().message.find("not compatible"), std::string::npos);
}

/// Snapshots of a shard whose vector `extra` is added or removed.
class ChangedVectorsTest : public SnapshotTest {
  protected:
    using Ids = std::vector<model::PointId>;

    void add_extra() {
        add_vector(config_.params, "extra", test_config().params.vectors.by_name.at(""));
        source_->set_config(config_);
    }
    void remove_extra() {
        EXPECT_TRUE(remove_vector(config_.params, "extra"));
        source_->set_config(config_);
    }
    void put(std::uint64_t id) {
        auto point = test_point(id, 1);
        if (config_.params.vectors.by_name.contains("extra"))
            point.vectors.push_back({"extra", model::DenseVector{1, 2, 3, 4}});
        EXPECT_TRUE(apply(*source_, upsert({point})).ok());
    }
    /// `after_checkpoint` runs between the checkpoint and the linking of the files.
    void take_snapshot(const std::function<void()>& after_checkpoint = [] {}) {
        install_fault_handler([after_checkpoint](std::string_view name) {
            if (name == "shard.snapshot.copy") after_checkpoint();
            return false;
        });
        const auto created = source_->snapshot(root_ + "/linked");
        install_fault_handler({});
        ASSERT_TRUE(created.ok()) << describe(created.error());
        source_->stop();
        copy_listed(root_ + "/linked", staged_);
    }
    /// Restores the snapshot into a collection that was created with the vectors of `recorded`.
    void expect_restored(const model::CollectionConfig& recorded, std::size_t count,
                         const Ids& with_extra) {
        auto destination = target();
        destination.config = recorded;
        destination.config.params.vector_generations = {};
        destination.source_generations = recorded.params.vector_generations;
        const auto restored = restore(staged_, destination);
        ASSERT_TRUE(restored.ok()) << describe(restored.error());
        auto options = env_.options(destination.directory);
        options.id = destination.id;
        options.registry = destination.registry;
        options.config = destination.config;
        const auto shard = Shard::open(std::move(options));
        ASSERT_TRUE(shard.ok()) << describe(shard.error());
        const auto points = all_points(**shard);
        ASSERT_TRUE(points.ok()) << describe(points.error());
        EXPECT_EQ(points->size(), count);
        Ids found;
        for (const auto& [id, record] : *points) {
            if (model::find_vector(*record.vectors, "extra") != nullptr) found.push_back(id);
        }
        EXPECT_TRUE(found == with_extra);
    }

    model::CollectionConfig config_ = test_config();
    const std::unique_ptr<Shard> source_ = open("old");
};

TEST_F(ChangedVectorsTest, RestoresVectorAddedAfterTheCheckpoint) {
    put(1);
    take_snapshot([this] {
        add_extra();
        put(2);
    });
    expect_restored(config_, 2, {model::PointId(2)});
}

TEST_F(ChangedVectorsTest, OmitsVectorAddedAfterTheRecordedConfiguration) {
    put(1);
    add_extra();
    put(2);
    take_snapshot();
    expect_restored(test_config(), 2, {});
}

TEST_F(ChangedVectorsTest, OmitsVectorRemovedBeforeTheCheckpoint) {
    add_extra();
    put(1);
    remove_extra();
    take_snapshot();
    expect_restored(config_, 1, {});
}

TEST_F(ChangedVectorsTest, DoesNotResurrectVectorReplacedAfterTheCheckpoint) {
    add_extra();
    put(1);
    take_snapshot([this] {
        remove_extra();
        add_extra();
        put(2);
    });
    expect_restored(config_, 2, {model::PointId(2)});
}

TEST_F(ChangedVectorsTest, VectorRemovedAfterTheRecordedConfigurationStartsEmpty) {
    add_extra();
    put(1);
    const auto recorded = config_;
    remove_extra();
    take_snapshot();
    expect_restored(recorded, 1, {});
}

TEST_F(SnapshotTest, FailedStepKeepsTheOldShard) {
    for (const auto* step :
         {"shard.checkpoint.begin", "shard.checkpoint.manifest", "shard.checkpoint.end",
          "shard.install.begin", "shard.install.switched"}) {
        SCOPED_TRACE(step);
        fs::remove_all(root_ + "/old");
        fs::remove_all(root_ + "/old.shards");
        fs::remove_all(root_ + "/new");
        fs::remove_all(root_ + "/new.shards");
        fs::remove_all(staged_);
        make(staged_, 40);
        {
            const auto old = open("new", 3);
            ASSERT_TRUE(apply(*old, operation(1)).ok());
        }
        install_fault_handler([&](std::string_view name) { return name == step; });
        const auto status = restore(staged_, target());
        install_fault_handler({});
        EXPECT_FALSE(status.ok());
        const auto shard = open("new", 3);
        expect_state(*shard, 1);
        shard->stop();
    }
}

TEST_F(SnapshotTest, FailedCreationLeavesNothing) {
    const auto shard = open("old");
    ASSERT_TRUE(apply(*shard, operation(1)).ok());
    for (const auto* step : {"shard.snapshot.copy", "shard.snapshot.linked"}) {
        install_fault_handler([&](std::string_view name) { return name == step; });
        EXPECT_FALSE(shard->snapshot(staged_).ok());
        install_fault_handler({});
        EXPECT_FALSE(fs::exists(staged_)) << step;
    }
    EXPECT_TRUE(shard->snapshot(staged_).ok());
    expect_state(*shard, 1);
    shard->stop();
}

TEST_F(SnapshotTest, StopsAtEveryCancellationCheck) {
    make(staged_, 60);
    const auto count_checks = [](const auto& work) {
        for (int last = 1;; ++last) {
            int checks = 0;
            const auto status = work([&checks, last]() -> Status {
                if (++checks < last) return {};
                return Error{ErrorCode::kCancelled, "enough"};
            });
            if (status.ok()) return last;
            EXPECT_EQ(status.error().code, ErrorCode::kCancelled) << describe(status.error());
        }
    };
    const auto shard = open("old");
    const auto copy = root_ + "/copy";
    EXPECT_GT(count_checks([&](const auto& check_cancelled) -> Status {
                  EXPECT_FALSE(fs::exists(copy));
                  QD_TRY(shard->snapshot(copy, check_cancelled));
                  return {};
              }),
              3);
    shard->stop();
    EXPECT_GT(count_checks([&](const auto& check_cancelled) {
                  const auto again = root_ + "/again";
                  fs::remove_all(again);
                  fs::copy(staged_, again, fs::copy_options::recursive);
                  return prepare_snapshot(again, target(), check_cancelled);
              }),
              3);
}

TEST_F(SnapshotTest, InstallsSeveralAtomically) {
    make(staged_, 40);
    const auto other = root_ + "/other";
    fs::copy(staged_, other, fs::copy_options::recursive);
    {
        const auto old = open("new", 3);
        ASSERT_TRUE(apply(*old, operation(1)).ok());
    }
    ASSERT_TRUE(prepare_snapshot(staged_, target(3)).ok());
    ASSERT_TRUE(prepare_snapshot(other, target(4)).ok());
    const std::vector<PreparedSnapshot> both{{staged_, target(3)}, {other, target(4)}};
    install_fault_handler([](std::string_view name) { return name == "shard.install.switched"; });
    EXPECT_FALSE(install_snapshots(both).ok());
    install_fault_handler({});
    EXPECT_FALSE(fs::exists(target(4).directory));
    {
        const auto old = open("new", 3);
        expect_state(*old, 1);
    }
    const auto shard_registry = std::make_shared<ShardRegistry>(root_ + "/new");
    EXPECT_TRUE(*shard_registry->contains(ShardId(3)));
    EXPECT_FALSE(*shard_registry->contains(ShardId(4)));
    shard_registry->block_opening(ShardId(3));
    EXPECT_FALSE(shard_registry->contains(ShardId(3)).ok());
    EXPECT_FALSE(shard_registry->add(ShardId(3)).ok());
}

TEST_F(SnapshotTest, RejectsOversizedFileList) {
    std::ofstream(root_ + "/old/snapshot-list") << "x";
    const auto cut = read_snapshot_list(root_ + "/old");
    ASSERT_FALSE(cut.ok());
    EXPECT_EQ(cut.error().message.find("too large"), std::string::npos);
    fs::resize_file(root_ + "/old/snapshot-list", (std::uintmax_t{64} << 20) + 1);
    const auto huge = read_snapshot_list(root_ + "/old");
    ASSERT_FALSE(huge.ok());
    EXPECT_EQ(huge.error().code, ErrorCode::kBadInput);
    EXPECT_NE(huge.error().message.find("too large"), std::string::npos);
}

TEST_F(SnapshotTest, RejectsUnexpectedFileNames) {
    SnapshotFileList list;
    list.files = {{"store/CURRENT", 5, 1}};
    ASSERT_TRUE(SnapshotFileList::decode(list.encode()).ok());
    for (const auto* name : {"../store/x", "store/../x", "/etc/passwd", "durable-mark", "store",
                             "segments/x", "store/a/b", "segments/1/.."}) {
        list.files = {{name, 5, 1}};
        EXPECT_FALSE(SnapshotFileList::decode(list.encode()).ok()) << name;
    }
}

}  // namespace
}  // namespace qdrantd::shard
