// SPDX-License-Identifier: Apache-2.0
// Plans leadership transfers so that every peer is primary for about as many shards as the others.
// Restarts and failovers concentrate the primaries, and with them the cost of writes.
// How to use: the failover controller calls next() periodically and asks the primaries to transfer
// leadership. The balancer is pure: time and all other inputs are arguments.
// Thread safety: none.
// Errors: none; a move that does not happen is not retried for a while.
// Invariant: each move lowers the sum of the squared primary counts of the peers, taken over all
// shards and per collection, so no shard moves in circles.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

/// All replica sets as of one applied entry.
struct ReplicaSetTable {
    std::uint64_t index = 0;
    std::map<GlobalShardId, replication::ReplicaSet> sets;
};

struct PrimaryMove {
    GlobalShardId shard;
    PeerId from, to;
    bool operator==(const PrimaryMove&) const = default;
};

class PrimaryBalancer {
  public:
    struct Options {
        /// Every replica on a healthy peer must have been active for this long.
        Duration stable_period = std::chrono::seconds(10);
        std::size_t concurrency_max = 4;
        /// A move that has not finished by then is abandoned, and not retried before `retry_delay`.
        Duration move_timeout = std::chrono::seconds(5);
        Duration retry_delay = std::chrono::minutes(1);
    };
    /// Whether the replica of a shard on a peer is reachable and could become primary.
    using IsHealthy = std::function<bool(const GlobalShardId&, PeerId)>;

    explicit PrimaryBalancer(Options options) : options_(options) {}

    std::vector<PrimaryMove> next(const ReplicaSetTable& table, const IsHealthy& is_healthy,
                                  TimePoint now);

  private:
    struct PendingMove {
        PrimaryMove step;
        TimePoint at;
    };
    struct Counts;
    [[nodiscard]] static bool is_stable(const ReplicaSetTable& table, const IsHealthy& is_healthy);

    const Options options_;
    std::optional<TimePoint> stable_since_;
    std::map<GlobalShardId, PendingMove> pending_moves_;
};

}  // namespace qdrantd::cluster
