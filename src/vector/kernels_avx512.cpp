// SPDX-License-Identifier: Apache-2.0
#include <immintrin.h>

#include "vector/float_loops.hpp"
#include "vector/product_loops.hpp"

namespace qdrantd::vec {
namespace {

struct Avx512Lane {
    static constexpr std::size_t kWidth = 16;
    static constexpr std::size_t kRows = 4;
    static __m512 zero() noexcept { return _mm512_setzero_ps(); }
    static __m512 load(const float* p) noexcept { return _mm512_loadu_ps(p); }
    static __m128i sixteen_bytes(const std::byte* p) noexcept {
        return _mm_loadu_si128(reinterpret_cast<const __m128i*>(p));
    }
    static __m512 from_signed(__m128i bytes) noexcept {
        return _mm512_cvtepi32_ps(_mm512_cvtepi8_epi32(bytes));
    }
    static __m512 load_half(const std::byte* p) noexcept {
        return _mm512_cvtph_ps(_mm256_loadu_si256(reinterpret_cast<const __m256i*>(p)));
    }
    static __m512 load_byte(const std::byte* p) noexcept {
        return _mm512_cvtepi32_ps(_mm512_cvtepu8_epi32(sixteen_bytes(p)));
    }
    static __m512 load_code4(const std::byte* p, int shift) noexcept {
        const __m128i codes =
            _mm_and_si128(_mm_srli_epi16(sixteen_bytes(p), shift), _mm_set1_epi8(15));
        const auto* table = reinterpret_cast<const __m128i*>(kCode4Values);
        return from_signed(_mm_shuffle_epi8(_mm_loadu_si128(table), codes));
    }
    static __m512 load_code8(const std::byte* p) noexcept {
        return from_signed(_mm_xor_si128(sixteen_bytes(p), _mm_set1_epi8(-128)));
    }
    static __m512 load_code16(const std::byte* p) noexcept {
        return _mm512_cvtepi32_ps(
            _mm512_cvtepi16_epi32(_mm256_loadu_si256(reinterpret_cast<const __m256i*>(p))));
    }
    static __m512 add(__m512 a, __m512 b) noexcept { return _mm512_add_ps(a, b); }
    static float sum(__m512 v) noexcept { return _mm512_reduce_add_ps(v); }
    static constexpr auto dot_step = [](__m512 s, __m512 a, __m512 b) noexcept {
        return _mm512_fmadd_ps(a, b, s);
    };
    static constexpr auto euclid_step = [](__m512 s, __m512 a, __m512 b) noexcept {
        const __m512 d = _mm512_sub_ps(a, b);
        return _mm512_fmadd_ps(d, d, s);
    };
    static constexpr auto manhattan_step = [](__m512 s, __m512 a, __m512 b) noexcept {
        return _mm512_add_ps(s, _mm512_abs_ps(_mm512_sub_ps(a, b)));
    };
};

/// vpdpbusd adds four products of u8 and s8 to each 32-bit sum, without saturation.
struct Avx512Products : WideProducts<Register512> {
    static Ints add(Ints sums, Ints rows, Ints codes) noexcept {
        return as<Ints>(
            _mm512_dpbusd_epi32(as<__m512i>(sums), as<__m512i>(rows), as<__m512i>(codes)));
    }
};

}  // namespace

namespace avx512 {

QD_DEFINE_FLOAT_KERNELS(Avx512Lane)
QD_DEFINE_PACKED_KERNELS(Avx512Lane)
QD_DEFINE_PRODUCT_KERNELS(Avx512Products)

}  // namespace avx512
}  // namespace qdrantd::vec
