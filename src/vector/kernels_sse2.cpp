// SPDX-License-Identifier: Apache-2.0
#include <emmintrin.h>

#include "vector/block_loops.hpp"
#include "vector/float_loops.hpp"
#include "vector/kernels.hpp"
#include "vector/quantization_loops.hpp"

namespace qdrantd::vec {
namespace {

struct Sse2Lane {
    static constexpr std::size_t kWidth = 4;
    static constexpr std::size_t kRows = 2;
    static __m128 zero() noexcept { return _mm_setzero_ps(); }
    static __m128 load(const float* p) noexcept { return _mm_loadu_ps(p); }
    static __m128i four_bytes(const std::byte* p) noexcept {
        std::int32_t bytes = 0;
        __builtin_memcpy(&bytes, p, sizeof(bytes));
        return _mm_cvtsi32_si128(bytes);
    }
    static __m128i four_shorts(const std::byte* p) noexcept {
        return _mm_loadl_epi64(reinterpret_cast<const __m128i*>(p));
    }
    static __m128 load_half(const std::byte* p) noexcept {
        // The multiplication corrects the exponent bias by 112. Rows hold neither infinity nor NaN.
        const __m128i half = _mm_unpacklo_epi16(four_shorts(p), _mm_setzero_si128());
        const __m128i magnitude = _mm_slli_epi32(_mm_and_si128(half, _mm_set1_epi32(0x7fff)), 13);
        const __m128i sign = _mm_slli_epi32(_mm_and_si128(half, _mm_set1_epi32(0x8000)), 16);
        return _mm_or_ps(_mm_mul_ps(_mm_castsi128_ps(magnitude), _mm_set1_ps(0x1p112F)),
                         _mm_castsi128_ps(sign));
    }
    static __m128 load_byte(const std::byte* p) noexcept {
        const __m128i zero = _mm_setzero_si128();
        return _mm_cvtepi32_ps(_mm_unpacklo_epi16(_mm_unpacklo_epi8(four_bytes(p), zero), zero));
    }
    static __m128 load_code4(const std::byte* p, int shift) noexcept {
        const auto value = [&](int i) {
            return static_cast<float>(kCode4Values[(static_cast<unsigned>(p[i]) >> shift) & 15]);
        };
        return _mm_setr_ps(value(0), value(1), value(2), value(3));
    }
    static __m128 load_code8(const std::byte* p) noexcept {
        return _mm_sub_ps(load_byte(p), _mm_set1_ps(128.0F));
    }
    static __m128 load_code16(const std::byte* p) noexcept {
        const __m128i shorts = four_shorts(p);
        return _mm_cvtepi32_ps(_mm_srai_epi32(_mm_unpacklo_epi16(shorts, shorts), 16));
    }
    static __m128 add(__m128 a, __m128 b) noexcept { return _mm_add_ps(a, b); }
    static float sum(__m128 v) noexcept {
        const __m128 high = _mm_add_ps(v, _mm_movehl_ps(v, v));
        return _mm_cvtss_f32(_mm_add_ss(high, _mm_shuffle_ps(high, high, 1)));
    }
    static constexpr auto dot_step = [](__m128 s, __m128 a, __m128 b) noexcept {
        return _mm_add_ps(s, _mm_mul_ps(a, b));
    };
    static constexpr auto euclid_step = [](__m128 s, __m128 a, __m128 b) noexcept {
        const __m128 d = _mm_sub_ps(a, b);
        return _mm_add_ps(s, _mm_mul_ps(d, d));
    };
    static constexpr auto manhattan_step = [](__m128 s, __m128 a, __m128 b) noexcept {
        return _mm_add_ps(s, _mm_andnot_ps(_mm_set1_ps(-0.0F), _mm_sub_ps(a, b)));
    };
};

/// Adds 16 products of s8 and u8 to the four sums in `s`, widening both operands to 16 bits.
inline __m128i add_products(__m128i s, const std::int8_t* query, __m128i r) noexcept {
    const __m128i q = _mm_loadu_si128(reinterpret_cast<const __m128i*>(query));
    const __m128i zero = _mm_setzero_si128();
    const __m128i sign = _mm_cmpgt_epi8(zero, q);
    s = _mm_add_epi32(s, _mm_madd_epi16(_mm_unpacklo_epi8(q, sign), _mm_unpacklo_epi8(r, zero)));
    return _mm_add_epi32(s, _mm_madd_epi16(_mm_unpackhi_epi8(q, sign), _mm_unpackhi_epi8(r, zero)));
}

inline __m128i load_bytes(const std::uint8_t* p) noexcept {
    return _mm_loadu_si128(reinterpret_cast<const __m128i*>(p));
}

inline std::int32_t sum_i32(__m128i s) noexcept {
    s = _mm_add_epi32(s, _mm_shuffle_epi32(s, 0x4e));
    s = _mm_add_epi32(s, _mm_shuffle_epi32(s, 0xb1));
    return _mm_cvtsi128_si32(s);
}

template <int kBits>
inline void dot_codes(const std::int8_t* query, const std::uint8_t* const* rows, std::size_t count,
                      std::size_t bytes, std::int32_t* out) noexcept {
    const __m128i mask = _mm_set1_epi8(static_cast<char>((1 << kBits) - 1));
    for (std::size_t r = 0; r < count; ++r) {
        __m128i sum = _mm_setzero_si128();
        for (std::size_t i = 0; i < bytes; i += 16) {
            const __m128i codes = load_bytes(rows[r] + i);
            for (int plane = 0; plane < 8 / kBits; ++plane) {
                const __m128i components =
                    _mm_and_si128(_mm_srli_epi16(codes, plane * kBits), mask);
                sum = add_products(sum, query + static_cast<std::size_t>(plane) * bytes + i,
                                   components);
            }
        }
        out[r] = sum_i32(sum);
    }
}

}  // namespace

namespace sse2 {

QD_DEFINE_FLOAT_KERNELS(Sse2Lane)
QD_DEFINE_PACKED_KERNELS(Sse2Lane)
QD_DEFINE_QUANTIZATION_KERNELS(Register128)
QD_DEFINE_BLOCK_KERNELS(NarrowProducts<Register128>)
QD_DEFINE_CODE_KERNEL(dot_small_u8_many, dot_codes<8>)
QD_DEFINE_CODE_KERNEL(dot_s8_u4_many, dot_codes<4>)
QD_DEFINE_CODE_KERNEL(dot_s8_u2_many, dot_codes<2>)
QD_DEFINE_CODE_KERNEL(dot_s8_u1_many, dot_codes<1>)

}  // namespace sse2
}  // namespace qdrantd::vec
