// SPDX-License-Identifier: Apache-2.0
#include <immintrin.h>

#include <qdrantd/base/prefetch.hpp>

#include "vector/float_loops.hpp"
#include "vector/product_loops.hpp"
#include "vector/quantization_loops.hpp"

namespace qdrantd::vec {
namespace {

struct Avx2Lane {
    static constexpr std::size_t kWidth = 8;
    static constexpr std::size_t kRows = 2;
    static __m256 zero() noexcept { return _mm256_setzero_ps(); }
    static __m256 load(const float* p) noexcept { return _mm256_loadu_ps(p); }
    static __m128i eight_bytes(const std::byte* p) noexcept {
        return _mm_loadl_epi64(reinterpret_cast<const __m128i*>(p));
    }
    static __m256 from_signed(__m128i bytes) noexcept {
        return _mm256_cvtepi32_ps(_mm256_cvtepi8_epi32(bytes));
    }
    static __m256 load_half(const std::byte* p) noexcept {
        return _mm256_cvtph_ps(_mm_loadu_si128(reinterpret_cast<const __m128i*>(p)));
    }
    static __m256 load_byte(const std::byte* p) noexcept {
        return _mm256_cvtepi32_ps(_mm256_cvtepu8_epi32(eight_bytes(p)));
    }
    static __m256 load_code4(const std::byte* p, int shift) noexcept {
        const __m128i codes =
            _mm_and_si128(_mm_srli_epi16(eight_bytes(p), shift), _mm_set1_epi8(15));
        const auto* table = reinterpret_cast<const __m128i*>(kCode4Values);
        return from_signed(_mm_shuffle_epi8(_mm_loadu_si128(table), codes));
    }
    static __m256 load_code8(const std::byte* p) noexcept {
        return from_signed(_mm_xor_si128(eight_bytes(p), _mm_set1_epi8(-128)));
    }
    static __m256 load_code16(const std::byte* p) noexcept {
        return _mm256_cvtepi32_ps(
            _mm256_cvtepi16_epi32(_mm_loadu_si128(reinterpret_cast<const __m128i*>(p))));
    }
    static __m256 add(__m256 a, __m256 b) noexcept { return _mm256_add_ps(a, b); }
    static float sum(__m256 v) noexcept {
        __m128 s = _mm_add_ps(_mm256_castps256_ps128(v), _mm256_extractf128_ps(v, 1));
        s = _mm_add_ps(s, _mm_movehl_ps(s, s));
        return _mm_cvtss_f32(_mm_add_ss(s, _mm_shuffle_ps(s, s, 1)));
    }
    static constexpr auto dot_step = [](__m256 s, __m256 a, __m256 b) noexcept {
        return _mm256_fmadd_ps(a, b, s);
    };
    static constexpr auto euclid_step = [](__m256 s, __m256 a, __m256 b) noexcept {
        const __m256 d = _mm256_sub_ps(a, b);
        return _mm256_fmadd_ps(d, d, s);
    };
    static constexpr auto manhattan_step = [](__m256 s, __m256 a, __m256 b) noexcept {
        return _mm256_add_ps(s, _mm256_andnot_ps(_mm256_set1_ps(-0.0F), _mm256_sub_ps(a, b)));
    };
};

/// Adds 32 products of s8 and (u8 - 128) to the eight sums in `s`. vpmaddubsw needs one unsigned
/// operand, so the row's sign is moved to the query. With -128..127 times -127..127, no pair
/// saturates.
inline __m256i add_products(__m256i s, __m256i q, __m256i row) noexcept {
    const __m256i centred = _mm256_xor_si256(row, _mm256_set1_epi8(-128));
    const __m256i pairs =
        _mm256_maddubs_epi16(_mm256_abs_epi8(centred), _mm256_sign_epi8(q, centred));
    return _mm256_add_epi32(s, _mm256_madd_epi16(pairs, _mm256_set1_epi16(1)));
}

inline std::int32_t sum_i32(__m256i v) noexcept {
    __m128i s = _mm_add_epi32(_mm256_castsi256_si128(v), _mm256_extracti128_si256(v, 1));
    s = _mm_add_epi32(s, _mm_shuffle_epi32(s, 0x4e));
    s = _mm_add_epi32(s, _mm_shuffle_epi32(s, 0xb1));
    return _mm_cvtsi128_si32(s);
}

}  // namespace

namespace avx2 {

QD_DEFINE_FLOAT_KERNELS(Avx2Lane)
QD_DEFINE_PACKED_KERNELS(Avx2Lane)
QD_DEFINE_QUANTIZATION_KERNELS(Register256)
QD_DEFINE_PRODUCT_KERNELS(NarrowProducts<Register256>)

void dot_s8_u8_many(const std::int8_t* query, const std::uint8_t* const* rows, std::size_t count,
                    std::size_t n, std::int32_t* out) noexcept {
    __m256i sum = _mm256_setzero_si256();
    for (std::size_t i = 0; i < n; i += 32)
        sum = _mm256_add_epi32(
            sum,
            _mm256_madd_epi16(_mm256_maddubs_epi16(_mm256_set1_epi8(1), load<__m256i>(query + i)),
                              _mm256_set1_epi16(1)));
    // Compensates for the 128 that add_products subtracts.
    const std::int32_t offset = 128 * sum_i32(sum);
    std::size_t r = 0;
    for (; r + 2 <= count; r += 2) {
        __m256i s0 = _mm256_setzero_si256();
        __m256i s1 = _mm256_setzero_si256();
        for (std::size_t i = 0; i < n; i += 32) {
            const __m256i q = load<__m256i>(query + i);
            s0 = add_products(s0, q, load<__m256i>(rows[r] + i));
            s1 = add_products(s1, q, load<__m256i>(rows[r + 1] + i));
        }
        out[r] = sum_i32(s0) + offset;
        out[r + 1] = sum_i32(s1) + offset;
    }
    if (r < count) {
        __m256i s0 = _mm256_setzero_si256();
        __m256i s1 = _mm256_setzero_si256();
        for (std::size_t i = 0; i < n; i += 64) {
            s0 = add_products(s0, load<__m256i>(query + i), load<__m256i>(rows[r] + i));
            s1 = add_products(s1, load<__m256i>(query + i + 32), load<__m256i>(rows[r] + i + 32));
        }
        out[r] = sum_i32(_mm256_add_epi32(s0, s1)) + offset;
    }
}

void add_table_lookups(const std::uint8_t* const* columns, const std::uint8_t* tables,
                       std::size_t bytes, std::uint8_t* sums) noexcept {
    constexpr std::size_t kPrefetchBytes = 8 * kCacheLine;
    const __m256i mask = _mm256_set1_epi8(15);
    const std::uint8_t* const four[] = {columns[0], columns[1], columns[2], columns[3]};
    __m256i values[4];
    for (std::size_t c = 0; c < 4; ++c)
        values[c] = _mm256_broadcastsi128_si256(load<__m128i>(tables + 16 * c));
    for (std::size_t line = 0; line < bytes; line += kCacheLine) {
        for (const std::uint8_t* column : four)
            prefetch(column + (line + kPrefetchBytes < bytes ? line + kPrefetchBytes : line));
        for (std::size_t at = line; at < line + kCacheLine; at += sizeof(__m256i)) {
            auto low = load<__m256i>(sums + at);
            auto high = load<__m256i>(sums + bytes + at);
            for (std::size_t c = 0; c < 4; ++c) {
                const auto codes = load<__m256i>(four[c] + at);
                const __m256i above = _mm256_and_si256(_mm256_srli_epi16(codes, 4), mask);
                low = _mm256_adds_epu8(
                    low, _mm256_shuffle_epi8(values[c], _mm256_and_si256(codes, mask)));
                high = _mm256_adds_epu8(high, _mm256_shuffle_epi8(values[c], above));
            }
            store(sums + at, low);
            store(sums + bytes + at, high);
        }
    }
}

}  // namespace avx2
}  // namespace qdrantd::vec
