// SPDX-License-Identifier: Apache-2.0
// Integer dot products of query codes and row codes for 256- and 512-bit registers, generic over
// the Products types of registers.hpp. kernel_table.hpp documents their contracts.
#pragma once

#include "vector/block_loops.hpp"
#include "vector/kernels.hpp"
#include "vector/registers.hpp"

namespace qdrantd::vec {
namespace {

/// Returns the horizontal sum of each of four registers.
inline __m128i horizontal_sums(__m256i a, __m256i b, __m256i c, __m256i d) noexcept {
    const __m256i ab = _mm256_add_epi32(_mm256_unpacklo_epi32(a, b), _mm256_unpackhi_epi32(a, b));
    const __m256i cd = _mm256_add_epi32(_mm256_unpacklo_epi32(c, d), _mm256_unpackhi_epi32(c, d));
    const __m256i all =
        _mm256_add_epi32(_mm256_unpacklo_epi64(ab, cd), _mm256_unpackhi_epi64(ab, cd));
    return _mm_add_epi32(_mm256_castsi256_si128(all), _mm256_extracti128_si256(all, 1));
}

/// Accumulates one register of each row, which `read` loads from byte offset `at`.
template <typename P, int kBits, typename Read>
inline void add_codes(const std::int8_t* query, const std::uint8_t* const (&rows)[4],
                      std::size_t bytes, std::size_t at, const Read& read,
                      typename P::Accumulator (&partial_sums)[4]) noexcept {
    using Shorts = typename P::Shorts;
    constexpr auto kMask = static_cast<std::uint16_t>(((1 << kBits) - 1) * 0x101);
    Shorts codes[4];
    for (std::size_t r = 0; r < 4; ++r)
        codes[r] = as<Shorts>(read(rows[r] + at));
    for (int plane = 0; plane < 8 / kBits; ++plane) {
        const auto q = read(query + static_cast<std::size_t>(plane) * bytes + at);
        for (std::size_t r = 0; r < 4; ++r) {
            const Shorts components = codes[r] >> (plane * kBits) & kMask;
            partial_sums[r] = P::add(partial_sums[r], as<typename P::Ints>(components), q);
        }
    }
}

template <typename P, int kBits>
__attribute__((always_inline)) inline __m128i dot_four(const std::int8_t* query,
                                                       const std::uint8_t* const (&rows)[4],
                                                       std::size_t bytes) noexcept {
    using Ints = typename P::Ints;
    constexpr std::size_t kStep = sizeof(Ints);
    constexpr std::size_t kQueryCodeMax = kBits == 8 ? kSmallCodeMax : 127;
    constexpr std::size_t kRun =
        P::kAccumulatorMax / (16 / kBits * ((1U << kBits) - 1) * kQueryCodeMax) * kStep;
    const std::size_t full_bytes = bytes / kStep * kStep;
    Ints sums[4] = {};
    for (std::size_t at = 0; at < full_bytes;) {
        typename P::Accumulator partial_sums[4] = {};
        const std::size_t end = kRun == kStep || full_bytes - at > kRun ? at + kRun : full_bytes;
        for (; at < end; at += kStep)
            add_codes<P, kBits>(query, rows, bytes, at, load<Ints>, partial_sums);
        for (std::size_t r = 0; r < 4; ++r)
            sums[r] += P::total(partial_sums[r]);
    }
    if (kBits < 8 && full_bytes < bytes) {
        typename P::Accumulator partial_sums[4] = {};
        const auto read = [&](const void* from) {
            return P::load_partial(from, bytes - full_bytes);
        };
        add_codes<P, kBits>(query, rows, bytes, full_bytes, read, partial_sums);
        for (std::size_t r = 0; r < 4; ++r)
            sums[r] += P::total(partial_sums[r]);
    }
    return horizontal_sums(P::reduce_to_256(sums[0]), P::reduce_to_256(sums[1]),
                           P::reduce_to_256(sums[2]), P::reduce_to_256(sums[3]));
}

/// Always scores four rows at a time, because scoring some twice is cheaper than an unpredictable
/// branch.
template <typename P, int kBits>
inline void dot_codes(const std::int8_t* query, const std::uint8_t* const* rows, std::size_t count,
                      std::size_t bytes, std::int32_t* out) noexcept {
    if (count >= 4) {
        for (std::size_t next = 0; next < count; next += 4) {
            const std::size_t r = next + 4 <= count ? next : count - 4;
            const std::uint8_t* const four[] = {rows[r], rows[r + 1], rows[r + 2], rows[r + 3]};
            store(out + r, dot_four<P, kBits>(query, four, bytes));
        }
    } else if (count > 0) {
        const std::uint8_t* const few[] = {rows[0], rows[count / 2], rows[count - 1], rows[0]};
        const auto sums = as<Register128::Ints>(dot_four<P, kBits>(query, few, bytes));
        out[0] = sums[0];
        out[count / 2] = sums[1];
        out[count - 1] = sums[2];
    }
}

}  // namespace
}  // namespace qdrantd::vec

#define QD_DEFINE_PRODUCT_KERNELS(Products)                          \
    QD_DEFINE_CODE_KERNEL(dot_small_u8_many, dot_codes<Products, 8>) \
    QD_DEFINE_CODE_KERNEL(dot_s8_u4_many, dot_codes<Products, 4>)    \
    QD_DEFINE_CODE_KERNEL(dot_s8_u2_many, dot_codes<Products, 2>)    \
    QD_DEFINE_CODE_KERNEL(dot_s8_u1_many, dot_codes<Products, 1>)    \
    QD_DEFINE_BLOCK_KERNELS(Products)
