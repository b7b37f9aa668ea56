// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/seed_sim.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <thread>
#include <vector>

#include "tests/sim/mutant_index.hpp"

namespace qdrantd::sim {
namespace {

struct Options {
    std::uint64_t seeds = 100;
    std::uint64_t start = 1;
    std::uint64_t turns = 0;
    unsigned threads = 2;
    std::size_t mutant = 0;
    bool all_mutants = false;
    bool trace = false;
    bool twice = false;
};

struct Totals {
    std::atomic<std::uint64_t> next{0};
    std::atomic<std::uint64_t> steps{0};
    std::atomic<std::uint64_t> failures{0};
    std::mutex print;
};

thread_local std::uint64_t current_seed = 0;

/// Prints the current seed when an assertion aborts the process.
void on_abort(int /*signal*/) {
    char text[64] = "aborted in seed ";
    const auto end = std::to_chars(text + 16, text + 40, current_seed).ptr;
    *end = '\n';
    static_cast<void>(!write(2, text, static_cast<std::size_t>(end + 1 - text)));
    std::signal(SIGABRT, SIG_DFL);
    std::abort();
}

SeedOutcome run_seed(const SeedSim& sim, std::uint64_t seed, const Options& options) {
    current_seed = seed;
    return sim.run({seed, options.turns, options.mutant, options.trace});
}

void print_failure(const SeedSim& sim, std::uint64_t seed, const std::string& failure,
                   const Options& options) {
    std::printf("seed %lu failed at %s\n  replay: %s --seeds 1 --start %lu --%ss %lu%s%s --trace\n",
                seed, failure.c_str(), sim.program.c_str(), seed, sim.turn.c_str(), options.turns,
                options.mutant == 0 ? "" : " --mutant ",
                options.mutant == 0 ? "" : sim.mutant_names[options.mutant]);
}

void work(const SeedSim& sim, const Options& options, Totals& totals) {
    for (;;) {
        const auto seed = options.start + totals.next.fetch_add(1);
        if (seed >= options.start + options.seeds) return;
        auto outcome = run_seed(sim, seed, options);
        totals.steps += outcome.steps;
        if (options.twice && outcome.failure.empty() &&
            run_seed(sim, seed, options).fingerprint != outcome.fingerprint) {
            outcome.failure = "a second run of the same seed produced a different fingerprint";
        }
        if (outcome.failure.empty()) continue;
        totals.failures += 1;
        const std::scoped_lock lock(totals.print);
        print_failure(sim, seed, outcome.failure, options);
    }
}

int run_seeds(const SeedSim& sim, const Options& options) {
    Totals totals;
    std::vector<std::thread> threads;
    for (unsigned i = 0; i < options.threads; ++i) {
        threads.emplace_back([&] { work(sim, options, totals); });
    }
    for (auto& thread : threads)
        thread.join();
    std::printf("seeds=%lu steps=%lu failures=%lu\n", options.seeds, totals.steps.load(),
                totals.failures.load());
    return totals.failures == 0 ? 0 : 1;
}

struct Detection {
    std::uint64_t seeds = 0;  // The seeds run until detection; 0 if it was not detected.
    std::string failure;
};

/// Runs seeds in the child process. Writes each seed to `out` before running it, then the failure.
[[noreturn]] void detect_in_child(const SeedSim& sim, const Options& options, int out) {
    static_cast<void>(!freopen("/dev/null", "w", stderr));
    for (std::uint64_t seed = options.start; seed < options.start + options.seeds; ++seed) {
        static_cast<void>(!write(out, &seed, sizeof(seed)));
        const auto outcome = run_seed(sim, seed, options);
        if (outcome.failure.empty()) continue;
        static_cast<void>(!write(out, outcome.failure.data(), outcome.failure.size()));
        _exit(1);
    }
    _exit(0);
}

/// Searches for a failing seed in a child process, because a mutant may trigger an assertion.
Detection detect_mutant(const SeedSim& sim, const Options& options) {
    // Fork one at a time until the write end is closed, or another child would keep it open.
    static std::mutex forking;
    std::unique_lock lock(forking);
    int pipe_ends[2];
    if (pipe(pipe_ends) != 0) return {};
    std::fflush(stdout);
    const auto child = fork();
    if (child == 0) {
        close(pipe_ends[0]);
        detect_in_child(sim, options, pipe_ends[1]);
    }
    close(pipe_ends[1]);
    lock.unlock();
    std::string output;
    char buffer[4096];
    for (ssize_t got = 0; (got = read(pipe_ends[0], buffer, sizeof(buffer))) > 0;) {
        output.append(buffer, static_cast<std::size_t>(got));
    }
    close(pipe_ends[0]);
    int status = 0;
    waitpid(child, &status, 0);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
    // The output is eight bytes per seed, followed by the failure unless an assertion ended the
    // run.
    std::uint64_t count = 0;
    while ((count + 1) * 8 <= output.size()) {
        std::uint64_t seed = 0;
        std::memcpy(&seed, output.data() + count * 8, 8);
        if (seed != options.start + count) break;
        ++count;
    }
    auto failure = output.substr(count * 8);
    return {count, failure.empty() ? "an assertion of the core" : failure};
}

int run_mutants(const SeedSim& sim, const Options& options) {
    std::vector<std::size_t> mutants;
    for (std::size_t i = 1; i < sim.mutant_names.size(); ++i) {
        if (sim.must_detect(i) && (options.mutant == 0 || options.mutant == i))
            mutants.push_back(i);
    }
    std::vector<Detection> found(mutants.size());
    std::atomic<std::size_t> next{0};
    std::vector<std::thread> threads;
    for (unsigned i = 0; i < options.threads; ++i) {
        threads.emplace_back([&] {
            for (std::size_t at = next++; at < mutants.size(); at = next++) {
                auto mutant_options = options;
                mutant_options.mutant = mutants[at];
                found[at] = detect_mutant(sim, mutant_options);
            }
        });
    }
    for (auto& thread : threads)
        thread.join();
    std::uint64_t missed = 0;
    std::printf("| mutant | seeds | first failure |\n|---|---:|---|\n");
    for (std::size_t i = 0; i < mutants.size(); ++i) {
        missed += found[i].seeds == 0 ? 1U : 0U;
        std::printf("| %s | %s | %s |\n", sim.mutant_names[mutants[i]],
                    found[i].seeds == 0 ? "not found" : std::to_string(found[i].seeds).c_str(),
                    found[i].failure.c_str());
    }
    std::printf("mutants=%zu missed=%lu\n", mutants.size(), missed);
    return missed == 0 ? 0 : 1;
}

bool parse(const SeedSim& sim, int argc, char** argv, Options& options) {
    for (int i = 1; i < argc; ++i) {
        const std::string name = argv[i];
        if (name == "--mutants") {
            options.all_mutants = true;
            continue;
        }
        if (name == "--trace" || name == "--twice") {
            (name == "--trace" ? options.trace : options.twice) = true;
            continue;
        }
        if (i + 1 == argc) return false;
        const char* value = argv[++i];
        if (name == "--mutant") {
            options.mutant = mutant_index(sim.mutant_names, value);
            if (options.mutant == 0) return false;
            continue;
        }
        char* end = nullptr;
        const auto number = std::strtoull(value, &end, 10);
        if (end == value || *end != '\0') return false;
        if (name == "--seeds") {
            options.seeds = number;
        } else if (name == "--start") {
            options.start = number;
        } else if (name == "--" + sim.turn + "s") {
            options.turns = number;
        } else if (name == "--threads" && number > 0) {
            options.threads = static_cast<unsigned>(number);
        } else {
            return false;
        }
    }
    return true;
}

}  // namespace

int seed_sim_main(const SeedSim& sim, int argc, char** argv) {
    Options options;
    options.turns = sim.turns;
    if (!parse(sim, argc, argv, options)) {
        std::fprintf(stderr,
                     "usage: %s [--seeds N] [--start S] [--%ss T] [--threads K] [--mutant NAME] "
                     "[--mutants] [--trace] [--twice]\n",
                     sim.program.c_str(), sim.turn.c_str());
        return 2;
    }
    if (const char* seed = std::getenv("QDRANTD_SEED")) {
        options.start = std::strtoull(seed, nullptr, 10);
        options.seeds = 1;
    }
    if (options.all_mutants) return run_mutants(sim, options);
    std::signal(SIGABRT, on_abort);
    return run_seeds(sim, options);
}

}  // namespace qdrantd::sim
