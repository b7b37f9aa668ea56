// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/startup_restore.hpp"

#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/snapshots/snapshot_recovery.hpp"
#include "cluster/snapshots/snapshot_store.hpp"

namespace qdrantd::cluster {

namespace {

class StartupRestore {
  public:
    StartupRestore(const SnapshotJob& job, bool force)
        : job_(job), log_(*job.deps.log), force_(force) {}

    Status restore_collections(const std::vector<StartupSnapshots::CollectionSnapshot>& snapshots) {
        std::set<std::string> names;
        for (const auto& snapshot : snapshots) {
            if (!storage::file_exists(snapshot.path)) {
                return Error{ErrorCode::kBadInput,
                             fmt::format("Snapshot file \"{}\" does not exist", snapshot.path)};
            }
            QD_TRY(check_name(snapshot.collection, !names.insert(snapshot.collection).second));
        }
        for (const auto& snapshot : snapshots)
            QD_TRY(stage(snapshot.path, snapshot.collection));
        return install_staged();
    }

    Status restore_storage(const std::string& path) {
        QD_ASSIGN(const auto directory, TempPath::in(job_.workspace.shards_temp()));
        QD_TRY(storage::extract_archive(path, directory.path(), {}, job_.check_cancelled));
        QD_ASSIGN(const auto config, storage::read_file(directory.path() + "/config.json"));
        QD_ASSIGN(const auto contents, decode_storage_contents(config));
        QD_TRY(check_contents(contents));
        for (const auto& [name, file] : contents.collections)
            QD_TRY(stage(fmt::format("{}/{}", directory.path(), file), name));
        QD_TRY(install_staged());
        std::vector<AliasAction> actions;
        for (const auto& [alias, target] : contents.aliases) {
            if (log_.published()->state.aliases().contains(alias))
                actions.emplace_back(DeleteAlias{alias});
            actions.emplace_back(CreateAlias{target, alias});
        }
        return actions.empty() ? Status()
                               : apply_alias_actions(*job_.deps.collections, std::move(actions));
    }

  private:
    /// `duplicate` means that an earlier snapshot is to be restored under the same name.
    Status check_name(const std::string& collection, bool duplicate) const {
        const auto now = log_.published();
        const auto alias = now->state.aliases().find(collection);
        if (alias != now->state.aliases().end()) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("{} is an alias of collection {}; a snapshot is restored under "
                            "the name of a collection",
                            collection, alias->second)};
        }
        if (force_ || (!duplicate && !now->state.collection(collection))) return {};
        return Error{
            ErrorCode::kAlreadyExists,
            fmt::format("Collection {} already exists. Use --force-snapshot to overwrite it.",
                        collection)};
    }

    /// Checks that the names in a full snapshot conflict neither with each other nor with existing
    /// ones.
    Status check_contents(const StorageSnapshotContents& contents) const {
        const auto before = log_.published();
        for (const auto& [alias, target] : contents.aliases) {
            if (before->state.aliases().contains(alias) && !force_) {
                return Error{
                    ErrorCode::kAlreadyExists,
                    fmt::format("Alias {} already exists. Use --force-snapshot to overwrite it.",
                                alias)};
            }
            if (before->state.collection(alias) || contents.collections.contains(alias)) {
                return Error{
                    ErrorCode::kBadInput,
                    fmt::format("alias {} of the full snapshot is the name of a collection",
                                alias)};
            }
            if (!contents.collections.contains(target) && !before->state.collection(target)) {
                return Error{ErrorCode::kBadInput,
                             fmt::format("the full snapshot has no collection {}", target)};
            }
        }
        for (const auto& [name, file] : contents.collections) {
            if (!is_file_name(file))
                return Error{ErrorCode::kBadInput, "the full snapshot names a file outside of it"};
            QD_TRY(check_name(name, false));
        }
        return {};
    }

    /// The old collection is removed first, which could not be undone if other peers rejected a
    /// later step.
    Status check_single_peer(const std::string& collection) const {
        if (log_.published()->state.peers().size() <= 1) return {};
        return Error{ErrorCode::kUnsupported,
                     fmt::format("replacing collection {} at startup in a cluster of several peers",
                                 collection)};
    }

    Status stage(const std::string& path, const std::string& collection) {
        log_info("cluster", "snapshot_restoring", "path={:?} collection={:?}", path, collection);
        QD_ASSIGN(auto staged, SnapshotRecovery(job_).unpack(path, {}));
        QD_TRY(job_.verify(staged.archive));
        const auto held = staged.archive.shard_ids();
        const auto all = staged.archive.head.all_shards();
        const bool replaces =
            !staged_names_.insert(collection).second || job_.record_of(collection).ok();
        if (replaces && held != all) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("Snapshot {} holds {} of {} shards and cannot replace collection {}",
                            path, held.size(), all.size(), collection)};
        }
        if (replaces) QD_TRY(check_single_peer(collection));
        staged_.emplace_back(collection, std::move(staged));
        return {};
    }

    Status install_staged() {
        for (const auto& [name, staged] : staged_) {
            // Another peer may have created such a collection meanwhile.
            QD_TRY(check_name(name, false));
            if (job_.record_of(name).ok()) QD_TRY(remove_collection(name));
            QD_TRY(SnapshotRecovery(job_).recover({name, {}}, staged.archive,
                                                  SnapshotPriority::kSnapshot));
        }
        return {};
    }

    Result<bool> remove_collection(const std::string& name) {
        QD_TRY(check_single_peer(name));
        return sync_wait<bool>([&](Reply<bool> reply) {
            job_.deps.collections->remove(name, Deadline::after(kMetadataChangeTimeout),
                                          std::move(reply));
        });
    }

    const SnapshotJob& job_;
    const consensus::MetaLog& log_;
    const bool force_;
    std::vector<std::pair<std::string, StagedArchive>> staged_;
    std::set<std::string> staged_names_;
};

}  // namespace

Status restore_startup_snapshots(const SnapshotJob& job, const StartupSnapshots& snapshots) {
    // A peer that has just joined does not know the existing collections yet.
    QD_TRY(wait_for_current_metadata(*job.deps.log, kMetadataChangeTimeout, job.check_cancelled));
    StartupRestore restore(job, snapshots.force);
    return snapshots.storage.empty() ? restore.restore_collections(snapshots.collections)
                                     : restore.restore_storage(snapshots.storage);
}

}  // namespace qdrantd::cluster
