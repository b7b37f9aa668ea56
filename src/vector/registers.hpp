// SPDX-License-Identifier: Apache-2.0
// SIMD register types of each width, for loops that are generic over the width: vector types with
// operators, and wrappers for the few instructions that have no operator. A source sees the widths
// that its flags allow, in its own unnamed namespace (see kernels.hpp).
#pragma once

#include <immintrin.h>

#include <cstddef>
#include <cstdint>

namespace qdrantd::vec {
namespace {

template <typename To, typename From>
inline To as(From from) noexcept {
    return __builtin_bit_cast(To, from);
}

template <typename Vector>
inline Vector load(const void* from) noexcept {
    Vector vector;
    __builtin_memcpy(&vector, from, sizeof(vector));
    return vector;
}

template <typename Vector>
inline void store(void* to, Vector vector) noexcept {
    __builtin_memcpy(to, &vector, sizeof(vector));
}

struct Register128 {
    using Ints = std::int32_t __attribute__((vector_size(16)));
    using Shorts = std::uint16_t __attribute__((vector_size(16)));
    using Floats = float __attribute__((vector_size(16)));
    using Doubles = double __attribute__((vector_size(16)));
    static constexpr std::size_t kLanes = 4;

    /// Both return `b` if either operand is NaN.
    static Floats max(Floats a, Floats b) noexcept { return _mm_max_ps(a, b); }
    static Floats min(Floats a, Floats b) noexcept { return _mm_min_ps(a, b); }
    /// Multiplies unsigned by signed bytes and adds adjacent products.
    /// REQUIRES: the sums fit into 16 bits.
    static Shorts pairs(Ints rows, Ints codes) noexcept {
        const __m128i even = _mm_srai_epi16(_mm_slli_epi16(as<__m128i>(codes), 8), 8);
        const __m128i odd = _mm_srai_epi16(as<__m128i>(codes), 8);
        return (as<Shorts>(rows) & 0xff) * as<Shorts>(even) +
               (as<Shorts>(rows) >> 8) * as<Shorts>(odd);
    }
    /// Adds adjacent signed 16-bit values into 32-bit values.
    static Ints widen(Shorts pairs) noexcept {
        return as<Ints>(_mm_madd_epi16(as<__m128i>(pairs), _mm_set1_epi16(1)));
    }
    /// Loads and converts as many values as Doubles has lanes.
    static Doubles doubles(const float* from) noexcept {
        return _mm_cvtps_pd(as<__m128>(_mm_loadu_si64(from)));
    }
    static Doubles doubles(const std::int16_t* from) noexcept {
        const __m128i two = _mm_loadu_si32(from);
        return _mm_cvtepi32_pd(_mm_srai_epi32(_mm_unpacklo_epi16(two, two), 16));
    }
};

#ifdef __AVX2__
struct Register256 {
    using Ints = std::int32_t __attribute__((vector_size(32)));
    using Shorts = std::uint16_t __attribute__((vector_size(32)));
    using Floats = float __attribute__((vector_size(32)));
    using Doubles = double __attribute__((vector_size(32)));
    static constexpr std::size_t kLanes = 8;

    static Floats max(Floats a, Floats b) noexcept { return _mm256_max_ps(a, b); }
    static Floats min(Floats a, Floats b) noexcept { return _mm256_min_ps(a, b); }
    static Shorts pairs(Ints rows, Ints codes) noexcept {
        return as<Shorts>(_mm256_maddubs_epi16(as<__m256i>(rows), as<__m256i>(codes)));
    }
    static Ints widen(Shorts pairs) noexcept {
        return as<Ints>(_mm256_madd_epi16(as<__m256i>(pairs), _mm256_set1_epi16(1)));
    }
    static Doubles doubles(const float* from) noexcept {
        return _mm256_cvtps_pd(_mm_loadu_ps(from));
    }
    static Doubles doubles(const std::int16_t* from) noexcept {
        return _mm256_cvtepi32_pd(_mm_cvtepi16_epi32(_mm_loadu_si64(from)));
    }
    /// Loads less than a full register, a multiple of 16 bytes, and zeroes the rest.
    static Ints load_partial(const void* from, std::size_t /*bytes*/) noexcept {
        return as<Ints>(_mm256_zextsi128_si256(load<__m128i>(from)));
    }
    /// Reduces to eight lanes with the same total.
    static __m256i reduce_to_256(Ints values) noexcept { return as<__m256i>(values); }
};
#endif

#ifdef __AVX512BW__
struct Register512 {
    using Ints = std::int32_t __attribute__((vector_size(64)));
    using Shorts = std::uint16_t __attribute__((vector_size(64)));
    using Floats = float __attribute__((vector_size(64)));
    static constexpr std::size_t kLanes = 16;

    static Floats max(Floats a, Floats b) noexcept { return _mm512_max_ps(a, b); }
    static Floats min(Floats a, Floats b) noexcept { return _mm512_min_ps(a, b); }
    static Shorts pairs(Ints rows, Ints codes) noexcept {
        return as<Shorts>(_mm512_maddubs_epi16(as<__m512i>(rows), as<__m512i>(codes)));
    }
    static Ints widen(Shorts pairs) noexcept {
        return as<Ints>(_mm512_madd_epi16(as<__m512i>(pairs), _mm512_set1_epi16(1)));
    }
    static Ints load_partial(const void* from, std::size_t bytes) noexcept {
        return as<Ints>(_mm512_maskz_loadu_epi8((__mmask64{1} << bytes) - 1, from));
    }
    static __m256i reduce_to_256(Ints values) noexcept {
        const auto all = as<__m512i>(values);
        return _mm256_add_epi32(_mm512_castsi512_si256(all), _mm512_extracti64x4_epi64(all, 1));
    }
};
#endif

/// Accumulates byte products without VNNI. add() adds four products per 32-bit lane to an
/// Accumulator of 16-bit sums, so the caller must call total() before they overflow.
template <typename Register>
struct NarrowProducts : Register {
    using Accumulator = typename Register::Shorts;
    using Ints = typename Register::Ints;
    /// The largest value that one 16-bit sum may reach.
    static constexpr std::size_t kAccumulatorMax = INT16_MAX;
    static Accumulator add(Accumulator partial, Ints rows, Ints codes) noexcept {
        return partial + Register::pairs(rows, codes);
    }
    static Ints total(Accumulator partial) noexcept { return Register::widen(partial); }
};

/// The same with VNNI. Each level defines its own add().
template <typename Register>
struct WideProducts : Register {
    using Accumulator = typename Register::Ints;
    static constexpr std::size_t kAccumulatorMax = INT32_MAX;
    static Accumulator total(Accumulator partial) noexcept { return partial; }
};

}  // namespace
}  // namespace qdrantd::vec
