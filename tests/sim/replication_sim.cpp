// SPDX-License-Identifier: Apache-2.0
// Runs the replication simulation over many seeds.
//   replication_sim --seeds 2000 --start 1 [--turns 1200] [--threads 2]
//                   [--mutant NAME] [--trace] [--twice]
//   replication_sim --mutants [--seeds 10000]   prints how many seeds it takes to detect each one
#include "tests/sim/replication_mutant_names.hpp"
#include "tests/sim/replication_world.hpp"
#include "tests/sim/seed_sim.hpp"

int main(int argc, char** argv) {
    using namespace qdrantd;
    using replication::Mutant;
    sim::SeedSim sim;
    sim.program = "replication_sim";
    sim.turn = "turn";
    sim.turns = 1200;
    sim.mutant_names = replication::sim::kMutantNames;
    sim.must_detect = [](std::size_t i) {
        const auto which = static_cast<Mutant>(i);
        return !replication::sim::is_exempt_from_simulation(which) &&
               !replication::sim::is_degraded_mode_mutant(which);
    };
    sim.run = [](const sim::SeedRun& run) {
        replication::active_mutant = static_cast<Mutant>(run.mutant);
        return sim::run_world<replication::sim::World>(run, "turn");
    };
    return sim::seed_sim_main(sim, argc, argv);
}
