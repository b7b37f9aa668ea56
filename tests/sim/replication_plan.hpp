// SPDX-License-Identifier: Apache-2.0
// The random parameters of one seed: peers, replicas, durability, limits and fault rates. As in
// swarm testing, each fault is enabled with probability one half and gets a random rate.
// Units: turns of 50 ms; rates are per turn unless stated otherwise.
#pragma once

#include <cstdint>

#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/config.hpp>

namespace qdrantd::replication::sim {

inline constexpr std::uint64_t kTurnMs = 50;

struct Plan {
    std::uint64_t turns = 0;  // The length of the fault phase.
    std::uint64_t peers = 3;
    std::uint64_t replicas = 3;
    std::uint64_t members = 3;  // The replicas that are initially in sync.
    std::uint32_t factor = 1;
    bool disk_durability = true;
    std::uint64_t sync_turns = 40;  // The sync interval, unless durability is `disk`.
    Config limits;

    double loss = 0;
    double duplication = 0;
    std::uint64_t delay = 1;
    double reorder = 0;
    std::uint64_t reorder_delay = 20;
    double partition = 0;
    std::uint64_t partition_turns = 40;
    double crash = 0;
    double crash_all = 0;
    double power = 0;  // Per crash.
    double pause = 0;
    std::uint64_t pause_turns = 40;
    bool skew = false;
    double slow_disk = 0;  // Per write.
    double full_disk = 0;
    double consensus_lag = 0;  // Per peer and turn: the peer applies nothing.
    double leader_change = 0;
    double transfer_leadership = 0;
    double compact_log = 0;
    double set_state = 0;
    double force = 0;
    double remove = 0;  // An operator removes a healthy replica.
    double operation = 0.2;
    double dependent = 0.2;  // Per operation.
    double erase = 0.2;      // Per operation.
    double read = 0.2;
    double read_barrier_pause = 0;  // Per read: a pause between the barrier and the lease check.

    /// Stresses the leases: replicas are removed while they serve reads, and metadata is applied
    /// late.
    void stress_leases(Random& random) {
        read = 1 + random.unit() * 2;
        remove = 0.01 + random.unit() * 0.02;
        consensus_lag = 0.5 + random.unit() * 0.48;
        leader_change = random.unit() * 0.02;
        transfer_leadership = random.unit() * 0.03;
        skew = random.chance(0.8);
        crash = random.unit() * 0.01;
        crash_all = force = read_barrier_pause = pause = 0;
        loss = random.unit() * 0.05;
        partition = random.unit() * 0.01;
    }

    static Plan draw(Random& random, std::uint64_t turns) {
        Plan plan;
        const auto maybe = [&](double rate_max) {
            return random.chance(0.5) ? random.unit() * rate_max : 0.0;
        };
        plan.turns = turns;
        plan.peers = random.chance(0.7) ? 3 : 4 + random.below(2);
        plan.replicas = random.chance(0.6) ? 3 : 1 + random.below(plan.peers);
        plan.members = random.chance(0.5) ? plan.replicas : 1 + random.below(plan.replicas);
        plan.factor = static_cast<std::uint32_t>(1 + random.below(3));
        plan.disk_durability = random.chance(0.6);
        plan.sync_turns = 1 + random.below(60);
        auto& limits = plan.limits;
        limits.message_entries_max = 1 + random.below(8);
        limits.inflight_messages_max = 1 + random.below(6);
        limits.uncommitted_operations_max = 4 + random.below(24);
        limits.apply_entries_max = 1 + random.below(8);
        limits.waiting_operations_max = 8;
        if (random.chance(0.5)) limits.bootstrap_log_entries_max = random.below(40);
        plan.loss = maybe(0.2);
        plan.duplication = maybe(0.2);
        plan.delay = 1 + random.below(4);
        plan.reorder = maybe(0.2);
        plan.reorder_delay = 5 + random.below(120);
        plan.partition = maybe(0.02);
        plan.partition_turns = 5 + random.below(200);
        plan.crash = maybe(0.02);
        plan.crash_all = maybe(0.004);
        plan.power = random.chance(0.5) ? random.unit() : 0.0;
        plan.pause = maybe(0.01);
        plan.pause_turns = 5 + random.below(150);
        plan.skew = random.chance(0.5);
        plan.slow_disk = maybe(0.5);
        plan.full_disk = maybe(0.004);
        plan.consensus_lag = maybe(0.9);
        plan.leader_change = maybe(0.01);
        plan.transfer_leadership = maybe(0.01);
        plan.compact_log = maybe(0.1);
        plan.set_state = maybe(0.01);
        plan.force = random.chance(0.1) ? random.unit() * 0.004 : 0.0;
        plan.remove = maybe(0.02);
        plan.operation = 0.05 + random.unit() * 0.6;
        plan.dependent = maybe(0.6);
        plan.erase = random.unit() * 0.5;
        plan.read = 0.05 + random.unit() * 0.5;
        plan.read_barrier_pause = maybe(0.1);
        if (random.chance(0.3)) plan.stress_leases(random);
        limits.eager = random.chance(0.3);
        return plan;
    }
};

}  // namespace qdrantd::replication::sim
