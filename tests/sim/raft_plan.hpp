// SPDX-License-Identifier: Apache-2.0
// The random parameters of one seed: cluster size, limits and fault rates. As in swarm testing,
// each fault is enabled with probability one half and gets a random rate, so that seeds differ in
// kind and not only in detail.
#pragma once

#include <cstdint>

#include <qdrantd/base/random.hpp>
#include <qdrantd/raft/config.hpp>

namespace qdrantd::raft::sim {

struct Plan {
    std::uint64_t voters = 3;
    std::uint64_t learners = 0;
    std::uint64_t ticks = 0;  // The length of the fault phase.

    Config limits;  // Without the id and the seed.

    double loss = 0;
    double duplication = 0;
    std::uint64_t delay_ticks = 1;    // The delay of most messages.
    std::uint64_t reorder_ticks = 0;  // The extra delay of reordered messages.
    double reorder = 0;
    double partition = 0;               // per tick
    std::uint64_t partition_ticks = 1;  // The maximum duration.
    double crash = 0;                   // per tick
    double torn = 0;                    // per crash
    double slow_disk = 0;               // per sync
    std::uint64_t slow_disk_ticks = 0;
    double pause = 0;  // per tick
    std::uint64_t pause_ticks = 0;
    bool tick_skew = false;
    double membership = 0;          // per tick
    double wipe = 0;                // relative to `membership`
    double transfer = 0;            // per tick
    double compaction = 0;          // per tick and peer
    double snapshot_report = 0;     // per snapshot sent; the report may be wrong
    double unreachable_report = 0;  // per tick
    double propose = 0;             // per tick
    double oversized = 0;           // per proposal
    double burst = 0;               // per proposal
    double read = 0;                // per tick
    double pump_each = 1;  // per delivery: processed immediately instead of at the end of the tick

    static Plan draw(Random& random, std::uint64_t ticks);
};

inline Plan Plan::draw(Random& random, std::uint64_t ticks) {
    Plan plan;
    const auto maybe = [&](double rate_max) {
        return random.chance(0.5) ? random.unit() * rate_max : 0.0;
    };
    plan.ticks = ticks;
    plan.voters = random.chance(0.4) ? 3 : 1 + random.below(7);
    plan.learners = random.chance(0.3) ? random.below(6) : random.below(3);
    plan.delay_ticks = 1 + random.below(3);
    // An election takes four sequential messages. With a shorter timeout, most votes would split.
    plan.limits.election_ticks =
        static_cast<std::uint32_t>(4 + 4 * plan.delay_ticks + random.below(8));
    plan.limits.heartbeat_ticks = static_cast<std::uint32_t>(1 + random.below(2));
    plan.limits.snapshot_ticks = plan.limits.election_ticks * 3;
    plan.limits.max_message_bytes = random.chance(0.3) ? 40 : 100 + random.below(2000);
    plan.limits.max_inflight_messages = 1 + random.below(8);
    plan.limits.max_inflight_bytes = 100 + random.below(4000);
    plan.limits.max_entry_bytes = 200;
    plan.limits.max_uncommitted_bytes = 300 + random.below(4000);
    plan.limits.max_apply_bytes = 50 + random.below(2000);
    plan.limits.max_pending_reads = 1 + random.below(20);
    plan.loss = maybe(0.3);
    plan.duplication = maybe(0.5);
    plan.reorder = maybe(0.3);
    plan.reorder_ticks = random.below(200);
    plan.partition = maybe(0.03);
    plan.partition_ticks = 10 + random.below(600);
    plan.crash = maybe(0.02);
    plan.torn = random.chance(0.8) ? 0.5 : 0;
    plan.slow_disk = maybe(0.5);
    plan.slow_disk_ticks = 1 + random.below(random.chance(0.2) ? 200 : 12);
    plan.pause = maybe(0.01);
    plan.pause_ticks = 1 + random.below(300);
    plan.tick_skew = random.chance(0.5);
    plan.membership = maybe(0.05);
    plan.wipe = maybe(1.0);
    plan.transfer = maybe(0.02);
    plan.compaction = maybe(0.05);
    plan.snapshot_report = maybe(1.0);
    plan.unreachable_report = maybe(0.05);
    plan.propose = random.unit() * 0.6;
    plan.oversized = maybe(0.05);
    plan.burst = maybe(0.2);
    plan.read = maybe(0.3);
    plan.pump_each = random.chance(0.5) ? 1.0 : random.unit();
    return plan;
}

}  // namespace qdrantd::raft::sim
