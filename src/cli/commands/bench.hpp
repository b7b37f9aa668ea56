// SPDX-License-Identifier: Apache-2.0
// `qdrantd bench` measures search throughput, latency and recall. Without a collection, it first
// measures upload throughput into a temporary one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct BenchOptions {
    std::string collection;  // empty: a temporary collection of generated vectors
    std::uint64_t seconds = 5;
    std::size_t clients = 4;
    std::uint64_t limit = 10;
    std::uint64_t ef = 0;  // `hnsw_ef`; 0: the server's default
    std::string queries;   // NumPy file; empty: the collection's own vectors
    std::string using_vector;
    std::vector<std::string> filter;
    std::uint64_t points = 20'000;  // the number of generated points
    std::uint64_t size = 384;       // the dimensions of the generated vectors
};

Result<int> run_bench(const Context& context, const BenchOptions& options);

}  // namespace qdrantd::cli
