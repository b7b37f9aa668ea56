// SPDX-License-Identifier: Apache-2.0
// The explicit-state model: every state that three copies, the consensus log and a network that
// loses, doubles and reorders without bound can reach within a budget of writes, set changes,
// restarts and reads, over the same code as the product. Breadth first, states told apart by 128
// bits of hash. Use: explore(Budget). Thread safety: none. Not modelled: transfers of whole states,
// forced promotion, ticks other than the end of a removed copy's lease.
#pragma once

#include <cstdint>
#include <string>

namespace qdrantd::replication::sim {

struct Budget {
    std::uint32_t members = 2;     // of the three copies; the next may be admitted, a third is Dead
    std::uint32_t writes = 1;      // operations
    std::uint32_t attempts = 2;        // attempts at them, by coordinators that retry
    std::uint32_t promotions = 1;  // by the controller, with or without removal of the old primary
    std::uint32_t removals = 0;    // by the controller
    std::uint32_t admissions = 1;  // proposed by primaries
    std::uint32_t restarts = 0;    // with what is durable
    std::uint32_t losses = 0;      // restarts that lose what is not applied, and doubt
    std::uint32_t reads = 1;
    std::uint32_t slow_disks = 0;  // 1: when a write ends is a step of its own
    std::uint64_t states_max = 0;  // stop there, not completed; 0: no bound
};

struct ExplorationResult {
    std::uint64_t states = 0;
    std::uint64_t transitions = 0;
    std::uint64_t depth = 0;
    bool completed = false;
    std::string violation;  // with the steps that lead to it
};

ExplorationResult explore(const Budget& budget);

}  // namespace qdrantd::replication::sim
