// SPDX-License-Identifier: Apache-2.0
// Makes one backup: a cut, the upload, the verification, and only then the manifest and retention.
// Thread safety: free function; it blocks.
// Errors: those of the cut, the peers and the target. After an error no earlier backup has changed.
#pragma once

#include <functional>
#include <set>
#include <string>

#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_participants.hpp"
#include "cluster/backups/jobs/job_record.hpp"
#include "cluster/backups/repository/run_claim.hpp"

namespace qdrantd::cluster {

struct BackupJobContext {
    ObjectStore* target = nullptr;
    const BackupOptions* options = nullptr;
    const BackupParticipants* peers = nullptr;
    const consensus::MetaLog* log = nullptr;
    RunClaim* claim = nullptr;
    JobRecord job;
    std::set<std::string> collections;  // empty: all
    /// Receives the bytes done and to do, often. Its error ends the backup.
    std::function<Status(std::uint64_t done, std::uint64_t total)> on_progress;
};
Result<BackupDescription> make_backup(const BackupJobContext& context);

/// Stores the result of a verification beside the backup, if the target accepts it.
void store_verification(ObjectStore& target, const std::string& name,
                        const BackupDescription::Verified& verification);

}  // namespace qdrantd::cluster
