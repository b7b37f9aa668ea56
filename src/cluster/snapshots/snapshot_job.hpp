// SPDX-License-Identifier: Apache-2.0
// What the steps of a snapshot job share: the services of the peer, its temporary directories and
// the job's cancellation.
// Thread safety: all methods.
// Ownership: a job borrows the dependencies and the workspace.
#pragma once

#include <atomic>
#include <string>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/cluster/transfer/file_copy.hpp>

namespace qdrantd::cluster {

/// The local directories of snapshot work, and the conditions that end it.
class SnapshotWorkspace {
  public:
    SnapshotWorkspace(const std::string& storage_path, const SnapshotOptions& options);

    [[nodiscard]] const std::string& root() const { return root_; }
    /// For the files of shards. It is on the same file system as the shards.
    [[nodiscard]] std::string shards_temp() const { return storage_path_ + "/tmp"; }
    /// For new archives. It is on the same file system as locally stored snapshots.
    [[nodiscard]] std::string archives_temp() const;
    /// For downloads and uploads.
    [[nodiscard]] std::string incoming_temp() const;
    Status remove_leftovers() const;

    void begin_shutdown() { stopping_.store(true); }
    [[nodiscard]] Status check_running() const;
    [[nodiscard]] Status check_free_space() const;
    [[nodiscard]] Status check_cancelled(const Deadline& deadline) const;

  private:
    const std::string& storage_path_;
    const SnapshotOptions& options_;
    const std::string root_;
    std::atomic<bool> stopping_{false};
};

struct SnapshotJob {
    const LocalSnapshots::Dependencies& deps;
    const SnapshotWorkspace& workspace;
    CancellationCheck check_cancelled;

    /// Resolves an alias. Fails with kNotFound if the collection or shard does not exist.
    [[nodiscard]] Result<SnapshotScope> resolve(SnapshotScope scope) const;
    /// The current metadata of a collection, or kNotFound. If `incarnation` is given, a later
    /// collection of the same name does not count.
    [[nodiscard]] Result<meta::CollectionPtr> record_of(
        const std::string& name, std::optional<std::uint64_t> incarnation = {}) const;
    /// Verifies the checksums of an unpacked shard.
    [[nodiscard]] Status verify(const std::string& directory) const;
    [[nodiscard]] Status verify(const UnpackedArchive& archive) const;
};

/// Null if the collection has no such shard.
const meta::ShardPlacement* placement_in(const meta::CollectionRecord& record, ShardId shard);

}  // namespace qdrantd::cluster
