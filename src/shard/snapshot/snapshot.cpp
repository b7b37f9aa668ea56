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
#include "shard/shard_meta.hpp"
#include "shard/snapshot/directory_exchange.hpp"
#include "shard/snapshot/join_path.hpp"
#include "shard/snapshot/snapshot_maker.hpp"
#include "shard/snapshot/vector_names.hpp"

namespace qdrantd::shard {

namespace {

using segment::kMetaFamily;

constexpr std::size_t kBlockBytes = std::size_t{1} << 20;
/// The file list is read into memory at once, so its size is limited.
constexpr std::uintmax_t kListBytesMax = std::uintmax_t{64} << 20;

Error corrupt_snapshot(const std::string& detail) {
    return {ErrorCode::kBadInput, "the snapshot is corrupt: " + detail};
}

/// Converts an error from reading an untrusted snapshot. Bad content is the client's error, whereas
/// a disk failure is not.
Error as_input_error(const Error& error) {
    if (error.code == ErrorCode::kChecksum || error.code == ErrorCode::kFormat ||
        error.code == ErrorCode::kNotFound) {
        return corrupt_snapshot(error.message);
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
    /// Fills `target`, unless the file ends first.
    Result<std::size_t> read(std::span<std::byte> buffer) const {
        std::size_t done = 0;
        while (done < buffer.size()) {
            const auto n = ::read(file_, buffer.data() + done, buffer.size() - done);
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

/// Returns the checksum of the first `bytes`, or kNotFound if the file is shorter.
Result<std::uint64_t> checksum_of(const std::string& path, std::uint64_t bytes,
                                  const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto file, InputFile::open(path));
    std::vector<std::byte> block(kBlockBytes);
    std::uint64_t sum = 0;
    for (std::uint64_t done = 0; done < bytes;) {
        if (check_cancelled) QD_TRY(check_cancelled());
        const auto length = std::min<std::uint64_t>(kBlockBytes, bytes - done);
        const auto part = std::span(block).first(static_cast<std::size_t>(length));
        QD_ASSIGN(const auto bytes_read, file.read(part));
        if (bytes_read != length) return Error{ErrorCode::kNotFound, path + " is too short"};
        sum = checksum64(part, sum);
        done += length;
    }
    return sum;
}

/// Returns the relative path and size of every file below `directory`.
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

/// The state that the snapshot's metadata rows describe.
struct StoredState {
    ShardFormat format;
    LogPosition applied;
    segment::SegmentManifest manifest;
};

Result<StoredState> state_of(const storage::KvStore& store) {
    StoredState state;
    QD_ASSIGN(const auto format, required_row(store, kFormatKey));
    QD_ASSIGN(state.format, decode_format(format));
    QD_ASSIGN(const auto applied, required_row(store, kAppliedKey));
    QD_ASSIGN(state.applied, decode_applied(applied, state.format.identity));
    QD_ASSIGN(state.manifest, read_manifest(store));
    return state;
}

std::string name_in_snapshot(const segment::SegmentManifest& manifest, const std::string& file) {
    return fmt::format("{}/{}/{}", kSegmentsDirectory, manifest.number, file);
}

/// Hard-links each file of the manifest.
Status link_segment(const ShardData& data, const segment::SegmentManifest& manifest,
                    const std::string& directory) {
    const auto segment_path =
        join_path(directory, fmt::format("{}/{}", kSegmentsDirectory, manifest.number));
    QD_TRY(storage::create_directories_durably(segment_path));
    for (const auto& file : manifest.files) {
        QD_TRY(storage::link_file(
            fmt::format("{}/{}", data.segment_directory(manifest.number), file.name),
            join_path(directory, name_in_snapshot(manifest, file.name))));
    }
    return storage::sync_directory(segment_path);
}

/// Acquires the checkpoint mutex, unless the deadline passes first.
Result<std::unique_lock<std::mutex>> lock_checkpoints(const ShardData& data, Deadline deadline) {
    if (deadline.is_never()) return std::unique_lock(data.checkpointing());
    constexpr auto kPause = std::chrono::milliseconds(1);
    std::unique_lock lock(data.checkpointing(), std::try_to_lock);
    for (; !lock; std::this_thread::sleep_for(kPause)) {
        if (deadline.passed())
            return Error{ErrorCode::kTimeout, "timed out waiting for a checkpoint of the shard"};
        static_cast<void>(lock.try_lock());
    }
    return lock;
}

/// Discards the log and the replication state. Only the last operation remains, moved to the
/// target's epoch. The vectors get the target's stored names, and points forget removed vectors.
/// REQUIRES: that operation is the last in the log, is applied, and is in the segment's files.
Status start_new_incarnation(storage::KvStore& store, const SnapshotTarget& target,
                             storage::WriteBatch& batch) {
    QD_ASSIGN(auto state, state_of(store));
    const auto names = target_vector_names(state.manifest, target.config.params);
    QD_ASSIGN(const auto dropped, segment::Segment::dropped_vectors(store, state.manifest));
    const auto is_renamed = [](const auto& name) { return name.first != name.second; };
    if (!dropped.empty() || std::any_of(names.begin(), names.end(), is_renamed)) {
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
    const LogPosition position{target.epoch, seq};
    QD_ASSIGN(const auto row, store.get(segment::kLogFamily, log_key(seq)));
    if (!row) return Error{ErrorCode::kChecksum, "the last operation is missing from the log"};
    QD_ASSIGN(const auto record, decode_log_record(state.format.identity, log_key(seq), *row));
    std::string encoded;
    QD_ASSIGN(const auto mutation, rename_mutation_vectors(record.mutation, names));
    encode_log_record(state.format.identity, position, {}, mutation, encoded);
    // Log compaction may have left records of other epochs before the last one.
    batch.erase_range(segment::kLogFamily, log_key(OpSeq(0)), log_key(seq));
    batch.put(segment::kLogFamily, log_key(seq), encoded);
    batch.put(kMetaFamily, kEpochsKey, encode_epochs({{target.epoch, OpSeq(1)}}));
    batch.put(kMetaFamily, kAppliedKey, encode_applied(position, state.format.identity));
    return {};
}

/// Records which shard the store belongs to.
Status write_place(const std::string& staged, const SnapshotTarget& target,
                   const std::string& place, bool new_incarnation) {
    QD_ASSIGN(const auto store,
              storage::open_rocksdb(join_path(staged, kStoreDirectory), store_families(),
                                    *target.shared, storage::OpenMode::kMustExist));
    storage::WriteBatch batch;
    if (new_incarnation) QD_TRY(start_new_incarnation(*store, target, batch));
    batch.put(kMetaFamily, kPlaceKey, seal_row(place));
    QD_TRY(store->write(batch, storage::Sync::kSync));
    return store->flush();
}

}  // namespace

Status link_snapshot(ShardData& data, const std::string& directory, Deadline deadline) {
    QD_TRY(storage::create_directories_durably(directory));
    // The lock keeps the manifest and its files stable, while writes continue.
    QD_ASSIGN(const auto lock, lock_checkpoints(data, deadline));
    QD_TRY(data.fault_point_step("shard.snapshot.copy"));
    QD_TRY(data.store().create_checkpoint(join_path(directory, kStoreDirectory)));
    QD_ASSIGN(const auto manifest, read_manifest(data.store()));
    return link_segment(data, manifest, directory);
}

Result<SnapshotFileList> list_snapshot(const std::string& directory,
                                       storage::SharedResources& shared) {
    SnapshotFileList list;
    {
        QD_ASSIGN(const auto store,
                  storage::open_rocksdb(join_path(directory, kStoreDirectory), store_families(),
                                        shared, storage::OpenMode::kReadOnly));
        QD_ASSIGN(const auto state, state_of(*store));
        list.epoch = state.applied.epoch;
        list.applied = state.applied.seq;
        for (const auto& file : state.manifest.files)
            list.files.push_back({name_in_snapshot(state.manifest, file.name), file.bytes, 0});
    }
    QD_ASSIGN(const auto found, files_below(join_path(directory, kStoreDirectory)));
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
        QD_ASSIGN(file.checksum,
                  checksum_of(join_path(directory, file.name), file.bytes, check_cancelled));
    }
    QD_TRY(storage::write_file_durably(join_path(directory, kSnapshotListFile), list.encode()));
    return list;
}

}  // namespace

Result<SnapshotFileList> make_snapshot(ShardData& data, const std::string& directory,
                                       std::uint64_t log_tail_bytes,
                                       const std::function<Status()>& check_cancelled) {
    // Checkpoint first, so that a restore has less log to replay.
    QD_TRY(make_checkpoint(data, log_tail_bytes, false));
    auto list = fill_snapshot(data, directory, check_cancelled);
    if (!list.ok())
        ignore_result(storage::remove_tree(directory), "the original error is more useful");
    return list;
}

Result<SnapshotFileList> read_snapshot_list(const std::string& directory) {
    const auto path = join_path(directory, kSnapshotListFile);
    std::error_code error;
    const auto size = std::filesystem::file_size(path, error);
    if (!error && size > kListBytesMax) return corrupt_snapshot("its list of files is too large");
    const auto bytes = storage::read_file(path);
    if (!bytes.ok()) return as_input_error(bytes.error());
    return SnapshotFileList::decode(*bytes);
}

Status verify_snapshot(const std::string& directory, const SnapshotFileList& list,
                       const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(auto found, files_below(directory));
    found.erase(std::string(kSnapshotListFile));
    for (const auto& file : list.files) {
        const auto at = found.find(file.name);
        if (at == found.end()) return corrupt_snapshot(file.name + " is missing");
        if (at->second != file.bytes) return corrupt_snapshot(file.name + " has the wrong size");
        found.erase(at);
    }
    if (!found.empty()) return corrupt_snapshot(found.begin()->first + " is not in its file list");
    for (const auto& file : list.files) {
        const auto sum = checksum_of(join_path(directory, file.name), file.bytes, check_cancelled);
        if (!sum.ok()) return as_input_error(sum.error());
        if (*sum != file.checksum) return corrupt_snapshot(file.name + " fails its checksum");
    }
    return {};
}

Status prepare_snapshot(const std::string& staged, const SnapshotTarget& target,
                        const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto list, read_snapshot_list(staged));
    QD_TRY(verify_snapshot(staged, list, check_cancelled));
    StoredState state;
    std::vector<std::string> dropped;
    {
        const auto store =
            storage::open_rocksdb(join_path(staged, kStoreDirectory), store_families(),
                                  *target.shared, storage::OpenMode::kReadOnly);
        if (!store.ok()) return as_input_error(store.error());
        auto read = state_of(**store);
        if (!read.ok()) return as_input_error(read.error());
        state = *std::move(read);
        if (target.new_incarnation) {
            auto names = segment::Segment::dropped_vectors(**store, state.manifest);
            if (!names.ok()) return as_input_error(names.error());
            dropped = *std::move(names);
        }
    }
    QD_ASSIGN(auto config, trial_config(state.manifest, dropped, target));
    if (check_cancelled) QD_TRY(check_cancelled());
    // The trial open uses no location or registry, so it writes nothing outside the directory.
    QD_TRY(write_place(staged, target, {}, false));
    QD_TRY(
        DurableWatermark::create(join_path(staged, kDurableWatermarkFile), state.format.identity));
    QD_TRY(storage::remove_file(join_path(staged, kSnapshotListFile)));
    {
        ShardData::Options options;
        options.directory = staged;
        options.id = target.id;
        options.must_exist = true;
        options.shared = target.shared;
        options.schema = {std::move(config), target.schema};
        // Uncommitted entries must not be applied.
        options.replicated = true;
        options.verifies_log = options.verifies_vectors = true;
        const auto opened = ShardData::open(std::move(options));
        if (!opened.ok()) return as_input_error(opened.error());
        if (target.new_incarnation)
            QD_TRY((*opened)->log().truncate_after((*opened)->applied().seq));
        // A new incarnation keeps no log tail, because its positions mean nothing to other
        // replicas.
        QD_TRY(make_checkpoint(**opened, target.new_incarnation ? 0 : UINT64_MAX, true));
    }
    QD_TRY(write_place(staged, target,
                       target.registry ? target.registry->place_of(target.id) : std::string(),
                       target.new_incarnation));
    return storage::sync_directory(staged);
}

Status install_snapshots(const std::vector<PreparedSnapshot>& snapshots,
                         const std::function<Status()>& confirm) {
    if (snapshots.empty()) return {};
    const auto directory_of = [](const PreparedSnapshot& snapshot) {
        return std::filesystem::path(snapshot.target.directory);
    };
    const auto parent = directory_of(snapshots.front()).parent_path();
    StagedDirectories staged;
    for (const auto& snapshot : snapshots) {
        QD_ASSERT(directory_of(snapshot).parent_path() == parent);
        staged.emplace(directory_of(snapshot).filename().string(), snapshot.staged);
    }
    QD_TRY(storage::create_directories_durably(parent.string()));
    const auto outcome = exchange_directories(parent.string(), staged, confirm);
    for (const auto& [from, target] : snapshots) {
        if (target.registry == nullptr) continue;
        if (outcome.rollback_failed) target.registry->block_opening(target.id);
        if (!outcome.status.ok()) continue;
        const auto registered = target.registry->add(target.id);
        // Opening the shard registers it too.
        if (!registered.ok()) {
            log_warn("shard", "shard_list_not_updated", "shard={} directory={} error={:?}",
                     target.id.value, target.directory, describe(registered.error()));
        }
    }
    return outcome.status;
}

Status install_snapshot(const std::string& staged, const SnapshotTarget& target) {
    return install_snapshots({{staged, target}});
}

Status undo_installs(const std::string& collection_directory) {
    return undo_exchanges(collection_directory);
}

}  // namespace qdrantd::shard
