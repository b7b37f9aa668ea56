// SPDX-License-Identifier: Apache-2.0
// The all-pairs kernels for code blocks, generic over the Products types of registers.hpp.
// kernel_table.hpp documents their contracts.
#pragma once

#include <cfloat>

#include <qdrantd/vector/code_block.hpp>

#include "vector/registers.hpp"

namespace qdrantd::vec {
namespace {

inline constexpr std::size_t kTileSize = CodeBlock::kTileSize;

/// Compares four rows with kWide registers of `others`, starting at row `from`.
template <typename P, std::size_t kWide>
__attribute__((noinline)) void compare_four(const CodeBlock& rows, std::size_t first,
                                            const CodeBlock& others, std::size_t from, float* out,
                                            std::size_t stride) noexcept {
    using Ints = typename P::Ints;
    using Floats = typename P::Floats;
    constexpr std::size_t kPairSumMax = 2 * CodeBlock::kCodeMax * 2 * CodeBlock::kCodeMax;
    constexpr std::size_t kRun = P::kAccumulatorMax / kPairSumMax * 4;
    const std::size_t n = rows.numbers;
    const std::int8_t* const four = rows.codes + first * n;
    const std::uint8_t* const tiles =
        others.tiles + from / kTileSize * kTileSize * n + from % kTileSize * 4;
    Ints sums[4][kWide];
    for (std::size_t q = 0; q < 4; ++q) {
        for (std::size_t w = 0; w < kWide; ++w)
            sums[q][w] = Ints{} - CodeBlock::kCodeMax * rows.sums[first + q];
    }
    for (std::size_t i = 0; i < n;) {
        typename P::Accumulator partial_sums[4][kWide] = {};
        // Unrolling this loop would spill half of the accumulators to memory.
#pragma GCC unroll 1
        for (const std::size_t end = n - i > kRun ? i + kRun : n; i < end; i += 4) {
            Ints lanes[kWide];
            for (std::size_t w = 0, at = 0; w < kWide; ++w, at += P::kLanes)
                lanes[w] =
                    load<Ints>(tiles + (at / kTileSize * n + i) * kTileSize + at % kTileSize * 4);
            for (std::size_t q = 0; q < 4; ++q) {
                const Ints codes = Ints{} + load<std::int32_t>(four + q * n + i);
                for (std::size_t w = 0; w < kWide; ++w)
                    partial_sums[q][w] = P::add(partial_sums[q][w], lanes[w], codes);
            }
        }
        for (std::size_t q = 0; q < 4; ++q) {
            for (std::size_t w = 0; w < kWide; ++w)
                sums[q][w] += P::total(partial_sums[q][w]);
        }
    }
    for (std::size_t w = 0; w < kWide; ++w, from += P::kLanes) {
        const auto scales = load<Floats>(others.scales + from);
        const auto biases = load<Floats>(others.biases + from);
        for (std::size_t q = 0; q < 4; ++q) {
            const Floats products = __builtin_convertvector(sums[q][w], Floats);
            const Floats similarities =
                products * (scales * rows.scales[first + q]) + (biases + rows.biases[first + q]);
            // Packing an index into the low bits would turn infinity into NaN.
            store(out + q * stride + from, P::min(Floats{} + FLT_MAX, similarities));
        }
    }
}

/// Compares four rows with all rows of `others` from the tile that starts at `from`.
template <typename P>
inline void compare_strip(const CodeBlock& rows, std::size_t first, const CodeBlock& others,
                          std::size_t from, float* out, std::size_t stride) noexcept {
    for (; from + 2 * P::kLanes <= others.size; from += 2 * P::kLanes)
        compare_four<P, 2>(rows, first, others, from, out, stride);
    if (2 * P::kLanes > kTileSize && from < others.size)
        compare_four<P, 1>(rows, first, others, from, out, stride);
}

/// Stores row indexes in the low bits of the similarities, so that min and max move both together.
template <typename P>
inline auto pack_indexes(typename P::Floats similarities, typename P::Ints indexes) noexcept {
    constexpr auto kSimilarityMask = static_cast<std::int32_t>(~(CodeBlock::kBlockVectorsMax - 1));
    return as<typename P::Floats>((as<typename P::Ints>(similarities) & kSimilarityMask) | indexes);
}

/// Selecting the exact nearest neighbours would cost as much as computing the similarities.
/// Instead, a row's neighbours are distributed round-robin over buckets, and each bucket keeps only
/// its nearest. The buckets of a tile are contiguous: 16 for the rows before the tile, then 16 for
/// the remaining rows, each with one entry per row of the tile.
inline float* buckets_of(float* buckets, std::size_t row) noexcept {
    return buckets + row / kTileSize * kTileSize * CodeBlock::kScratchPerVector + row % kTileSize;
}

/// Distributes the similarities of rows first..first+3 to their own buckets and to those of the
/// later tiles.
template <typename P>
inline void distribute_strip(const float* strip, std::size_t first, std::size_t size,
                             float* buckets) noexcept {
    using Floats = typename P::Floats;
    using Ints = typename P::Ints;
    static constexpr std::int32_t kLaneIndexes[kTileSize] = {0, 1, 2,  3,  4,  5,  6,  7,
                                                             8, 9, 10, 11, 12, 13, 14, 15};
    const std::size_t from = first / kTileSize * kTileSize;
    for (std::size_t lane = 0; lane < kTileSize; lane += P::kLanes) {
        Floats best[4];
        for (auto& bucket : best)
            bucket = Floats{} - FLT_MAX;
        for (std::size_t tile = from; tile < size; tile += kTileSize) {
            const Ints indexes = load<Ints>(kLaneIndexes + lane) + static_cast<std::int32_t>(tile);
            for (std::size_t q = 0; q < 4; ++q) {
                const auto similarities = load<Floats>(strip + q * size + tile + lane);
                best[q] = P::max(pack_indexes<P>(similarities, indexes), best[q]);
                if (tile == from) continue;
                float* const other_bucket =
                    buckets_of(buckets, tile) + (first % kTileSize + q) * kTileSize + lane;
                const Ints row_index = Ints{} + static_cast<std::int32_t>(first + q);
                store(other_bucket,
                      P::max(pack_indexes<P>(similarities, row_index), load<Floats>(other_bucket)));
            }
        }
        float best_lanes[4][P::kLanes];
        for (std::size_t q = 0; q < 4; ++q)
            store(best_lanes[q], best[q]);
        for (std::size_t i = 0; i < P::kLanes; ++i) {
            for (std::size_t q = 0; q < 4; ++q)
                buckets_of(buckets, first)[(kTileSize + lane + i) * kTileSize + q] =
                    best_lanes[q][i];
        }
    }
}

template <typename P>
inline void find_nearest_rows(const CodeBlock& block, std::size_t compared, float* buckets,
                              float* out) noexcept {
    using Floats = typename P::Floats;
    const std::size_t size = block.size;
    const Floats none = Floats{} - FLT_MAX;
    for (std::size_t at = 0; at < size * CodeBlock::kScratchPerVector; at += P::kLanes)
        store(buckets + at, none);
    float* const strip = out;
    static_assert(CodeBlock::kNearest >= 4);
    for (std::size_t first = 0; first < (compared + kTileSize - 1) / kTileSize * kTileSize;
         first += 4) {
        compare_strip<P>(block, first, block, first / kTileSize * kTileSize, strip, size);
        for (std::size_t q = 0; q < 4; ++q)
            strip[q * size + first + q] = __builtin_nanf("");
        distribute_strip<P>(strip, first, size, buckets);
    }
    for (std::size_t row = 0; row < size; row += P::kLanes) {
        Floats nearest[CodeBlock::kNearest];
        for (auto& neighbour : nearest)
            neighbour = none;
        for (std::size_t bucket = 0; bucket < CodeBlock::kScratchPerVector; ++bucket) {
            auto candidate = load<Floats>(buckets_of(buckets, row) + bucket * kTileSize);
            for (auto& neighbour : nearest) {
                const Floats nearer = P::max(candidate, neighbour);
                candidate = P::min(candidate, neighbour);
                neighbour = nearer;
            }
        }
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i)
            store(out + i * size + row, nearest[i]);
    }
}

}  // namespace
}  // namespace qdrantd::vec

#define QD_DEFINE_BLOCK_KERNELS(Products)                                                    \
    void compare_block(const CodeBlock& rows, std::size_t first, const CodeBlock& others,    \
                       float* out) noexcept {                                                \
        compare_strip<Products>(rows, first, others, 0, out, others.size);                   \
    }                                                                                        \
    void find_nearest_in_block(const CodeBlock& block, std::size_t compared, float* scratch, \
                               float* out) noexcept {                                        \
        find_nearest_rows<Products>(block, compared, scratch, out);                          \
    }
