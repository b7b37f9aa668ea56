// SPDX-License-Identifier: Apache-2.0
// Runs the Raft simulation over many seeds.
//   raft_sim --seeds 2000 --start 1 [--ticks 2500] [--threads 2]
//            [--mutant NAME] [--trace] [--twice]
//   raft_sim --mutants [--seeds 10000]   prints how many seeds it takes to detect each mutant
#include "tests/sim/mutant_names.hpp"
#include "tests/sim/raft_world.hpp"
#include "tests/sim/seed_sim.hpp"

int main(int argc, char** argv) {
    using namespace qdrantd;
    sim::SeedSim sim;
    sim.program = "raft_sim";
    sim.turn = "tick";
    sim.turns = 2500;
    sim.mutant_names = raft::sim::kMutantNames;
    sim.must_detect = [](std::size_t) { return true; };
    sim.run = [](const sim::SeedRun& run) {
        raft::active_mutant = static_cast<raft::Mutant>(run.mutant);
        return sim::run_world<raft::sim::World>(run, "tick");
    };
    return sim::seed_sim_main(sim, argc, argv);
}
