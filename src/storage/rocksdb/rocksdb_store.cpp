// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/rocksdb_store.hpp>

#include <map>
#include <set>
#include <utility>

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/utilities/checkpoint.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/live_files.hpp>

#include "storage/rocksdb/manifest_watermark.hpp"
#include "storage/rocksdb/rocksdb_options.hpp"
#include "storage/rocksdb/write_batch.hpp"

namespace qdrantd::storage {

namespace {

constexpr Duration kResumePause = std::chrono::milliseconds(200);
constexpr int kBusyResumesMax = 10;
constexpr std::size_t kProbeBytes = 256UL << 10;
/// An erased range that is smaller than this is left to regular compaction.
constexpr std::uint64_t kCompactionBytesMin = 1UL << 20;
// So is one that takes up less than 1/n of its column family's files.
constexpr std::uint64_t kCompactionDeadShareDivisor = 4;

constexpr std::size_t kReadAhead = 256UL << 10;

rocksdb::Slice slice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }
std::string_view view(const rocksdb::Slice& bytes) { return {bytes.data(), bytes.size()}; }

bool no_space(const rocksdb::Status& status) {
    return status.IsNoSpace() ||
           (status.IsIOError() && status.subcode() == rocksdb::Status::SubCode::kNoSpace);
}

Error to_error(const rocksdb::Status& status) {
    QD_ASSERT(!status.ok());
    if (no_space(status)) return {ErrorCode::kInsufficientStorage, status.ToString()};
    if (status.IsCorruption()) return {ErrorCode::kChecksum, status.ToString()};
    if (status.IsIOError()) return {ErrorCode::kIo, status.ToString()};
    if (status.IsBusy() || status.IsTimedOut() || status.IsTryAgain()) {
        return {ErrorCode::kUnavailable, status.ToString()};
    }
    return {ErrorCode::kInternal, status.ToString()};
}

Status to_result(const rocksdb::Status& status) {
    if (status.ok()) return {};
    return to_error(status);
}

rocksdb::ReadOptions read_options() {
    rocksdb::ReadOptions options;
    options.verify_checksums = true;
    return options;
}

class RocksIterator final : public Iterator {
  public:
    RocksIterator(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                  rocksdb::ReadOptions options, std::string lower, std::string upper)
        : lower_(std::move(lower)),
          upper_(std::move(upper)),
          lower_slice_(lower_),
          upper_slice_(upper_) {
        if (!lower_.empty()) options.iterate_lower_bound = &lower_slice_;
        if (!upper_.empty()) options.iterate_upper_bound = &upper_slice_;
        inner_.reset(db.NewIterator(options, family));
        if (lower_.empty()) {
            inner_->SeekToFirst();
        } else {
            inner_->Seek(lower_slice_);
        }
    }

    void seek(std::string_view key) override { inner_->Seek(slice(key)); }
    void seek_to_last() override { inner_->SeekToLast(); }
    void next() override { inner_->Next(); }
    void prev() override { inner_->Prev(); }
    [[nodiscard]] bool valid() const override { return inner_->Valid(); }
    [[nodiscard]] std::string_view key() const override { return view(inner_->key()); }
    [[nodiscard]] std::string_view value() const override { return view(inner_->value()); }
    [[nodiscard]] Status status() const override { return to_result(inner_->status()); }

  private:
    const std::string lower_;
    const std::string upper_;
    const rocksdb::Slice lower_slice_;
    const rocksdb::Slice upper_slice_;
    std::unique_ptr<rocksdb::Iterator> inner_;
};

class RocksdbStore final : public KvStore {
  public:
    RocksdbStore(std::string path, std::unique_ptr<rocksdb::DB> db,
                 std::vector<rocksdb::ColumnFamilyHandle*> handles, DiskBudget& budget)
        : path_(std::move(path)),
          budget_(budget),
          db_(std::move(db)),
          handles_(std::move(handles)) {}

    ~RocksdbStore() override {
        for (auto* handle : handles_) {
            const auto status = db_->DestroyColumnFamilyHandle(handle);
            if (!status.ok())
                log_warn("store", "store_close_failed", "error={:?}", status.ToString());
        }
        const auto status = db_->Close();
        if (!status.ok()) log_warn("store", "store_close_failed", "error={:?}", status.ToString());
    }

    /// Creates them in one call, because RocksDB rewrites its options file, with two syncs, per
    /// call.
    Status add_families(const std::vector<rocksdb::ColumnFamilyDescriptor>& families) {
        std::vector<rocksdb::ColumnFamilyHandle*> created;
        const auto status = db_->CreateColumnFamilies(families, &created);
        // Even on failure some may exist, or all if only the options file could not be written.
        handles_.insert(handles_.end(), created.begin(), created.end());
        return to_result(status);
    }
    /// Checks that our column family i has RocksDB's id i + 1.
    [[nodiscard]] bool is_numbered() const {
        for (std::size_t i = 0; i < handles_.size(); ++i) {
            if (handles_[i]->GetID() != i) return false;
        }
        return true;
    }

    [[nodiscard]] Result<std::optional<std::string>> get(ColumnFamily family,
                                                         std::string_view key) const override {
        std::string value;
        const auto status = db_->Get(read_options(), handle(family), slice(key), &value);
        if (status.IsNotFound()) return std::optional<std::string>();
        if (!status.ok()) return to_error(status);
        return std::optional<std::string>(std::move(value));
    }

    [[nodiscard]] Result<std::vector<std::optional<std::string>>> get_many(
        ColumnFamily family, const std::vector<std::string>& keys) const override {
        const std::vector<rocksdb::Slice> slices(keys.begin(), keys.end());
        std::vector<rocksdb::PinnableSlice> values(keys.size());
        std::vector<rocksdb::Status> statuses(keys.size());
        db_->MultiGet(read_options(), handle(family), keys.size(), slices.data(), values.data(),
                      statuses.data());
        std::vector<std::optional<std::string>> out(keys.size());
        for (std::size_t i = 0; i < keys.size(); ++i) {
            if (statuses[i].IsNotFound()) continue;
            if (!statuses[i].ok()) return to_error(statuses[i]);
            out[i] = values[i].ToString();
        }
        return out;
    }

    // This is noexcept because RocksDB does not release its locks and queues during unwinding, so a
    // failed allocation inside a write must terminate the process.
    Status write(WriteBatch& batch, Sync sync) noexcept override {
        QD_TRY(resume_if_needed());
        rocksdb::WriteOptions options;
        options.sync = sync == Sync::kSync;
        options.disableWAL = false;
        return handle_write_status(db_->Write(options, &batch.rep().batch));
    }

    Status sync_wal() noexcept override {
        QD_TRY(resume_if_needed());
        return handle_write_status(db_->SyncWAL());
    }

    Status flush() noexcept override {
        QD_TRY(resume_if_needed());
        rocksdb::FlushOptions options;
        options.wait = true;
        options.allow_write_stall = true;
        return handle_write_status(db_->Flush(options, handles_));
    }

    [[nodiscard]] std::uint64_t unflushed_bytes() const override {
        std::uint64_t bytes = 0;
        // The property may be unavailable while the store closes, and then counts as 0.
        db_->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
        return bytes;
    }

    [[nodiscard]] std::unique_ptr<Iterator> iterate(ColumnFamily family, std::string lower,
                                                    std::string upper) const override {
        return std::make_unique<RocksIterator>(*db_, handle(family), read_options(),
                                               std::move(lower), std::move(upper));
    }

    [[nodiscard]] std::unique_ptr<Iterator> scan(ColumnFamily family, std::string lower,
                                                 std::string upper) const override {
        auto options = read_options();
        options.fill_cache = false;
        options.readahead_size = kReadAhead;
        return std::make_unique<RocksIterator>(*db_, handle(family), std::move(options),
                                               std::move(lower), std::move(upper));
    }

    Status reclaim(ColumnFamily family, std::string_view begin,
                   std::string_view end) noexcept override {
        const auto first = slice(begin);
        const auto last = slice(end);
        const rocksdb::RangePtr range(&first, &last);
        const auto status =
            rocksdb::DeleteFilesInRanges(db_.get(), handle(family), &range, 1, false);
        if (!status.ok()) return to_error(status);
        {
            const auto reclaimed = reclaimed_.lock();
            auto& [from, to] = reclaimed->try_emplace(family, begin, end).first->second;
            if (begin < from) from = begin;
            if (to < end) to = end;
        }
        return to_result(db_->SuggestCompactRange(handle(family), &first, &last));
    }

    /// reclaim() neither deletes nor compacts tables that have not been merged with others yet.
    Status compact_reclaimed(std::atomic<bool>& stopping) noexcept override {
        const auto ranges = *reclaimed_.lock();
        for (const auto& [family, range] : ranges) {
            const rocksdb::Slice begin(range.first);
            const rocksdb::Slice end(range.second);
            if (!is_worth_rewriting(family, {begin, end})) continue;
            rocksdb::CompactRangeOptions options;
            options.bottommost_level_compaction =
                rocksdb::BottommostLevelCompaction::kForceOptimized;
            options.canceled = &stopping;
            const auto status = db_->CompactRange(options, handle(family), &begin, &end);
            if (stopping) return {};
            if (!status.ok()) return handle_write_status(status);
            const auto reclaimed = reclaimed_.lock();
            // Keep the entry if more has been reclaimed meanwhile.
            const auto entry = reclaimed->find(family);
            if (entry->second == range) reclaimed->erase(entry);
        }
        return {};
    }

    Status purge(std::atomic<bool>& stopping) noexcept override {
        // The write-ahead log is deleted once all families are flushed.
        QD_TRY(flush());
        rocksdb::CompactRangeOptions options;
        options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
        options.exclusive_manual_compaction = false;
        options.canceled = &stopping;
        for (auto* family : handles_) {
            const auto status = db_->CompactRange(options, family, nullptr, nullptr);
            if (stopping) return Error{ErrorCode::kCancelled, "the store is closing"};
            QD_TRY(handle_write_status(status));
        }
        return {};
    }

    Status create_checkpoint(const std::string& path) noexcept override {
        QD_TRY(resume_if_needed());
        rocksdb::Checkpoint* raw = nullptr;
        const auto status = rocksdb::Checkpoint::Create(db_.get(), &raw);
        if (!status.ok()) return to_error(status);
        const std::unique_ptr<rocksdb::Checkpoint> checkpoint(raw);
        // Flush first, so that little of the WAL has to be copied.
        return handle_write_status(checkpoint->CreateCheckpoint(path, 0));
    }

    [[nodiscard]] std::optional<std::string> missing_file() const {
        const auto first = scan_for_missing_file();
        // A flush or a compaction may have replaced the file during the first scan.
        return first && first == scan_for_missing_file() ? first : std::nullopt;
    }

    [[nodiscard]] std::uint64_t disk_bytes() const override { return directory_bytes(path_); }

    [[nodiscard]] std::size_t open_files() const override {
        std::size_t tables = 0;
        for (auto* handle : handles_) {
            rocksdb::ColumnFamilyMetaData family;
            db_->GetColumnFamilyMetaData(handle, &family);
            tables += family.file_count;
        }
        constexpr std::size_t kOthers = 3;  // WAL, manifest, lock
        return std::min<std::size_t>(tables, kOpenTablesMax) + kOthers;
    }

    [[nodiscard]] std::uint64_t estimated_bytes(ColumnFamily family) const override {
        std::uint64_t files = 0;
        std::uint64_t memory = 0;
        // The properties may be unavailable while the store closes, and then count as 0.
        db_->GetIntProperty(handle(family), rocksdb::DB::Properties::kEstimateLiveDataSize, &files);
        db_->GetIntProperty(handle(family), rocksdb::DB::Properties::kCurSizeAllMemTables, &memory);
        return files + memory;
    }

    [[nodiscard]] ColumnFamilyUsage family_usage(ColumnFamily family) const override {
        ColumnFamilyUsage usage;
        db_->GetIntProperty(handle(family), rocksdb::DB::Properties::kCurSizeAllMemTables,
                            &usage.memory);
        rocksdb::ColumnFamilyMetaData tables;
        db_->GetColumnFamilyMetaData(handle(family), &tables);
        for (const auto& level : tables.levels) {
            for (const auto& file : level.files) {
                usage.disk += file.size;
                usage.cached += cached_file_bytes(file.directory + "/" + file.relative_filename);
            }
        }
        return usage;
    }

  private:
    [[nodiscard]] std::optional<std::string> scan_for_missing_file() const {
        std::vector<rocksdb::LiveFileMetaData> tables;
        db_->GetLiveFilesMetaData(&tables);
        std::vector<std::string> listed;
        const auto status = db_->GetEnv()->GetChildren(path_, &listed);
        if (!status.ok() && !status.IsNotFound() && !status.IsPathNotFound()) return std::nullopt;
        const std::set<std::string> present(listed.begin(), listed.end());
        if (!present.contains("CURRENT")) return "CURRENT";
        bool has_manifest = false;
        bool has_log = false;
        for (const auto& name : present) {
            has_manifest = has_manifest || name.starts_with("MANIFEST-");
            has_log = has_log || name.ends_with(".log");
        }
        if (!has_manifest) return "MANIFEST-*";
        if (!has_log) return "*.log";
        for (const auto& table : tables) {
            auto name = table.name.substr(table.name.rfind('/') + 1);
            if (!present.contains(name)) return name;
        }
        return std::nullopt;
    }

    /// REQUIRES: all keys in `range` are erased.
    [[nodiscard]] bool is_worth_rewriting(ColumnFamily family, const rocksdb::Range& range) const {
        rocksdb::SizeApproximationOptions options;
        options.include_memtables = true;
        options.include_files = true;
        std::uint64_t dead = 0;
        const auto status = db_->GetApproximateSizes(options, handle(family), &range, 1, &dead);
        rocksdb::ColumnFamilyMetaData files;
        db_->GetColumnFamilyMetaData(handle(family), &files);
        return status.ok() && dead >= kCompactionBytesMin &&
               dead >= files.size / kCompactionDeadShareDivisor;
    }
    [[nodiscard]] rocksdb::ColumnFamilyHandle* handle(ColumnFamily family) const {
        QD_ASSERT(family + kFirstFamilyId < handles_.size());
        return handles_[family + kFirstFamilyId];
    }

    Status handle_write_status(const rocksdb::Status& status) {
        if (status.ok()) return {};
        if (no_space(status)) {
            stopped_.store(true);
            resume_after_.store(SystemClock::instance().now() + kResumePause);
        }
        return to_error(status);
    }

    /// After running out of space, RocksDB rejects writes until Resume() is called.
    Status resume_if_needed() {
        if (!stopped_.load(std::memory_order_relaxed)) return {};
        const Error full{ErrorCode::kInsufficientStorage,
                         fmt::format("No space left on device: {}", path_)};
        if (SystemClock::instance().now() < resume_after_.load()) return full;
        resume_after_.store(SystemClock::instance().now() + kResumePause);
        const auto status = db_->Resume();
        if (!status.ok()) {
            // RocksDB cannot resume from some states. If there is space, only reopening helps.
            // Reopening starts with a flush, and if that failed, reads would stop too.
            if (!budget_.probe(path_ + ".probe", kProbeBytes + unflushed_bytes())) return full;
            // RocksDB's own recovery is running. Give it some time before reopening the store.
            if (status.IsBusy() && ++busy_resumes_ < kBusyResumesMax) return full;
            log_warn("store", "store_resume_failed", "path={} error={:?}", path_,
                     status.ToString());
            return Error{
                ErrorCode::kIo,
                fmt::format("No space left on device: {} cannot resume and will be reopened: {}",
                            path_, status.ToString())};
        }
        busy_resumes_.store(0);
        stopped_.store(false);
        log_info("store", "store_resumed", "path={}", path_);
        return {};
    }

    const std::string path_;
    DiskBudget& budget_;
    const std::unique_ptr<rocksdb::DB> db_;
    std::vector<rocksdb::ColumnFamilyHandle*> handles_;  // constant once open
    /// For each column family, the smallest key range that covers everything reclaimed.
    Guarded<std::map<ColumnFamily, std::pair<std::string, std::string>>> reclaimed_;
    std::atomic<bool> stopped_{false};
    std::atomic<TimePoint> resume_after_{TimePoint{}};
    std::atomic<int> busy_resumes_{0};  // consecutive attempts
};

/// Checks that the existing column families are a prefix of the expected ones.
Status check_families(const std::string& path, const std::vector<ColumnFamilySpec>& families,
                      const std::vector<std::string>& present) {
    bool same = !present.empty() && present.size() <= families.size() + 1;
    for (std::size_t i = 1; same && i < present.size(); ++i) {
        same = present[i] == families[i - 1].name;
    }
    if (same) return {};
    return Error{ErrorCode::kFormat, fmt::format("{}: unexpected column families", path)};
}

/// Returns descriptors for the default column family and the first `count` of ours.
std::vector<rocksdb::ColumnFamilyDescriptor> descriptors(
    const std::vector<ColumnFamilySpec>& families, std::size_t count,
    const SharedResources::Rep& shared) {
    std::vector<rocksdb::ColumnFamilyDescriptor> out;
    out.emplace_back(rocksdb::kDefaultColumnFamilyName, unused_family_options(shared));
    for (std::size_t i = 0; i < count; ++i) {
        out.emplace_back(families[i].name, family_options(families[i].kind, shared));
    }
    return out;
}

/// RocksDB creates a WAL on every open and keeps it until the next flush, so a store that is only
/// read would accumulate them. Empty ones are irrelevant to recovery.
void remove_empty_logs(rocksdb::Env& env, const std::string& path) {
    std::vector<std::string> names;
    env.GetChildren(path, &names).PermitUncheckedError();
    for (const auto& name : names) {
        std::uint64_t bytes = 0;
        const auto file = fmt::format("{}/{}", path, name);
        if (!name.ends_with(".log") || !env.GetFileSize(file, &bytes).ok() || bytes > 0) continue;
        const auto removed = env.DeleteFile(file);
        if (!removed.ok())
            log_warn("store", "empty_wal_not_removed", "error={:?}", removed.ToString());
    }
}

/// Does nothing if the store is open elsewhere, because its files are then in use.
Status prepare_for_writing(const rocksdb::DBOptions& options, const std::string& path) {
    rocksdb::FileLock* lock = nullptr;
    if (!options.env->LockFile(path + "/LOCK", &lock).ok()) return {};
    const auto unlock = [&options](rocksdb::FileLock* held) {
        options.env->UnlockFile(held).PermitUncheckedError();
    };
    const std::unique_ptr<rocksdb::FileLock, decltype(unlock)> guard(lock, unlock);
    QD_TRY(recover_manifest(options, path));
    remove_empty_logs(*options.env, path);
    return {};
}

/// Classifies a failure to open a corrupt, missing or incomplete store. RocksDB reports some
/// corruption with other statuses than Corruption.
Error opening_error(const rocksdb::Status& status) {
    if (status.IsIOError() && status.subcode() != rocksdb::Status::SubCode::kPathNotFound) {
        return to_error(status);
    }
    return {ErrorCode::kChecksum, status.ToString()};
}

}  // namespace

Result<std::unique_ptr<KvStore>> open_rocksdb(const std::string& path,
                                              const std::vector<ColumnFamilySpec>& families,
                                              SharedResources& shared, OpenMode mode) {
    QD_ASSERT(families.size() < kColumnFamiliesMax);
    auto options = database_options(shared.rep());
    // CURRENT is written last, so without it either creation was interrupted or it was deleted.
    const bool exists = shared.rep().env->FileExists(path + "/CURRENT").ok();
    std::size_t present = 0;
    if (exists) {
        if (mode != OpenMode::kReadOnly) QD_TRY(prepare_for_writing(options, path));
        std::vector<std::string> names;
        const auto status = rocksdb::DB::ListColumnFamilies(options, path, &names);
        if (!status.ok()) return opening_error(status);
        QD_TRY(check_families(path, families, names));
        present = names.size() - 1;
    }
    if (present < families.size() && mode != OpenMode::kOpenOrCreate) {
        return Error{exists ? ErrorCode::kFormat : ErrorCode::kChecksum,
                     fmt::format("{}: the store is missing or incomplete", path)};
    }
    if (!exists) {
        QD_TRY(create_directories_durably(path));
        QD_TRY(remove_file(fmt::format("{}/{}", path, kManifestWatermarkFile)));
    }
    options.create_if_missing = !exists;
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* raw = nullptr;
    const auto existing = descriptors(families, present, shared.rep());
    const auto status = mode == OpenMode::kReadOnly
                            ? rocksdb::DB::OpenForReadOnly(options, path, existing, &handles, &raw)
                            : rocksdb::DB::Open(options, path, existing, &handles, &raw);
    if (!status.ok()) return exists ? opening_error(status) : to_error(status);
    auto store = std::make_unique<RocksdbStore>(path, std::unique_ptr<rocksdb::DB>(raw),
                                                std::move(handles), shared.disk_budget());
    // Do not let Open() create them: if it fails halfway, RocksDB leaks a handle and asserts.
    std::vector<rocksdb::ColumnFamilyDescriptor> missing;
    for (std::size_t i = present; i < families.size(); ++i) {
        missing.emplace_back(families[i].name, family_options(families[i].kind, shared.rep()));
    }
    if (!missing.empty()) QD_TRY(store->add_families(missing));
    if (!store->is_numbered()) {
        return Error{ErrorCode::kFormat,
                     fmt::format("{}: column families are in an unexpected order", path)};
    }
    return std::unique_ptr<KvStore>(std::move(store));
}

std::optional<std::string> find_missing_file(const KvStore& store) {
    const auto* on_disk = dynamic_cast<const RocksdbStore*>(&store);
    return on_disk == nullptr ? std::nullopt : on_disk->missing_file();
}

Status destroy_rocksdb(const std::string& path) { return remove_tree(path); }

}  // namespace qdrantd::storage
