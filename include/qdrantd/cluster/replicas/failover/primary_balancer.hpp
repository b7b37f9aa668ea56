// SPDX-License-Identifier: Apache-2.0
// Which shards are handed over so that every peer reigns over as many as the others: after a
// restart or a takeover the reigns are elsewhere, and with them the work of writes. How to use: the
// controller asks next() from time to time, and has the reigning copies hand over in order. Pure:
// time and inputs are handed in. Thread safety: none. Ownership: values. Errors: none; what does
// not happen is left alone for a while. Invariant: each step lowers the sum of the squares of the
// peers' numbers of reigns, over all shards and over those of each collection, so that no shard
// goes in circles.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/clock.hpp>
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
        /// Every copy whose peer is there must have been active so long.
        Duration stable_period = std::chrono::seconds(10);
        std::size_t concurrency_max = 4;
        /// One that did not go by then rests.
        Duration move_timeout = std::chrono::seconds(5);
        Duration retry_delay = std::chrono::minutes(1);
    };
    /// Whether the copy of a shard on a peer is there, and could reign.
    using IsHealthy = std::function<bool(const GlobalShardId&, PeerId)>;

    explicit PrimaryBalancer(Options options) : options_(options) {}

    std::vector<PrimaryMove> next(const ReplicaSetTable& table, const IsHealthy& is_healthy, TimePoint now);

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
