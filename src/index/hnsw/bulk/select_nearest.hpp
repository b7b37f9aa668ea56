// SPDX-License-Identifier: Apache-2.0
// Top-k selection among similarities.
#pragma once

#include <cstddef>
#include <cstdint>

namespace qdrantd::index::hnsw {

struct Neighbour {
    float similarity = 0;
    std::uint32_t other = 0;
};

inline constexpr std::size_t kSelectInputMax = 1024;
inline constexpr std::size_t kSelectOutputMax = 128;

/// Writes the `k` largest `values` and their positions to `out`, largest first, and returns their
/// number. NaN and values below -FLT_MAX / 2 are skipped, so there may be fewer than `k`. Values
/// that differ by less than 1 in 10,000 may be swapped.
/// REQUIRES: count <= kSelectInputMax; 0 < k <= kSelectOutputMax; `values` is readable up to a
/// multiple of 4.
std::size_t find_nearest(const float* values, std::size_t count, std::size_t k, Neighbour* out);

}  // namespace qdrantd::index::hnsw
