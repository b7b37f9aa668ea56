// SPDX-License-Identifier: Apache-2.0
// Recovers a collection or a shard from an archive. It unpacks the archive beside the live shards,
// creates the collection if necessary, and leaves the swap to ShardReplacement.
// Thread safety: the methods block. Ownership: borrows the job.
#pragma once

#include <string>

#include "cluster/snapshots/snapshot_job.hpp"

namespace qdrantd::cluster {

struct StagedArchive {
    TempPath directory;
    UnpackedArchive archive;
};

class SnapshotRecovery {
  public:
    explicit SnapshotRecovery(const SnapshotJob& job) : job_(job) {}

    /// Qdrant words a mismatch differently for an upload.
    [[nodiscard]] Status check_checksum(const std::string& path,
                                        const SnapshotRecoveryOptions& options,
                                        bool is_upload) const;
    [[nodiscard]] Result<StagedArchive> unpack(const std::string& path,
                                               std::optional<ShardId> shard) const;
    /// Verifies the checksum, unpacks the file and recovers it.
    Status recover_file(SnapshotScope scope, const std::string& path,
                        const SnapshotRecoveryOptions& options, bool is_upload) const;
    /// Creates a missing collection, unless the scope is a shard.
    Status recover(const SnapshotScope& scope, const UnpackedArchive& archive,
                   SnapshotPriority priority) const;
    /// If this peer has no replica of a shard, it gets one first, and loses it again after a
    /// failure.
    Status recover_into(const std::string& name, const UnpackedArchive& archive,
                        SnapshotPriority priority) const;

  private:
    Status create_and_recover(const std::string& name, const UnpackedArchive& archive,
                              SnapshotPriority priority) const;
    void undo_creation(const std::string& name, const meta::CollectionRecord& created) const;
    [[nodiscard]] bool may_hold_points(const std::string& name) const;

    const SnapshotJob& job_;
};

}  // namespace qdrantd::cluster
