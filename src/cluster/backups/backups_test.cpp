// SPDX-License-Identifier: Apache-2.0
// Tests of backups that need no server: names, formats, deduplication, claims and retention.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/archive.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/consistent_cut.hpp"
#include "cluster/backups/jobs/restore_plan.hpp"
#include "cluster/backups/repository/retention.hpp"
#include "cluster/backups/repository/run_claim.hpp"
#include "cluster/backups/repository/stored_shard.hpp"
#include "cluster/backups/repository/verification.hpp"

namespace qdrantd::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kDaySec = 24L * 60 * 60;
const auto kNeverCancelled = [] { return Status(); };
const std::string kMonday = "2026-01-05-00-00-00-000";
const std::string kTuesday = "2026-01-06-00-00-00-000";

TEST(BackupScheduleTest, IntervalsAndTimesOfDay) {
    EXPECT_EQ(next_backup_time(parse_schedule("6h").value(), 1000), 1000 + 6 * 3600);
    EXPECT_EQ(next_backup_time(parse_schedule("30m").value(), 0), 1800);
    const auto nightly = parse_schedule("02:30").value();
    const auto at = 2 * 3600 + 30 * 60;
    EXPECT_EQ(next_backup_time(nightly, 10 * kDaySec), 10 * kDaySec + at);
    EXPECT_EQ(next_backup_time(nightly, 10 * kDaySec + at), 11 * kDaySec + at);
    EXPECT_EQ(next_backup_time(nightly, 10 * kDaySec + at + 5), 11 * kDaySec + at);
    for (const auto* bad : {"", "h", "6", "6x", "-1h", "1s", "24:00", "02:60", "2:30", "9999999d"})
        EXPECT_FALSE(parse_schedule(bad).ok()) << bad;
}

TEST(BackupWireTest, RoundTripsRequestsAndResponses) {
    BackupRequest request{
        BackupStep::kRestore, 7, 250, {{1, 2, ShardId(3)}}, {{"a", ShardId(0), "sum"}}};
    EXPECT_EQ(from_wire<BackupRequest>(to_wire(request)).value(), request);
    BackupResponse response;
    response.affirmative = true;
    response.index = 9;
    response.shards.push_back({{1, 2, ShardId(3)}, Epoch(4), 5, "sum"});
    EXPECT_EQ(from_wire<BackupResponse>(to_wire(response)).value(), response);
    const auto u32 = [](char low) { return low + std::string(3, '\0'); };
    const auto u64 = [](char low) { return low + std::string(7, '\0'); };
    const auto address = u64(1) + u64(2) + u32(3);
    const auto bytes = to_wire(request);
    EXPECT_EQ(bytes, "\1\6" + u64(7) + u32('\xFA') + "\1" + address + "\1\1a" + u32(0) + "\3sum");
    EXPECT_EQ(to_wire(response), "\1\1" + u64(9) + u64(0) + u64(0) + u64(0) + "\1" + address +
                                     u64(4) + u64(5) + "\3sum");
    for (std::size_t cut = 0; cut < bytes.size(); ++cut)
        EXPECT_FALSE(from_wire<BackupRequest>(std::string_view(bytes).substr(0, cut)).ok()) << cut;
}

TEST(BackupCutTest, IsRepeatedOnlyIfARecordedVectorWasRemoved) {
    model::CollectionParams recorded;
    recorded.sparse_vectors["initial"] = {};
    add_vector(recorded, "added", model::VectorParams());
    auto grown = recorded;
    add_vector(grown, "later", model::SparseVectorParams());
    EXPECT_TRUE(check_no_vector_removed("c", recorded, grown).ok());
    for (const auto* name : {"initial", "added"}) {
        auto now = recorded;
        ASSERT_TRUE(remove_vector(now, name));
        EXPECT_FALSE(check_no_vector_removed("c", recorded, now).ok());
        add_vector(now, name, model::VectorParams());
        const auto replaced = check_no_vector_removed("c", recorded, now);
        ASSERT_FALSE(replaced.ok());
        EXPECT_EQ(replaced.error().code, ErrorCode::kUnavailable);
    }
}

class BackupTargetTest : public ::testing::Test {
  protected:
    BackupTargetTest() { fs::remove_all(root_); }
    ~BackupTargetTest() override { fs::remove_all(root_); }

    /// Writes the files and returns their list, as list_snapshot() would.
    shard::SnapshotFileList files(const std::string& directory,
                                  const std::map<std::string, std::string>& contents) const {
        shard::SnapshotFileList list{Epoch(2), OpSeq(9), {}};
        for (const auto& [name, bytes] : contents) {
            const auto path = fmt::format("{}/{}/{}", root_, directory, name);
            fs::create_directories(fs::path(path).parent_path());
            std::ofstream(path) << bytes;
            list.files.push_back({name, bytes.size(), 0});
        }
        return list;
    }
    Result<std::string> store(const std::string& directory, const shard::SnapshotFileList& list,
                              std::uint64_t& uploaded_bytes) {
        ContentStore objects(*target_);
        QD_TRY(objects.load_index());
        auto digest = store_shard(root_ + "/" + directory, list, objects, tables_, transfer_);
        tables_.advance_generation();
        uploaded_bytes = objects.new_bytes();
        return digest;
    }
    BackupManifest backup(const std::string& name, const std::string& digest) const {
        BackupManifest manifest;
        manifest.name = name;
        manifest.time_sec = 5;
        BackupManifest::Collection collection;
        collection.name = "c";
        collection.head.config.params.shard_number = 1;
        collection.shards.push_back({ShardId(0), 10, digest});
        manifest.collections.push_back(std::move(collection));
        manifest.aliases.emplace("a", "c");
        return manifest;
    }
    void store_manifest(const BackupManifest& manifest) {
        ASSERT_TRUE(target_->put(kManifestPrefix + manifest.name, encode(manifest)).ok());
    }
    std::size_t parts() { return target_->list(kObjectPrefix).value().size(); }

    const std::string root_ = ::testing::TempDir() + "/backups_test." + std::to_string(::getpid());
    const std::unique_ptr<ObjectStore> target_ = make_directory_store(root_ + "/target");
    std::atomic<std::uint64_t> done_{0};
    TableDigestCache tables_;
    const TransferContext transfer_{kNeverCancelled, &done_};
};

TEST_F(BackupTargetTest, RoundTripsShardsAndDeduplicatesParts) {
    std::string large(kPartBytes + 5, 'x');
    large[3] = 'y';
    const std::map<std::string, std::string> contents{
        {"store/1.sst", "one"}, {"store/CURRENT", ""}, {"segments/1/vectors", large}};
    std::uint64_t uploaded_bytes = 0;
    const auto first = store("a", files("a", contents), uploaded_bytes);
    ASSERT_TRUE(first.ok()) << describe(first.error());
    EXPECT_GT(uploaded_bytes, large.size());
    auto changed = contents;
    changed["segments/1/vectors"] += "more";
    const auto second = store("b", files("b", changed), uploaded_bytes);
    ASSERT_TRUE(second.ok());
    EXPECT_LT(uploaded_bytes, 2000U) << "the first part of the large file and the others are there";

    ContentStore objects(*target_);
    const auto list = decode_stored_shard(objects.get(*second).value());
    ASSERT_TRUE(list.ok()) << describe(list.error());
    EXPECT_EQ(list->applied, OpSeq(9));
    const auto restored = root_ + "/back";
    const auto fetched = fetch_shard(*list, restored, objects, transfer_);
    ASSERT_TRUE(fetched.ok()) << describe(fetched.error());
    for (const auto& [name, bytes] : changed)
        EXPECT_EQ(storage::read_file(fmt::format("{}/{}", restored, name)).value(), bytes) << name;
    const auto read = shard::read_snapshot_list(restored);
    ASSERT_TRUE(read.ok()) << describe(read.error());
    EXPECT_TRUE(shard::verify_snapshot(restored, *read).ok()) << "with the checksums of snapshots";
}

TEST_F(BackupTargetTest, TablesAreReadOnce) {
    std::uint64_t uploaded_bytes = 0;
    const auto list = files("a", {{"store/1.sst", "table"}, {"store/2", "other"}});
    const auto first = store("a", list, uploaded_bytes).value();
    // SST files are immutable. Changing this one shows that it is not read again.
    const auto path = root_ + "/a/store/1.sst";
    const auto time = fs::last_write_time(path);
    std::ofstream(path) << "tabel";
    fs::last_write_time(path, time);
    EXPECT_EQ(store("a", list, uploaded_bytes).value(), first);
    EXPECT_EQ(uploaded_bytes, 0U);
    // A part that has disappeared from the target is uploaded again.
    ASSERT_TRUE(target_->remove(ContentStore::key_of(storage::sha256_of("table"))).ok());
    EXPECT_NE(store("a", list, uploaded_bytes).value(), first);
    EXPECT_GT(uploaded_bytes, 0U);
}

TEST_F(BackupTargetTest, RemovesUnreferencedParts) {
    std::uint64_t uploaded_bytes = 0;
    const auto old =
        store("a", files("a", {{"store/1", "old"}, {"store/2", "both"}}), uploaded_bytes);
    const auto now =
        store("b", files("b", {{"store/1", "new"}, {"store/2", "both"}}), uploaded_bytes);
    store_manifest(backup(kMonday, old.value()));
    store_manifest(backup(kTuesday, now.value()));
    EXPECT_EQ(parts(), 5U);
    EXPECT_EQ(remove_unreferenced_parts(*target_, kNeverCancelled).value(), 0U);
    ASSERT_TRUE(remove_manifest(*target_, kMonday).ok());
    EXPECT_EQ(remove_unreferenced_parts(*target_, kNeverCancelled).value(), 2U);
    EXPECT_EQ(read_manifest(*target_, kMonday).error().code, ErrorCode::kNotFound);
    EXPECT_EQ(
        count_corrupt_parts(*target_, read_manifest(*target_, kTuesday).value(), transfer_).value(),
        0U);
}

TEST_F(BackupTargetTest, KeepsTheFilesOfOtherPrograms) {
    const std::vector<std::string> foreign{
        "objects/photos/cat.jpg", "objects/ab/cdef",    "objects/" + std::string(64, 'a'),
        "damaged/report.txt",     "backups/2024-01-01", "running/log"};
    for (const auto& key : foreign)
        ASSERT_TRUE(target_->put(key, "theirs").ok());
    ASSERT_TRUE(adopt_target(*target_).ok());
    ASSERT_TRUE(ContentStore(*target_).put("an orphan of ours").ok());
    ASSERT_TRUE(adopt_target(*target_).ok()) << "the marker vouches for the orphan";
    EXPECT_EQ(remove_unreferenced_parts(*target_, kNeverCancelled).value(), 1U);
    for (const auto& key : foreign)
        EXPECT_TRUE(target_->get(key).ok()) << key;
}

TEST_F(BackupTargetTest, RejectsAnUnmarkedContentStoreUnlessItHoldsABackup) {
    std::uint64_t uploaded_bytes = 0;
    const auto digest = store("a", files("a", {{"store/1", "one"}}), uploaded_bytes);
    const auto rejected = adopt_target(*target_);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kBadRequest);
    EXPECT_FALSE(target_->get(kTargetMarker).ok());
    store_manifest(backup(kMonday, digest.value()));
    EXPECT_TRUE(adopt_target(*target_).ok());
    EXPECT_TRUE(target_->get(kTargetMarker).ok());
}

TEST_F(BackupTargetTest, OrdersBackupsBySequenceAndIgnoresTimesInTheFuture) {
    auto ahead = backup(kTuesday, "s");
    ahead.cluster = 7;
    ahead.sequence = 1;
    ahead.time_sec = 9000;
    store_manifest(ahead);
    EXPECT_EQ(read_catalog(*target_, 7, {})->last_full_sec(100, true), 0);
    auto later = backup(kMonday, "s");
    later.cluster = 7;
    later.sequence = 2;
    store_manifest(later);
    const auto catalog = read_catalog(*target_, 7, {}).value();
    EXPECT_EQ(catalog.next_sequence(), 3U);
    EXPECT_EQ(catalog.last_full_sec(100, true), later.time_sec);
    EXPECT_EQ(expired_backups(catalog.entries, 1), std::vector{kTuesday});
    EXPECT_TRUE(expired_backups(read_catalog(*target_, 8, {})->entries, 1).empty());
}

TEST_F(BackupTargetTest, AnOlderManifestBelongsToTheClusterThatStillHasItsCollection) {
    auto manifest = backup(kMonday, "s");
    manifest.collections.front().head.config.created_at = 41;
    const auto state_with = [](std::int64_t created_at) {
        meta::CreateCollection create;
        create.name = "c";
        create.config.created_at = created_at;
        meta::State state;
        EXPECT_TRUE(state.apply({{}, create}).result.ok());
        return state;
    };
    EXPECT_TRUE(is_made_by(manifest, 7, state_with(41)));
    EXPECT_FALSE(is_made_by(manifest, 7, state_with(42)));
    EXPECT_FALSE(is_made_by(manifest, 7, {}));
}

/// A target with the faults of a full bucket and of lifecycle rules.
class FaultyStore final : public ObjectStore {
  public:
    explicit FaultyStore(ObjectStore& below) : below_(below) {}
    Status put(const std::string& key, std::string_view bytes) override {
        if (full) return Error{ErrorCode::kInsufficientStorage, "full"};
        if (key == archived) archived.clear();
        return below_.put(key, bytes);
    }
    Result<std::string> get(const std::string& key) override {
        if (key == archived) return Error{ErrorCode::kInternal, "archived"};
        return below_.get(key);
    }
    Status remove(const std::string& key) override { return below_.remove(key); }
    Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) override {
        QD_ASSIGN(auto keys, below_.list(prefix));
        keys.erase(archived);
        return keys;
    }
    [[nodiscard]] std::string name() const override { return below_.name(); }

    bool full = false;
    std::string archived;

  private:
    ObjectStore& below_;
};

TEST_F(BackupTargetTest, AnArchivedPartCountsAsAbsent) {
    std::uint64_t uploaded_bytes = 0;
    const auto manifest =
        backup(kMonday, store("a", files("a", {{"store/1", "one"}}), uploaded_bytes).value());
    FaultyStore faulty(*target_);
    faulty.archived = ContentStore::key_of(storage::sha256_of("one"));
    for (const auto depth : {VerifyDepth::kListing, VerifyDepth::kContent})
        EXPECT_EQ(count_corrupt_parts(faulty, manifest, transfer_, depth).value(), 1U);
    ContentStore objects(faulty);
    ASSERT_TRUE(objects.load_index().ok());
    ASSERT_TRUE(objects.put("one").ok());
    EXPECT_EQ(count_corrupt_parts(faulty, manifest, transfer_).value(), 0U);
}

TEST_F(BackupTargetTest, AFullTargetAllowsDeletingButStillExcludesOtherWriters) {
    const auto alive = [](const BackupRun&) { return false; };
    FaultyStore faulty(*target_);
    faulty.full = true;
    BackupRun making;
    making.number = 1;
    making.name = kMonday;
    EXPECT_EQ(RunClaim::acquire(faulty, making, alive).error().code,
              ErrorCode::kInsufficientStorage);
    BackupRun deleting;
    deleting.number = 2;
    const auto claim = RunClaim::acquire(faulty, deleting, alive);
    ASSERT_TRUE(claim.ok());
    EXPECT_TRUE((*claim)->renew(0, 0).ok());
    const auto other = RunClaim::acquire(*target_, making, alive);
    ASSERT_TRUE(other.ok());
    EXPECT_EQ((*claim)->renew(0, 0).error().code, ErrorCode::kAlreadyExists);
}

TEST_F(BackupTargetTest, AWriterNoticesThatItsClaimWasTakenOver) {
    BackupRun run;
    run.number = 1;
    run.cluster = 7;
    run.name = kMonday;
    const auto gone = [](const BackupRun&) { return true; };
    const auto slow = RunClaim::acquire(*target_, run, gone);
    EXPECT_TRUE((*slow)->confirm().ok());
    run.number = 2;
    ASSERT_TRUE(RunClaim::acquire(*target_, run, gone).ok());
    EXPECT_EQ((*slow)->confirm().error().code, ErrorCode::kCancelled);
    run.renewed_sec = 1000;
    EXPECT_FALSE(is_stale(run, 1030));
    EXPECT_TRUE(is_stale(run, 1100));
    EXPECT_TRUE(is_stale(run, 900)) << "the clock of its owner was ahead";
}

TEST_F(BackupTargetTest, ARestorePinsItsBackupWithoutExcludingWriters) {
    BackupOptions options;
    options.directory = target_->name();
    BackupRun run;
    run.number = 1;
    run.name = kMonday;
    auto pin = std::make_unique<BackupPin>(options, run);
    run.number = 2;
    const auto claim = RunClaim::acquire(*target_, run, [](const BackupRun&) { return false; });
    ASSERT_TRUE(claim.ok());
    EXPECT_EQ((*claim)->pinned_backups().value(), std::set{kMonday});
    pin.reset();
    EXPECT_TRUE((*claim)->pinned_backups()->empty());
}

TEST_F(BackupTargetTest, DetectsCorruptPartAndUploadsItAgain) {
    std::uint64_t uploaded_bytes = 0;
    const auto list = files("a", {{"store/1", "one"}, {"store/2", "two"}});
    const auto digest = store("a", list, uploaded_bytes);
    const auto manifest = backup("1", digest.value());
    const auto part = ContentStore::key_of(storage::sha256_of("two"));
    ASSERT_TRUE(target_->put(part, "twi").ok());
    EXPECT_EQ(count_corrupt_parts(*target_, manifest, transfer_).value(), 1U);
    ASSERT_TRUE(store("a", list, uploaded_bytes).ok());
    EXPECT_EQ(uploaded_bytes, 3U);
    EXPECT_EQ(count_corrupt_parts(*target_, manifest, transfer_).value(), 0U);
    EXPECT_TRUE(target_->list(kCorruptMarkPrefix).value().empty());
}

TEST_F(BackupTargetTest, RoundTripsManifestsAndDetectsCorruption) {
    const auto manifest = backup("1", std::string(64, 'a'));
    auto bytes = encode(manifest);
    const auto restored = decode_manifest(bytes);
    ASSERT_TRUE(restored.ok()) << describe(restored.error());
    EXPECT_EQ(restored->collections.front().shards, manifest.collections.front().shards);
    EXPECT_EQ(restored->aliases, manifest.aliases);
    EXPECT_EQ(restored->bytes(), 10U);
    bytes[bytes.size() / 2] ^= 1;
    EXPECT_EQ(decode_manifest(bytes).error().code, ErrorCode::kChecksum);
}

TEST_F(BackupTargetTest, AllowsOneWriterAtATime) {
    const auto alive = [](const BackupRun&) { return false; };
    const auto gone = [](const BackupRun&) { return true; };
    BackupRun run;
    run.number = 1;
    run.name = "first";
    auto first = RunClaim::acquire(*target_, run, alive);
    ASSERT_TRUE(first.ok()) << describe(first.error());
    run.number = 2;
    const auto rejected = RunClaim::acquire(*target_, run, alive);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kAlreadyExists);
    EXPECT_EQ(list_runs(*target_).value().size(), 1U);
    EXPECT_TRUE(RunClaim::acquire(*target_, run, gone).ok()) << "its owner is gone";
    first->reset();
    EXPECT_TRUE(list_runs(*target_).value().empty());
}

TEST_F(BackupTargetTest, RestoresUnderNamesThatAreFree) {
    const auto manifest = backup("1", "s");
    const meta::State empty;
    EXPECT_EQ(choose_collections(manifest, {}, empty)->front().name, "c");
    EXPECT_EQ(choose_collections(manifest, {{}, {{"c", "d"}}, false}, empty)->front().name, "d");
    EXPECT_EQ(choose_collections(manifest, {{"x"}, {}, false}, empty).error().code,
              ErrorCode::kNotFound);
    EXPECT_EQ(choose_collections(manifest, {{}, {{"x", "d"}}, false}, empty).error().code,
              ErrorCode::kNotFound);
    const auto chosen = choose_collections(manifest, {}, empty).value();
    EXPECT_EQ(aliases_to_restore(manifest, chosen, {}, empty).size(), 1U);
    const auto renamed = choose_collections(manifest, {{}, {{"c", "d"}}, false}, empty).value();
    EXPECT_TRUE(aliases_to_restore(manifest, renamed, {}, empty).empty());
}

}  // namespace
}  // namespace qdrantd::cluster
