// SPDX-License-Identifier: Apache-2.0
// The vector registers of each width, for loops that are written once for all of them: types with
// operators, and the few instructions that have none. A source sees those that its flags allow, in
// its own unnamed namespace (kernels.hpp).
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

    /// Both give `b` where one is NaN.
    static Floats max(Floats a, Floats b) noexcept { return _mm_max_ps(a, b); }
    static Floats min(Floats a, Floats b) noexcept { return _mm_min_ps(a, b); }
    /// Sums of two products of bytes without and with a sign. REQUIRES: they fit into 16 bits.
    static Shorts pairs(Ints rows, Ints codes) noexcept {
        const __m128i even = _mm_srai_epi16(_mm_slli_epi16(as<__m128i>(codes), 8), 8);
        const __m128i odd = _mm_srai_epi16(as<__m128i>(codes), 8);
        return (as<Shorts>(rows) & 0xff) * as<Shorts>(even) +
               (as<Shorts>(rows) >> 8) * as<Shorts>(odd);
    }
    /// Sums of two numbers with a sign.
    static Ints widen(Shorts pairs) noexcept {
        return as<Ints>(_mm_madd_epi16(as<__m128i>(pairs), _mm_set1_epi16(1)));
    }
    /// As many numbers as Doubles has.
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
    /// Fewer bytes than there is room for, a multiple of 16, and zeros.
    static Ints load_partial(const void* from, std::size_t /*bytes*/) noexcept {
        return as<Ints>(_mm256_zextsi128_si256(load<__m128i>(from)));
    }
    /// Eight numbers with the same sum.
    static __m256i reduce_to_256(Ints numbers) noexcept { return as<__m256i>(numbers); }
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
    static __m256i reduce_to_256(Ints numbers) noexcept {
        const auto all = as<__m512i>(numbers);
        return _mm256_add_epi32(_mm512_castsi512_si256(all), _mm512_extracti64x4_epi64(all, 1));
    }
};
#endif

/// Sums of products of bytes without VNNI. add() adds four products to each lane of a Part, which
/// holds sums of 16 bits only: whoever adds has to take total() of it in time.
template <typename Register>
struct NarrowProducts : Register {
    using Accumulator = typename Register::Shorts;
    using Ints = typename Register::Ints;
    /// What the sums of two products that go into one lane of a Part may add up to.
    static constexpr std::size_t kAccumulatorMax = INT16_MAX;
    static Accumulator add(Accumulator part, Ints rows, Ints codes) noexcept {
        return part + Register::pairs(rows, codes);
    }
    static Ints total(Accumulator part) noexcept { return Register::widen(part); }
};

/// The same with VNNI, whose add() each level has of its own.
template <typename Register>
struct WideProducts : Register {
    using Accumulator = typename Register::Ints;
    static constexpr std::size_t kAccumulatorMax = INT32_MAX;
    static Accumulator total(Accumulator part) noexcept { return part; }
};

}  // namespace
}  // namespace qdrantd::vec
