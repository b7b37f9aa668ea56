// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/long_work.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/common/clock.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/common/random.hpp>
#include <qdrantd/store/file.hpp>

namespace qdrantd::cluster {

namespace {

/// No collection can be called so.
constexpr const char* kWorkFolder = "work:tmp";

std::int64_t now_sec() { return SystemClock::instance().wall_micros() / 1'000'000; }

}  // namespace

LocalSnapshots::LocalSnapshots(Parts parts)
    : parts_(std::move(parts)),
      files_(parts_.options.path.empty() ? parts_.storage_path + "/snapshots"
                                         : parts_.options.path),
      work_({.name = "snapshot", .threads = 1, .queue_capacity = 100, .nice = 10}),
      asking_({.name = "snapshot-ask", .threads = 4, .queue_capacity = 100}),
      quick_({.name = "snapshot-list", .threads = 1, .queue_capacity = 1000}) {}

LocalSnapshots::~LocalSnapshots() { stop(); }

void LocalSnapshots::stop() {
    refuse();
    work_.stop();
    asking_.stop();
    quick_.stop();
}

Status LocalSnapshots::begin_work() {
    deadline_ = Deadline::after(parts_.options.time_max);
    return keep_going();
}

std::string LocalSnapshots::name_of(const SnapshotSubject& subject) const {
    auto name = parts_.registry->resolve(subject.collection);
    return name.empty() ? subject.collection : name;
}

Status LocalSnapshots::keep_going(const Deadline& until) const {
    if (stopping_.load()) return Error{ErrorCode::kUnavailable, "the server is stopping"};
    if (until.passed()) {
        const auto seconds =
            std::chrono::duration_cast<std::chrono::seconds>(parts_.options.time_max).count();
        return Error{ErrorCode::kTimeout,
                     fmt::format("the snapshot was given up after {} s", seconds)};
    }
    return has_room();
}

Status LocalSnapshots::has_room() const {
    for (const auto& folder : {parts_.storage_path, files_.root(), parts_.options.temp_path}) {
        if (folder.empty() || store::free_bytes(folder) >= parts_.options.free_bytes_min) continue;
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}",
                                 parts_.options.free_bytes_min, folder)};
    }
    return {};
}

std::string LocalSnapshots::snapshots_work() const {
    return fmt::format("{}/{}", files_.root(), kWorkFolder);
}

std::string LocalSnapshots::download_work() const {
    const auto& temp = parts_.options.temp_path;
    return temp.empty() ? snapshots_work() : temp + "/" + kWorkFolder;
}

Status LocalSnapshots::tidy() const {
    for (const auto& folder : {storage_work(), snapshots_work(), download_work()})
        QD_TRY(store::remove_tree(folder));
    return {};
}

Result<std::string> LocalSnapshots::work_path(const std::string& folder) const {
    QD_TRY(store::make_folder(folder));
    return fmt::format("{}/{:016x}", folder, Random::entropy());
}

Result<std::string> LocalSnapshots::new_upload() {
    QD_TRY(has_room());
    return work_path(download_work());
}

Result<SnapshotSubject> LocalSnapshots::resolve(SnapshotSubject subject) const {
    if (subject.collection.empty()) return subject;
    const auto name = parts_.registry->resolve(subject.collection);
    if (name.empty()) return no_collection(subject.collection);
    subject.collection = name;
    if (!subject.shard) return subject;
    const auto record = parts_.log->published()->state.collection(name);
    if (!record) return no_collection(name);
    const bool known =
        std::any_of(record->shards.begin(), record->shards.end(),
                    [&](const auto& placement) { return placement.shard == *subject.shard; });
    if (known) return subject;
    return Error{ErrorCode::kNotFound, fmt::format("Shard {} not found", subject.shard->value)};
}

Result<LocalSnapshots::CollectionPtr> LocalSnapshots::open_subject(
    const SnapshotSubject& subject) const {
    QD_ASSIGN(auto collection, parts_.registry->find(subject.collection));
    const auto open = check_open(subject, *collection);
    if (is_gone(subject.collection, *collection)) return no_collection(subject.collection);
    QD_TRY(open);
    if (subject.shard && !collection->shards_here().contains(*subject.shard)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("Shard {} is not a local or queue proxy shard", subject.shard->value)};
    }
    return collection;
}

Status LocalSnapshots::check_open(const SnapshotSubject& subject,
                                  const collection::Collection& collection) const {
    const auto record = parts_.log->published()->state.collection(subject.collection);
    if (!record) return no_collection(subject.collection);
    const auto open = collection.shards_here();
    for (const auto& placement : record->shards) {
        const bool meant = !subject.shard || *subject.shard == placement.shard;
        if (!meant || !placement.has(parts_.self) || open.contains(placement.shard)) continue;
        const auto closed = collection.here(placement.shard);
        if (closed == nullptr) continue;  // about to be made
        QD_TRY(answer_of<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            closed->count({std::nullopt, false}, {}, std::move(reply));
        }));
    }
    return {};
}

// --- lists ---

void LocalSnapshots::list(SnapshotSubject subject, Reply<std::vector<SnapshotDescription>> reply) {
    auto answer = std::make_shared<Reply<std::vector<SnapshotDescription>>>(std::move(reply));
    const auto posted = quick_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<std::vector<SnapshotDescription>> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            return files_.list(resolved);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::remove(SnapshotSubject subject, std::string name, Reply<bool> reply) {
    auto answer = std::make_shared<Reply<bool>>(std::move(reply));
    const auto posted = quick_.post([this, subject = std::move(subject), name, answer]() mutable {
        (*answer)([&]() -> Result<bool> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            QD_TRY(files_.remove(resolved, name));
            return true;
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::find(SnapshotSubject subject, std::string name, Reply<StoredSnapshot> reply) {
    auto answer = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted = quick_.post([this, subject = std::move(subject), name, answer]() mutable {
        (*answer)([&]() -> Result<StoredSnapshot> {
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            return files_.find(resolved, name);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

// --- making ---

void LocalSnapshots::create(SnapshotSubject subject, Reply<SnapshotDescription> reply) {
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

void LocalSnapshots::make_passing(SnapshotSubject subject, Reply<StoredSnapshot> reply) {
    auto answer = std::make_shared<Reply<StoredSnapshot>>(std::move(reply));
    const auto posted = work_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<StoredSnapshot> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            QD_ASSIGN(const auto collection, open_subject(resolved));
            return pack_passing(resolved, *collection, nullptr);
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

Result<StoredSnapshot> LocalSnapshots::pack_passing(const SnapshotSubject& subject,
                                                    collection::Collection& collection,
                                                    const SnapshotManifest* have) {
    const Running running(*this, subject, &SnapshotCounts::creating);
    StoredSnapshot made;
    QD_ASSIGN(made.name, files_.new_name(subject, parts_.self, now_sec()));
    QD_ASSIGN(made.path, work_path(snapshots_work()));
    made.passing = std::make_shared<const Leftover>(made.path);
    QD_ASSIGN(const auto archive,
              store::ArchiveWriter::create(made.path, [this] { return keep_going(); }));
    QD_TRY(pack(subject, collection, *archive, have));
    QD_ASSIGN(const auto summary, archive->finish());
    made.size = summary.bytes;
    return made;
}

Result<SnapshotDescription> LocalSnapshots::make(const SnapshotSubject& subject) {
    const Running running(*this, subject, &SnapshotCounts::creating);
    const auto time = now_sec();
    QD_ASSIGN(const auto folder, files_.folder_of(subject));
    QD_TRY(store::make_folder(folder));
    QD_ASSIGN(const auto name, files_.new_name(subject, parts_.self, time));
    QD_ASSIGN(const auto temporary, work_path(snapshots_work()));
    QD_ASSIGN(const auto archive,
              store::ArchiveWriter::create(temporary, [this] { return keep_going(); }));
    if (subject.collection.empty()) {
        QD_TRY(pack_everything(*archive, time));
    } else {
        QD_ASSIGN(const auto collection, open_subject(subject));
        QD_TRY(pack(subject, *collection, *archive));
    }
    QD_ASSIGN(const auto summary, archive->finish());
    auto added = files_.add(subject, name, temporary, summary);
    if (!added.ok()) ignore_result(store::remove_file(temporary), "the error says more");
    if (!added.ok()) return added;
    log_info("cluster", "snapshot_created", "name={:?} bytes={}", name, summary.bytes);
    added->warnings = warn_of_remote_shards(subject);
    const std::lock_guard lock(mutex_);
    ++counts_[subject.collection].created;
    return added;
}

std::vector<std::string> LocalSnapshots::warn_of_remote_shards(
    const SnapshotSubject& subject) const {
    constexpr std::size_t kWarningsMax = 20;
    std::vector<std::string> warnings;
    if (subject.shard) return warnings;
    const auto now = parts_.log->published();
    for (const auto& [name, record] : now->state.collections()) {
        if (!subject.collection.empty() && name != subject.collection) continue;
        std::set<ShardId> remote;
        for (const auto& placement : record->shards) {
            if (!placement.has(parts_.self)) remote.insert(placement.shard);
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
    const auto table = parts_.registry->table();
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
void LocalSnapshots::let_settle(const collection::Collection& collection, ShardId shard) {
    const auto here = collection.here(shard);
    bool settled = here == nullptr;
    for (int tries = 0; !settled && tries < 3; ++tries) {
        collection::ReadOptions read;
        read.deadline = Deadline::after(std::chrono::seconds(1));
        read.stale_allowed = false;
        settled = answer_of<std::uint64_t>([&](Reply<std::uint64_t> reply) {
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

Result<ArchiveHead> LocalSnapshots::head_of(const std::string& name,
                                            const collection::Collection& collection) const {
    const auto record = parts_.log->published()->state.collection(name);
    if (!record) return no_collection(name);
    ArchiveHead head;
    head.config = *collection.config();
    head.schema = collection.schema();
    head.keys = record->keys();
    for (std::uint32_t i = 0; const auto& placement : record->shards) {
        if (!placement.key && placement.shard.value != i++) head.numbers = numbers_of(*record);
    }
    return head;
}

Status LocalSnapshots::pack(const SnapshotSubject& subject, collection::Collection& collection,
                            store::ArchiveWriter& archive, const SnapshotManifest* have) const {
    const auto pack_shards = [&]() -> Status {
        QD_ASSIGN(const auto resharded, last_resharding(subject.collection));
        QD_ASSIGN(const auto head, head_of(subject.collection, collection));
        auto shards = collection.shards_here();
        if (subject.shard) shards = {*subject.shard};
        QD_TRY(add_head(archive, head, shards));
        QD_ASSIGN(const auto folder, work_path(storage_work()));
        for (const auto id : shards) {
            QD_TRY(keep_going());
            const Leftover linked(folder);
            let_settle(collection, id);
            QD_ASSIGN(const auto list,
                      collection.snapshot(id, folder, [this] { return keep_going(); }));
            const auto prefix = subject.shard ? std::string() : fmt::format("{}/", id.value);
            QD_TRY(add_shard(archive, prefix, folder, list, have));
        }
        QD_ASSIGN(const auto now, last_resharding(subject.collection));
        return now == resharded ? Status() : Status(points_move());
    };
    auto packed = pack_shards();
    // A deletion closes the shards. That fails the packing, or leaves shards out of the archive.
    if (is_gone(subject.collection, collection)) return no_collection(subject.collection);
    return packed;
}

/// Tells whether points went from shard to shard meanwhile. They must not while shards are packed
/// one after the other.
Result<std::uint64_t> LocalSnapshots::last_resharding(const std::string& name) const {
    const auto record = parts_.log->published()->state.collection(name);
    if (!record || !record->resharding) return std::uint64_t{0};
    if (!record->resharding->over()) return points_move();
    return record->resharding->version;
}

Status LocalSnapshots::pack_everything(store::ArchiveWriter& archive, std::int64_t now) const {
    const auto table = parts_.registry->table();
    FullContents contents;
    contents.aliases = {table->aliases.begin(), table->aliases.end()};
    for (const auto& [name, collection] : table->collections) {
        const SnapshotSubject subject{name, {}};
        QD_ASSIGN(contents.collections[name], files_.new_name(subject, parts_.self, now));
    }
    for (const auto& [name, collection] : table->collections) {
        QD_ASSIGN(const auto temporary, work_path(snapshots_work()));
        const Leftover left(temporary);
        const auto packed = pack_apart({name, {}}, *collection, temporary);
        // One that was closed meanwhile may also have been packed, without its shards.
        if (is_gone(name, *collection)) {
            contents.collections.erase(name);
            std::erase_if(contents.aliases,
                          [&gone = name](const auto& alias) { return alias.second == gone; });
            continue;
        }
        if (!packed.ok()) return packed.error();
        QD_TRY(archive.add_file(contents.collections.at(name), temporary, packed->bytes));
    }
    return archive.add_bytes("config.json", encode_full(contents));
}

Result<store::ArchiveSummary> LocalSnapshots::pack_apart(const SnapshotSubject& subject,
                                                         collection::Collection& collection,
                                                         const std::string& path) const {
    QD_TRY(check_open(subject, collection));
    QD_ASSIGN(const auto archive,
              store::ArchiveWriter::create(path, [this] { return keep_going(); }));
    QD_TRY(pack(subject, collection, *archive));
    return archive->finish();
}

bool LocalSnapshots::is_gone(const std::string& name,
                             const collection::Collection& collection) const {
    const auto record = parts_.log->published()->state.collection(name);
    return !record || parts_.registry->find(record->uid, record->incarnation).get() != &collection;
}

}  // namespace qdrantd::cluster
