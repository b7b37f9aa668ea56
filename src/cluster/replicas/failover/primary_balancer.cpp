// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>

#include <algorithm>

namespace qdrantd::cluster {

using replication::ReplicaState;

/// Reigns by peer, of all shards and of each collection.
struct PrimaryBalancer::Counts {
    std::map<PeerId, std::int64_t> all;
    std::map<std::pair<std::uint64_t, PeerId>, std::int64_t> own;

    void add(const GlobalShardId& shard, PeerId peer, std::int64_t change) {
        all[peer] += change;
        own[{shard.uid, peer}] += change;
    }
    /// By how much half the sum of squares falls; those of collections count twice.
    std::int64_t gain(const GlobalShardId& shard, PeerId from, PeerId to) {
        const auto in_all = all[from] - all[to] - 1;
        const auto in_own = own[{shard.uid, from}] - own[{shard.uid, to}] - 1;
        return in_all + 2 * in_own;
    }
};

bool PrimaryBalancer::is_stable(const ReplicaSetTable& table, const IsHealthy& is_healthy) {
    for (const auto& [shard, set] : table.sets) {
        // One that is lost waits for an operator.
        if (set.primary == replication::kNoPeer) continue;
        for (const auto& copy : set.replicas) {
            if (copy.state == ReplicaState::kDropped) continue;
            const bool active = copy.in_sync && copy.state == ReplicaState::kActive;
            // A peer that is away may stay so: the others need not wait for it.
            if (active != is_healthy(shard, copy.peer)) return false;
        }
    }
    return true;
}

std::vector<PrimaryMove> PrimaryBalancer::next(const ReplicaSetTable& table, const IsHealthy& is_healthy,
                                         TimePoint now) {
    if (!is_stable(table, is_healthy)) {
        stable_since_.reset();
        return {};
    }
    if (!stable_since_) stable_since_ = now;
    if (now - *stable_since_ < options_.stable_period) return {};
    std::erase_if(pending_moves_, [&](const auto& one) {
        const auto set = table.sets.find(one.first);
        return set == table.sets.end() || set->second.primary != one.second.step.from ||
               now - one.second.at >= options_.retry_delay;
    });
    Counts counts;
    for (const auto& [shard, set] : table.sets)
        counts.add(shard, set.primary, 1);
    std::size_t in_progress = 0;
    for (const auto& [shard, asked] : pending_moves_) {
        if (now - asked.at >= options_.move_timeout) continue;
        ++in_progress;
        counts.add(shard, asked.step.from, -1);
        counts.add(shard, asked.step.to, 1);
    }
    std::vector<PrimaryMove> steps;
    while (in_progress + steps.size() < options_.concurrency_max) {
        PrimaryMove best;
        std::int64_t most = 0;
        for (const auto& [shard, set] : table.sets) {
            if (pending_moves_.contains(shard) || set.primary == replication::kNoPeer) continue;
            for (const auto& copy : set.replicas) {
                if (!copy.in_sync || copy.peer == set.primary) continue;
                const auto gain = counts.gain(shard, set.primary, copy.peer);
                if (gain <= most) continue;
                most = gain;
                best = {shard, set.primary, copy.peer};
            }
        }
        if (most == 0) break;
        counts.add(best.shard, best.from, -1);
        counts.add(best.shard, best.to, 1);
        pending_moves_[best.shard] = {best, now};
        steps.push_back(best);
    }
    return steps;
}

}  // namespace qdrantd::cluster
