// SPDX-License-Identifier: Apache-2.0
// Saves and loads a graph (docs/formats/hnsw-graph.md). The file contains no quantized vectors.
// Thread safety: save_graph() may run concurrently with readers, but not with writers. load_graph()
// needs a graph that no other thread can see yet.
// Errors: kIo. load_graph() also returns kChecksum for corruption, and kFormat for an unknown
// version, different parameters or dangling edges. After a failed load the graph is unusable.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/vector/vector_storage.hpp>

#include "index/hnsw/graph.hpp"

namespace qdrantd::index::hnsw {

/// The parameters, in addition to m, on which a file and its reader must agree.
struct GraphFileKey {
    std::uint64_t seed = 0;
    std::uint32_t dimension = 0;
    model::Distance distance = model::Distance::kCosine;
};

/// The metric by which the edges of a graph were selected (vector_norms.hpp).
enum class EdgeMetric : bool { kSimilarity, kInvertedDistance };

Status save_graph(const Graph& graph, const GraphFileKey& key, EdgeMetric edges,
                  const std::string& path);
Result<EdgeMetric> load_graph(Graph& graph, const GraphFileKey& key, const vec::VectorStorage& rows,
                              const std::string& path);

}  // namespace qdrantd::index::hnsw
