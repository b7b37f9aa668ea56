// SPDX-License-Identifier: Apache-2.0
// The data for hnsw_bench: real embeddings with their exact scores from QDRANTD_DATA (default:
// ../shared/data next to the repository), or generated clusters if those do not exist. Vectors and
// queries have unit length, and the metric is Cosine.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::bench {

struct BenchData {
    std::string name;
    std::uint32_t dimension = 0;
    std::uint32_t count = 0;
    std::unique_ptr<vec::VectorStorage> rows;
    std::unique_ptr<vec::VectorStorage> queries;
    std::uint32_t query_count = 0;
    /// The exact score of each query's 10th neighbour, minus a tolerance for ties.
    std::vector<float> recall_thresholds;
};

inline constexpr std::size_t kTop = 10;

/// Loads at most `limit` vectors and rotates them into `dimension` dimensions, a multiple of 16 (0
/// keeps the original). Fewer dimensions preserve distances only roughly, and more exactly.
BenchData load_bench_data(std::uint32_t limit, std::uint32_t dimension);

}  // namespace qdrantd::bench
