// SPDX-License-Identifier: Apache-2.0
// Measures proposals per second with synced logs, for one and three peers in one process and for
// several numbers of concurrent proposals. The stores are under TMPDIR, which must be on a real
// disk for the figures to be meaningful.
#include <filesystem>
#include <future>

#include <benchmark/benchmark.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

#include "consensus/testing/local_network.hpp"

namespace qdrantd::consensus {
namespace {

void propose_all(Consensus& peer, std::size_t count, std::uint64_t& counter) {
    std::vector<std::future<bool>> futures;
    futures.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
        auto promise = std::make_shared<std::promise<bool>>();
        futures.push_back(promise->get_future());
        peer.propose(meta::SetClusterKey{"k" + std::to_string(i), std::to_string(++counter)},
                     Deadline::after(std::chrono::seconds(10)),
                     [promise](const Result<bool>& result) { promise->set_value(result.ok()); });
    }
    for (auto& future : futures) {
        if (!future.get()) std::abort();
    }
}

void run(benchmark::State& state) {
    configure_log({.level = LogLevel::kError});
    const auto directory = std::filesystem::temp_directory_path() /
                           ("qdrantd_consensus_bench_" + std::to_string(Random::entropy()));
    {
        LocalNetwork network(directory.string(), std::chrono::milliseconds(100));
        auto& first = network.bootstrap(PeerId(1));
        for (std::int64_t id = 2; id <= state.range(0); ++id) {
            const PeerId peer(static_cast<std::uint64_t>(id));
            if (!network.join(peer, PeerId(1))) state.SkipWithError("cannot join");
            network.eventually([&] { return network.peer(peer).status().is_voter; });
        }
        const auto depth = static_cast<std::size_t>(state.range(1));
        std::uint64_t counter = 0;
        for (auto round : state) {
            (void)round;
            propose_all(first, depth, counter);
        }
        state.SetItemsProcessed(state.iterations() * state.range(1));
    }
    std::filesystem::remove_all(directory);
}

BENCHMARK(run)
    ->Name("proposals")
    ->ArgNames({"peers", "waiting"})
    ->Args({1, 1})
    ->Args({1, 64})
    ->Args({3, 1})
    ->Args({3, 64})
    ->UseRealTime()
    ->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace qdrantd::consensus

BENCHMARK_MAIN();
