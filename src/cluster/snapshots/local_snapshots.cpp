// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

/// This is not a valid collection name, so it cannot clash with a collection's directory.
constexpr const char* kTempDirectoryName = "work:tmp";

std::int64_t now_sec() { return SystemClock::instance().wall_micros() / 1'000'000; }

}  // namespace

LocalSnapshots::LocalSnapshots(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      files_(deps_.options.path.empty() ? deps_.storage_path + "/snapshots" : deps_.options.path),
      work_({.name = "snapshot", .threads = 1, .queue_capacity = 100, .nice = 10}),
      remote_pool_({.name = "snapshot-ask", .threads = 4, .queue_capacity = 100}),
      listing_pool_({.name = "snapshot-list", .threads = 1, .queue_capacity = 1000}) {}

LocalSnapshots::~LocalSnapshots() { stop(); }

void LocalSnapshots::stop() {
    begin_shutdown();
    work_.stop();
    remote_pool_.stop();
    listing_pool_.stop();
}

Status LocalSnapshots::begin_work() {
    deadline_ = Deadline::after(deps_.options.time_max);
    return check_cancelled();
}

std::string LocalSnapshots::name_of(const SnapshotScope& scope) const {
    auto name = deps_.registry->resolve(scope.collection);
    return name.empty() ? scope.collection : name;
}

Status LocalSnapshots::check_cancelled(const Deadline& until) const {
    if (stopping_.load()) return Error{ErrorCode::kUnavailable, "the server is stopping"};
    if (until.passed()) {
        const auto seconds =
            std::chrono::duration_cast<std::chrono::seconds>(deps_.options.time_max).count();
        return Error{ErrorCode::kTimeout,
                     fmt::format("the snapshot operation timed out after {} s", seconds)};
    }
    return check_free_space();
}

Status LocalSnapshots::check_free_space() const {
    for (const auto& directory : {deps_.storage_path, files_.root(), deps_.options.temp_path}) {
        if (directory.empty() || storage::free_bytes(directory) >= deps_.options.free_bytes_min)
            continue;
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}",
                                 deps_.options.free_bytes_min, directory)};
    }
    return {};
}

std::string LocalSnapshots::snapshots_temp_dir() const {
    return fmt::format("{}/{}", files_.root(), kTempDirectoryName);
}

std::string LocalSnapshots::download_temp_dir() const {
    const auto& temp = deps_.options.temp_path;
    return temp.empty() ? snapshots_temp_dir() : temp + "/" + kTempDirectoryName;
}

Status LocalSnapshots::remove_leftovers() const {
    for (const auto& directory : {storage_temp_dir(), snapshots_temp_dir(), download_temp_dir()})
        QD_TRY(storage::remove_tree(directory));
    return {};
}

Result<std::string> LocalSnapshots::new_temp_path(const std::string& directory) const {
    QD_TRY(storage::create_directories_durably(directory));
    return fmt::format("{}/{:016x}", directory, Random::entropy());
}

Result<std::string> LocalSnapshots::new_upload_path() {
    QD_TRY(check_free_space());
    return new_temp_path(download_temp_dir());
}

Result<SnapshotScope> LocalSnapshots::resolve(SnapshotScope scope) const {
    if (scope.collection.empty()) return scope;
    const auto name = deps_.registry->resolve(scope.collection);
    if (name.empty()) return collection_not_found(scope.collection);
    scope.collection = name;
    if (!scope.shard) return scope;
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    const bool known =
        std::any_of(record->shards.begin(), record->shards.end(),
                    [&](const auto& placement) { return placement.shard == *scope.shard; });
    if (known) return scope;
    return Error{ErrorCode::kNotFound, fmt::format("Shard {} not found", scope.shard->value)};
}

Result<LocalSnapshots::CollectionPtr> LocalSnapshots::open_collection_of(
    const SnapshotScope& scope) const {
    QD_ASSIGN(auto collection, deps_.registry->find(scope.collection));
    const auto open = check_open(scope, *collection);
    if (is_deleted(scope.collection, *collection)) return collection_not_found(scope.collection);
    QD_TRY(open);
    if (scope.shard && !collection->local_shards().contains(*scope.shard)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("Shard {} is not a local or queue proxy shard", scope.shard->value)};
    }
    return collection;
}

Status LocalSnapshots::check_open(const SnapshotScope& scope,
                                  const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(scope.collection);
    if (!record) return collection_not_found(scope.collection);
    const auto open = collection.local_shards();
    for (const auto& placement : record->shards) {
        const bool in_scope = !scope.shard || *scope.shard == placement.shard;
        if (!in_scope || !placement.has(deps_.self) || open.contains(placement.shard)) continue;
        const auto closed = collection.here(placement.shard);
        if (closed == nullptr) continue;  // the replica is about to be created
        QD_TRY(sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            closed->count({std::nullopt, false}, {}, std::move(reply));
        }));
    }
    return {};
}

// --- listing ---

void LocalSnapshots::list(SnapshotScope scope, Reply<std::vector<SnapshotDescription>> reply) {
    auto shared_reply = std::make_shared<Reply<std::vector<SnapshotDescription>>>(std::move(reply));
    const auto posted =
        listing_pool_.post([this, scope = std::move(scope), shared_reply]() mutable {
            (*shared_reply)([&]() -> Result<std::vector<SnapshotDescription>> {
                QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
                return files_.list(resolved);
            }());
        });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

void LocalSnapshots::remove(SnapshotScope scope, std::string name, Reply<bool> reply) {
    auto shared_reply = std::make_shared<Reply<bool>>(std::move(reply));
    const auto posted =
        listing_pool_.post([this, scope = std::move(scope), name, shared_reply]() mutable {
            (*shared_reply)([&]() -> Result<bool> {
                QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
                QD_TRY(files_.remove(resolved, name));
                return true;
            }());
        });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

void LocalSnapshots::find(SnapshotScope scope, std::string name, Reply<StoredSnapshot> reply) {
    auto shared_reply = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted =
        listing_pool_.post([this, scope = std::move(scope), name, shared_reply]() mutable {
            (*shared_reply)([&]() -> Result<StoredSnapshot> {
                QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
                return files_.find(resolved, name);
            }());
        });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

// --- creation ---

void LocalSnapshots::create(SnapshotScope scope, Reply<SnapshotDescription> reply) {
    auto shared_reply = std::make_shared<Reply<SnapshotDescription>>(std::move(reply));
    const auto posted = work_.post([this, scope = std::move(scope), shared_reply]() mutable {
        (*shared_reply)([&]() -> Result<SnapshotDescription> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
            return create_stored(resolved);
        }());
    });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

void LocalSnapshots::create_temporary(SnapshotScope scope, Reply<StoredSnapshot> reply) {
    auto shared_reply = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted = work_.post([this, scope = std::move(scope), shared_reply]() mutable {
        (*shared_reply)([&]() -> Result<StoredSnapshot> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
            QD_ASSIGN(const auto collection, open_collection_of(resolved));
            return pack_temporary(resolved, *collection, nullptr);
        }());
    });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

Result<StoredSnapshot> LocalSnapshots::pack_temporary(const SnapshotScope& scope,
                                                      collection::Collection& collection,
                                                      const SnapshotManifest* have) {
    const ActivityGuard running(*this, scope, &SnapshotCounts::creating);
    StoredSnapshot snapshot;
    QD_ASSIGN(snapshot.name, files_.new_name(scope, deps_.self, now_sec()));
    QD_ASSIGN(snapshot.path, new_temp_path(snapshots_temp_dir()));
    snapshot.temp_file_guard = std::make_shared<const TempPathGuard>(snapshot.path);
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(snapshot.path, [this] { return check_cancelled(); }));
    QD_TRY(pack(scope, collection, *archive, have));
    QD_ASSIGN(const auto summary, archive->finish());
    snapshot.size = summary.bytes;
    return snapshot;
}

Result<SnapshotDescription> LocalSnapshots::create_stored(const SnapshotScope& scope) {
    const ActivityGuard running(*this, scope, &SnapshotCounts::creating);
    const auto time = now_sec();
    QD_ASSIGN(const auto directory, files_.directory_of(scope));
    QD_TRY(storage::create_directories_durably(directory));
    QD_ASSIGN(const auto name, files_.new_name(scope, deps_.self, time));
    QD_ASSIGN(const auto temporary, new_temp_path(snapshots_temp_dir()));
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(temporary, [this] { return check_cancelled(); }));
    if (scope.collection.empty()) {
        QD_TRY(pack_storage(*archive, time));
    } else {
        QD_ASSIGN(const auto collection, open_collection_of(scope));
        QD_TRY(pack(scope, *collection, *archive));
    }
    QD_ASSIGN(const auto summary, archive->finish());
    auto added = files_.add(scope, name, temporary, summary);
    if (!added.ok()) ignore_result(storage::remove_file(temporary), "the first error is reported");
    if (!added.ok()) return added;
    log_info("cluster", "snapshot_created", "collection={:?} name={:?} bytes={}", scope.collection,
             name, summary.bytes);
    added->warnings = warn_of_remote_shards(scope);
    const std::lock_guard lock(mutex_);
    ++counts_[scope.collection].created;
    return added;
}

std::vector<std::string> LocalSnapshots::warn_of_remote_shards(const SnapshotScope& scope) const {
    constexpr std::size_t kWarningsMax = 20;
    std::vector<std::string> warnings;
    if (scope.shard) return warnings;
    const auto now = deps_.log->published();
    for (const auto& [name, record] : now->state.collections()) {
        if (!scope.collection.empty() && name != scope.collection) continue;
        std::set<ShardId> remote;
        for (const auto& placement : record->shards) {
            if (!placement.has(deps_.self)) remote.insert(placement.shard);
        }
        if (remote.empty()) continue;
        warnings.push_back(
            fmt::format("the snapshot lacks {} of collection `{}`, because a snapshot holds only "
                        "the shards of one peer. "
                        "Take snapshots on the other peers too, or use a backup",
                        describe_shards(remote), name));
        if (warnings.size() == kWarningsMax) break;
    }
    return warnings;
}

std::map<std::string, SnapshotCounts> LocalSnapshots::counts() {
    const auto table = deps_.registry->table();
    const std::lock_guard lock(mutex_);
    std::erase_if(counts_, [&](const auto& entry) {
        const auto& [name, counts] = entry;
        return counts.creating + counts.recovering == 0 && !table->collections.contains(name);
    });
    auto counts = counts_;
    counts.erase("");  // full snapshots
    return counts;
}

/// A replica may lag briefly, so a read barrier first applies every write that was acknowledged
/// before the request. If the barrier fails, the snapshot holds what the replica has.
void LocalSnapshots::wait_for_shard(const collection::Collection& collection, ShardId shard) {
    const auto replica = collection.here(shard);
    bool caught_up = replica == nullptr;
    for (int tries = 0; !caught_up && tries < 3; ++tries) {
        collection::ReadOptions read;
        read.deadline = Deadline::after(std::chrono::seconds(1));
        read.stale_allowed = false;
        caught_up = sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
                        replica->count({std::nullopt, false}, read, std::move(reply));
                    }).ok();
    }
}

namespace {

Error resharding_in_progress() {
    return {ErrorCode::kUnavailable,
            "the collection is being resharded; try again when resharding has finished"};
}

std::vector<ShardId> shard_ids_of(const meta::CollectionRecord& record) {
    std::vector<ShardId> numbers;
    for (const auto& placement : record.shards)
        numbers.push_back(placement.shard);
    return numbers;
}

}  // namespace

Result<ArchiveHeader> LocalSnapshots::archive_header_of(
    const std::string& name, const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    ArchiveHeader head;
    head.config = *collection.config();
    head.schema = collection.schema();
    head.keys = record->keys();
    for (std::uint32_t i = 0; const auto& placement : record->shards) {
        if (!placement.key && placement.shard.value != i++) head.numbers = shard_ids_of(*record);
    }
    return head;
}

Status LocalSnapshots::pack(const SnapshotScope& scope, collection::Collection& collection,
                            storage::ArchiveWriter& archive, const SnapshotManifest* have) const {
    const auto pack_shards = [&]() -> Status {
        QD_ASSIGN(const auto resharded, last_resharding(scope.collection));
        QD_ASSIGN(const auto head, archive_header_of(scope.collection, collection));
        auto shards = collection.local_shards();
        if (scope.shard) shards = {*scope.shard};
        QD_TRY(add_archive_header(archive, head, shards));
        QD_ASSIGN(const auto directory, new_temp_path(storage_temp_dir()));
        for (const auto id : shards) {
            QD_TRY(check_cancelled());
            const TempPathGuard linked(directory);
            wait_for_shard(collection, id);
            QD_ASSIGN(const auto list,
                      collection.snapshot(id, directory, [this] { return check_cancelled(); }));
            const auto prefix = scope.shard ? std::string() : fmt::format("{}/", id.value);
            QD_TRY(add_shard(archive, prefix, directory, list, have));
        }
        QD_ASSIGN(const auto now, last_resharding(scope.collection));
        return now == resharded ? Status() : Status(resharding_in_progress());
    };
    auto packed = pack_shards();
    // A deletion closes the shards. That fails the packing, or leaves shards out of the archive.
    if (is_deleted(scope.collection, collection)) return collection_not_found(scope.collection);
    return packed;
}

/// Returns a version that changes with each resharding. Shards are packed one after another, so
/// points must not move between them in the meantime.
Result<std::uint64_t> LocalSnapshots::last_resharding(const std::string& name) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || !record->resharding) return std::uint64_t{0};
    if (!record->resharding->over()) return resharding_in_progress();
    return record->resharding->version;
}

Status LocalSnapshots::pack_storage(storage::ArchiveWriter& archive, std::int64_t now) const {
    const auto table = deps_.registry->table();
    StorageSnapshotContents contents;
    contents.aliases = {table->aliases.begin(), table->aliases.end()};
    for (const auto& [name, collection] : table->collections) {
        const SnapshotScope scope{name, {}};
        QD_ASSIGN(contents.collections[name], files_.new_name(scope, deps_.self, now));
    }
    for (const auto& [name, collection] : table->collections) {
        QD_ASSIGN(const auto temporary, new_temp_path(snapshots_temp_dir()));
        const TempPathGuard temporary_guard(temporary);
        const auto packed = pack_to_file({name, {}}, *collection, temporary);
        // A collection that was deleted meanwhile may have been packed successfully, but without
        // shards.
        if (is_deleted(name, *collection)) {
            contents.collections.erase(name);
            std::erase_if(contents.aliases,
                          [&deleted = name](const auto& alias) { return alias.second == deleted; });
            continue;
        }
        if (!packed.ok()) return packed.error();
        QD_TRY(archive.add_file(contents.collections.at(name), temporary, packed->bytes));
    }
    return archive.add_bytes("config.json", encode_storage_contents(contents));
}

Result<storage::ArchiveSummary> LocalSnapshots::pack_to_file(const SnapshotScope& scope,
                                                             collection::Collection& collection,
                                                             const std::string& path) const {
    QD_TRY(check_open(scope, collection));
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(path, [this] { return check_cancelled(); }));
    QD_TRY(pack(scope, collection, *archive));
    return archive->finish();
}

bool LocalSnapshots::is_deleted(const std::string& name,
                                const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(name);
    return !record || deps_.registry->find(record->uid, record->incarnation).get() != &collection;
}

}  // namespace qdrantd::cluster
