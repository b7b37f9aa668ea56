// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/fault_point.hpp>

#include "cluster/fenced_snapshots.hpp"
#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

namespace fs = std::filesystem;

/// Fails the first rename of an upload into the snapshot directory, as if it crossed file systems.
class TwoDisks final : public storage::FileObserver {
  public:
    TwoDisks() { storage::install_file_observer(this); }
    ~TwoDisks() override { storage::install_file_observer(nullptr); }
    int before(storage::FileStep step, const std::string& path) override {
        if (step != storage::FileStep::kRename || !path.ends_with("/kept.snapshot")) return 0;
        return rename_attempts++ == 0 ? EXDEV : 0;
    }
    void after(storage::FileStep, const std::string&) override {}
    int rename_attempts = 0;
};

/// Runs an action once, while a storage snapshot is being written.
class DuringStorageSnapshot final : public storage::FileObserver {
  public:
    explicit DuringStorageSnapshot(std::function<void()> act) : act_(std::move(act)) {
        storage::install_file_observer(this);
    }
    ~DuringStorageSnapshot() override { storage::install_file_observer(nullptr); }
    int before(storage::FileStep /*step*/, const std::string& path) override {
        if (path.find("work:tmp/") == std::string::npos) return 0;
        // The first file is the whole archive, and the second is its first collection.
        if (first_.empty()) first_ = path;
        if (path != first_ && !done_.exchange(true)) act_();
        return 0;
    }
    void after(storage::FileStep, const std::string&) override {}

  private:
    const std::function<void()> act_;
    std::string first_;  // files are written by one thread until act_ runs
    std::atomic<bool> done_ = false;
};

class LocalSnapshotsTest : public ::testing::Test {
  protected:
    LocalSnapshotsTest() : log_(committed_), peer_(storage_, kSelf, log_, nullptr) {
        const auto started = peer_.start();
        EXPECT_TRUE(started.ok()) << describe(started.error());
        begin({});
    }
    ~LocalSnapshotsTest() override {
        install_fault_handler({});
        snapshots_->stop();
    }
    void begin(SnapshotOptions options) {
        if (snapshots_) snapshots_->stop();
        snapshots_ = std::make_unique<LocalSnapshots>(LocalSnapshots::Dependencies{
            kSelf, storage_, std::move(options), &peer_.registry, &peer_.collections, &log_,
            [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
                peer_.reconciler.when_reconciled(uid, index, deadline, std::move(reply));
            }});
    }
    Result<SnapshotDescription> make(const std::string& collection) {
        return sync_wait<SnapshotDescription>([&](auto reply) {
            snapshots_->create({collection, {}}, std::move(reply));
        });
    }
    std::string path_of(const std::string& collection, const std::string& name) const {
        return fmt::format("{}/snapshots/{}/{}", storage_, collection, name);
    }
    Result<bool> recover(const std::string& collection, const std::string& path) {
        return sync_wait<bool>([&](auto reply) {
            snapshots_->recover({collection, {}}, "file://" + path, {}, std::move(reply));
        });
    }
    /// Counts the temporary files that unfinished work left behind.
    std::size_t leftovers() const {
        std::size_t count = 0;
        for (const auto* directory : {"/tmp", "/snapshots/work:tmp"}) {
            if (!fs::exists(storage_ + directory)) continue;
            for ([[maybe_unused]] const auto& entry : fs::directory_iterator(storage_ + directory))
                ++count;
        }
        return count;
    }
    std::size_t changes() const {
        const std::lock_guard lock(committed_->mutex);
        return committed_->entries.size();
    }

    /// These tests sync often, so they use a RAM disk if there is one.
    TestDirectory directory_{fs::exists("/dev/shm") ? "/dev/shm" : ::testing::TempDir()};
    const std::string storage_ = directory_.sub("storage");
    const std::shared_ptr<CommittedEntries> committed_ = std::make_shared<CommittedEntries>();
    FakeLog log_;
    TestPeer peer_;
    std::unique_ptr<LocalSnapshots> snapshots_;
};

TEST_F(LocalSnapshotsTest, APeerWithoutALeaseCatchesUpBeforeItResolvesAnAlias) {
    ASSERT_TRUE(peer_.create("c", 1).ok());
    FakeLog other_log(committed_);
    other_log.propose(meta::ChangeAliases{{meta::PutAlias{"live", "c"}}}, Deadline::never(),
                      [](const Result<bool>& changed) { EXPECT_TRUE(changed.ok()); });
    ThreadPool resuming({.name = "resume"});
    MetadataFence::Dependencies deps;
    deps.has_lease = [] { return false; };
    deps.without_quorum = [] { return false; };
    deps.routes_current = [](std::string_view /*collection*/) { return true; };
    deps.barrier = std::bind_front(&FakeLog::barrier, &log_);
    deps.executor = &resuming;
    const auto fence = std::make_shared<MetadataFence>(std::move(deps));
    FencedSnapshots fenced(*snapshots_, fence.get());
    const auto list = [](SnapshotService& service) {
        return sync_wait<std::vector<SnapshotDescription>>([&](auto reply) {
            service.list({"live", {}}, std::move(reply));
        });
    };
    EXPECT_FALSE(list(*snapshots_).ok());
    EXPECT_TRUE(list(fenced).ok());
    fence->stop();
    resuming.stop();
}

TEST_F(LocalSnapshotsTest, CreatesNothingForCorruptSnapshot) {
    ASSERT_TRUE(peer_.create("c", 2).ok());
    ASSERT_TRUE(peer_.put("c", 1, 50).ok());
    const auto snapshot = make("c");
    ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
    const auto path = path_of("c", snapshot->name);
    // Corrupt a file of the last shard, so that the header and the file list remain valid.
    const auto bytes = *storage::read_file(path);
    const auto at = bytes.rfind("CURRENT");
    ASSERT_NE(at, std::string::npos);
    {
        std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
        const auto content = bytes.find("MANIFEST-", at);
        ASSERT_NE(content, std::string::npos);
        file.seekp(static_cast<std::streamoff>(content));
        file.put('X');
    }
    const auto before = changes();
    const auto missing = recover("other", path);
    ASSERT_FALSE(missing.ok());
    EXPECT_EQ(missing.error().code, ErrorCode::kBadInput) << describe(missing.error());
    EXPECT_EQ(changes(), before);
    EXPECT_FALSE(recover("c", path).ok());
    EXPECT_EQ(*peer_.count("c"), 50U);
    EXPECT_EQ(leftovers(), 0U);
}

TEST_F(LocalSnapshotsTest, FailedRecoveryRollsBackAllShards) {
    ASSERT_TRUE(peer_.create("c", 3).ok());
    ASSERT_TRUE(peer_.put("c", 1, 50).ok());
    const auto snapshot = make("c");
    ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
    ASSERT_TRUE(peer_.put("c", 100, 20).ok());
    const auto path = path_of("c", snapshot->name);
    install_fault_handler([](std::string_view name) { return name == "shard.install.switched"; });
    EXPECT_FALSE(recover("c", path).ok());
    EXPECT_EQ(*peer_.count("c"), 70U);
    EXPECT_FALSE(recover("other", path).ok());
    EXPECT_EQ(log_.published()->state.collection("other"), nullptr);
    install_fault_handler({});
    const auto again = recover("other", path);
    ASSERT_TRUE(again.ok()) << describe(again.error());
    EXPECT_EQ(*peer_.count("other"), 50U);
    ASSERT_TRUE(recover("c", path).ok());
    EXPECT_EQ(*peer_.count("c"), 50U);
    EXPECT_EQ(leftovers(), 0U);
}

TEST_F(LocalSnapshotsTest, RestoresSnapshotDuringWhichAVectorWasAddedOrRemoved) {
    ASSERT_TRUE(peer_.create("c", 3).ok());
    ASSERT_TRUE(peer_.put("c", 1, 50).ok());
    for (const bool add : {true, false}) {
        const auto change = [this, add](Reply<model::UpdateResult> reply) {
            const auto deadline = Deadline::after(std::chrono::seconds(30));
            if (!add)
                return peer_.collections.delete_vector("c", "extra", true, deadline,
                                                       std::move(reply));
            peer_.collections.create_vector("c", "extra", model::SparseVectorParams(), true,
                                            deadline, std::move(reply));
        };
        // The change happens between the first shard and the second.
        const auto changed = std::make_shared<std::atomic<bool>>(false);
        install_fault_handler([change, changed](std::string_view name) {
            if (name == "shard.snapshot.linked" && !changed->exchange(true)) {
                EXPECT_TRUE(sync_wait<model::UpdateResult>(change).ok());
            }
            return false;
        });
        const auto snapshot = make("c");
        install_fault_handler({});
        ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
        const std::string name = add ? "added" : "removed";
        const auto restored = recover(name, path_of("c", snapshot->name));
        ASSERT_TRUE(restored.ok()) << describe(restored.error());
        EXPECT_EQ(*peer_.count(name), 50U);
        // The first snapshot predates the addition. The second was taken again after the removal.
        EXPECT_TRUE(log_.published()->state.collection(name)->config.params.sparse_vectors.empty());
    }
}

TEST_F(LocalSnapshotsTest, StorageSnapshotOmitsCollectionsDeletedMeanwhile) {
    for (const auto* name : {"a", "b", "c", "d"})
        ASSERT_TRUE(peer_.create(name).ok());
    Result<SnapshotDescription> snapshot = Error{};
    {
        const DuringStorageSnapshot removal([&] {
            EXPECT_TRUE(peer_.remove("b").ok());
            EXPECT_TRUE(peer_.remove("c").ok());
            EXPECT_TRUE(peer_.create("c").ok());  // another incarnation
        });
        snapshot = make("");
    }
    ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
    const auto archive = *storage::read_file(storage_ + "/snapshots/" + snapshot->name);
    const auto contents = archive.substr(archive.rfind("config.json"));
    for (const auto* name : {"a", "d"})
        EXPECT_NE(contents.find(fmt::format("\"{}\":", name)), std::string::npos) << name;
    for (const auto* name : {"b", "c"})
        EXPECT_EQ(contents.find(fmt::format("\"{}\":", name)), std::string::npos) << name;
    EXPECT_EQ(leftovers(), 0U);
}

TEST_F(LocalSnapshotsTest, EnforcesTimeAndDiskSpaceLimits) {
    ASSERT_TRUE(peer_.create("c").ok());
    const auto complete = make("c");
    ASSERT_TRUE(complete.ok()) << describe(complete.error());
    SnapshotOptions options;
    options.time_max = Duration::zero();
    begin(options);
    const auto timed_out = make("c");
    ASSERT_FALSE(timed_out.ok());
    EXPECT_EQ(timed_out.error().code, ErrorCode::kTimeout);
    EXPECT_FALSE(recover("c", path_of("c", complete->name)).ok());
    options = {};
    options.free_bytes_min = UINT64_MAX;
    begin(options);
    const auto full = make("c");
    ASSERT_FALSE(full.ok());
    EXPECT_EQ(full.error().code, ErrorCode::kInsufficientStorage);
    EXPECT_FALSE(snapshots_->new_upload_path().ok());
    EXPECT_EQ(leftovers(), 0U);
}

TEST_F(LocalSnapshotsTest, StoresUploadFromAnotherFileSystem) {
    ASSERT_TRUE(peer_.create("c").ok());
    ASSERT_TRUE(peer_.put("c", 1, 10).ok());
    const auto snapshot = make("c");
    ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
    SnapshotOptions options;
    options.temp_path = directory_.sub("temp");
    begin(options);
    const auto uploaded = snapshots_->new_upload_path();
    ASSERT_TRUE(uploaded.ok()) << describe(uploaded.error());
    EXPECT_TRUE(uploaded->starts_with(options.temp_path));
    fs::copy_file(path_of("c", snapshot->name), *uploaded);
    TwoDisks disks;
    const auto recovered = sync_wait<bool>([&](auto reply) {
        snapshots_->recover_upload({"c", {}}, {*uploaded, "kept.snapshot"}, {}, std::move(reply));
    });
    ASSERT_TRUE(recovered.ok()) << describe(recovered.error());
    EXPECT_EQ(disks.rename_attempts, 2);
    EXPECT_EQ(*storage::read_file(path_of("c", "kept.snapshot")),
              *storage::read_file(path_of("c", snapshot->name)));
    snapshots_->stop();
    EXPECT_FALSE(fs::exists(*uploaded));
    EXPECT_EQ(leftovers(), 0U);
}

}  // namespace
}  // namespace qdrantd::cluster
