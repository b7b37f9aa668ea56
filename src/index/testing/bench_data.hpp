// SPDX-License-Identifier: Apache-2.0
// What hnsw_bench measures on: the shared real embeddings with their exact scores where they are
// there (QDRANTD_DATA, else ../shared/data beside the repository), else generated clusters. Rows
// and queries are unit length; the metric is Cosine.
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
    /// The exact score of the 10th neighbour of each query, less the tolerance of ties.
    std::vector<float> recall_thresholds;
};

inline constexpr std::size_t kTop = 10;

/// At most the first `limit` rows, turned into `dimension` numbers, a multiple of 16; 0: as many as
/// they have. Fewer than these keep distances only roughly, and more of them to the letter.
BenchData load_bench_data(std::uint32_t limit, std::uint32_t dimension);

}  // namespace qdrantd::bench
