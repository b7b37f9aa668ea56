// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/group_neighbours.hpp"

#include <bit>
#include <cfloat>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::index::hnsw {
namespace {

using vec::CodeBlock;

Neighbour near_of(float with_place) {
    constexpr std::uint32_t kPlace = CodeBlock::kBlockVectorsMax - 1;
    const auto bits = std::bit_cast<std::uint32_t>(with_place);
    return {std::bit_cast<float>(bits & ~kPlace), bits & kPlace};
}

}  // namespace

void GroupNeighbours::find(const BlockCodes& codes, std::size_t fresh) {
    const std::size_t size = codes.size();
    const std::size_t stride = codes.padded_size();
    QD_ASSERT(stride <= CodeBlock::kBlockVectorsMax);
    scratch_.resize(CodeBlock::kBlockVectorsMax * CodeBlock::kScratchPerVector);
    nearest_.resize(CodeBlock::kBlockVectorsMax * CodeBlock::kNearest);
    candidates_.resize(CodeBlock::kBlockVectorsMax * kWidth);
    counts_.assign(CodeBlock::kBlockVectorsMax, 0);
    vec::kernels().find_nearest_in_block(codes.block(), fresh, scratch_.data(), nearest_.data());
    for (std::size_t row = 0; row < size; ++row) {
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i) {
            const float found = nearest_[i * stride + row];
            add(row, near_of(found), found > -FLT_MAX);
        }
        const auto stranger = static_cast<std::uint32_t>(row + size / 2);
        add(row,
            {-FLT_MAX, stranger < size ? stranger : stranger - static_cast<std::uint32_t>(size)},
            row < fresh && size > 1);
    }
    const float* const last = nearest_.data() + (CodeBlock::kNearest - 1) * stride;
    for (std::uint32_t row = 0; row < size; ++row) {
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i) {
            const float found = nearest_[i * stride + row];
            if (found == -FLT_MAX) break;
            const Neighbour near = near_of(found);
            // Or it has this one already.
            const bool is_new = near.similarity < near_of(last[near.other]).similarity;
            add(near.other, {near.similarity, row}, is_new);
        }
    }
}

}  // namespace qdrantd::index::hnsw
