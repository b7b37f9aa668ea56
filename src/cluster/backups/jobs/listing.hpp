// SPDX-License-Identifier: Apache-2.0
// Combines what the target holds with the history of jobs into what clients see.
// Thread safety: pure functions. `jobs` is ordered oldest first.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/cluster/services/cluster_health.hpp>

#include "cluster/backups/jobs/job_record.hpp"
#include "cluster/backups/repository/catalog.hpp"

namespace qdrantd::cluster {

/// Describes a backup from one job record alone.
BackupDescription describe(const JobRecord& job);
/// Adds the newest job with this backup to the description of its manifest.
void add_newest_job(BackupDescription& backup, const std::vector<JobRecord>& jobs);
/// Whether the job is a backup that is running or has failed.
bool is_incomplete_backup(const JobRecord& job);
/// All complete, running and failed backups, the newest first.
std::vector<BackupDescription> merge_listing(const Catalog& catalog,
                                             const std::vector<JobRecord>& jobs);
/// Nothing unless backups are failing.
std::optional<Finding> find_failing_backups(const std::vector<JobRecord>& jobs, bool scheduled);

}  // namespace qdrantd::cluster
