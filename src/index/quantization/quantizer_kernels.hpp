// SPDX-License-Identifier: Apache-2.0
// SIMD helpers for quantization. They use SSE2, which every x86-64 CPU has. Unless stated
// otherwise, `n` is a multiple of 8.
#pragma once

#include <emmintrin.h>

#include <cstddef>
#include <cstdint>

namespace qdrantd::index::hnsw {

/// Returns the largest absolute value, ignoring NaN.
inline float max_abs(const float* components, std::size_t n) {
    const __m128 sign = _mm_set1_ps(-0.0F);
    __m128 first = _mm_setzero_ps();
    __m128 second = first;
    for (std::size_t i = 0; i < n; i += 8) {
        first = _mm_max_ps(_mm_andnot_ps(sign, _mm_loadu_ps(components + i)), first);
        second = _mm_max_ps(_mm_andnot_ps(sign, _mm_loadu_ps(components + i + 4)), second);
    }
    const __m128 four = _mm_max_ps(first, second);
    const __m128 two = _mm_max_ps(four, _mm_movehl_ps(four, four));
    return _mm_cvtss_f32(_mm_max_ss(two, _mm_shuffle_ps(two, two, 1)));
}

/// Accepts any `n`.
inline void subtract(float* components, const float* others, std::size_t n) {
    std::size_t i = 0;
    for (; i + 4 <= n; i += 4)
        _mm_storeu_ps(components + i,
                      _mm_sub_ps(_mm_loadu_ps(components + i), _mm_loadu_ps(others + i)));
    for (; i < n; ++i)
        components[i] -= others[i];
}

inline std::int32_t sum_of(__m128i four) {
    const __m128i two = _mm_add_epi32(four, _mm_shuffle_epi32(four, 0x4e));
    return _mm_cvtsi128_si32(_mm_add_epi32(two, _mm_shuffle_epi32(two, 0xb1)));
}

/// Multiplies by `factor`, rounds to nearest and clamps to -limit..limit. NaN becomes -limit.
inline void round_and_clamp(const float* components, std::size_t n, float factor,
                            std::int16_t limit, std::int16_t* out) {
    const __m128 by = _mm_set1_ps(factor);
    const __m128i top = _mm_set1_epi16(limit);
    const __m128i bottom = _mm_set1_epi16(static_cast<std::int16_t>(-limit));
    for (std::size_t i = 0; i < n; i += 8) {
        const __m128i low = _mm_cvtps_epi32(_mm_mul_ps(_mm_loadu_ps(components + i), by));
        const __m128i high = _mm_cvtps_epi32(_mm_mul_ps(_mm_loadu_ps(components + i + 4), by));
        const __m128i eight = _mm_packs_epi32(low, high);
        _mm_storeu_si128(reinterpret_cast<__m128i*>(out + i),
                         _mm_max_epi16(_mm_min_epi16(eight, top), bottom));
    }
}

/// Computes the odd value 2 * floor(x * factor) + 1, clamped to -2 * limit - 1..2 * limit + 1.
inline void round_to_odd(const float* components, std::size_t n, float factor, std::int16_t limit,
                         std::int16_t* out) {
    const __m128 by = _mm_set1_ps(factor);
    const __m128 top = _mm_set1_ps(static_cast<float>(limit));
    const __m128 bottom = _mm_set1_ps(static_cast<float>(-limit - 1));
    const auto floor_of_four = [&](const float* four) {
        const __m128 steps = _mm_mul_ps(_mm_loadu_ps(four), by);
        const __m128 clamped = _mm_min_ps(_mm_max_ps(steps, bottom), top);
        const __m128i truncated = _mm_cvttps_epi32(clamped);
        // Truncation rounds negative values up, so subtract one from those.
        return _mm_add_epi32(truncated,
                             _mm_castps_si128(_mm_cmpgt_ps(_mm_cvtepi32_ps(truncated), clamped)));
    };
    for (std::size_t i = 0; i < n; i += 8) {
        const __m128i eight =
            _mm_packs_epi32(floor_of_four(components + i), floor_of_four(components + i + 4));
        _mm_storeu_si128(reinterpret_cast<__m128i*>(out + i),
                         _mm_add_epi16(_mm_add_epi16(eight, eight), _mm_set1_epi16(1)));
    }
}

/// Packs values into codes: -127..127 for 8 bits, or odd values around zero for fewer bits. The
/// first `bytes` values go into the lowest bits. `bytes` is a multiple of 16.
inline void pack_values(const std::int16_t* values, std::size_t bytes, std::uint32_t bits,
                        std::uint8_t* code) {
    const __m128i offset = _mm_set1_epi16(static_cast<std::int16_t>((1 << bits) - 1));
    const auto load = [](const std::int16_t* eight) {
        return _mm_loadu_si128(reinterpret_cast<const __m128i*>(eight));
    };
    for (std::size_t i = 0; i < bytes; i += 16) {
        __m128i codes = _mm_setzero_si128();
        if (bits == 8) {
            codes = _mm_xor_si128(_mm_packs_epi16(load(values + i), load(values + i + 8)),
                                  _mm_set1_epi8(-128));
        }
        const std::int16_t* plane = values + i;
        for (std::uint32_t shift = 0; bits < 8 && shift < 8; shift += bits, plane += bytes) {
            const __m128i low = _mm_srli_epi16(_mm_add_epi16(load(plane), offset), 1);
            const __m128i high = _mm_srli_epi16(_mm_add_epi16(load(plane + 8), offset), 1);
            codes = _mm_or_si128(
                codes, _mm_slli_epi16(_mm_packus_epi16(low, high), static_cast<int>(shift)));
        }
        _mm_storeu_si128(reinterpret_cast<__m128i*>(code + i), codes);
    }
}

/// Accepts at most 131,072 values in -127..127.
inline std::int32_t squared_length_of(const std::int16_t* values, std::size_t n) {
    __m128i sums = _mm_setzero_si128();
    for (std::size_t i = 0; i < n; i += 8) {
        const __m128i eight = _mm_loadu_si128(reinterpret_cast<const __m128i*>(values + i));
        sums = _mm_add_epi32(sums, _mm_madd_epi16(eight, eight));
    }
    return sum_of(sums);
}

/// Stores values in -127..127 as bytes and returns their sum.
inline std::int32_t narrow_values(const std::int16_t* values, std::size_t n, std::int8_t* out) {
    __m128i sums = _mm_setzero_si128();
    for (std::size_t i = 0; i < n; i += 8) {
        const __m128i eight = _mm_loadu_si128(reinterpret_cast<const __m128i*>(values + i));
        sums = _mm_add_epi32(sums, _mm_madd_epi16(eight, _mm_set1_epi16(1)));
        _mm_storel_epi64(reinterpret_cast<__m128i*>(out + i), _mm_packs_epi16(eight, eight));
    }
    return sum_of(sums);
}

}  // namespace qdrantd::index::hnsw
