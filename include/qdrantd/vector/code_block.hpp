// SPDX-License-Identifier: Apache-2.0
// Codes of 6 bits of some hundred rows, as the kernels take them that compare all with all
// (kernel_table.hpp). The similarity of two rows is
//   scale_a * scale_b * <codes_a, codes_b> + bias_a + bias_b
// Ownership: borrows all. Plain data, for the sources of instruction sets include it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace qdrantd::vec {

struct CodeBlock {
    /// Codes are -kCodeMax..kCodeMax.
    static constexpr std::int32_t kCodeMax = 31;
    /// Rows that are laid together, and that the size is a multiple of.
    static constexpr std::size_t kTileSize = 16;
    /// Of a block whose nearest rows are asked for; a power of two.
    static constexpr std::size_t kBlockVectorsMax = 512;
    /// So many are found for each row.
    static constexpr std::size_t kNearest = 5;
    /// Floats for each row that finding them works in.
    static constexpr std::size_t kScratchPerVector = 2 * kTileSize;

    std::size_t size = 0;
    std::size_t numbers = 0;  // of a row: a multiple of 64, up to 65536
    /// Row by row.
    const std::int8_t* codes = nullptr;
    /// The same plus kCodeMax, tile by tile: codes 0..3 of a tile's first row, those of its second
    /// one, …, then codes 4..7.
    const std::uint8_t* tiles = nullptr;
    const std::int32_t* sums = nullptr;  // of the codes of each row
    const float* scales = nullptr;
    const float* biases = nullptr;  // NaN for a row that fills a tile: it is near to nothing
};

}  // namespace qdrantd::vec
