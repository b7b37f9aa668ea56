// SPDX-License-Identifier: Apache-2.0
// The random parameters of one degraded mode seed: peers, limits and fault rates. In "ordinary"
// seeds, all peers but one are killed repeatedly and no link fails for long, so no read may miss
// the survivor's writes.
// Units: turns of 50 ms; rates are per turn.
#pragma once

#include <cstdint>

#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/config.hpp>

namespace qdrantd::replication::sim::degraded {

inline constexpr std::uint64_t kTurnMs = 50;

struct Plan {
    std::uint64_t turns = 0;  // The length of the fault phase.
    std::uint64_t peers = 3;
    std::uint64_t replicas = 3;
    bool ordinary = false;
    bool reads_miss_nothing = false;
    Config limits;
    std::uint64_t no_lease_turns = 200;  // Without a lease, before degraded mode may start.
    std::uint64_t refused_turns = 60;    // The same, if the other peers refuse connections.
    std::size_t merge_entries = 3;       // Per merge request.
    double loss = 0;
    double duplication = 0;
    std::uint64_t delay = 1;
    double reorder = 0;
    std::uint64_t reorder_delay = 20;
    double partition = 0;
    std::uint64_t partition_turns = 300;
    double crash = 0;
    std::uint64_t crash_turns = 200;
    double leader_change = 0;
    double consensus_lag = 0;  // Per peer and turn: the peer applies nothing.
    double slow_disk = 0;      // Per write.
    double slow_apply = 0;     // Per apply.
    double compact_log = 0.05;
    double any_time = 0;  // A replica enters degraded mode unconditionally.
    double operation = 0.2;
    double remove = 0.2;  // Per action.
    double change = 0.2;  // Per operation.
    double read = 0.3;
    std::uint64_t points = 40;
    double clock_skew_s = 0;

    /// Returns a plan without random faults or writes.
    static Plan calm(std::uint64_t peers) {
        Plan plan;
        plan.peers = plan.replicas = peers;
        plan.operation = 0;
        return plan;
    }

    static Plan draw(Random& random, std::uint64_t turns) {
        Plan plan;
        const auto maybe = [&](double rate_max) {
            return random.chance(0.5) ? random.unit() * rate_max : 0.0;
        };
        plan.turns = turns;
        plan.peers = 2 + random.below(3);
        plan.replicas = random.chance(0.7) ? plan.peers : 2 + random.below(plan.peers - 1);
        plan.ordinary = plan.reads_miss_nothing = random.chance(0.4);
        auto& limits = plan.limits;
        limits.message_entries_max = 1 + random.below(8);
        limits.inflight_messages_max = 1 + random.below(6);
        limits.apply_entries_max = 1 + random.below(8);
        limits.eager = random.chance(0.3);
        if (random.chance(0.5))
            limits.adopted_log_ticks = static_cast<std::uint32_t>(1 + random.below(100));
        plan.merge_entries = 1 + random.below(6);
        plan.delay = 1 + random.below(3);
        plan.consensus_lag = maybe(0.8);
        plan.slow_disk = maybe(0.4);
        plan.slow_apply = maybe(0.5);
        plan.compact_log = maybe(0.1);
        plan.operation = 0.05 + random.unit() * 0.4;
        plan.remove = maybe(0.5);
        plan.change = maybe(0.5);
        plan.read = 0.1 + random.unit();
        plan.points = 8 + random.below(60);
        plan.clock_skew_s = random.chance(0.5) ? 3600 : 0;
        plan.no_lease_turns = 60 + random.below(140);
        if (plan.ordinary) return plan;
        plan.no_lease_turns = 10 + random.below(200);
        plan.refused_turns = 10 + random.below(60);
        plan.loss = maybe(0.2);
        plan.duplication = maybe(0.2);
        plan.reorder = maybe(0.2);
        plan.reorder_delay = 5 + random.below(120);
        plan.partition = random.unit() * 0.01;
        plan.crash = maybe(0.02);
        plan.crash_turns = 20 + random.below(400);
        plan.leader_change = maybe(0.01);
        plan.any_time = random.chance(0.3) ? random.unit() * 0.02 : 0.0;
        return plan;
    }
};

}  // namespace qdrantd::replication::sim::degraded
