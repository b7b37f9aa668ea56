// SPDX-License-Identifier: Apache-2.0
// Prunes the slots of a scan whose quantized vectors prove them too far away. It returns no scores
// and has no per-slot branches, so it runs at memory bandwidth.
#pragma once

#include <cstddef>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

inline constexpr std::size_t kPruneBatchMax = 64;
/// The number of slots to prefetch ahead.
inline constexpr std::size_t kPrunePrefetchDistance = 8;

/// Moves the slots whose raw similarity may reach `floor` to the front, keeping their order, and
/// returns their number. Slots that are not quantized are kept. The array continues with `upcoming`
/// more slots, which are only prefetched.
/// REQUIRES: count <= kPruneBatchMax; the quantizer of `codes` has_bounds() and produced `query`.
std::size_t prune(const QuantizedVectors& codes, const QuantizedQuery& query, float floor,
                  Slot* slots, std::size_t count, std::size_t upcoming) noexcept;

}  // namespace qdrantd::index::hnsw
