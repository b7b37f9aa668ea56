// SPDX-License-Identifier: Apache-2.0
// Creates archives of the local shards. It hard-links the files of one shard after another, and
// packs the links while writes continue. Every scope must be resolved.
// Thread safety: the methods block. Ownership: borrows the job.
#pragma once

#include <string>
#include <vector>

#include "cluster/snapshots/snapshot_job.hpp"

namespace qdrantd::cluster {

struct PackedArchive {
    TempPath file;
    storage::ArchiveSummary summary;
};

/// Hard links to the current files of a local shard.
struct LinkedShard {
    TempPath directory;
    shard::SnapshotFileList list;
};

class SnapshotPacker {
  public:
    explicit SnapshotPacker(const SnapshotJob& job) : job_(job) {}

    /// Fails if a local replica cannot be opened, because the snapshot would lack it.
    [[nodiscard]] Result<CollectionRegistry::CollectionPtr> open(const SnapshotScope& scope) const;
    [[nodiscard]] Result<LinkedShard> link(collection::Collection& collection, ShardId shard) const;
    /// Omits the files that `omitted` lists, if it is given. A full snapshot names its archives
    /// after the Unix time `time_sec`.
    [[nodiscard]] Result<PackedArchive> pack(const SnapshotScope& scope, std::int64_t time_sec,
                                             const SnapshotManifest* omitted = nullptr) const;
    /// Names the shards that an archive lacks, because only other peers hold them.
    [[nodiscard]] std::vector<std::string> warnings(const SnapshotScope& scope) const;

  private:
    using Fill = std::function<Status(storage::ArchiveWriter&)>;

    [[nodiscard]] Result<PackedArchive> write_archive(const Fill& fill) const;
    [[nodiscard]] Result<PackedArchive> pack_collection(const SnapshotScope& scope,
                                                        collection::Collection& collection,
                                                        const SnapshotManifest* omitted) const;
    Status add_shards(const SnapshotScope& scope, collection::Collection& collection,
                      const model::CollectionConfig& config, const SnapshotManifest* omitted,
                      storage::ArchiveWriter& archive) const;
    Status add_collections(std::int64_t time_sec, storage::ArchiveWriter& archive) const;
    [[nodiscard]] Status check_open(const SnapshotScope& scope,
                                    const collection::Collection& collection) const;
    /// Whether `collection` was deleted, even if another collection has its name by now.
    [[nodiscard]] bool is_deleted(const std::string& name,
                                  const collection::Collection& collection) const;

    const SnapshotJob& job_;
};

/// A replica may lag briefly, so a read barrier first applies every write that was acknowledged
/// before the request. If the barrier fails, the snapshot holds what the replica has.
void catch_up_for_snapshot(const collection::Collection& collection, ShardId shard);

}  // namespace qdrantd::cluster
