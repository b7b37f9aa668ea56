// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that restores snapshots at startup, before the server accepts
// requests.
#include <set>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

// Nothing is removed until all replacements have been unpacked and verified.

Status LocalSnapshots::restore_at_startup(const StartupSnapshots& snapshots) {
    // A peer that has just joined does not know the existing collections yet.
    QD_TRY(sync_wait<std::uint64_t>(
        [&](Reply<std::uint64_t> reply) {
            deps_.log->barrier(Deadline::after(kMetadataChangeTimeout), std::move(reply));
        },
        [this] { return check_cancelled(); }));
    if (!snapshots.storage.empty()) return restore_storage(snapshots.storage, snapshots.force);
    std::vector<PendingRestore> restores;
    std::set<std::string> names;
    for (const auto& restore : snapshots.collections) {
        if (!storage::file_exists(restore.path)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("Snapshot file \"{}\" does not exist", restore.path)};
        }
        const bool duplicate = !names.insert(restore.collection).second;
        QD_TRY(check_name(restore.collection, duplicate, snapshots.force));
    }
    names.clear();
    for (const auto& restore : snapshots.collections) {
        const bool duplicate = !names.insert(restore.collection).second;
        QD_ASSIGN(auto ready, prepare_restore(restore.path, restore.collection, duplicate));
        restores.push_back(std::move(ready));
    }
    for (const auto& restore : restores)
        QD_TRY(restore_one(restore, snapshots.force));
    return {};
}

Status LocalSnapshots::check_name(const std::string& collection, bool duplicate, bool force) const {
    const auto now = deps_.log->published();
    const auto alias = now->state.aliases().find(collection);
    if (alias != now->state.aliases().end()) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("{} is an alias of collection {}; a snapshot is restored under "
                                 "the name of a collection",
                                 collection, alias->second)};
    }
    if (force || (!duplicate && !now->state.collection(collection))) return {};
    return Error{ErrorCode::kAlreadyExists,
                 fmt::format("Collection {} already exists. Use --force-snapshot to overwrite it.",
                             collection)};
}

Result<LocalSnapshots::PendingRestore> LocalSnapshots::prepare_restore(
    const std::string& path, const std::string& collection, bool duplicate) {
    log_info("cluster", "snapshot_restoring", "path={:?} collection={:?}", path, collection);
    PendingRestore ready;
    ready.collection = collection;
    QD_ASSIGN(ready.unpacked, unpack(path, {}));
    const auto& archive = ready.unpacked.archive;
    std::set<ShardId> held;
    for (const auto& [id, directory] : archive.shards) {
        QD_TRY(verify(directory));
        held.insert(id);
    }
    const bool replaces = duplicate || deps_.log->published()->state.collection(collection);
    if (replaces && held != archive.head.all_shards()) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Snapshot {} holds {} of {} shards and cannot replace collection "
                                 "{}",
                                 path, held.size(), archive.head.all_shards().size(), collection)};
    }
    if (replaces) QD_TRY(check_no_remote_replicas(collection));
    return ready;
}

/// The old collection is removed first, which could not be undone if other peers rejected a later
/// step.
Status LocalSnapshots::check_no_remote_replicas(const std::string& collection) const {
    if (deps_.log->published()->state.peers().size() <= 1) return {};
    return Error{ErrorCode::kUnsupported,
                 fmt::format("replacing collection {} at startup in a cluster of several peers",
                             collection)};
}

/// Checks the name again, because another peer may have created such a collection meanwhile.
Status LocalSnapshots::restore_one(const PendingRestore& restore, bool force) {
    QD_TRY(check_name(restore.collection, false, force));
    if (deps_.log->published()->state.collection(restore.collection)) {
        QD_TRY(check_no_remote_replicas(restore.collection));
        QD_TRY(remove_collection(restore.collection));
    }
    return recover_unpacked({restore.collection, {}}, restore.unpacked,
                            SnapshotPriority::kSnapshot);
}

/// Checks that the names in a full snapshot conflict neither with each other nor with existing
/// ones.
Status LocalSnapshots::check_contents(const StorageSnapshotContents& contents, bool force) const {
    const auto before = deps_.log->published();
    for (const auto& [alias, target] : contents.aliases) {
        if (before->state.aliases().contains(alias) && !force) {
            return Error{
                ErrorCode::kAlreadyExists,
                fmt::format("Alias {} already exists. Use --force-snapshot to overwrite it.",
                            alias)};
        }
        if (before->state.collection(alias) || contents.collections.contains(alias)) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("alias {} of the full snapshot is the name of a collection", alias)};
        }
        if (!contents.collections.contains(target) && !before->state.collection(target)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("the full snapshot has no collection {}", target)};
        }
    }
    for (const auto& [name, file] : contents.collections) {
        if (!is_file_name(file))
            return Error{ErrorCode::kBadInput, "the full snapshot names a file outside of it"};
        QD_TRY(check_name(name, false, force));
    }
    return {};
}

Status LocalSnapshots::restore_storage(const std::string& path, bool force) {
    QD_ASSIGN(const auto directory, new_temp_path(storage_temp_dir()));
    const TempPathGuard unpacked(directory);
    QD_TRY(storage::extract_archive(path, directory, {}, [this] { return check_cancelled(); }));
    QD_ASSIGN(const auto config, storage::read_file(directory + "/config.json"));
    QD_ASSIGN(const auto contents, decode_storage_contents(config));
    QD_TRY(check_contents(contents, force));
    std::vector<PendingRestore> restores;
    for (const auto& [name, file] : contents.collections) {
        QD_ASSIGN(auto ready, prepare_restore(fmt::format("{}/{}", directory, file), name, false));
        restores.push_back(std::move(ready));
    }
    for (const auto& restore : restores)
        QD_TRY(restore_one(restore, force));
    std::vector<AliasAction> actions;
    for (const auto& [alias, target] : contents.aliases) {
        if (deps_.log->published()->state.aliases().contains(alias))
            actions.emplace_back(DeleteAlias{alias});
        actions.emplace_back(CreateAlias{target, alias});
    }
    if (actions.empty()) return {};
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.collections->update_aliases(
            std::move(actions), Deadline::after(kMetadataChangeTimeout), std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
