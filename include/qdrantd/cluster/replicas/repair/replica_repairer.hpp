// SPDX-License-Identifier: Apache-2.0
// Repairs corrupt local replicas without an operator; see docs/internals/replication.md. A corrupt
// replica gives up the primary role, gets its own removal committed, which voids all its
// acknowledgements, and then replaces its files with a snapshot from the primary. The last in-sync
// replica is left as it is.
// How to use: tick() several times a second, on one thread.
// Ownership: borrows the Dependencies.
// Errors: none; a failed step is repeated.
#pragma once

#include <functional>
#include <map>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/shard/replica_corruption.hpp>

namespace qdrantd::cluster {

enum class RepairStep : std::uint8_t {
    kWait,                // for other peers, or forever if this is the last replica
    kTransferLeadership,  // make another replica primary first
    kLeave,               // leave the in-sync set, which voids all acknowledgements
    kFetch,               // fetch a snapshot from the primary
};

/// Returns the next step for the corrupt replica on `self`.
RepairStep next_repair_step(const replication::ReplicaSet& set, PeerId self,
                            const shard::ReplicaCorruption& corruption);

class ReplicaRepairer {
  public:
    struct Dependencies {
        PeerId self;
        ReplicaDirectory* directory = nullptr;
        std::function<void(const ShardChange&)> propose;
        /// Starts a resync of the local replica from `from`, unless one is running.
        std::function<void(const GlobalShardId&, replication::Incarnation, PeerId from)> fetch;
        const Clock* clock = &SystemClock::instance();
    };
    explicit ReplicaRepairer(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    void tick();

  private:
    /// The repair of one occurrence of corruption.
    struct RepairState {
        replication::ProcessStart start;
        TimePoint since{};
        TimePoint retry_at{};  // the earliest time of the next step
    };
    /// Tracks recurring corruption, for example when the primary is corrupt too.
    struct RepairHistory {
        std::uint32_t repair_count = 0;
        TimePoint last{};
    };
    void repair(const GlobalShardId& shard, const replication::ReplicaSet& set,
                collection::ShardReplica& replica, const shard::ReplicaCorruption& corruption);
    void finish_repair(const GlobalShardId& shard);
    [[nodiscard]] Duration backoff_of(const GlobalShardId& shard) const;

    const Dependencies deps_;
    TimePoint last_poll_{};
    std::map<GlobalShardId, RepairState> shards_;
    std::map<GlobalShardId, RepairHistory> history_;
};

}  // namespace qdrantd::cluster
