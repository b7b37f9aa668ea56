// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that brings snapshots back.
#include <algorithm>
#include <cctype>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/url_scheme.hpp>

namespace qdrantd::cluster {

namespace {

std::string lower(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::isspace(static_cast<unsigned char>(c)) == 0)
            out.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
    }
    return out;
}

/// Epochs that may pass while a snapshot is made ready, which begins in the last of them.
constexpr std::uint64_t kEpochsAhead = 8;
constexpr int kReignTries = 5;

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

void LocalSnapshots::recover(SnapshotScope subject, std::string location, SnapshotRecoveryOptions how,
                             Reply<bool> reply) {
    const auto answer = std::make_shared<Reply<bool>>(std::move(reply));
    const auto finish = [this, subject, how, answer](const std::string& path) -> Status {
        QD_TRY(recover_path(subject, path, how));
        (*answer)(true);
        return {};
    };
    if (!is_remote(location)) {
        post_or_reply_error(work_, answer, [this, subject, location, finish]() -> Status {
            QD_ASSIGN(const auto path, file_of(subject, location));
            return finish(path);
        });
        return;
    }
    if (!deps_.options.url_recovery || !deps_.options.fetch) {
        return (*answer)(
            Error{ErrorCode::kForbidden,
                  "Snapshot recovery from remote URLs is disabled in the configuration"});
    }
    // In a lane of its own: the other server may have to make it first, and may be this one.
    post_or_reply_error(remote_pool_, answer, [this, subject, location, how, answer, finish]() -> Status {
        if (subject.shard) QD_TRY(resolve(subject));
        const auto until = Deadline::after(deps_.options.time_max);
        QD_ASSIGN(const auto path, new_temp_path(download_temp_dir()));
        const auto downloaded = std::make_shared<const TempPathGuard>(path);
        {
            const ActivityGuard running(*this, subject, &SnapshotCounts::recovering);
            QD_TRY(deps_.options.fetch(location, how.api_key, path,
                                        [&] { return check_cancelled(until); }));
        }
        post_or_reply_error(work_, answer, [path, downloaded, finish] { return finish(path); });
        return {};
    });
}

void LocalSnapshots::recover_shard(std::string collection, ShardId shard, std::string directory,
                                   Reply<bool> reply) {
    const auto answer = std::make_shared<Reply<bool>>(std::move(reply));
    post_or_reply_error(work_, answer,
            [this, name = std::move(collection), shard, directory = std::move(directory),
             answer]() -> Status {
                QD_TRY(begin_work());
                QD_ASSIGN(const auto found, deps_.registry->find(name));
                UnpackedArchive archive;
                QD_ASSIGN(archive.head, archive_header_of(name, *found));
                archive.shards.emplace(shard, directory);
                QD_TRY(recover_into(name, archive, SnapshotPriority::kSnapshot));
                (*answer)(true);
                return {};
            });
}

Result<std::string> LocalSnapshots::file_of(const SnapshotScope& subject,
                                            const std::string& location) const {
    if (subject.shard && !is_url(location)) {
        QD_ASSIGN(const auto real, resolve(subject));
        QD_ASSIGN(const auto stored, files_.find(real, location));
        return stored.path;
    }
    if (url_scheme(location) == "file" && !subject.shard) return files_.path_of_file_url(location);
    if (is_url(location)) {
        return Error{ErrorCode::kBadInput, fmt::format("URL {} with scheme {} is not supported",
                                                       location, url_scheme(location))};
    }
    return Error{ErrorCode::kFormat, "relative URL without a base"};
}

Status LocalSnapshots::recover_path(const SnapshotScope& subject, const std::string& path,
                                    const SnapshotRecoveryOptions& how) {
    QD_TRY(begin_work());
    const ActivityGuard running(*this, subject, &SnapshotCounts::recovering);
    auto real = subject;
    if (subject.shard) {
        QD_ASSIGN(real, resolve(subject));
    }
    if (how.checksum) {
        QD_ASSIGN(const auto computed,
                  storage::sha256_of_file(path, [this] { return check_cancelled(); }));
        if (computed != lower(*how.checksum)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("Snapshot checksum mismatch: expected {}, got {}",
                                     *how.checksum, computed)};
        }
    }
    return recover_file(real, path, how);
}

void LocalSnapshots::recover_upload(SnapshotScope subject, UploadedSnapshot file,
                                    SnapshotRecoveryOptions how, Reply<bool> reply) {
    auto answer = std::make_shared<Reply<bool>>(std::move(reply));
    auto uploaded = std::make_shared<TempPathGuard>(file.path);
    const auto posted =
        work_.post([this, subject = std::move(subject), file, how, answer, uploaded] {
            (*answer)([&]() -> Result<bool> {
                QD_TRY(begin_work());
                const ActivityGuard running(*this, subject, &SnapshotCounts::recovering);
                auto real = subject;
                if (subject.shard) {
                    QD_ASSIGN(real, resolve(subject));
                }
                QD_TRY(check_upload(file.path, how));
                QD_TRY(recover_file(real, file.path, how));
                if (!subject.shard) store_upload(subject, file);
                return true;
            }());
        });
    if (!posted.ok()) (*answer)(posted.error());
}

Status LocalSnapshots::check_upload(const std::string& path, const SnapshotRecoveryOptions& how) const {
    if (!how.checksum) return {};
    QD_ASSIGN(const auto computed, storage::sha256_of_file(path, [this] { return check_cancelled(); }));
    if (computed == lower(*how.checksum)) return {};
    return Error{ErrorCode::kFormat,
                 fmt::format("Format error: Checksum mismatch: expected {}, actual {}", computed,
                             *how.checksum)};
}

/// As the spec wants it, unless the name is taken. The recovery has succeeded whatever comes.
void LocalSnapshots::store_upload(const SnapshotScope& subject, const UploadedSnapshot& file) {
    const auto kept = [&]() -> Status {
        QD_ASSIGN(const auto resolved, resolve(subject));
        const auto name = snapshot_file_name(file.name);
        QD_ASSIGN(const auto directory, files_.directory_of(resolved));
        const auto target = fmt::format(
            "{}/{}", directory, name.value_or(fmt::format("{:016x}.snapshot", Random::entropy())));
        if (storage::file_exists(target)) return {};
        QD_TRY(storage::create_directories_durably(directory));
        if (storage::rename_durably(file.path, target).ok()) return {};
        // The folder of uploads may be on another disk.
        QD_ASSIGN(const auto copy, new_temp_path(snapshots_temp_dir()));
        const TempPathGuard left(copy);
        QD_TRY(storage::copy_file_durably(file.path, copy, [this] { return check_cancelled(); }));
        return storage::rename_durably(copy, target);
    }();
    if (!kept.ok()) log_warn("cluster", "upload_not_kept", "error={:?}", describe(kept.error()));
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

Status LocalSnapshots::recover_file(const SnapshotScope& subject, const std::string& path,
                                    const SnapshotRecoveryOptions& how) {
    QD_ASSIGN(const auto unpacked, unpack(path, subject.shard));
    if (unpacked.archive.shards.empty() && !unpacked.archive.head.config.params.custom_sharding) {
        return Error{ErrorCode::kInternal,
                     "No shard found: the snapshot was made on a peer without shards of the "
                     "collection"};
    }
    QD_TRY(recover_unpacked(subject, unpacked, how.priority));
    const auto absent = absent_shards(unpacked.archive);
    if (how.warnings && !subject.shard && !absent.empty()) {
        how.warnings->push_back(fmt::format(
            "the snapshot holds only {} of the {} shards of collection `{}`, and lacks {}. "
            "Restore the snapshots of the other peers too",
            unpacked.archive.shards.size(), unpacked.archive.shards.size() + absent.size(),
            subject.collection, describe_shards(absent)));
    }
    return {};
}

Status LocalSnapshots::recover_unpacked(const SnapshotScope& subject, const Unpacked& unpacked,
                                        SnapshotPriority priority) {
    const auto& archive = unpacked.archive;
    auto name = deps_.registry->resolve(subject.collection);
    meta::CollectionPtr made;
    if (name.empty()) {
        if (subject.shard) return collection_not_found(subject.collection);
        // Nothing is made for what cannot be restored.
        for (const auto& [id, directory] : archive.shards)
            QD_TRY(verify(directory));
        name = subject.collection;
        QD_ASSIGN(made, make_collection(name, archive.head));
    }
    const auto absent = subject.shard ? std::set<ShardId>() : absent_shards(archive);
    auto status =
        made && !absent.empty() ? begin_partial_restore(*deps_.log, deps_.self, *made) : Status();
    if (status.ok()) status = recover_into(name, archive, priority);
    if (!status.ok() && made) undo_creation(name, *made);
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

/// A peer without a copy of such a shard gets one first, and keeps it only with the snapshot.
Status LocalSnapshots::recover_into(const std::string& name, const UnpackedArchive& archive,
                                    SnapshotPriority priority) {
    QD_ASSIGN(const auto collection, deps_.registry->find(name));
    QD_TRY(check_compatible(archive.head.config, *collection->config()));
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    QD_TRY(check_keys(archive, record->keys()));
    AddedReplicas joined;
    auto status = add_local_replicas(name, archive, priority, joined);
    if (status.ok()) status = replace(name, archive.shards, priority, *collection);
    if (!status.ok()) {
        remove_added_replicas(name, joined);
    } else if (priority == SnapshotPriority::kSnapshot) {
        remove_surplus_replicas(name, joined);
    }
    return status;
}

/// Everything is ready beside what serves before anything changes. Lost shards come first: what
/// they need of the other peers may be refused, and then those here are still the old ones.
Status LocalSnapshots::replace(const std::string& name, const ShardDirectories& shards,
                               SnapshotPriority priority, collection::Collection& collection) {
    QD_ASSIGN(const auto wanted, plan_recovery(name, shards, priority));
    const auto going = [this] { return check_cancelled(); };
    for (const auto& [id, directory] : wanted.prefer_replicas)
        QD_TRY(verify(directory));
    for (const auto* ready : {&wanted.here, &wanted.lost})
        QD_TRY(collection.prepare(*ready, wanted.epochs, going));
    QD_TRY(check_cancelled());
    // That took its time; where the copies are now is what counts.
    QD_ASSIGN(auto now, plan_recovery(name, shards, priority));
    for (auto& [id, epoch] : now.epochs) {
        const auto ready = wanted.epochs.find(id);
        const bool free = wanted.here.contains(id) && ready != wanted.epochs.end() &&
                          epoch.value < ready->second.value + kEpochsAhead;
        if (free) epoch = ready->second;
    }
    if (now != wanted) {
        return Error{ErrorCode::kUnavailable,
                     "copies of the shards changed while the snapshot was verified; try again"};
    }
    if (!wanted.lost.empty()) QD_TRY(adopt(name, wanted.lost, collection));
    if (wanted.here.empty()) return {};
    return collection.restore(wanted.here, [&] { return promote_restored_shards(name, wanted); });
}

/// What is to become of each shard of an archive; an error where one cannot be restored.
Result<LocalSnapshots::RecoveryPlan> LocalSnapshots::plan_recovery(const std::string& name,
                                                      const ShardDirectories& shards,
                                                      SnapshotPriority priority) const {
    const auto record = deps_.log->published()->state.collection(name);
    if (!record) return collection_not_found(name);
    RecoveryPlan wanted;
    wanted.incarnation = record->incarnation;
    for (const auto& [id, directory] : shards) {
        const auto placed =
            std::find_if(record->shards.begin(), record->shards.end(),
                         [id = id](const auto& placement) { return placement.shard == id; });
        if (placed == record->shards.end()) {
            return Error{ErrorCode::kInternal,
                         fmt::format("No shard found: the collection has no shard {}", id.value)};
        }
        if (placed->is_only_on(deps_.self) && !placed->is_lost()) {
            wanted.here.emplace(id, directory);
        } else if (placed->is_lost() && !placed->has(deps_.self)) {
            wanted.lost.emplace(id, directory);
            wanted.epochs.emplace(id, Epoch(placed->set.epoch.value + 1));
        } else if (!placed->has(deps_.self) && deps_.replicas_resync) {
            // add_local_replicas() gave this peer a replica, so the autopilot or an operator has moved it since.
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
            QD_TRY(plan_replicated_shard(id, directory, placed->set, priority, wanted));
        }
    }
    return wanted;
}

/// One that has copies elsewhere, too.
Status LocalSnapshots::plan_replicated_shard(ShardId id, const std::string& directory,
                                     const replication::ReplicaSet& set, SnapshotPriority priority,
                                     RecoveryPlan& wanted) const {
    const auto in_sync = set.in_sync_count();
    const bool self_in_sync = set.in_sync(deps_.self);
    if (priority == SnapshotPriority::kReplica && in_sync > (self_in_sync ? 1 : 0)) {
        // The data of the others counts, and the copy here has it or is getting it.
        wanted.prefer_replicas.emplace(id, directory);
        return {};
    }
    if (!deps_.replicas_resync) {
        return Error{ErrorCode::kUnsupported,
                     fmt::format("restoring shard {}, which has copies on other peers; drop those "
                                 "first",
                                 id.value)};
    }
    if (!self_in_sync && in_sync > 0) {
        // Should it come to reign without the snapshot, acknowledged writes would be lost.
        return Error{ErrorCode::kUnavailable,
                     fmt::format("the copy of shard {} on this peer is not in sync; recover the "
                                 "snapshot on a peer whose copy is, or later",
                                 id.value)};
    }
    wanted.here.emplace(id, directory);
    wanted.epochs.emplace(id, Epoch(set.epoch.value + kEpochsAhead));
    return {};
}

/// Makes this peer's copies the only ones in sync, so that the others follow what is here now.
/// Other copies may come into the sets meanwhile, which makes the change void; then it is looked at
/// again.
Status LocalSnapshots::promote_restored_shards(const std::string& name, const RecoveryPlan& wanted) {
    for (int tries = 0; tries < kReignTries; ++tries) {
        QD_ASSIGN(const bool reigns, try_promote_restored_shards(name, wanted, tries > 0));
        if (reigns) return {};
    }
    return Error{ErrorCode::kUnavailable, "the copies of the shards changed meanwhile"};
}

/// False where the change was void for a shard. `again`: it may have been done for others.
Result<bool> LocalSnapshots::try_promote_restored_shards(const std::string& name, const RecoveryPlan& wanted,
                                          bool again) {
    std::map<ShardId, Epoch> epochs;
    for (const auto& [shard, epoch] : wanted.epochs) {
        if (wanted.here.contains(shard)) epochs.emplace(shard, epoch);
    }
    if (epochs.empty()) return true;
    const auto before = deps_.log->published();
    const auto record = before->state.collection(name);
    if (!record) return collection_not_found(name);
    const auto reigns = [&](const meta::ShardPlacement& placement) {
        const auto epoch = epochs.find(placement.shard);
        return epoch == epochs.end() ||
               (placement.set.epoch > epoch->second && placement.set.primary == deps_.self);
    };
    meta::ChangeReplicas change;
    for (const auto& placement : record->shards) {
        const auto epoch = epochs.find(placement.shard);
        if (epoch == epochs.end() || (again && reigns(placement))) continue;
        // Whoever acknowledges without this copy takes it out of the set first, which makes the
        // change void: what was here, and may have to come back, is never old.
        if (!placement.set.in_sync(deps_.self) && !placement.is_lost()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the copy of shard {} here is not in sync any more",
                                     placement.shard.value)};
        }
        if (placement.set.epoch >= epoch->second) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the reign over shard {} changed too often; try again",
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
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    const auto now = deps_.log->published()->state.collection(name);
    if (!now || now->incarnation != record->incarnation) return collection_not_found(name);
    if (!std::all_of(now->shards.begin(), now->shards.end(), reigns)) return false;
    log_warn("cluster", "snapshot_is_primary", "collection={:?} shards={}", name, epochs.size());
    return true;
}

Status LocalSnapshots::adopt(const std::string& name, const ShardDirectories& shards,
                             collection::Collection& collection) {
    const auto settle = [this](std::uint64_t uid, std::uint64_t index, Reply<bool> reply) {
        const auto deadline = Deadline::after(kMetadataChangeTimeout);
        const Error late{ErrorCode::kTimeout, "the shards did not open in time"};
        deps_.when_reconciled(uid, index, deadline,
                            TimedReply<bool>::make(std::move(reply), deadline, late));
    };
    const auto before = deps_.log->published();
    const auto record = before->state.collection(name);
    if (!record) return collection_not_found(name);
    // From here on the lane knows that the shards are lost, and keeps what there is of them.
    ignore_result(await_reply<bool>([&](Reply<bool> reply) {
                      settle(record->uid, before->index, std::move(reply));
                  }),
                  "whether other shards opened does not matter to these");
    // In place before the metadata says so: what opens them then finds them there.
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
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.log->propose(change, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    const auto after = deps_.log->published();
    const auto now = after->state.collection(name);
    if (!now || now->incarnation != record->incarnation) return collection_not_found(name);
    for (const auto& placement : now->shards) {
        if (!shards.contains(placement.shard)) continue;
        if (placement.set.primary != deps_.self || placement.set.in_sync_count() != 1) {
            return Error{ErrorCode::kUnavailable, fmt::format("the copies of shard {} changed "
                                                              "meanwhile",
                                                              placement.shard.value)};
        }
        log_warn("cluster", "shard_adopted", "collection={:?} shard={}", name,
                 placement.shard.value);
    }
    QD_TRY(await_reply<bool>(
        [&](Reply<bool> reply) { settle(record->uid, after->index, std::move(reply)); }));
    for (const auto& [id, directory] : shards)
        QD_TRY(check_adopted(id, collection));
    return {};
}

/// A collection of before the start may be settled and not opened yet: this opens the shard.
Status LocalSnapshots::check_adopted(ShardId shard, collection::Collection& collection) {
    const auto here = collection.here(shard);
    if (!here) {
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {} was taken from here again", shard.value)};
    }
    QD_ASSIGN(const auto info, await_reply<shard::ShardInfo>([&](Reply<shard::ShardInfo> reply) {
                  here->info({}, std::move(reply));
              }));
    if (!info.failure.empty()) return Error{ErrorCode::kInternal, info.failure};
    return {};
}

Result<meta::CollectionPtr> LocalSnapshots::make_collection(const std::string& name,
                                                            const ArchiveHeader& head) {
    const auto deadline = Deadline::after(kMetadataChangeTimeout);
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.collections->create(name, create_request_of(head), deadline, std::move(reply));
    }));
    auto made = deps_.log->published()->state.collection(name);
    if (!made) return collection_not_found(name);
    for (const auto& [path, schema] : head.schema) {
        const auto ask = [&, path = path, schema = schema](Reply<model::UpdateResult> reply) {
            deps_.collections->create_field_index(name, path, schema, false, deadline,
                                                   std::move(reply));
        };
        const auto indexed = await_reply<model::UpdateResult>(ask);
        if (indexed.ok()) continue;
        undo_creation(name, *made);
        return indexed.error();
    }
    return made;
}

/// Another peer may have restored its own snapshot into it, or a client written to it.
bool LocalSnapshots::may_hold_points(const std::string& name) const {
    const auto collection = deps_.registry->find(name);
    if (!collection.ok()) return false;
    collection::ReadOptions read;
    read.deadline = Deadline::after(kMetadataChangeTimeout);
    read.stale_allowed = false;
    const auto count = await_reply<std::uint64_t>([&](Reply<std::uint64_t> reply) {
        (*collection)->count({std::nullopt, true}, read, std::move(reply));
    });
    return !count.ok() || *count > 0;
}

/// Of what was made here, and of nothing that has its name by now.
void LocalSnapshots::undo_creation(const std::string& name, const meta::CollectionRecord& made) {
    if (may_hold_points(name)) {
        log_warn("cluster", "recovery_not_undone", "collection={:?} error=\"it may hold points\"",
                 name);
        return;
    }
    const auto undone = await_reply<bool>([&](Reply<bool> reply) {
        deps_.log->propose(meta::RemoveCollection{name, made.incarnation},
                            Deadline::after(kMetadataChangeTimeout), std::move(reply));
    });
    if (undone.ok()) return;
    log_warn("cluster", "recovery_not_undone", "collection={:?} error={:?}", name,
             describe(undone.error()));
}

Status LocalSnapshots::remove_collection(const std::string& name) {
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.collections->remove(name, Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
