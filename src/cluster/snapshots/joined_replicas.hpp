// SPDX-License-Identifier: Apache-2.0
// The replicas that one recovery adds to this peer, for the shards of an archive that exist only on
// other peers. Such a replica gets in sync before the snapshot replaces it, so this peer holds
// every acknowledged write whichever later step fails or crashes.
// Thread safety: one thread; the methods block. Ownership: borrows the constructor's arguments.
#pragma once

#include <map>
#include <string>

#include "cluster/snapshots/snapshot_job.hpp"

namespace qdrantd::cluster {

class JoinedReplicas {
  public:
    JoinedReplicas(const SnapshotJob& job, const std::string& name, SnapshotPriority priority)
        : job_(job), self_(job.deps.self), name_(name), priority_(priority) {}

    /// Skips shards that are lost or that the collection does not have.
    Status join(const UnpackedArchive& archive);
    /// Removes the added replicas, after join() or the recovery has failed.
    void leave() const;
    /// After a recovery, removes remote replicas beyond the replication factor.
    void remove_surplus() const;

  private:
    [[nodiscard]] bool is_behind(const replication::ReplicaSet& set) const;
    void remove_replica(ShardId shard, PeerId peer) const;

    const SnapshotJob& job_;
    const PeerId self_;
    const std::string& name_;
    const SnapshotPriority priority_;
    std::uint64_t incarnation_ = 0;
    std::map<ShardId, PeerId> previous_primaries_;  // of the shards with an added replica
};

}  // namespace qdrantd::cluster
