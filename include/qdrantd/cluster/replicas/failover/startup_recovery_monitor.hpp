// SPDX-License-Identifier: Apache-2.0
// Holds back readiness after a restart until each local replica has been healthy once, that is,
// active and proven to have every acknowledged write; see docs/internals/replication.md. The state
// in the metadata is not trusted, because the other peers may not have noticed the restart yet. A
// replica without a source to recover from does not block readiness forever, so that peers can be
// started one after another.
// How to use: collect() once the metadata has caught up, then probe() until is_complete().
// Thread safety: calls must not overlap; probe() may complete on any thread.
// Ownership: borrows the Dependencies; late responses do not touch them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class StartupRecoveryMonitor : public std::enable_shared_from_this<StartupRecoveryMonitor> {
  public:
    struct Dependencies {
        PeerId self;
        /// The shards that have a local replica.
        std::function<std::vector<GlobalShardId>()> local_shards;
        /// The latest applied replica set; null for an unknown shard.
        std::function<std::shared_ptr<const replication::ReplicaSet>(const GlobalShardId&)> set_of;
        /// Null if the replica is not open.
        std::function<std::shared_ptr<collection::ShardClient>(const GlobalShardId&)> local_replica;
        std::function<bool(PeerId)> is_unreachable;  // the peer is down or unresponsive
        /// Whether this peer is partitioned from the majority; see ReplicaRouter::Dependencies.
        std::function<bool()> is_partitioned;
        /// Whether that peer's replica is corrupt, which disqualifies it as a source of recovery.
        std::function<bool(PeerId, const GlobalShardId&)> is_corrupt;
        /// Whether the local replica is out of disk space or over a quota.
        std::function<bool(const GlobalShardId&)> is_full;
        /// Whether dead replicas recover without an operator's request.
        bool auto_recovery = true;
        /// How long to wait while no pending replica has a source to recover from.
        Duration give_up_after = std::chrono::seconds(5);
    };
    explicit StartupRecoveryMonitor(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    void collect() { pending_ = deps_.local_shards(); }
    /// Probes the pending replicas. Calls `done` at the deadline at the latest.
    void probe(Deadline deadline, UniqueFunction<void()> done);
    /// Whether no replica is awaited any more. Do not call it while probe() is running.
    [[nodiscard]] bool is_complete();

  private:
    [[nodiscard]] bool is_awaited(const GlobalShardId& shard) const;
    [[nodiscard]] bool is_active(const GlobalShardId& shard) const;
    [[nodiscard]] bool can_recover(const GlobalShardId& shard) const;
    bool is_unrecoverable();

    const Dependencies deps_;
    std::vector<GlobalShardId> pending_;
    std::optional<TimePoint> unrecoverable_since_;
};

}  // namespace qdrantd::cluster
