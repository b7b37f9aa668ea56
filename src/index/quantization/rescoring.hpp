// SPDX-License-Identifier: Apache-2.0
// Rescores the best candidates of a quantized search with the original vectors. Candidates are
// processed in the order of their estimates until no remaining one could reach the top `k`. The
// margin is a multiple of the errors seen so far, so the oversampling adapts to the data.
// Thread safety: only `best` is modified.
#pragma once

#include <cstddef>
#include <span>

#include <qdrantd/vector/vector_codec.hpp>
#include <qdrantd/vector/vector_storage.hpp>

#include "index/hnsw/candidates.hpp"

namespace qdrantd::index::hnsw {

/// Leaves the `k` closest of `candidates`, which are sorted by estimate, in `best` with exact
/// scores. Rescores at least `count_min` candidates, and returns how many it rescored.
std::size_t rescore(const vec::VectorScorer& query, const vec::VectorStorage& rows,
                    std::span<const Candidate> candidates, std::size_t k, std::size_t count_min,
                    CandidateHeap& best);

}  // namespace qdrantd::index::hnsw
