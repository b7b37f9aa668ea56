// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/group_neighbours.hpp"

#include <bit>
#include <cfloat>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::index::hnsw {
namespace {

using vec::CodeBlock;

Neighbour unpack_neighbour(float packed) {
    constexpr std::uint32_t kPositionMask = CodeBlock::kBlockVectorsMax - 1;
    const auto bits = std::bit_cast<std::uint32_t>(packed);
    return {std::bit_cast<float>(bits & ~kPositionMask), bits & kPositionMask};
}

}  // namespace

void GroupNeighbours::find(const BlockCodes& codes, std::size_t new_count) {
    const std::size_t size = codes.size();
    const std::size_t stride = codes.padded_size();
    QD_ASSERT(stride <= CodeBlock::kBlockVectorsMax);
    scratch_.resize(CodeBlock::kBlockVectorsMax * CodeBlock::kScratchPerVector);
    nearest_.resize(CodeBlock::kBlockVectorsMax * CodeBlock::kNearest);
    candidates_.resize(CodeBlock::kBlockVectorsMax * kWidth);
    counts_.assign(CodeBlock::kBlockVectorsMax, 0);
    vec::kernels().find_nearest_in_block(codes.block(), new_count, scratch_.data(),
                                         nearest_.data());
    for (std::size_t row = 0; row < size; ++row) {
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i) {
            const float packed = nearest_[i * stride + row];
            add(row, unpack_neighbour(packed), packed > -FLT_MAX);
        }
        const auto arbitrary = static_cast<std::uint32_t>(row + size / 2);
        add(row,
            {-FLT_MAX, arbitrary < size ? arbitrary : arbitrary - static_cast<std::uint32_t>(size)},
            row < new_count && size > 1);
    }
    const float* const last = nearest_.data() + (CodeBlock::kNearest - 1) * stride;
    for (std::uint32_t row = 0; row < size; ++row) {
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i) {
            const float packed = nearest_[i * stride + row];
            if (packed == -FLT_MAX) break;
            const Neighbour neighbour = unpack_neighbour(packed);
            // Otherwise this row is already among the neighbour's own nearest.
            const bool is_new =
                neighbour.similarity < unpack_neighbour(last[neighbour.other]).similarity;
            add(neighbour.other, {neighbour.similarity, row}, is_new);
        }
    }
}

}  // namespace qdrantd::index::hnsw
