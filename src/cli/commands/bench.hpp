// SPDX-License-Identifier: Apache-2.0
// `qdrantd bench`: how fast a running server searches, and how well; without a collection also how
// fast it takes points, in one that is made for it. Thread safety: free function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct BenchOptions {
    std::string collection;  // empty: one of generated vectors, which is deleted at the end
    std::uint64_t seconds = 5;
    std::size_t clients = 4;
    std::uint64_t limit = 10;
    std::uint64_t ef = 0;  // width of the search in the graph; 0: the server's
    std::string queries;   // NumPy file; empty: the collection's own vectors
    std::string using_vector;
    std::vector<std::string> filter;
    std::uint64_t points = 20'000;  // that are generated
    std::uint64_t size = 384;       // of their vectors
};

Result<int> run_bench(const Context& context, const BenchOptions& options);

}  // namespace qdrantd::cli
