// SPDX-License-Identifier: Apache-2.0
// A block of a few hundred vectors with 6-bit codes, laid out for the all-pairs kernels
// (kernel_table.hpp). The similarity of vectors a and b is
//   scale_a * scale_b * <codes_a, codes_b> + bias_a + bias_b
// Ownership: all arrays are borrowed. The struct is plain data because the sources that are
// compiled for a specific instruction set include it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace qdrantd::vec {

struct CodeBlock {
    /// Codes range from -kCodeMax to kCodeMax.
    static constexpr std::int32_t kCodeMax = 31;
    /// Vectors per tile. The size of a block is a multiple of this.
    static constexpr std::size_t kTileSize = 16;
    /// The largest block that find_nearest_in_block() accepts. Must be a power of two.
    static constexpr std::size_t kBlockVectorsMax = 512;
    /// Neighbours that find_nearest_in_block() returns per vector.
    static constexpr std::size_t kNearest = 5;
    /// Scratch floats that find_nearest_in_block() needs per vector.
    static constexpr std::size_t kScratchPerVector = 2 * kTileSize;

    std::size_t size = 0;
    std::size_t numbers = 0;  // codes per vector: a multiple of 64, up to 65536
    /// The codes, one vector after another.
    const std::int8_t* codes = nullptr;
    /// The same codes plus kCodeMax, interleaved within each tile: codes 0..3 of the first vector,
    /// codes 0..3 of the second, and so on, then codes 4..7.
    const std::uint8_t* tiles = nullptr;
    const std::int32_t* sums = nullptr;  // sum of the codes of each vector
    const float* scales = nullptr;
    const float* biases = nullptr;  // NaN for padding, which is then nobody's neighbour
};

}  // namespace qdrantd::vec
