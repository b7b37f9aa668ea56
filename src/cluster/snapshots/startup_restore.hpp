// SPDX-License-Identifier: Apache-2.0
// Restores the snapshots of the command line, before the server accepts requests. Nothing is
// removed until all replacements have been unpacked and verified.
// Thread safety: the function blocks.
#pragma once

#include "cluster/snapshots/snapshot_job.hpp"

namespace qdrantd::cluster {

Status restore_startup_snapshots(const SnapshotJob& job, const StartupSnapshots& snapshots);

}  // namespace qdrantd::cluster
