// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that recovers snapshots.
#include <algorithm>
#include <cctype>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/url_scheme.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>

namespace qdrantd::cluster {

namespace {

std::string normalize_checksum(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::isspace(static_cast<unsigned char>(c)) == 0)
            out.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
    }
    return out;
}

/// The number of epochs that may pass while a snapshot is prepared. It starts in the last of them.
constexpr std::uint64_t kEpochsAhead = 8;
constexpr int kPromotionAttempts = 5;

std::set<ShardId> absent_shards(const UnpackedArchive& archive) {
    auto absent = archive.head.all_shards();
    std::erase_if(absent, [&archive](ShardId shard) { return archive.shards.contains(shard); });
    return absent;
}

bool is_url(const std::string& text) { return text.find("://") != std::string::npos; }
bool is_remote(const std::string& text) {
    const auto scheme = url_scheme(text);
    return scheme == "http" || scheme == "https";
}

}  // namespace

void LocalSnapshots::recover(SnapshotScope scope, std::string location,
                             SnapshotRecoveryOptions options, Reply<bool> reply) {
    const auto shared_reply = std::make_shared<Reply<bool>>(std::move(reply));
    const auto finish = [this, scope, options, shared_reply](const std::string& path) -> Status {
        QD_TRY(recover_path(scope, path, options));
        (*shared_reply)(true);
        return {};
    };
    if (!is_remote(location)) {
        post_or_reply_error(work_, shared_reply, [this, scope, location, finish]() -> Status {
            QD_ASSIGN(const auto path, file_of(scope, location));
            return finish(path);
        });
        return;
    }
    if (!deps_.options.url_recovery || !deps_.options.fetch) {
        return (*shared_reply)(
            Error{ErrorCode::kForbidden,
                  "Snapshot recovery from remote URLs is disabled in the configuration"});
    }
    // Download on a separate pool: the source may have to create the snapshot first, and may be
    // this very server.
    post_or_reply_error(
        remote_pool_, shared_reply,
        [this, scope, location, options, shared_reply, finish]() -> Status {
            if (scope.shard) QD_TRY(resolve(scope));
            const auto until = Deadline::after(deps_.options.time_max);
            QD_ASSIGN(const auto path, new_temp_path(download_temp_dir()));
            const auto downloaded = std::make_shared<const TempPathGuard>(path);
            {
                const ActivityGuard running(*this, scope, &SnapshotCounts::recovering);
                QD_TRY(deps_.options.fetch(location, options.api_key, path,
                                           [&] { return check_cancelled(until); }));
            }
            post_or_reply_error(work_, shared_reply,
                                [path, downloaded, finish] { return finish(path); });
            return {};
        });
}

void LocalSnapshots::recover_shard(std::string collection, ShardId shard, std::string directory,
                                   Reply<bool> reply) {
    const auto shared_reply = std::make_shared<Reply<bool>>(std::move(reply));
    post_or_reply_error(work_, shared_reply,
                        [this, name = std::move(collection), shard,
                         directory = std::move(directory), shared_reply]() -> Status {
                            QD_TRY(begin_work());
                            QD_ASSIGN(const auto target, deps_.registry->find(name));
                            UnpackedArchive archive;
                            QD_ASSIGN(archive.head, archive_header_of(name, *target));
                            archive.shards.emplace(shard, directory);
                            QD_TRY(recover_into(name, archive, SnapshotPriority::kSnapshot));
                            (*shared_reply)(true);
                            return {};
                        });
}

Result<std::string> LocalSnapshots::file_of(const SnapshotScope& scope,
                                            const std::string& location) const {
    if (scope.shard && !is_url(location)) {
        QD_ASSIGN(const auto resolved, resolve(scope));
        QD_ASSIGN(const auto stored, files_.find(resolved, location));
        return stored.path;
    }
    if (url_scheme(location) == "file" && !scope.shard) return files_.path_of_file_url(location);
    if (is_url(location)) {
        return Error{ErrorCode::kBadInput, fmt::format("URL {} with scheme {} is not supported",
                                                       location, url_scheme(location))};
    }
    return Error{ErrorCode::kFormat, "relative URL without a base"};
}

Status LocalSnapshots::recover_path(const SnapshotScope& scope, const std::string& path,
                                    const SnapshotRecoveryOptions& options) {
    QD_TRY(begin_work());
    const ActivityGuard running(*this, scope, &SnapshotCounts::recovering);
    auto resolved = scope;
    if (scope.shard) {
        QD_ASSIGN(resolved, resolve(scope));
    }
    if (options.checksum) {
        QD_ASSIGN(const auto computed,
                  storage::sha256_of_file(path, [this] { return check_cancelled(); }));
        if (computed != normalize_checksum(*options.checksum)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("Snapshot checksum mismatch: expected {}, got {}",
                                     *options.checksum, computed)};
        }
    }
    return recover_file(resolved, path, options);
}

void LocalSnapshots::recover_upload(SnapshotScope scope, UploadedSnapshot file,
                                    SnapshotRecoveryOptions options, Reply<bool> reply) {
    auto shared_reply = std::make_shared<Reply<bool>>(std::move(reply));
    auto uploaded = std::make_shared<TempPathGuard>(file.path);
    const auto posted =
        work_.post([this, scope = std::move(scope), file, options, shared_reply, uploaded] {
            (*shared_reply)([&]() -> Result<bool> {
                QD_TRY(begin_work());
                const ActivityGuard running(*this, scope, &SnapshotCounts::recovering);
                auto resolved = scope;
                if (scope.shard) {
                    QD_ASSIGN(resolved, resolve(scope));
                }
                QD_TRY(check_upload(file.path, options));
                QD_TRY(recover_file(resolved, file.path, options));
                if (!scope.shard) store_upload(scope, file);
                return true;
            }());
        });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

Status LocalSnapshots::check_upload(const std::string& path,
                                    const SnapshotRecoveryOptions& options) const {
    if (!options.checksum) return {};
    QD_ASSIGN(const auto computed,
              storage::sha256_of_file(path, [this] { return check_cancelled(); }));
    if (computed == normalize_checksum(*options.checksum)) return {};
    return Error{ErrorCode::kFormat,
                 fmt::format("Format error: Checksum mismatch: expected {}, actual {}", computed,
                             *options.checksum)};
}

/// Keeps the uploaded file as a stored snapshot, as Qdrant does, unless its name is taken. The
/// recovery has already succeeded, so a failure is only logged.
void LocalSnapshots::store_upload(const SnapshotScope& scope, const UploadedSnapshot& file) {
    const auto stored = [&]() -> Status {
        QD_ASSIGN(const auto resolved, resolve(scope));
        const auto name = snapshot_file_name(file.name);
        QD_ASSIGN(const auto directory, files_.directory_of(resolved));
        const auto target = fmt::format(
            "{}/{}", directory, name.value_or(fmt::format("{:016x}.snapshot", Random::entropy())));
        if (storage::file_exists(target)) return {};
        QD_TRY(storage::create_directories_durably(directory));
        if (storage::rename_durably(file.path, target).ok()) return {};
        // The upload directory may be on another file system.
        QD_ASSIGN(const auto temporary, new_temp_path(snapshots_temp_dir()));
        const TempPathGuard temporary_guard(temporary);
        QD_TRY(
            storage::copy_file_durably(file.path, temporary, [this] { return check_cancelled(); }));
        return storage::rename_durably(temporary, target);
    }();
    if (!stored.ok())
        log_warn("cluster", "snapshot_upload_not_saved", "collection={:?} error={:?}",
                 scope.collection, describe(stored.error()));
}

Result<LocalSnapshots::Unpacked> LocalSnapshots::unpack(const std::string& path,
                                                        std::optional<ShardId> shard) {
    Unpacked unpacked;
    QD_ASSIGN(const auto directory, new_temp_path(storage_temp_dir()));
    unpacked.directory = std::make_unique<TempPathGuard>(directory);
    QD_TRY(storage::extract_archive(path, directory, {}, [this] { return check_cancelled(); }));
    QD_ASSIGN(unpacked.archive, read_unpacked_archive(directory, shard));
    return unpacked;
}

Status LocalSnapshots::recover_file(const SnapshotScope& scope, const std::string& path,
                                    const SnapshotRecoveryOptions& options) {
    QD_ASSIGN(const auto unpacked, unpack(path, scope.shard));
    if (unpacked.archive.shards.empty() && !unpacked.archive.head.config.params.custom_sharding) {
        return Error{ErrorCode::kInternal,
                     "No shard found: the snapshot was made on a peer without shards of the "
                     "collection"};
    }
    QD_TRY(recover_unpacked(scope, unpacked, options.priority));
    const auto absent = absent_shards(unpacked.archive);
    if (options.warnings && !scope.shard && !absent.empty()) {
        options.warnings->push_back(fmt::format(
            "the snapshot holds only {} of the {} shards of collection `{}`, and lacks {}. "
            "Restore the snapshots of the other peers too",
            unpacked.archive.shards.size(), unpacked.archive.shards.size() + absent.size(),
            scope.collection, describe_shards(absent)));
    }
    return {};
}

Status LocalSnapshots::recover_unpacked(const SnapshotScope& scope, const Unpacked& unpacked,
                                        SnapshotPriority priority) {
    const auto& archive = unpacked.archive;
    auto name = deps_.registry->resolve(scope.collection);
    meta::CollectionPtr created;
    if (name.empty()) {
        if (scope.shard) return collection_not_found(scope.collection);
        // Verify first, so that no collection is created for a snapshot that cannot be restored.
        for (const auto& [id, directory] : archive.shards)
            QD_TRY(verify(directory));
        name = scope.collection;
        QD_ASSIGN(created, make_collection(name, archive.head));
    }
    const auto absent = scope.shard ? std::set<ShardId>() : absent_shards(archive);
    auto status = created && !absent.empty()
                      ? begin_partial_restore(*deps_.log, deps_.self, *created)
                      : Status();
    if (status.ok()) status = recover_into(name, archive, priority);
    if (!status.ok() && created) undo_creation(name, *created);
    QD_TRY(status);
    log_info("cluster", "snapshot_recovered", "collection={:?} shards={}", name,
             archive.shards.size());
    if (!absent.empty()) {
        log_warn("cluster", "snapshot_lacks_shards", "collection={:?} missing={:?}", name,
                 describe_shards(absent));
    }
    std::set<ShardId> restored;
    for (const auto& [id, directory] : archive.shards)
        restored.insert(id);
    // The data is in place, so a failure only leaves a stale warning on the collection.
    if (const auto recorded = record_restored_shards(*deps_.log, deps_.self, name, restored);
        !recorded.ok()) {
        log_warn("cluster", "restored_shards_not_recorded", "collection={:?} error={:?}", name,
                 describe(recorded.error()));
    }
    return {};
}

Status LocalSnapshots::verify(const std::string& directory) const {
    QD_ASSIGN(const auto list, shard::read_snapshot_list(directory));
    return shard::verify_snapshot(directory, list, [this] { return check_cancelled(); });
}

/// If this peer has no replica of a shard, it gets one first, and loses it again if recovery fails.
Status LocalSnapshots::recover_into(const std::string& name, const UnpackedArchive& archive,
                                    SnapshotPriority priority) {
    QD_ASSIGN(const auto collection, deps_.registry->find(name));
    QD_TRY(check_compatible(archive.head.config, *collection->config()));
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    QD_TRY(check_keys(archive, record->keys()));
    AddedReplicas added;
    auto status = add_local_replicas(name, archive, priority, added);
    if (status.ok()) status = replace(name, archive.shards, priority, *collection);
    if (!status.ok()) {
        remove_added_replicas(name, added);
    } else if (priority == SnapshotPriority::kSnapshot) {
        remove_surplus_replicas(name, added);
    }
    return status;
}

/// Everything is prepared beside the live shards before anything changes. Lost shards are installed
/// first: their metadata change may be rejected, and then the local shards are still untouched.
Status LocalSnapshots::replace(const std::string& name, const ShardDirectories& shards,
                               SnapshotPriority priority, collection::Collection& collection) {
    QD_ASSIGN(const auto plan, plan_recovery(name, shards, priority));
    const auto cancellation_check = [this] { return check_cancelled(); };
    for (const auto& [id, directory] : plan.prefer_replicas)
        QD_TRY(verify(directory));
    for (const auto* ready : {&plan.local, &plan.lost})
        QD_TRY(collection.prepare(*ready, plan.epochs, cancellation_check));
    QD_TRY(check_cancelled());
    // Preparing takes time, so check that the placement has not changed.
    QD_ASSIGN(auto now, plan_recovery(name, shards, priority));
    for (auto& [id, epoch] : now.epochs) {
        const auto ready = plan.epochs.find(id);
        const bool still_unused = plan.local.contains(id) && ready != plan.epochs.end() &&
                                  epoch.value < ready->second.value + kEpochsAhead;
        if (still_unused) epoch = ready->second;
    }
    if (now != plan) {
        return Error{ErrorCode::kUnavailable,
                     "replicas of the shards changed while the snapshot was verified; try again"};
    }
    if (!plan.lost.empty()) QD_TRY(adopt(name, plan.lost, collection));
    if (plan.local.empty()) return {};
    return collection.restore(plan.local, [&] { return promote_restored_shards(name, plan); });
}

/// Decides how each shard of an archive is restored. Fails if one of them cannot be restored.
Result<LocalSnapshots::RecoveryPlan> LocalSnapshots::plan_recovery(
    const std::string& name, const ShardDirectories& shards, SnapshotPriority priority) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    RecoveryPlan plan;
    plan.incarnation = record->incarnation;
    for (const auto& [id, directory] : shards) {
        const auto placed =
            std::find_if(record->shards.begin(), record->shards.end(),
                         [id = id](const auto& placement) { return placement.shard == id; });
        if (placed == record->shards.end()) {
            return Error{ErrorCode::kInternal,
                         fmt::format("No shard found: the collection has no shard {}", id.value)};
        }
        if (placed->is_only_on(deps_.self) && !placed->is_lost()) {
            plan.local.emplace(id, directory);
        } else if (placed->is_lost() && !placed->has(deps_.self)) {
            plan.lost.emplace(id, directory);
            plan.epochs.emplace(id, Epoch(placed->set.epoch.value + 1));
        } else if (!placed->has(deps_.self) && deps_.replicas_resync) {
            // add_local_replicas() gave this peer a replica, so the autopilot or an operator has
            // moved it since.
            return Error{
                ErrorCode::kUnavailable,
                fmt::format("the replica of shard {} of `{}` was moved off this peer during the "
                            "recovery; retry the request, or pause the autopilot first",
                            id.value, name)};
        } else if (!placed->has(deps_.self)) {
            return Error{ErrorCode::kUnsupported,
                         fmt::format("restoring shard {}, which is on another peer; recover it "
                                     "there, or remove that peer if it is lost",
                                     id.value)};
        } else {
            QD_TRY(plan_replicated_shard(id, directory, placed->set, priority, plan));
        }
    }
    return plan;
}

/// Plans a shard that also has replicas on other peers.
Status LocalSnapshots::plan_replicated_shard(ShardId id, const std::string& directory,
                                             const replication::ReplicaSet& set,
                                             SnapshotPriority priority, RecoveryPlan& plan) const {
    const auto in_sync = set.in_sync_count();
    const bool self_in_sync = set.in_sync(deps_.self);
    if (priority == SnapshotPriority::kReplica && in_sync > (self_in_sync ? 1 : 0)) {
        // The other replicas take priority, and the local replica has their data or is getting it.
        plan.prefer_replicas.emplace(id, directory);
        return {};
    }
    if (!deps_.replicas_resync) {
        return Error{
            ErrorCode::kUnsupported,
            fmt::format("restoring shard {}, which has replicas on other peers; drop those "
                        "first",
                        id.value)};
    }
    if (!self_in_sync && in_sync > 0) {
        // If this replica became primary without the snapshot, acknowledged writes would be lost.
        return Error{ErrorCode::kUnavailable,
                     fmt::format("the replica of shard {} on this peer is not in sync; recover the "
                                 "snapshot on a peer whose replica is, or retry later",
                                 id.value)};
    }
    plan.local.emplace(id, directory);
    plan.epochs.emplace(id, Epoch(set.epoch.value + kEpochsAhead));
    return {};
}

/// Makes this peer's replicas the only in-sync ones, so that the others resync from them. A
/// concurrent change of a replica set makes the promotion a no-op, so it is retried.
Status LocalSnapshots::promote_restored_shards(const std::string& name, const RecoveryPlan& plan) {
    for (int tries = 0; tries < kPromotionAttempts; ++tries) {
        QD_ASSIGN(const bool is_promoted, try_promote_restored_shards(name, plan, tries > 0));
        if (is_promoted) return {};
    }
    return Error{
        ErrorCode::kUnavailable,
        fmt::format("the replicas of collection `{}` kept changing during the recovery; try again",
                    name)};
}

/// Returns false if some shard was not promoted. On a retry, other shards may already be promoted.
Result<bool> LocalSnapshots::try_promote_restored_shards(const std::string& name,
                                                         const RecoveryPlan& plan, bool is_retry) {
    std::map<ShardId, Epoch> epochs;
    for (const auto& [shard, epoch] : plan.epochs) {
        if (plan.local.contains(shard)) epochs.emplace(shard, epoch);
    }
    if (epochs.empty()) return true;
    const auto before = deps_.log->published();
    const auto record = before->state.collection(name);
    if (!record) return collection_not_found(name);
    const auto is_promoted = [&](const meta::ShardPlacement& placement) {
        const auto epoch = epochs.find(placement.shard);
        return epoch == epochs.end() ||
               (placement.set.epoch > epoch->second && placement.set.primary == deps_.self);
    };
    meta::ChangeReplicas change;
    for (const auto& placement : record->shards) {
        const auto epoch = epochs.find(placement.shard);
        if (epoch == epochs.end() || (is_retry && is_promoted(placement))) continue;
        // A primary that acknowledges writes without this replica first removes it from the in-sync
        // set, which makes this change a no-op. The old local data, which a rollback restores, is
        // thus never stale.
        if (!placement.set.in_sync(deps_.self) && !placement.is_lost()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the replica of shard {} on this peer is no longer in sync",
                                     placement.shard.value)};
        }
        if (placement.set.epoch >= epoch->second) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the primary of shard {} changed too often; try again",
                                     placement.shard.value)};
        }
        replication::SetChange promoted;
        promoted.kind = replication::ChangeKind::kForcePromote;
        promoted.epoch = placement.set.epoch;
        promoted.version = placement.set.version;
        promoted.peer = deps_.self;
        promoted.start = before->state.started(deps_.self);
        while (promoted.epoch <= epoch->second) {
            change.changes.push_back({name, record->incarnation, placement.shard, promoted});
            promoted.epoch.value += 1;
            promoted.version.value += 1;
        }
    }
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    const auto now = deps_.log->published()->state.collection(name);
    if (!now || now->incarnation != record->incarnation) return collection_not_found(name);
    if (!std::all_of(now->shards.begin(), now->shards.end(), is_promoted)) return false;
    log_warn("cluster", "snapshot_replica_promoted", "collection={:?} shards={}", name,
             epochs.size());
    return true;
}

Status LocalSnapshots::adopt(const std::string& name, const ShardDirectories& shards,
                             collection::Collection& collection) {
    const auto await_reconciled = [this](std::uint64_t uid, std::uint64_t index,
                                         Reply<bool> reply) {
        const auto deadline = Deadline::after(kMetadataChangeTimeout);
        const Error timeout_error{ErrorCode::kTimeout, "the shards did not open in time"};
        deps_.when_reconciled(uid, index, deadline,
                              TimedReply<bool>::make(std::move(reply), deadline, timeout_error));
    };
    const auto before = deps_.log->published();
    const auto record = before->state.collection(name);
    if (!record) return collection_not_found(name);
    // After this, the reconciler knows that the shards are lost and leaves their directories alone.
    ignore_result(sync_wait<bool>([&](Reply<bool> reply) {
                      await_reconciled(record->uid, before->index, std::move(reply));
                  }),
                  "whether other shards opened does not matter to these");
    // Install the files before the metadata lists the replicas, so that opening them finds the
    // data.
    QD_TRY(collection.add_restored_shards(shards));
    meta::ChangeReplicas change;
    for (const auto& placement : record->shards) {
        if (!shards.contains(placement.shard)) continue;
        replication::SetChange listed;
        listed.kind = replication::ChangeKind::kSetState;
        listed.epoch = placement.set.epoch;
        listed.version = placement.set.version;
        listed.peer = deps_.self;
        listed.state = replication::ReplicaState::kCatchingUp;
        auto promoted = listed;
        promoted.kind = replication::ChangeKind::kForcePromote;
        promoted.start = before->state.started(deps_.self);
        change.changes.push_back({name, record->incarnation, placement.shard, listed});
        for (std::uint64_t i = 0; i < 2; ++i) {
            promoted.version.value += 1;
            change.changes.push_back({name, record->incarnation, placement.shard, promoted});
            promoted.epoch.value += 1;
        }
    }
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    const auto after = deps_.log->published();
    const auto now = after->state.collection(name);
    if (!now || now->incarnation != record->incarnation) return collection_not_found(name);
    for (const auto& placement : now->shards) {
        if (!shards.contains(placement.shard)) continue;
        if (placement.set.primary != deps_.self || placement.set.in_sync_count() != 1) {
            return Error{
                ErrorCode::kUnavailable,
                fmt::format("the replicas of shard {} changed during the recovery; try again",
                            placement.shard.value)};
        }
        log_warn("cluster", "lost_shard_restored", "collection={:?} shard={}", name,
                 placement.shard.value);
    }
    QD_TRY(sync_wait<bool>(
        [&](Reply<bool> reply) { await_reconciled(record->uid, after->index, std::move(reply)); }));
    for (const auto& [id, directory] : shards)
        QD_TRY(check_adopted(id, collection));
    return {};
}

/// A collection that existed before startup may be reconciled but not open yet. This opens the
/// shard.
Status LocalSnapshots::check_adopted(ShardId shard, collection::Collection& collection) {
    const auto replica = collection.here(shard);
    if (!replica) {
        return Error{
            ErrorCode::kUnavailable,
            fmt::format("shard {} was moved off this peer during the recovery", shard.value)};
    }
    QD_ASSIGN(const auto info, sync_wait<shard::ShardInfo>([&](Reply<shard::ShardInfo> reply) {
                  replica->info({}, std::move(reply));
              }));
    if (!info.failure.empty()) return Error{ErrorCode::kInternal, info.failure};
    return {};
}

Result<meta::CollectionPtr> LocalSnapshots::make_collection(const std::string& name,
                                                            const ArchiveHeader& head) {
    const auto deadline = Deadline::after(kMetadataChangeTimeout);
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.collections->create(name, create_request_of(head), deadline, std::move(reply));
    }));
    auto created = deps_.log->published()->state.collection(name);
    if (!created) return collection_not_found(name);
    for (const auto& [path, schema] : head.schema) {
        const auto create_index = [&, path = path,
                                   schema = schema](Reply<model::UpdateResult> reply) {
            deps_.collections->create_field_index(name, path, schema, false, deadline,
                                                  std::move(reply));
        };
        const auto indexed = sync_wait<model::UpdateResult>(create_index);
        if (indexed.ok()) continue;
        undo_creation(name, *created);
        return indexed.error();
    }
    return created;
}

/// Another peer may have restored its own snapshot into it, or a client written to it.
bool LocalSnapshots::may_hold_points(const std::string& name) const {
    const auto collection = deps_.registry->find(name);
    if (!collection.ok()) return false;
    collection::ReadOptions read;
    read.deadline = Deadline::after(kMetadataChangeTimeout);
    read.stale_allowed = false;
    const auto count = sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
        (*collection)->count({std::nullopt, true}, read, std::move(reply));
    });
    return !count.ok() || *count > 0;
}

/// Removes only the incarnation that this recovery created, not a later collection of the same
/// name.
void LocalSnapshots::undo_creation(const std::string& name, const meta::CollectionRecord& created) {
    if (may_hold_points(name)) {
        log_warn("cluster", "snapshot_rollback_failed",
                 "collection={:?} error=\"it may hold points\"", name);
        return;
    }
    const auto undone = sync_wait<bool>([&](Reply<bool> reply) {
        deps_.log->propose(meta::RemoveCollection{name, created.incarnation},
                           Deadline::after(kMetadataChangeTimeout), std::move(reply));
    });
    if (undone.ok()) return;
    log_warn("cluster", "snapshot_rollback_failed", "collection={:?} error={:?}", name,
             describe(undone.error()));
}

Status LocalSnapshots::remove_collection(const std::string& name) {
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.collections->remove(name, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
