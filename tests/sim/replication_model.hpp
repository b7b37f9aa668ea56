// SPDX-License-Identifier: Apache-2.0
// An explicit-state model checker that runs the product's code. It explores, breadth first, every
// state that three replicas and the consensus log can reach within a budget of writes, set changes,
// restarts and reads, over a network with unbounded loss, duplication and reordering. States are
// identified by a 128-bit hash. Snapshot transfers and forced promotions are not modelled, and the
// only ticks are those that end the wait for a removed replica's lease.
// Thread safety: none.
#pragma once

#include <cstdint>
#include <string>

namespace qdrantd::replication::sim {

struct Budget {
    // In-sync replicas. The next one may be admitted; any other is dead.
    std::uint32_t members = 2;
    std::uint32_t writes = 1;      // Distinct operations.
    std::uint32_t attempts = 2;    // Attempts at them, including retries.
    std::uint32_t promotions = 1;  // By the controller, with or without removing the old primary.
    std::uint32_t removals = 0;    // By the controller.
    std::uint32_t admissions = 1;  // Proposed by primaries.
    std::uint32_t restarts = 0;    // Restarts that keep all durable state.
    std::uint32_t losses = 0;      // Restarts that lose unapplied entries and fence the replica.
    std::uint32_t reads = 1;
    std::uint32_t slow_disks = 0;  // If 1, the completion of a write is a separate step.
    std::uint64_t states_max = 0;  // Stops the search as incomplete; 0 means no limit.
};

struct ExplorationResult {
    std::uint64_t states = 0;
    std::uint64_t transitions = 0;
    std::uint64_t depth = 0;
    bool completed = false;
    std::string violation;  // Includes the steps that lead to it.
};

ExplorationResult explore(const Budget& budget);

}  // namespace qdrantd::replication::sim
