// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>

#include <algorithm>

namespace qdrantd::cluster {

using replication::ReplicaState;

/// The number of primaries per peer, in total and per collection.
struct PrimaryBalancer::Counts {
    std::map<PeerId, std::int64_t> total;
    std::map<std::pair<std::uint64_t, PeerId>, std::int64_t> per_collection;

    void add(const GlobalShardId& shard, PeerId peer, std::int64_t change) {
        total[peer] += change;
        per_collection[{shard.uid, peer}] += change;
    }
    /// How much a move lowers half the sum of squares. The per-collection term counts twice.
    std::int64_t gain(const GlobalShardId& shard, PeerId from, PeerId to) {
        const auto total_gain = total[from] - total[to] - 1;
        const auto collection_gain =
            per_collection[{shard.uid, from}] - per_collection[{shard.uid, to}] - 1;
        return total_gain + 2 * collection_gain;
    }
};

bool PrimaryBalancer::is_stable(const ReplicaSetTable& table, const IsHealthy& is_healthy) {
    for (const auto& [shard, set] : table.sets) {
        // A lost shard waits for an operator.
        if (set.primary == replication::kNoPeer) continue;
        for (const auto& replica : set.replicas) {
            if (replica.state == ReplicaState::kDropped) continue;
            const bool active = replica.in_sync && replica.state == ReplicaState::kActive;
            // An unreachable peer may stay away for long, so the others do not wait for it.
            if (active != is_healthy(shard, replica.peer)) return false;
        }
    }
    return true;
}

std::vector<PrimaryMove> PrimaryBalancer::next(const ReplicaSetTable& table,
                                               const IsHealthy& is_healthy, TimePoint now) {
    if (!is_stable(table, is_healthy)) {
        stable_since_.reset();
        return {};
    }
    if (!stable_since_) stable_since_ = now;
    if (now - *stable_since_ < options_.stable_period) return {};
    std::erase_if(pending_moves_, [&](const auto& entry) {
        const auto set = table.sets.find(entry.first);
        return set == table.sets.end() || set->second.primary != entry.second.step.from ||
               now - entry.second.at >= options_.retry_delay;
    });
    Counts counts;
    for (const auto& [shard, set] : table.sets)
        counts.add(shard, set.primary, 1);
    std::size_t in_progress = 0;
    for (const auto& [shard, pending] : pending_moves_) {
        if (now - pending.at >= options_.move_timeout) continue;
        ++in_progress;
        counts.add(shard, pending.step.from, -1);
        counts.add(shard, pending.step.to, 1);
    }
    std::vector<PrimaryMove> steps;
    while (in_progress + steps.size() < options_.concurrency_max) {
        PrimaryMove best;
        std::int64_t best_gain = 0;
        for (const auto& [shard, set] : table.sets) {
            if (pending_moves_.contains(shard) || set.primary == replication::kNoPeer) continue;
            for (const auto& replica : set.replicas) {
                if (!replica.in_sync || replica.peer == set.primary) continue;
                const auto gain = counts.gain(shard, set.primary, replica.peer);
                if (gain <= best_gain) continue;
                best_gain = gain;
                best = {shard, set.primary, replica.peer};
            }
        }
        if (best_gain == 0) break;
        counts.add(best.shard, best.from, -1);
        counts.add(best.shard, best.to, 1);
        pending_moves_[best.shard] = {best, now};
        steps.push_back(best);
    }
    return steps;
}

}  // namespace qdrantd::cluster
