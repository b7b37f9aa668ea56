// SPDX-License-Identifier: Apache-2.0
// The cost of recording a request, with and without contention.
#include <qdrantd/metrics/request_statistics.hpp>

#include <benchmark/benchmark.h>

namespace qdrantd::metrics {
namespace {

void record(benchmark::State& state) {
    static RequestStatistics statistics;
    constexpr std::string_view kMethod = "POST";
    constexpr std::string_view kEndpoint = "/collections/{collection_name}/points/query";
    for (auto _ : state)
        statistics.record(
            {kMethod, kEndpoint, 200, true, "things", std::chrono::microseconds(700)});
}
BENCHMARK(record)->Threads(1)->Threads(4)->UseRealTime();

}  // namespace
}  // namespace qdrantd::metrics

BENCHMARK_MAIN();
