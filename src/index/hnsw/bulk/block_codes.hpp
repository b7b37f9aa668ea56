// SPDX-License-Identifier: Apache-2.0
// Owns the memory of a vec::CodeBlock: 6-bit codes of a few hundred vectors, laid out for all-pairs
// comparison. Their similarities are accurate enough to select candidates.
// How to use: reset(), then write the codes() of each row and finish() it. Call build_tiles() on
// the block that others are compared with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <qdrantd/vector/code_block.hpp>

namespace qdrantd::index::hnsw {

struct BlockScale {
    float scale = 0;
    float bias = 0;
};

class BlockCodes {
  public:
    static constexpr std::size_t kStripVectors = 4;
    static constexpr int kCodeMax = vec::CodeBlock::kCodeMax;

    /// `bytes` is the size of one row, a multiple of 64.
    explicit BlockCodes(std::size_t bytes) : bytes_(bytes) {}

    void reset(std::size_t rows);
    /// Returns the buffer for the codes of a row, which lie in -kCodeMax..kCodeMax.
    [[nodiscard]] std::int8_t* codes(std::size_t row) { return codes_.data() + row * bytes_; }
    /// REQUIRES: the codes of the row have been written.
    void finish(std::size_t row, const BlockScale& scale);
    /// REQUIRES: all rows have been finished.
    void build_tiles();

    [[nodiscard]] std::size_t size() const { return size_; }
    /// size() rounded up to whole tiles, which is also the stride of an output.
    [[nodiscard]] std::size_t padded_size() const {
        return (size_ + kTileSize - 1) / kTileSize * kTileSize;
    }
    [[nodiscard]] vec::CodeBlock block() const;

    /// Sets out[q * others.padded_size() + i] to the similarity of row first + q (q < 4) and row i
    /// of `others`. REQUIRES: first % 4 == 0, and others.build_tiles() has been called.
    void compare(std::size_t first, const BlockCodes& others, float* out) const;

  private:
    static constexpr std::size_t kTileSize = vec::CodeBlock::kTileSize;

    const std::size_t bytes_;
    std::size_t size_ = 0;
    std::vector<std::int8_t> codes_;
    std::vector<std::uint8_t> tiles_;
    std::vector<std::int32_t> sums_;
    std::vector<float> scales_;
    std::vector<float> biases_;
};

}  // namespace qdrantd::index::hnsw
