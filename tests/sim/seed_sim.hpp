// SPDX-License-Identifier: Apache-2.0
// The driver of a simulation that runs from seeds: command line, threads, replay lines, and the
// hunt for planted bugs. How to use: fill SeedSim and return seed_sim_main() from main(). It ends
// with one line "seeds=N steps=N failures=N"; exit status 0 when nothing failed (and every planted
// bug was found). QDRANTD_SEED=S runs the one seed S. Thread safety: `run` is called from several
// threads, and in children of the process.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <span>
#include <string>

namespace qdrantd::sim {

struct SeedRun {
    std::uint64_t seed = 1;
    std::uint64_t turns = 0;
    std::size_t mutant = 0;  // index of a planted bug; 0: none
    bool trace = false;
};

struct SeedOutcome {
    std::uint64_t steps = 0;
    std::uint64_t fingerprint = 0;
    std::string failure;  // empty: nothing failed
};

struct SeedSim {
    std::string program;
    std::string turn;  // what one step of time is called: "tick" makes the option --ticks
    std::uint64_t turns = 0;
    std::span<const char* const> mutant_names;  // the first is no bug
    /// Planted bugs that the simulation cannot miss are hunted; the others have tests of their own.
    std::function<bool(std::size_t mutant)> must_detect;
    std::function<SeedOutcome(const SeedRun&)> run;
};

int seed_sim_main(const SeedSim& sim, int argc, char** argv);

/// The `run` of a simulated World.
template <typename World>
SeedOutcome run_world(const SeedRun& run, const std::string& turn) {
    World world(run.seed, run.turns, run.trace);
    SeedOutcome outcome;
    try {
        world.run();
        outcome.fingerprint = world.fingerprint();
    } catch (const std::exception& error) {
        outcome.failure = turn + " " + std::to_string(world.now()) + ": " + error.what();
    }
    outcome.steps = world.steps();
    return outcome;
}

}  // namespace qdrantd::sim
