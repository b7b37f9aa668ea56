// SPDX-License-Identifier: Apache-2.0
// The part of LocalSnapshots that restores before the server takes requests.
#include <set>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

namespace qdrantd::cluster {

// Nothing is removed before all that takes its place was unpacked and verified.

Status LocalSnapshots::restore_at_startup(const StartupSnapshots& wanted) {
    // A peer that has just joined knows nothing of the collections that are there.
    QD_TRY(await_reply<std::uint64_t>(
        [&](Reply<std::uint64_t> reply) {
            deps_.log->barrier(Deadline::after(kMetadataChangeTimeout), std::move(reply));
        },
        [this] { return check_cancelled(); }));
    if (!wanted.storage.empty()) return restore_storage(wanted.storage, wanted.force);
    std::vector<PendingRestore> all;
    std::set<std::string> names;
    for (const auto& one : wanted.collections) {
        if (!storage::file_exists(one.path)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("Snapshot file \"{}\" does not exist", one.path)};
        }
        const bool twice = !names.insert(one.collection).second;
        QD_TRY(check_name(one.collection, twice, wanted.force));
    }
    names.clear();
    for (const auto& one : wanted.collections) {
        const bool twice = !names.insert(one.collection).second;
        QD_ASSIGN(auto ready, prepare_restore(one.path, one.collection, twice));
        all.push_back(std::move(ready));
    }
    for (const auto& one : all)
        QD_TRY(restore_one(one, wanted.force));
    return {};
}

Status LocalSnapshots::check_name(const std::string& collection, bool twice, bool force) const {
    const auto now = deps_.log->published();
    const auto alias = now->state.aliases().find(collection);
    if (alias != now->state.aliases().end()) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("{} is an alias of collection {}; a snapshot is restored under "
                                 "the name of a collection",
                                 collection, alias->second)};
    }
    if (force || (!twice && !now->state.collection(collection))) return {};
    return Error{ErrorCode::kAlreadyExists,
                 fmt::format("Collection {} already exists. Use --force-snapshot to overwrite it.",
                             collection)};
}

Result<LocalSnapshots::PendingRestore> LocalSnapshots::prepare_restore(const std::string& path,
                                                             const std::string& collection,
                                                             bool twice) {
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
    const bool replaces = twice || deps_.log->published()->state.collection(collection);
    if (replaces && held != archive.head.all_shards()) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Snapshot {} holds {} of {} shards and cannot replace collection "
                                 "{}",
                                 path, held.size(), archive.head.all_shards().size(), collection)};
    }
    if (replaces) QD_TRY(check_no_remote_replicas(collection));
    return ready;
}

/// The old one is removed first, and what other peers refuse then could not be undone.
Status LocalSnapshots::check_no_remote_replicas(const std::string& collection) const {
    if (deps_.log->published()->state.peers().size() <= 1) return {};
    return Error{
        ErrorCode::kUnsupported,
        fmt::format("replacing collection {} at the start of one of several peers", collection)};
}

/// Looks again: another peer may have made one of that name meanwhile.
Status LocalSnapshots::restore_one(const PendingRestore& one, bool force) {
    QD_TRY(check_name(one.collection, false, force));
    if (deps_.log->published()->state.collection(one.collection)) {
        QD_TRY(check_no_remote_replicas(one.collection));
        QD_TRY(remove_collection(one.collection));
    }
    return recover_unpacked({one.collection, {}}, one.unpacked, SnapshotPriority::kSnapshot);
}

/// What a full snapshot names fits together and to what is there.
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
    std::vector<PendingRestore> all;
    for (const auto& [name, file] : contents.collections) {
        QD_ASSIGN(auto ready, prepare_restore(fmt::format("{}/{}", directory, file), name, false));
        all.push_back(std::move(ready));
    }
    for (const auto& one : all)
        QD_TRY(restore_one(one, force));
    std::vector<AliasAction> actions;
    for (const auto& [alias, target] : contents.aliases) {
        if (deps_.log->published()->state.aliases().contains(alias))
            actions.emplace_back(DeleteAlias{alias});
        actions.emplace_back(CreateAlias{target, alias});
    }
    if (actions.empty()) return {};
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.collections->update_aliases(std::move(actions), Deadline::after(kMetadataChangeTimeout),
                                           std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
