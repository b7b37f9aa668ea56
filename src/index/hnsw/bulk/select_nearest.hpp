// SPDX-License-Identifier: Apache-2.0
// The largest few of many similarities. Thread safety: free functions.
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

/// Writes the `few` largest of `values` and their places to `out`, the largest first, and returns
/// their number: less than `few` where fewer are above -FLT_MAX / 2. NaN is not. Those that differ
/// by less than 1 in 10,000 may change places. REQUIRES: count <= kSelectInputMax; 0 < few <=
/// kSelectOutputMax; `values` can be read up to a multiple of 4.
std::size_t find_nearest(const float* values, std::size_t count, std::size_t few, Neighbour* out);

}  // namespace qdrantd::index::hnsw
