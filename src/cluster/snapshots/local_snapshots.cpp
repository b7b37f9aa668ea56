// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

/// No collection can be called so.
constexpr const char* kWorkFolder = "work:tmp";

std::int64_t now_sec() { return SystemClock::instance().wall_micros() / 1'000'000; }

}  // namespace

LocalSnapshots::LocalSnapshots(Dependencies parts)
    : deps_(std::move(parts)),
      files_(deps_.options.path.empty() ? deps_.storage_path + "/snapshots"
                                         : deps_.options.path),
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

std::string LocalSnapshots::name_of(const SnapshotScope& subject) const {
    auto name = deps_.registry->resolve(subject.collection);
    return name.empty() ? subject.collection : name;
}

Status LocalSnapshots::check_cancelled(const Deadline& until) const {
    if (stopping_.load()) return Error{ErrorCode::kUnavailable, "the server is stopping"};
    if (until.passed()) {
        const auto seconds =
            std::chrono::duration_cast<std::chrono::seconds>(deps_.options.time_max).count();
        return Error{ErrorCode::kTimeout,
                     fmt::format("the snapshot was given up after {} s", seconds)};
    }
    return check_free_space();
}

Status LocalSnapshots::check_free_space() const {
    for (const auto& directory : {deps_.storage_path, files_.root(), deps_.options.temp_path}) {
        if (directory.empty() || storage::free_bytes(directory) >= deps_.options.free_bytes_min) continue;
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}",
                                 deps_.options.free_bytes_min, directory)};
    }
    return {};
}

std::string LocalSnapshots::snapshots_temp_dir() const {
    return fmt::format("{}/{}", files_.root(), kWorkFolder);
}

std::string LocalSnapshots::download_temp_dir() const {
    const auto& temp = deps_.options.temp_path;
    return temp.empty() ? snapshots_temp_dir() : temp + "/" + kWorkFolder;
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

Result<SnapshotScope> LocalSnapshots::resolve(SnapshotScope subject) const {
    if (subject.collection.empty()) return subject;
    const auto name = deps_.registry->resolve(subject.collection);
    if (name.empty()) return collection_not_found(subject.collection);
    subject.collection = name;
    if (!subject.shard) return subject;
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    const bool known =
        std::any_of(record->shards.begin(), record->shards.end(),
                    [&](const auto& placement) { return placement.shard == *subject.shard; });
    if (known) return subject;
    return Error{ErrorCode::kNotFound, fmt::format("Shard {} not found", subject.shard->value)};
}

Result<LocalSnapshots::CollectionPtr> LocalSnapshots::open_collection_of(
    const SnapshotScope& subject) const {
    QD_ASSIGN(auto collection, deps_.registry->find(subject.collection));
    const auto open = check_open(subject, *collection);
    if (is_deleted(subject.collection, *collection)) return collection_not_found(subject.collection);
    QD_TRY(open);
    if (subject.shard && !collection->local_shards().contains(*subject.shard)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("Shard {} is not a local or queue proxy shard", subject.shard->value)};
    }
    return collection;
}

Status LocalSnapshots::check_open(const SnapshotScope& subject,
                                  const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(subject.collection);
    if (!record) return collection_not_found(subject.collection);
    const auto open = collection.local_shards();
    for (const auto& placement : record->shards) {
        const bool meant = !subject.shard || *subject.shard == placement.shard;
        if (!meant || !placement.has(deps_.self) || open.contains(placement.shard)) continue;
        const auto closed = collection.here(placement.shard);
        if (closed == nullptr) continue;  // about to be made
        QD_TRY(await_reply<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            closed->count({std::nullopt, false}, {}, std::move(reply));
        }));
    }
    return {};
}

// --- lists ---

void LocalSnapshots::list(SnapshotScope subject, Reply<std::vector<SnapshotDescription>> reply) {
    auto answer = std::make_shared<Reply<std::vector<SnapshotDescription>>>(std::move(reply));
    const auto posted = listing_pool_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<std::vector<SnapshotDescription>> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            return files_.list(resolved);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::remove(SnapshotScope subject, std::string name, Reply<bool> reply) {
    auto answer = std::make_shared<Reply<bool>>(std::move(reply));
    const auto posted = listing_pool_.post([this, subject = std::move(subject), name, answer]() mutable {
        (*answer)([&]() -> Result<bool> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            QD_TRY(files_.remove(resolved, name));
            return true;
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::find(SnapshotScope subject, std::string name, Reply<StoredSnapshot> reply) {
    auto answer = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted = listing_pool_.post([this, subject = std::move(subject), name, answer]() mutable {
        (*answer)([&]() -> Result<StoredSnapshot> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            return files_.find(resolved, name);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

// --- making ---

void LocalSnapshots::create(SnapshotScope subject, Reply<SnapshotDescription> reply) {
    auto answer = std::make_shared<Reply<SnapshotDescription>>(std::move(reply));
    const auto posted = work_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<SnapshotDescription> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            return make(resolved);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::create_temporary(SnapshotScope subject, Reply<StoredSnapshot> reply) {
    auto answer = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted = work_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<StoredSnapshot> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            QD_ASSIGN(const auto collection, open_collection_of(resolved));
            return pack_temporary(resolved, *collection, nullptr);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

Result<StoredSnapshot> LocalSnapshots::pack_temporary(const SnapshotScope& subject,
                                                    collection::Collection& collection,
                                                    const SnapshotManifest* have) {
    const ActivityGuard running(*this, subject, &SnapshotCounts::creating);
    StoredSnapshot made;
    QD_ASSIGN(made.name, files_.new_name(subject, deps_.self, now_sec()));
    QD_ASSIGN(made.path, new_temp_path(snapshots_temp_dir()));
    made.temp_file_guard = std::make_shared<const TempPathGuard>(made.path);
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(made.path, [this] { return check_cancelled(); }));
    QD_TRY(pack(subject, collection, *archive, have));
    QD_ASSIGN(const auto summary, archive->finish());
    made.size = summary.bytes;
    return made;
}

Result<SnapshotDescription> LocalSnapshots::make(const SnapshotScope& subject) {
    const ActivityGuard running(*this, subject, &SnapshotCounts::creating);
    const auto time = now_sec();
    QD_ASSIGN(const auto directory, files_.directory_of(subject));
    QD_TRY(storage::create_directories_durably(directory));
    QD_ASSIGN(const auto name, files_.new_name(subject, deps_.self, time));
    QD_ASSIGN(const auto temporary, new_temp_path(snapshots_temp_dir()));
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(temporary, [this] { return check_cancelled(); }));
    if (subject.collection.empty()) {
        QD_TRY(pack_storage(*archive, time));
    } else {
        QD_ASSIGN(const auto collection, open_collection_of(subject));
        QD_TRY(pack(subject, *collection, *archive));
    }
    QD_ASSIGN(const auto summary, archive->finish());
    auto added = files_.add(subject, name, temporary, summary);
    if (!added.ok()) ignore_result(storage::remove_file(temporary), "the error says more");
    if (!added.ok()) return added;
    log_info("cluster", "snapshot_created", "name={:?} bytes={}", name, summary.bytes);
    added->warnings = warn_of_remote_shards(subject);
    const std::lock_guard lock(mutex_);
    ++counts_[subject.collection].created;
    return added;
}

std::vector<std::string> LocalSnapshots::warn_of_remote_shards(
    const SnapshotScope& subject) const {
    constexpr std::size_t kWarningsMax = 20;
    std::vector<std::string> warnings;
    if (subject.shard) return warnings;
    const auto now = deps_.log->published();
    for (const auto& [name, record] : now->state.collections()) {
        if (!subject.collection.empty() && name != subject.collection) continue;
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
    std::erase_if(counts_, [&](const auto& one) {
        const auto& [name, counts] = one;
        return counts.creating + counts.recovering == 0 && !table->collections.contains(name);
    });
    auto counts = counts_;
    counts.erase("");  // of everything
    return counts;
}

/// One of several copies may lag by a moment: as before a read, what was acknowledged before the
/// request is applied first. One that cannot show that gives what it has.
void LocalSnapshots::wait_for_shard(const collection::Collection& collection, ShardId shard) {
    const auto here = collection.here(shard);
    bool settled = here == nullptr;
    for (int tries = 0; !settled && tries < 3; ++tries) {
        collection::ReadOptions read;
        read.deadline = Deadline::after(std::chrono::seconds(1));
        read.stale_allowed = false;
        settled = await_reply<std::uint64_t>([&](Reply<std::uint64_t> reply) {
                      here->count({std::nullopt, false}, read, std::move(reply));
                  }).ok();
    }
}

namespace {

Error points_move() {
    return {ErrorCode::kUnavailable,
            "the number of shards of the collection is being changed; try again after that"};
}

std::vector<ShardId> numbers_of(const meta::CollectionRecord& record) {
    std::vector<ShardId> numbers;
    for (const auto& placement : record.shards)
        numbers.push_back(placement.shard);
    return numbers;
}

}  // namespace

Result<ArchiveHeader> LocalSnapshots::archive_header_of(const std::string& name,
                                            const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    ArchiveHeader head;
    head.config = *collection.config();
    head.schema = collection.schema();
    head.keys = record->keys();
    for (std::uint32_t i = 0; const auto& placement : record->shards) {
        if (!placement.key && placement.shard.value != i++) head.numbers = numbers_of(*record);
    }
    return head;
}

Status LocalSnapshots::pack(const SnapshotScope& subject, collection::Collection& collection,
                            storage::ArchiveWriter& archive, const SnapshotManifest* have) const {
    const auto pack_shards = [&]() -> Status {
        QD_ASSIGN(const auto resharded, last_resharding(subject.collection));
        QD_ASSIGN(const auto head, archive_header_of(subject.collection, collection));
        auto shards = collection.local_shards();
        if (subject.shard) shards = {*subject.shard};
        QD_TRY(add_archive_header(archive, head, shards));
        QD_ASSIGN(const auto directory, new_temp_path(storage_temp_dir()));
        for (const auto id : shards) {
            QD_TRY(check_cancelled());
            const TempPathGuard linked(directory);
            wait_for_shard(collection, id);
            QD_ASSIGN(const auto list,
                      collection.snapshot(id, directory, [this] { return check_cancelled(); }));
            const auto prefix = subject.shard ? std::string() : fmt::format("{}/", id.value);
            QD_TRY(add_shard(archive, prefix, directory, list, have));
        }
        QD_ASSIGN(const auto now, last_resharding(subject.collection));
        return now == resharded ? Status() : Status(points_move());
    };
    auto packed = pack_shards();
    // A deletion closes the shards. That fails the packing, or leaves shards out of the archive.
    if (is_deleted(subject.collection, collection)) return collection_not_found(subject.collection);
    return packed;
}

/// Tells whether points went from shard to shard meanwhile. They must not while shards are packed
/// one after the other.
Result<std::uint64_t> LocalSnapshots::last_resharding(const std::string& name) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record || !record->resharding) return std::uint64_t{0};
    if (!record->resharding->over()) return points_move();
    return record->resharding->version;
}

Status LocalSnapshots::pack_storage(storage::ArchiveWriter& archive, std::int64_t now) const {
    const auto table = deps_.registry->table();
    StorageSnapshotContents contents;
    contents.aliases = {table->aliases.begin(), table->aliases.end()};
    for (const auto& [name, collection] : table->collections) {
        const SnapshotScope subject{name, {}};
        QD_ASSIGN(contents.collections[name], files_.new_name(subject, deps_.self, now));
    }
    for (const auto& [name, collection] : table->collections) {
        QD_ASSIGN(const auto temporary, new_temp_path(snapshots_temp_dir()));
        const TempPathGuard left(temporary);
        const auto packed = pack_to_file({name, {}}, *collection, temporary);
        // One that was closed meanwhile may also have been packed, without its shards.
        if (is_deleted(name, *collection)) {
            contents.collections.erase(name);
            std::erase_if(contents.aliases,
                          [&gone = name](const auto& alias) { return alias.second == gone; });
            continue;
        }
        if (!packed.ok()) return packed.error();
        QD_TRY(archive.add_file(contents.collections.at(name), temporary, packed->bytes));
    }
    return archive.add_bytes("config.json", encode_storage_contents(contents));
}

Result<storage::ArchiveSummary> LocalSnapshots::pack_to_file(const SnapshotScope& subject,
                                                         collection::Collection& collection,
                                                         const std::string& path) const {
    QD_TRY(check_open(subject, collection));
    QD_ASSIGN(const auto archive,
              storage::ArchiveWriter::create(path, [this] { return check_cancelled(); }));
    QD_TRY(pack(subject, collection, *archive));
    return archive->finish();
}

bool LocalSnapshots::is_deleted(const std::string& name,
                             const collection::Collection& collection) const {
    const auto record = deps_.log->published()->state.collection(name);
    return !record || deps_.registry->find(record->uid, record->incarnation).get() != &collection;
}

}  // namespace qdrantd::cluster
