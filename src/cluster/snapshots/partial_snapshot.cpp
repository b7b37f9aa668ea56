// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that sends and takes only what differs.
#include <filesystem>

#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

namespace {

/// For a place in a path (RFC 3986 §2.3).
std::string escaped(std::string_view text) {
    std::string out;
    for (const char c : text) {
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') ||
                           std::string_view("-._~").find(c) != std::string_view::npos;
        out += plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return out;
}

std::string address_of(std::string url, const SnapshotScope& subject) {
    while (url.ends_with('/'))
        url.pop_back();
    return fmt::format("{}/collections/{}/shards/{}/snapshot/partial/create", url,
                       escaped(subject.collection), subject.shard->value);
}

std::string origin_of(const meta::CollectionRecord& record, ShardId shard, PeerId peer) {
    return fmt::format("{:016x}-{}-{}", record.incarnation, shard.value, peer.value);
}

}  // namespace

/// Nothing where constant writes leave no moment for it.
std::optional<shard::StateDigest> LocalSnapshots::state_of(const SnapshotScope& subject) const {
    const auto collection = deps_.registry->find(subject.collection);
    const auto here = collection.ok() ? (*collection)->replica(*subject.shard) : nullptr;
    if (here == nullptr) return std::nullopt;
    auto digest = await_reply<shard::StateDigest>([&](auto reply) { here->digest(std::move(reply)); },
                                                [this] { return check_cancelled(); });
    return digest.ok() ? std::optional(*digest) : std::nullopt;
}

Result<SnapshotManifest> LocalSnapshots::manifest_of(const SnapshotScope& subject,
                                                     const LinkedShard& linked) const {
    const auto record = deps_.log->published()->state.collection(subject.collection);
    if (!record) return collection_not_found(subject.collection);
    return SnapshotManifest(linked.list, state_of(subject),
                            origin_of(*record, *subject.shard, deps_.self));
}

/// Whether the manifest is of another copy of this very shard, which replication keeps equal:
/// recovered there, an older state would take the place of what was acknowledged since.
bool LocalSnapshots::is_same_replica(const SnapshotScope& subject, const SnapshotManifest& have) const {
    const auto record = deps_.log->published()->state.collection(subject.collection);
    if (!record) return false;
    for (const auto& placement : record->shards) {
        if (placement.shard != *subject.shard || placement.is_lost()) continue;
        for (const auto peer : placement.peers()) {
            if (peer != deps_.self && have.origin() == origin_of(*record, placement.shard, peer))
                return true;
        }
    }
    return false;
}

Result<LocalSnapshots::LinkedShard> LocalSnapshots::link_shard(const SnapshotScope& subject) const {
    QD_ASSIGN(const auto collection, open_collection_of(subject));
    LinkedShard linked;
    QD_ASSIGN(linked.path, new_temp_path(storage_temp_dir()));
    linked.directory = std::make_unique<TempPathGuard>(linked.path);
    QD_ASSIGN(linked.list,
              collection->snapshot(*subject.shard, linked.path, [this] { return check_cancelled(); }));
    return linked;
}

void LocalSnapshots::manifest(SnapshotScope subject, Reply<std::string> reply) {
    auto answer = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = work_.post([this, subject = std::move(subject), answer]() mutable {
        (*answer)([&]() -> Result<std::string> {
            QD_TRY(begin_work());
            QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
            QD_ASSIGN(const auto linked, link_shard(resolved));
            QD_ASSIGN(const auto manifest, manifest_of(resolved, linked));
            return manifest.encode();
        }());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

void LocalSnapshots::create_partial(SnapshotScope subject, std::string manifest,
                                     Reply<std::optional<StoredSnapshot>> reply) {
    using Made = std::optional<StoredSnapshot>;
    auto answer = std::make_shared<Reply<Made>>(std::move(reply));
    const auto posted = work_.post(
        [this, subject = std::move(subject), manifest = std::move(manifest), answer]() mutable {
            (*answer)([&]() -> Result<Made> {
                QD_TRY(begin_work());
                QD_ASSIGN(const auto have, SnapshotManifest::decode(manifest));
                QD_ASSIGN(const auto resolved, resolve(std::move(subject)));
                QD_ASSIGN(const auto collection, open_collection_of(resolved));
                if (is_same_replica(resolved, have)) return Made();
                wait_for_shard(*collection, *resolved.shard);
                if (have.has_state(state_of(resolved))) return Made();
                QD_ASSIGN(auto made, pack_temporary(resolved, *collection, &have));
                return Made(std::move(made));
            }());
        });
    if (!posted.ok()) (*answer)(posted.error());
}

/// One for a shard at a time. Nothing where it was answered already.
LocalSnapshots::PartialReply LocalSnapshots::begin_partial(SnapshotScope& subject,
                                                            Reply<PartialRecoveryOutcome> reply) {
    auto resolved = resolve(std::move(subject));
    if (!resolved.ok()) {
        reply(std::move(resolved).error());
        return nullptr;
    }
    subject = *std::move(resolved);
    const std::pair shard(subject.collection, *subject.shard);
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        first = partial_.insert(shard).second;
    }
    if (!first) {
        reply(PartialRecoveryOutcome::kAlreadyRunning);
        return nullptr;
    }
    auto running = std::make_shared<const ActivityGuard>(*this, subject, &SnapshotCounts::recovering);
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

void LocalSnapshots::recover_partial(SnapshotScope subject, UploadedSnapshot file,
                                        SnapshotRecoveryOptions how, Reply<PartialRecoveryOutcome> reply) {
    const auto uploaded = std::make_shared<TempPathGuard>(file.path);
    const auto answer = begin_partial(subject, std::move(reply));
    if (!answer) return;
    post_or_reply_error(work_, answer, [this, subject, file, how, uploaded, answer]() -> Status {
        QD_TRY(begin_work());
        QD_TRY(check_upload(file.path, how));
        QD_TRY(recover_partial_archive(subject, file.path, nullptr));
        (*answer)(PartialRecoveryOutcome::kDone);
        return {};
    });
}

/// The other server is asked in a lane of its own: it may be asking here at the same time.
void LocalSnapshots::recover_partial_from(SnapshotScope subject, std::string url, std::string api_key,
                                  Reply<PartialRecoveryOutcome> reply) {
    if (!deps_.options.url_recovery || !deps_.options.post_json) {
        return reply(Error{ErrorCode::kForbidden,
                           "Snapshot recovery from remote URLs is disabled in the configuration"});
    }
    const auto answer = begin_partial(subject, std::move(reply));
    if (!answer) return;
    post_or_reply_error(work_, answer, [this, subject, url, api_key, answer]() -> Status {
        QD_TRY(begin_work());
        const auto own = std::make_shared<LinkedShard>();
        QD_ASSIGN(*own, link_shard(subject));
        QD_ASSIGN(const auto manifest, manifest_of(subject, *own));
        post_or_reply_error(
            remote_pool_, answer,
            [this, subject, address = address_of(url, subject), api_key, json = manifest.encode(),
             own, answer]() -> Status {
                const auto until = Deadline::after(deps_.options.time_max);
                QD_ASSIGN(const auto path, new_temp_path(download_temp_dir()));
                const auto downloaded = std::make_shared<const TempPathGuard>(path);
                QD_ASSIGN(const bool newer, deps_.options.post_json(address, api_key, json, path,
                                                               [&] { return check_cancelled(until); }));
                if (!newer) {
                    (*answer)(PartialRecoveryOutcome::kUpToDate);
                    return {};
                }
                post_or_reply_error(work_, answer, [this, subject, path, downloaded, own, answer]() -> Status {
                    QD_TRY(begin_work());
                    QD_TRY(recover_partial_archive(subject, path, own.get()));
                    (*answer)(PartialRecoveryOutcome::kDone);
                    return {};
                });
                return {};
            });
        return {};
    });
}

Status LocalSnapshots::complete(const std::string& directory, const LinkedShard& own) const {
    QD_ASSIGN(const auto list, shard::read_snapshot_list(directory));
    std::map<std::string, std::string> here;  // by content
    for (const auto& file : own.list.files)
        here.emplace(content_key_of(file), own.path + "/" + file.name);
    for (const auto& file : list.files) {
        const auto target = directory + "/" + file.name;
        if (storage::file_exists(target)) continue;
        const auto found = here.find(content_key_of(file));
        if (found == here.end()) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("the shard here does not have {} as its manifest said; ask for "
                            "the difference from a new manifest",
                            file.name)};
        }
        QD_TRY(storage::create_directories_durably(std::filesystem::path(target).parent_path().string()));
        // Never a link: the file may grow in the shard that serves.
        QD_TRY(storage::copy_file_durably(found->second, target, [this] { return check_cancelled(); }));
        std::error_code error;
        std::filesystem::resize_file(target, file.bytes, error);
        if (error) return storage::file_error(error.value(), "cut", target);
    }
    return {};
}

Status LocalSnapshots::recover_partial_archive(const SnapshotScope& subject, const std::string& path,
                                     const LinkedShard* own) {
    QD_ASSIGN(const auto unpacked, unpack(path, subject.shard));
    LinkedShard linked;
    if (own == nullptr) {
        QD_ASSIGN(linked, link_shard(subject));
        own = &linked;
    }
    QD_TRY(complete(unpacked.archive.shards.at(*subject.shard), *own));
    // The state of the copy that the difference is of, whatever others have.
    return recover_unpacked(subject, unpacked, SnapshotPriority::kNoSync);
}

}  // namespace qdrantd::cluster
