// SPDX-License-Identifier: Apache-2.0
// Replaces the shards of an existing collection with unpacked snapshots, and makes this peer their
// primary. Everything is prepared beside the live shards before anything changes.
// Thread safety: run() blocks. Ownership: borrows the constructor's arguments.
#pragma once

#include <map>
#include <string>

#include "cluster/snapshots/snapshot_job.hpp"

namespace qdrantd::cluster {

class ShardReplacement {
  public:
    ShardReplacement(const SnapshotJob& job, const std::string& name,
                     collection::Collection& collection, SnapshotPriority priority)
        : job_(job),
          self_(job.deps.self),
          name_(name),
          collection_(collection),
          priority_(priority) {}

    Status run(const UnpackedArchive& archive) const;

  private:
    using ShardDirectories = collection::ShardDirectories;
    using Epochs = std::map<ShardId, Epoch>;
    struct Plan {
        std::uint64_t incarnation = 0;
        ShardDirectories local;            // these replace local replicas
        ShardDirectories lost;             // these have no in-sync replica on any peer
        ShardDirectories prefer_replicas;  // replicas on other peers take priority over these
        /// The epoch at which each replicated shard restarts. It precedes the final promotion, so
        /// no replica has logged in it. A few epochs are skipped to allow for failovers meanwhile.
        Epochs epochs;
        bool operator==(const Plan&) const = default;
    };

    [[nodiscard]] Result<Plan> make_plan(const ShardDirectories& shards) const;
    Status plan_replicated_shard(ShardId id, const std::string& directory,
                                 const replication::ReplicaSet& set, Plan& plan) const;
    Status promote(const Plan& plan) const;
    [[nodiscard]] Result<bool> try_promote(const Epochs& epochs, bool is_retry) const;
    /// Installs lost shards on this peer and makes them the only in-sync replicas.
    Status adopt(const ShardDirectories& shards) const;
    [[nodiscard]] Result<bool> wait_until_reconciled(std::uint64_t uid, std::uint64_t index) const;
    [[nodiscard]] Status check_adopted(ShardId shard) const;

    const SnapshotJob& job_;
    const PeerId self_;
    const std::string& name_;
    collection::Collection& collection_;
    const SnapshotPriority priority_;
};

/// The change that adds a replica on `peer`, which then catches up.
replication::SetChange catching_up_change(const replication::ReplicaSet& set, PeerId peer);

}  // namespace qdrantd::cluster
