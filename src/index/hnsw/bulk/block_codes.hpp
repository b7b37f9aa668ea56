// SPDX-License-Identifier: Apache-2.0
// The memory of a vec::CodeBlock: codes of 6 bits of a few hundred rows, which can be compared all
// with all. Their similarities estimate the raw ones well enough to choose candidates by. How to
// use: reset(), write the codes() of each row and finish() it; build_tiles() those that others are compared
// with. Thread safety: const methods.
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

    /// `bytes` of each row, a multiple of 64.
    explicit BlockCodes(std::size_t bytes) : bytes_(bytes) {}

    void reset(std::size_t rows);
    /// Where the codes of a row belong, -kCodeMax..kCodeMax.
    [[nodiscard]] std::int8_t* codes(std::size_t row) { return codes_.data() + row * bytes_; }
    /// REQUIRES: its codes were written.
    void finish(std::size_t row, const BlockScale& scale);
    /// REQUIRES: all rows were finished.
    void build_tiles();

    [[nodiscard]] std::size_t size() const { return size_; }
    /// The same, and what there is room for in an output.
    [[nodiscard]] std::size_t padded_size() const { return (size_ + kTileSize - 1) / kTileSize * kTileSize; }
    [[nodiscard]] vec::CodeBlock block() const;

    /// out[q * others.padded_size() + i] = similarity of row first + q, q < 4, to row i of
    /// `others`. REQUIRES: first % 4 == 0; `others` were laid.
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
