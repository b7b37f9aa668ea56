// SPDX-License-Identifier: Apache-2.0
// Leaves out the rows of a scan that their codes show to be too far away, and does nothing else: no
// scores, no branches for each row, so that it goes as fast as codes come from memory. Thread
// safety: free functions.
#pragma once

#include <cstddef>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

inline constexpr std::size_t kPruneBatchMax = 64;
/// So many slots further on are fetched from memory.
inline constexpr std::size_t kPrunePrefetchDistance = 8;

/// Moves the slots whose raw similarity may reach `floor` to the front, in order, and returns how
/// many these are. Slots without a code are among them. Behind the `count` slots stand some that
/// are `upcoming` next, and stay. REQUIRES: count <= kPruneBatchMax; the coder of `codes` has bounds,
/// and made `query`.
std::size_t prune(const QuantizedVectors& codes, const QuantizedQuery& query, float floor, Slot* slots,
                 std::size_t count, std::size_t upcoming) noexcept;

}  // namespace qdrantd::index::hnsw
