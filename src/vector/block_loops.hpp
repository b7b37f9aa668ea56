// SPDX-License-Identifier: Apache-2.0
// The kernels that compare blocks of codes all with all, written once over the Products of
// registers.hpp. Contracts: kernel_table.hpp.
#pragma once

#include <cfloat>

#include <qdrantd/vector/code_block.hpp>

#include "vector/registers.hpp"

namespace qdrantd::vec {
namespace {

inline constexpr std::size_t kTileSize = CodeBlock::kTileSize;

/// Four rows against kWide registers of others, from `from` on.
template <typename P, std::size_t kWide>
__attribute__((noinline)) void compare_four(const CodeBlock& rows, std::size_t first,
                                            const CodeBlock& others, std::size_t from, float* out,
                                            std::size_t stride) noexcept {
    using Ints = typename P::Ints;
    using Floats = typename P::Floats;
    constexpr std::size_t kMostStep = 2 * CodeBlock::kCodeMax * 2 * CodeBlock::kCodeMax;
    constexpr std::size_t kRun = P::kAccumulatorMax / kMostStep * 4;
    const std::size_t n = rows.numbers;
    const std::int8_t* const four = rows.codes + first * n;
    const std::uint8_t* const tiles = others.tiles + from / kTileSize * kTileSize * n + from % kTileSize * 4;
    Ints sums[4][kWide];
    for (std::size_t q = 0; q < 4; ++q) {
        for (std::size_t w = 0; w < kWide; ++w)
            sums[q][w] = Ints{} - CodeBlock::kCodeMax * rows.sums[first + q];
    }
    for (std::size_t i = 0; i < n;) {
        typename P::Accumulator parts[4][kWide] = {};
        // g++ would unroll this, and keep half of the sums in memory.
#pragma GCC unroll 1
        for (const std::size_t end = n - i > kRun ? i + kRun : n; i < end; i += 4) {
            Ints lanes[kWide];
            for (std::size_t w = 0, at = 0; w < kWide; ++w, at += P::kLanes)
                lanes[w] = load<Ints>(tiles + (at / kTileSize * n + i) * kTileSize + at % kTileSize * 4);
            for (std::size_t q = 0; q < 4; ++q) {
                const Ints codes = Ints{} + load<std::int32_t>(four + q * n + i);
                for (std::size_t w = 0; w < kWide; ++w)
                    parts[q][w] = P::add(parts[q][w], lanes[w], codes);
            }
        }
        for (std::size_t q = 0; q < 4; ++q) {
            for (std::size_t w = 0; w < kWide; ++w)
                sums[q][w] += P::total(parts[q][w]);
        }
    }
    for (std::size_t w = 0; w < kWide; ++w, from += P::kLanes) {
        const auto scales = load<Floats>(others.scales + from);
        const auto biases = load<Floats>(others.biases + from);
        for (std::size_t q = 0; q < 4; ++q) {
            const Floats products = __builtin_convertvector(sums[q][w], Floats);
            const Floats similarities =
                products * (scales * rows.scales[first + q]) + (biases + rows.biases[first + q]);
            // With a place in its last bits, infinity would be NaN.
            store(out + q * stride + from, P::min(Floats{} + FLT_MAX, similarities));
        }
    }
}

/// Four rows against others from the tile that begins at `from` on.
template <typename P>
inline void compare_strip(const CodeBlock& rows, std::size_t first, const CodeBlock& others,
                          std::size_t from, float* out, std::size_t stride) noexcept {
    for (; from + 2 * P::kLanes <= others.size; from += 2 * P::kLanes)
        compare_four<P, 2>(rows, first, others, from, out, stride);
    if (2 * P::kLanes > kTileSize && from < others.size)
        compare_four<P, 1>(rows, first, others, from, out, stride);
}

/// Similarities that give their last bits to the places of rows, so that both move together.
template <typename P>
inline auto pack_indexes(typename P::Floats similarities, typename P::Ints places) noexcept {
    constexpr auto kKept = static_cast<std::int32_t>(~(CodeBlock::kBlockVectorsMax - 1));
    return as<typename P::Floats>((as<typename P::Ints>(similarities) & kKept) | places);
}

/// Choosing the nearest of all takes as long as comparing them. So the others of a row are dealt
/// out in turn to some hands, each of which keeps its nearest alone. Hands of a tile lie together:
/// 16 for the rows before it, then 16 for the others, each with a place for every row of the tile.
inline float* buckets_of(float* buckets, std::size_t row) noexcept {
    return buckets + row / kTileSize * kTileSize * CodeBlock::kScratchPerVector + row % kTileSize;
}

/// Deals out the strip of rows first..first+3, to their hands and to those of the tiles behind.
template <typename P>
inline void distribute_strip(const float* strip, std::size_t first, std::size_t size,
                       float* buckets) noexcept {
    using Floats = typename P::Floats;
    using Ints = typename P::Ints;
    static constexpr std::int32_t kPlaces[kTileSize] = {0, 1, 2,  3,  4,  5,  6,  7,
                                                    8, 9, 10, 11, 12, 13, 14, 15};
    const std::size_t from = first / kTileSize * kTileSize;
    for (std::size_t lane = 0; lane < kTileSize; lane += P::kLanes) {
        Floats own[4];
        for (auto& hand : own)
            hand = Floats{} - FLT_MAX;
        for (std::size_t tile = from; tile < size; tile += kTileSize) {
            const Ints places = load<Ints>(kPlaces + lane) + static_cast<std::int32_t>(tile);
            for (std::size_t q = 0; q < 4; ++q) {
                const auto similarities = load<Floats>(strip + q * size + tile + lane);
                own[q] = P::max(pack_indexes<P>(similarities, places), own[q]);
                if (tile == from) continue;
                float* const theirs = buckets_of(buckets, tile) + (first % kTileSize + q) * kTileSize + lane;
                const Ints place = Ints{} + static_cast<std::int32_t>(first + q);
                store(theirs, P::max(pack_indexes<P>(similarities, place), load<Floats>(theirs)));
            }
        }
        float kept[4][P::kLanes];
        for (std::size_t q = 0; q < 4; ++q)
            store(kept[q], own[q]);
        for (std::size_t i = 0; i < P::kLanes; ++i) {
            for (std::size_t q = 0; q < 4; ++q)
                buckets_of(buckets, first)[(kTileSize + lane + i) * kTileSize + q] = kept[q][i];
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
    for (std::size_t first = 0; first < (compared + kTileSize - 1) / kTileSize * kTileSize; first += 4) {
        compare_strip<P>(block, first, block, first / kTileSize * kTileSize, strip, size);
        for (std::size_t q = 0; q < 4; ++q)
            strip[q * size + first + q] = __builtin_nanf("");
        distribute_strip<P>(strip, first, size, buckets);
    }
    for (std::size_t row = 0; row < size; row += P::kLanes) {
        Floats nearest[CodeBlock::kNearest];
        for (auto& one : nearest)
            one = none;
        for (std::size_t hand = 0; hand < CodeBlock::kScratchPerVector; ++hand) {
            auto left = load<Floats>(buckets_of(buckets, row) + hand * kTileSize);
            for (auto& one : nearest) {
                const Floats nearer = P::max(left, one);
                left = P::min(left, one);
                one = nearer;
            }
        }
        for (std::size_t i = 0; i < CodeBlock::kNearest; ++i)
            store(out + i * size + row, nearest[i]);
    }
}

}  // namespace
}  // namespace qdrantd::vec

#define QD_DEFINE_BLOCK_KERNELS(Products)                                                 \
    void compare_block(const CodeBlock& rows, std::size_t first, const CodeBlock& others, \
                       float* out) noexcept {                                             \
        compare_strip<Products>(rows, first, others, 0, out, others.size);                \
    }                                                                                     \
    void find_nearest_in_block(const CodeBlock& block, std::size_t compared, float* scratch,   \
                          float* out) noexcept {                                          \
        find_nearest_rows<Products>(block, compared, scratch, out);                       \
    }
