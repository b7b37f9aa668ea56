// SPDX-License-Identifier: Apache-2.0
// The partial snapshots of one local shard, which hold only the files that a manifest lacks.
// Thread safety: the methods block. Ownership: borrows the job.
#pragma once

#include <optional>
#include <string>

#include "cluster/snapshots/snapshot_packer.hpp"

namespace qdrantd::cluster {

class PartialSnapshots {
  public:
    /// REQUIRES: `scope` is a resolved shard.
    PartialSnapshots(const SnapshotJob& job, SnapshotScope scope)
        : job_(job), scope_(std::move(scope)) {}

    [[nodiscard]] Result<LinkedShard> link() const;
    /// The JSON manifest of the linked files.
    [[nodiscard]] Result<std::string> manifest_of(const LinkedShard& linked) const;
    /// Whether the replica that sent the manifest needs a snapshot of this shard.
    [[nodiscard]] Result<bool> is_needed_by(const SnapshotManifest& manifest) const;
    /// The files that the archive omits are taken from `local`, or else from the live shard.
    Status recover(const std::string& path, const LinkedShard* local) const;
    /// The URL at which the server with that base URL creates a partial snapshot of this shard.
    [[nodiscard]] std::string url_at(std::string server) const;

  private:
    [[nodiscard]] std::optional<shard::StateDigest> digest() const;
    [[nodiscard]] bool is_from_same_shard(const SnapshotManifest& manifest) const;
    Status add_omitted_files(const std::string& directory, const LinkedShard& local) const;

    const SnapshotJob& job_;
    const SnapshotScope scope_;
};

}  // namespace qdrantd::cluster
