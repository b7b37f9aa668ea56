// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that creates and recovers partial snapshots.
#include <filesystem>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

namespace {

/// Percent-encodes everything except unreserved characters (RFC 3986 §2.3).
std::string escape_path_segment(std::string_view text) {
    std::string out;
    for (const char c : text) {
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') ||
                           std::string_view("-._~").find(c) != std::string_view::npos;
        out += plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return out;
}

std::string partial_snapshot_url(std::string url, const SnapshotScope& scope) {
    while (url.ends_with('/'))
        url.pop_back();
    return fmt::format("{}/collections/{}/shards/{}/snapshot/partial/create", url,
                       escape_path_segment(scope.collection), scope.shard->value);
}

std::string origin_of(const meta::CollectionRecord& record, ShardId shard, PeerId peer) {
    return fmt::format("{:016x}-{}-{}", record.incarnation, shard.value, peer.value);
}

}  // namespace

/// Returns nothing if continuous writes prevent a digest.
std::optional<shard::StateDigest> LocalSnapshots::state_of(const SnapshotScope& scope) const {
    const auto collection = deps_.registry->find(scope.collection);
    const auto replica = collection.ok() ? (*collection)->replica(*scope.shard) : nullptr;
    if (replica == nullptr) return std::nullopt;
    auto digest =
        sync_wait<shard::StateDigest>([&](auto reply) { replica->digest(std::move(reply)); },
                                      [this] { return check_cancelled(); });
    return digest.ok() ? std::optional(*digest) : std::nullopt;
}

Result<SnapshotManifest> LocalSnapshots::manifest_of(const SnapshotScope& scope,
                                                     const LinkedShard& linked) const {
    const auto record = deps_.log->published()->state.collection(scope.collection);
    if (!record) return collection_not_found(scope.collection);
    return SnapshotManifest(linked.list, state_of(scope),
                            origin_of(*record, *scope.shard, deps_.self));
}

/// Whether the manifest comes from another replica of this same shard, which replication already
/// keeps up to date. Recovering there would replace acknowledged writes with an older state.
bool LocalSnapshots::is_same_replica(const SnapshotScope& scope,
                                     const SnapshotManifest& have) const {
    const auto record = deps_.log->published()->state.collection(scope.collection);
    if (!record) return false;
    for (const auto& placement : record->shards) {
        if (placement.shard != *scope.shard || placement.is_lost()) continue;
        for (const auto peer : placement.peers()) {
            if (peer != deps_.self && have.origin() == origin_of(*record, placement.shard, peer))
                return true;
        }
    }
    return false;
}

Result<LocalSnapshots::LinkedShard> LocalSnapshots::link_shard(const SnapshotScope& scope) const {
    QD_ASSIGN(const auto collection, open_collection_of(scope));
    LinkedShard linked;
    QD_ASSIGN(linked.path, new_temp_path(storage_temp_dir()));
    linked.directory = std::make_unique<TempPathGuard>(linked.path);
    QD_ASSIGN(linked.list, collection->snapshot(*scope.shard, linked.path,
                                                [this] { return check_cancelled(); }));
    return linked;
}

void LocalSnapshots::manifest(SnapshotScope scope, Reply<std::string> reply) {
    auto shared_reply = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = work_.post([this, scope = std::move(scope), shared_reply]() mutable {
        (*shared_reply)([&]() -> Result<std::string> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
            QD_ASSIGN(const auto linked, link_shard(resolved));
            QD_ASSIGN(const auto manifest, manifest_of(resolved, linked));
            return manifest.encode();
        }());
    });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

void LocalSnapshots::create_partial(SnapshotScope scope, std::string manifest,
                                    Reply<std::optional<StoredSnapshot>> reply) {
    using MaybeSnapshot = std::optional<StoredSnapshot>;
    auto shared_reply = std::make_shared<Reply<MaybeSnapshot>>(std::move(reply));
    const auto posted = work_.post(
        [this, scope = std::move(scope), manifest = std::move(manifest), shared_reply]() mutable {
            (*shared_reply)([&]() -> Result<MaybeSnapshot> {
                QD_TRY(begin_work());
                QD_ASSIGN(const auto have, SnapshotManifest::decode(manifest));
                QD_ASSIGN(const auto resolved, resolve(std::move(scope)));
                QD_ASSIGN(const auto collection, open_collection_of(resolved));
                if (is_same_replica(resolved, have)) return MaybeSnapshot();
                wait_for_shard(*collection, *resolved.shard);
                if (have.has_state(state_of(resolved))) return MaybeSnapshot();
                QD_ASSIGN(auto snapshot, pack_temporary(resolved, *collection, &have));
                return MaybeSnapshot(std::move(snapshot));
            }());
        });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

/// Allows one partial recovery per shard at a time. Returns null if it has already replied.
LocalSnapshots::PartialReply LocalSnapshots::begin_partial(SnapshotScope& scope,
                                                           Reply<PartialRecoveryOutcome> reply) {
    auto resolved = resolve(std::move(scope));
    if (!resolved.ok()) {
        reply(std::move(resolved).error());
        return nullptr;
    }
    scope = *std::move(resolved);
    const std::pair shard(scope.collection, *scope.shard);
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        first = partial_.insert(shard).second;
    }
    if (!first) {
        reply(PartialRecoveryOutcome::kAlreadyRunning);
        return nullptr;
    }
    auto running = std::make_shared<const ActivityGuard>(*this, scope, &SnapshotCounts::recovering);
    return std::make_shared<Reply<PartialRecoveryOutcome>>(
        [this, shard, running = std::move(running),
         reply = std::move(reply)](Result<PartialRecoveryOutcome> done) mutable {
            running.reset();
            {
                const std::lock_guard lock(mutex_);
                partial_.erase(shard);
            }
            reply(std::move(done));
        });
}

void LocalSnapshots::recover_partial(SnapshotScope scope, UploadedSnapshot file,
                                     SnapshotRecoveryOptions options,
                                     Reply<PartialRecoveryOutcome> reply) {
    const auto uploaded = std::make_shared<TempPathGuard>(file.path);
    const auto shared_reply = begin_partial(scope, std::move(reply));
    if (!shared_reply) return;
    post_or_reply_error(work_, shared_reply,
                        [this, scope, file, options, uploaded, shared_reply]() -> Status {
                            QD_TRY(begin_work());
                            QD_TRY(check_upload(file.path, options));
                            QD_TRY(recover_partial_archive(scope, file.path, nullptr));
                            (*shared_reply)(PartialRecoveryOutcome::kDone);
                            return {};
                        });
}

/// The download runs on a separate pool, because the other server may be requesting a snapshot from
/// this one at the same time.
void LocalSnapshots::recover_partial_from(SnapshotScope scope, std::string url, std::string api_key,
                                          Reply<PartialRecoveryOutcome> reply) {
    if (!deps_.options.url_recovery || !deps_.options.post_json) {
        return reply(Error{ErrorCode::kForbidden,
                           "Snapshot recovery from remote URLs is disabled in the configuration"});
    }
    const auto shared_reply = begin_partial(scope, std::move(reply));
    if (!shared_reply) return;
    post_or_reply_error(work_, shared_reply, [this, scope, url, api_key, shared_reply]() -> Status {
        QD_TRY(begin_work());
        const auto own = std::make_shared<LinkedShard>();
        QD_ASSIGN(*own, link_shard(scope));
        QD_ASSIGN(const auto manifest, manifest_of(scope, *own));
        post_or_reply_error(
            remote_pool_, shared_reply,
            [this, scope, address = partial_snapshot_url(url, scope), api_key,
             json = manifest.encode(), own, shared_reply]() -> Status {
                const auto until = Deadline::after(deps_.options.time_max);
                QD_ASSIGN(const auto path, new_temp_path(download_temp_dir()));
                const auto downloaded = std::make_shared<const TempPathGuard>(path);
                QD_ASSIGN(const bool newer,
                          deps_.options.post_json(address, api_key, json, path,
                                                  [&] { return check_cancelled(until); }));
                if (!newer) {
                    (*shared_reply)(PartialRecoveryOutcome::kUpToDate);
                    return {};
                }
                post_or_reply_error(work_, shared_reply,
                                    [this, scope, path, downloaded, own, shared_reply]() -> Status {
                                        QD_TRY(begin_work());
                                        QD_TRY(recover_partial_archive(scope, path, own.get()));
                                        (*shared_reply)(PartialRecoveryOutcome::kDone);
                                        return {};
                                    });
                return {};
            });
        return {};
    });
}

Status LocalSnapshots::complete(const std::string& directory, const LinkedShard& own) const {
    QD_ASSIGN(const auto list, shard::read_snapshot_list(directory));
    std::map<std::string, std::string> local_paths;  // by content
    for (const auto& file : own.list.files)
        local_paths.emplace(content_key_of(file), own.path + "/" + file.name);
    for (const auto& file : list.files) {
        const auto target = directory + "/" + file.name;
        if (storage::file_exists(target)) continue;
        const auto found = local_paths.find(content_key_of(file));
        if (found == local_paths.end()) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("the local shard does not have {} as its manifest said; request a "
                            "partial snapshot with a new manifest",
                            file.name)};
        }
        QD_TRY(storage::create_directories_durably(
            std::filesystem::path(target).parent_path().string()));
        // Copy instead of linking, because the live shard may append to the file.
        QD_TRY(storage::copy_file_durably(found->second, target,
                                          [this] { return check_cancelled(); }));
        std::error_code error;
        std::filesystem::resize_file(target, file.bytes, error);
        if (error) return storage::file_error(error.value(), "truncate", target);
    }
    return {};
}

Status LocalSnapshots::recover_partial_archive(const SnapshotScope& scope, const std::string& path,
                                               const LinkedShard* own) {
    QD_ASSIGN(const auto unpacked, unpack(path, scope.shard));
    LinkedShard linked;
    if (own == nullptr) {
        QD_ASSIGN(linked, link_shard(scope));
        own = &linked;
    }
    QD_TRY(complete(unpacked.archive.shards.at(*scope.shard), *own));
    // The source's state wins, regardless of what other replicas hold.
    return recover_unpacked(scope, unpacked, SnapshotPriority::kNoSync);
}

}  // namespace qdrantd::cluster
