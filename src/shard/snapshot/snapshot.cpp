// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/snapshot.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <mutex>
#include <set>
#include <span>
#include <thread>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/maintenance/checkpoint.hpp"
#include "shard/snapshot/directory_exchange.hpp"
#include "shard/shard_meta.hpp"
#include "shard/snapshot/snapshot_maker.hpp"
#include "shard/snapshot/vector_names.hpp"

namespace qdrantd::shard {

namespace {

using segment::kMetaFamily;

constexpr std::size_t kBlockBytes = std::size_t{1} << 20;
/// Of the list of files, which is read whole.
constexpr std::uintmax_t kListBytesMax = std::uintmax_t{64} << 20;

Error corrupt(const std::string& what) {
    return {ErrorCode::kBadInput, "the snapshot is damaged: " + what};
}

/// Errors of reading what came from outside: whatever is wrong with it is wrong input, and a disk
/// that refuses is not.
Error from_outside(const Error& error) {
    if (error.code == ErrorCode::kChecksum || error.code == ErrorCode::kFormat ||
        error.code == ErrorCode::kNotFound) {
        return corrupt(error.message);
    }
    return error;
}

class InputFile {
  public:
    static Result<InputFile> open(const std::string& path) {
        const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        if (file >= 0) return InputFile(file, path);
        if (errno == ENOENT) return Error{ErrorCode::kNotFound, "no file " + path};
        return storage::file_error(errno, "open", path);
    }
    InputFile(InputFile&& other) noexcept
        : file_(std::exchange(other.file_, -1)), path_(std::move(other.path_)) {}
    InputFile& operator=(InputFile&&) = delete;
    ~InputFile() {
        if (file_ >= 0) ::close(file_);
    }
    /// Fewer than asked for only at the end.
    Result<std::size_t> read(std::span<std::byte> target) const {
        std::size_t done = 0;
        while (done < target.size()) {
            const auto n = ::read(file_, target.data() + done, target.size() - done);
            if (n < 0 && errno == EINTR) continue;
            if (n < 0) return storage::file_error(errno, "read", path_);
            if (n == 0) break;
            done += static_cast<std::size_t>(n);
        }
        return done;
    }

  private:
    InputFile(int file, std::string path) : file_(file), path_(std::move(path)) {}
    int file_;
    std::string path_;
};

/// Checksum of the first `bytes`; kNotFound where there are not as many.
Result<std::uint64_t> checksum_of(const std::string& path, std::uint64_t bytes,
                                  const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto file, InputFile::open(path));
    std::vector<std::byte> block(kBlockBytes);
    std::uint64_t sum = 0;
    for (std::uint64_t done = 0; done < bytes;) {
        if (check_cancelled) QD_TRY(check_cancelled());
        const auto wanted = std::min<std::uint64_t>(kBlockBytes, bytes - done);
        const auto part = std::span(block).first(static_cast<std::size_t>(wanted));
        QD_ASSIGN(const auto got, file.read(part));
        if (got != wanted) return Error{ErrorCode::kNotFound, path + " is too short"};
        sum = checksum64(part, sum);
        done += wanted;
    }
    return sum;
}

/// Every regular file below `directory`, relative to it.
Result<std::map<std::string, std::uint64_t>> files_below(const std::string& directory) {
    std::map<std::string, std::uint64_t> found;
    std::error_code error;
    std::filesystem::recursive_directory_iterator entries(directory, error);
    for (; !error && entries != std::filesystem::recursive_directory_iterator();
         entries.increment(error)) {
        std::error_code ignored;
        if (entries->is_directory(ignored) && !entries->is_symlink(ignored)) continue;
        const auto name = std::filesystem::relative(entries->path(), directory, error).string();
        if (error || found.size() > kSnapshotFilesMax) break;
        found.emplace(name,
                      entries->is_regular_file(ignored) ? entries->file_size(ignored) : UINT64_MAX);
    }
    if (error)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", directory, error.message())};
    return found;
}

/// What the shard's own rows say. Nothing is written.
struct StoredState {
    ShardFormat format;
    LogPosition applied;
    segment::SegmentManifest manifest;
};

Result<std::string> row_of(const storage::KvStore& store, std::string_view key) {
    QD_ASSIGN(auto row, store.get(kMetaFamily, key));
    if (!row) return Error{ErrorCode::kChecksum, fmt::format("row '{}' is missing", key)};
    return *std::move(row);
}

Result<StoredState> state_of(const storage::KvStore& store) {
    StoredState state;
    QD_ASSIGN(const auto format, row_of(store, kFormatKey));
    QD_ASSIGN(state.format, decode_format(format));
    QD_ASSIGN(const auto applied, row_of(store, kAppliedKey));
    QD_ASSIGN(state.applied, decode_applied(applied, state.format.identity));
    QD_ASSIGN(const auto manifest, row_of(store, kManifestKey));
    QD_ASSIGN(state.manifest, decode_manifest(manifest));
    return state;
}

std::string in(const std::string& directory, std::string_view name) {
    return fmt::format("{}/{}", directory, name);
}

std::string name_in_snapshot(const segment::SegmentManifest& manifest, const std::string& file) {
    return fmt::format("{}/{}/{}", kSegmentsDirectory, manifest.number, file);
}

/// Another name for each file that the manifest covers.
Status link_segment(const ShardData& data, const segment::SegmentManifest& manifest,
                    const std::string& directory) {
    const auto inside = in(directory, fmt::format("{}/{}", kSegmentsDirectory, manifest.number));
    QD_TRY(storage::create_directories_durably(inside));
    for (const auto& file : manifest.files) {
        QD_TRY(
            storage::link_file(fmt::format("{}/{}", data.segment_directory(manifest.number), file.name),
                             in(directory, name_in_snapshot(manifest, file.name))));
    }
    return storage::sync_directory(inside);
}

/// Its mutex, if that is to be had until the deadline.
Result<std::unique_lock<std::mutex>> keep_files(const ShardData& data, Deadline deadline) {
    if (deadline.is_never()) return std::unique_lock(data.checkpointing());
    constexpr auto kPause = std::chrono::milliseconds(1);
    std::unique_lock lock(data.checkpointing(), std::try_to_lock);
    for (; !lock; std::this_thread::sleep_for(kPause)) {
        if (deadline.passed())
            return Error{ErrorCode::kTimeout, "a checkpoint of the shard takes long just now"};
        static_cast<void>(lock.try_lock());
    }
    return lock;
}

/// What the log and the replicas knew of each other goes: all that is left is the last operation,
/// as one of the home's epoch; and vectors get their names there. REQUIRES: it is applied, the last
/// in the log, and in the segment's files.
Status start_new_life(storage::KvStore& store, const SnapshotTarget& home, storage::WriteBatch& batch) {
    QD_ASSIGN(auto state, state_of(store));
    const auto names = target_vector_names(state.manifest, home.config.params);
    if (!names.empty()) {
        QD_TRY(segment::Segment::rename_vectors(store, state.manifest, names));
        batch.put(kMetaFamily, kManifestKey, encode_manifest(state.manifest));
    }
    const std::set<std::string_view> kept{kFormatKey, kPlaceKey, kAppliedKey, kManifestKey};
    const auto rows = store.iterate(kMetaFamily);
    for (; rows->valid(); rows->next()) {
        if (!kept.contains(rows->key())) batch.erase(kMetaFamily, rows->key());
    }
    QD_TRY(rows->status());
    batch.put(kMetaFamily, kFormatKey, encode_format({kShardFormatVersion, state.format.identity}));
    const auto seq = state.applied.seq;
    if (seq == OpSeq(0)) return {};
    const LogPosition position{home.epoch, seq};
    QD_ASSIGN(const auto row, store.get(segment::kLogFamily, log_key(seq)));
    if (!row) return Error{ErrorCode::kChecksum, "the last operation is missing in the log"};
    QD_ASSIGN(const auto record, decode_log_record(state.format.identity, log_key(seq), *row));
    std::string encoded;
    QD_ASSIGN(const auto mutation, rename_mutation_vectors(record.mutation, names));
    encode_log_record(state.format.identity, position, {}, mutation, encoded);
    // Cutting leaves what is in one piece with the tail: records of other epochs.
    batch.erase_range(segment::kLogFamily, log_key(OpSeq(0)), log_key(seq));
    batch.put(segment::kLogFamily, log_key(seq), encoded);
    batch.put(kMetaFamily, kEpochsKey, encode_epochs({{home.epoch, OpSeq(1)}}));
    batch.put(kMetaFamily, kAppliedKey, encode_applied(position, state.format.identity));
    return {};
}

/// Says whose shard it is.
Status write_place(const std::string& staged, const SnapshotTarget& home, const std::string& place,
                   bool new_incarnation) {
    QD_ASSIGN(const auto store, storage::open_rocksdb(in(staged, kStoreDirectory), store_families(),
                                                    *home.shared, storage::OpenMode::kMustExist));
    storage::WriteBatch batch;
    if (new_incarnation) QD_TRY(start_new_life(*store, home, batch));
    batch.put(kMetaFamily, kPlaceKey, seal_row(place));
    QD_TRY(store->write(batch, storage::Sync::kSync));
    return store->flush();
}

}  // namespace

Status link_snapshot(ShardData& data, const std::string& directory, Deadline deadline) {
    QD_TRY(storage::create_directories_durably(directory));
    // Neither the manifest nor its files change meanwhile; writers go on.
    QD_ASSIGN(const auto lock, keep_files(data, deadline));
    QD_TRY(data.fault_point_step("shard.snapshot.copy"));
    QD_TRY(data.store().create_checkpoint(in(directory, kStoreDirectory)));
    QD_ASSIGN(const auto manifest, row_of(data.store(), kManifestKey));
    QD_ASSIGN(const auto decoded, decode_manifest(manifest));
    return link_segment(data, decoded, directory);
}

Result<SnapshotFileList> list_snapshot(const std::string& directory, storage::SharedResources& shared) {
    SnapshotFileList list;
    {
        QD_ASSIGN(const auto copy, storage::open_rocksdb(in(directory, kStoreDirectory), store_families(),
                                                       shared, storage::OpenMode::kReadOnly));
        QD_ASSIGN(const auto state, state_of(*copy));
        list.epoch = state.applied.epoch;
        list.applied = state.applied.seq;
        for (const auto& file : state.manifest.files)
            list.files.push_back({name_in_snapshot(state.manifest, file.name), file.bytes, 0});
    }
    QD_ASSIGN(const auto found, files_below(in(directory, kStoreDirectory)));
    for (const auto& [name, bytes] : found)
        list.files.push_back({fmt::format("{}/{}", kStoreDirectory, name), bytes, 0});
    return list;
}

namespace {

Result<SnapshotFileList> fill_snapshot(ShardData& data, const std::string& directory,
                                   const std::function<Status()>& check_cancelled) {
    QD_TRY(link_snapshot(data, directory, Deadline::never()));
    QD_TRY(data.fault_point_step("shard.snapshot.linked"));
    QD_ASSIGN(auto list, list_snapshot(directory, data.shared()));
    for (auto& file : list.files) {
        QD_ASSIGN(file.checksum, checksum_of(in(directory, file.name), file.bytes, check_cancelled));
    }
    QD_TRY(storage::write_file_durably(in(directory, kSnapshotListFile), list.encode()));
    return list;
}

}  // namespace

Result<SnapshotFileList> make_snapshot(ShardData& data, const std::string& directory,
                                   std::uint64_t log_tail_bytes,
                                   const std::function<Status()>& check_cancelled) {
    // What is in files need not be replayed from the log.
    QD_TRY(make_checkpoint(data, log_tail_bytes, false));
    auto list = fill_snapshot(data, directory, check_cancelled);
    if (!list.ok()) ignore_result(storage::remove_tree(directory), "why it failed says more");
    return list;
}

Result<SnapshotFileList> read_snapshot_list(const std::string& directory) {
    const auto path = in(directory, kSnapshotListFile);
    std::error_code error;
    const auto size = std::filesystem::file_size(path, error);
    if (!error && size > kListBytesMax) return corrupt("its list of files is too large");
    const auto bytes = storage::read_file(path);
    if (!bytes.ok()) return from_outside(bytes.error());
    return SnapshotFileList::decode(*bytes);
}

Status verify_snapshot(const std::string& directory, const SnapshotFileList& list,
                       const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(auto found, files_below(directory));
    found.erase(std::string(kSnapshotListFile));
    for (const auto& file : list.files) {
        const auto at = found.find(file.name);
        if (at == found.end()) return corrupt(file.name + " is missing");
        if (at->second != file.bytes) return corrupt(file.name + " has another size");
        found.erase(at);
    }
    if (!found.empty()) return corrupt("nobody listed " + found.begin()->first);
    for (const auto& file : list.files) {
        const auto sum = checksum_of(in(directory, file.name), file.bytes, check_cancelled);
        if (!sum.ok()) return from_outside(sum.error());
        if (*sum != file.checksum) return corrupt(file.name + " fails its checksum");
    }
    return {};
}

Status prepare_snapshot(const std::string& staged, const SnapshotTarget& home,
                        const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto list, read_snapshot_list(staged));
    QD_TRY(verify_snapshot(staged, list, check_cancelled));
    StoredState state;
    {
        const auto store = storage::open_rocksdb(in(staged, kStoreDirectory), store_families(),
                                               *home.shared, storage::OpenMode::kReadOnly);
        if (!store.ok()) return from_outside(store.error());
        auto read = state_of(**store);
        if (!read.ok()) return from_outside(read.error());
        state = *std::move(read);
    }
    QD_TRY(check_vectors(state.manifest, home.config.params, home.new_incarnation));
    if (check_cancelled) QD_TRY(check_cancelled());
    // First without a place, for a trial that writes nothing outside of the folder.
    QD_TRY(write_place(staged, home, {}, false));
    QD_TRY(DurableWatermark::create(in(staged, kDurableWatermarkFile), state.format.identity));
    QD_TRY(storage::remove_file(in(staged, kSnapshotListFile)));
    {
        ShardData::Options options;
        options.directory = staged;
        options.id = home.id;
        options.must_exist = true;
        options.shared = home.shared;
        options.schema = {home.new_incarnation ? stored_config(state.manifest, home.config) : home.config,
                          home.schema};
        // What was logged and not confirmed is no part of it.
        options.replicated = true;
        options.verifies_log = options.verifies_vectors = true;
        const auto opened = ShardData::open(std::move(options));
        if (!opened.ok()) return from_outside(opened.error());
        if (home.new_incarnation) QD_TRY((*opened)->log().truncate_after((*opened)->applied().seq));
        // With its log cut, where it starts anew: the numbers of other logs mean nothing then.
        QD_TRY(make_checkpoint(**opened, home.new_incarnation ? 0 : UINT64_MAX, true));
    }
    QD_TRY(write_place(staged, home, home.made ? home.made->place_of(home.id) : std::string(),
                       home.new_incarnation));
    return storage::sync_directory(staged);
}

Status install_snapshots(const std::vector<PreparedSnapshot>& all,
                         const std::function<Status()>& agree) {
    if (all.empty()) return {};
    const auto folder_of = [](const PreparedSnapshot& one) {
        return std::filesystem::path(one.home.directory);
    };
    const auto parent = folder_of(all.front()).parent_path();
    StagedDirectories staged;
    for (const auto& one : all) {
        QD_ASSERT(folder_of(one).parent_path() == parent);
        staged.emplace(folder_of(one).filename().string(), one.staged);
    }
    QD_TRY(storage::create_directories_durably(parent.string()));
    const auto outcome = exchange_directories(parent.string(), staged, agree);
    for (const auto& [from, home] : all) {
        if (home.made == nullptr) continue;
        if (outcome.rollback_failed) home.made->block_opening(home.id);
        if (!outcome.status.ok()) continue;
        const auto noted = home.made->add(home.id);
        // Opening it notes it, too.
        if (!noted.ok()) {
            log_warn("shard", "install", "folder={} error={:?}", home.directory,
                     describe(noted.error()));
        }
    }
    return outcome.status;
}

Status install_snapshot(const std::string& staged, const SnapshotTarget& home) {
    return install_snapshots({{staged, home}});
}

Status undo_installs(const std::string& collection_folder) {
    return undo_exchanges(collection_folder);
}

}  // namespace qdrantd::shard
