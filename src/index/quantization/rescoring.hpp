// SPDX-License-Identifier: Apache-2.0
// Exact scores for the best candidates of a walk over codes. Candidates are taken in the order of
// their estimates until none left could reach the best `k`: the margin is a multiple of the errors
// seen so far, so the oversampling follows the data. Thread safety: pure but for `best`.
#pragma once

#include <cstddef>
#include <span>

#include <qdrantd/vector/vector_codec.hpp>
#include <qdrantd/vector/vector_storage.hpp>

#include "index/hnsw/candidates.hpp"

namespace qdrantd::index::hnsw {

/// Leaves the `k` closest of `candidates` (closest estimate first) in `best`, scored by the rows.
/// `least`: so many are scored at any rate. Returns how many were.
std::size_t rescore(const vec::VectorScorer& query, const vec::VectorStorage& rows,
                    std::span<const Candidate> candidates, std::size_t k, std::size_t least,
                    BoundedHeap& best);

}  // namespace qdrantd::index::hnsw
