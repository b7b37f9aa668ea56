// SPDX-License-Identifier: Apache-2.0
// Restores collections of a backup into this cluster, whatever its size. The restore is recorded in
// consensus first. Its collections are then staged beside the live ones, filled and verified, and
// published in one metadata entry (meta/restore.hpp). Until that entry nothing that clients see
// changes, and any peer can roll the restore back.
// Thread safety: free functions; all but check_restore() and open_restores() block.
// Errors: those of choose_collections(); kChecksum for a corrupt backup; those of the peers.
#pragma once

#include <functional>

#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_participants.hpp"
#include "cluster/backups/jobs/job_record.hpp"
#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

/// Rejects a request that cannot succeed. `standalone`: this process has no peers.
Status check_restore(const BackupManifest& manifest, const BackupRestoreOptions& options,
                     const meta::State& state, bool standalone);

struct RestoreJobContext {
    ObjectStore* target = nullptr;
    const BackupParticipants* peers = nullptr;
    consensus::MetaLog* log = nullptr;
    CollectionService* collections = nullptr;
    JobRecord job;
    /// Receives the bytes done and to do, often. Its error ends the restore.
    std::function<Status(std::uint64_t done, std::uint64_t total)> on_progress;
};
Status restore_backup(const RestoreJobContext& context, const BackupManifest& manifest,
                      const BackupRestoreOptions& options);

/// The restores that have neither been committed nor rolled back.
std::vector<RestoreRecord> open_restores(const meta::State& state);
/// Does nothing if the restore has ended.
Status roll_back_restore(consensus::MetaLog& log, const RestoreRecord& restore);

}  // namespace qdrantd::cluster
