// SPDX-License-Identifier: Apache-2.0
// The copies that this peer had when it came back, until each was healthy once: active, and known
// to have every acknowledged write. What the metadata shows of them is not believed, for the others
// may not have noticed yet that the peer was away. A copy that nobody is there to fill does not
// hold the peer up for ever, so that peers can be started one after the other.
// How to use: collect() once the metadata is caught up with, then look() until is_complete().
// Thread safety: none, one call after the other; look() ends on any thread.
// Ownership: borrows what Parts names; answers that come late touch nothing of it.
// Source: spec of the cluster, §2.4; docs/replication.md.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class StartupRecoveryMonitor : public std::enable_shared_from_this<StartupRecoveryMonitor> {
  public:
    struct Dependencies {
        PeerId self;
        /// The shards that have a copy here.
        std::function<std::vector<GlobalShardId>()> own;
        /// The newest applied set; null for a shard that is not known.
        std::function<std::shared_ptr<const replication::ReplicaSet>(const GlobalShardId&)> set_of;
        /// Null where it is not open.
        std::function<std::shared_ptr<collection::ShardClient>(const GlobalShardId&)> local_replica;
        std::function<bool(PeerId)> away;  // it is gone or silent
        /// No majority of peers is there, see ReplicaRouter::Parts.
        std::function<bool()> cut_off;
        /// Whether that peer's replica is corrupt, which disqualifies it as a source of recovery.
        std::function<bool(PeerId, const GlobalShardId&)> is_corrupt;
        /// Whether the local replica is out of disk space or over a quota.
        std::function<bool(const GlobalShardId&)> is_full;
        /// Dead copies are filled without being asked for.
        bool auto_recovery = true;
        /// Nobody is waited for who was not there for so long.
        Duration give_up_after = std::chrono::seconds(5);
    };
    explicit StartupRecoveryMonitor(Dependencies parts) : deps_(std::move(parts)) {}

    void collect() { pending_ = deps_.own(); }
    /// Asks those that are left how they are; `done` comes at the deadline at the latest.
    void look(Deadline deadline, UniqueFunction<void()> done);
    /// None of them is waited for any more. Not while one looks.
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
