// SPDX-License-Identifier: Apache-2.0
// Has damaged copies of this peer filled anew, without an operator: a damaged copy hands its reign
// over, has a removal of itself committed that voids all it promised, and is given the whole state
// of the copy that reigns, which takes the place of its files. The last copy in sync stays as it
// is. How to use: tick() some times a second, on one thread. Thread safety: none. Ownership:
// borrows Parts. Errors: none; a step that failed is done again. Source: docs/replication.md,
// damage.
#pragma once

#include <functional>
#include <map>

#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/shard/replica_corruption.hpp>

namespace qdrantd::cluster {

enum class RepairStep : std::uint8_t {
    kWait,      // for others, or for ever: nobody else holds the shard
    kTransferLeadership,  // another copy is to reign first
    kLeave,     // out of the set, and out of every promise
    kFetch,     // the whole state of the copy that reigns
};

/// What the copy on `self` does next about its damage.
RepairStep next_repair_step(const replication::ReplicaSet& set, PeerId self,
                   const shard::ReplicaCorruption& corruption);

class ReplicaRepairer {
  public:
    struct Dependencies {
        PeerId self;
        ReplicaDirectory* directory = nullptr;
        std::function<void(const ShardChange&)> propose;
        /// Has the copy here filled by `from`; nothing where that is under way.
        std::function<void(const GlobalShardId&, replication::Incarnation, PeerId from)> fetch;
        const Clock* clock = &SystemClock::instance();
    };
    explicit ReplicaRepairer(Dependencies parts) : deps_(std::move(parts)) {}

    void tick();

  private:
    /// Of one damage.
    struct RepairState {
        replication::ProcessStart start;
        TimePoint since{};
        TimePoint retry_at{};  // the next step is done not before
    };
    /// Of a copy whose damage comes back, as where the reigning one is damaged, too.
    struct RepairHistory {
        std::uint32_t repair_count = 0;
        TimePoint last{};
    };
    void repair(const GlobalShardId& shard, const replication::ReplicaSet& set,
              collection::ShardReplica& copy, const shard::ReplicaCorruption& corruption);
    void finish_repair(const GlobalShardId& shard);
    [[nodiscard]] Duration backoff_of(const GlobalShardId& shard) const;

    const Dependencies deps_;
    TimePoint last_poll_{};
    std::map<GlobalShardId, RepairState> shards_;
    std::map<GlobalShardId, RepairHistory> history_;
};

}  // namespace qdrantd::cluster
