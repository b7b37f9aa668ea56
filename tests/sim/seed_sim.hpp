// SPDX-License-Identifier: Apache-2.0
// The driver of a seeded simulation: command line, threads, replay commands and mutant detection.
// Fill in a SeedSim and return seed_sim_main() from main(). The output ends with the line "seeds=N
// steps=N failures=N". The exit status is 0 if nothing failed (or, with --mutants, if every mutant
// was detected). QDRANTD_SEED=S runs only seed S.
// Thread safety: `run` is called from several threads and in child processes.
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
    std::size_t mutant = 0;  // The index of a mutant; 0 means none.
    bool trace = false;
};

struct SeedOutcome {
    std::uint64_t steps = 0;
    std::uint64_t fingerprint = 0;
    std::string failure;  // Empty if nothing failed.
};

struct SeedSim {
    std::string program;
    std::string turn;  // The name of a time step; "tick" creates the option --ticks.
    std::uint64_t turns = 0;
    std::span<const char* const> mutant_names;  // The first one is "none".
    /// Selects the mutants that the simulation must detect. The others have their own tests.
    std::function<bool(std::size_t mutant)> must_detect;
    std::function<SeedOutcome(const SeedRun&)> run;
};

int seed_sim_main(const SeedSim& sim, int argc, char** argv);

/// Implements SeedSim::run for a simulated World.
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
