// SPDX-License-Identifier: Apache-2.0
// The loops of the float kernels. They are generic over a Lane (a SIMD register type with load,
// zero, sum and a step for each metric) and a Source (which loads a row's components into a Lane).
// Only the kernels_*.cpp sources include this file. Each defines its Lane in an unnamed namespace,
// so every instantiation is private to its source.
#pragma once

#include <cfloat>
#include <cstddef>

namespace qdrantd::vec {
namespace {

/// A private copy of vec::clamp_similarity(). The linker could take a shared inline function from a
/// source that was compiled for another instruction set.
inline float finite(float raw) noexcept {
    const float from_below = raw > -FLT_MAX ? raw : -FLT_MAX;
    return from_below < FLT_MAX ? from_below : FLT_MAX;
}

template <typename Lane>
struct Floats {
    using Row = float;
    static auto load(const float* row, std::size_t i, std::size_t /*n*/) noexcept {
        return Lane::load(row + i);
    }
};
template <typename Lane>
struct Halves {
    using Row = std::byte;
    static auto load(const std::byte* row, std::size_t i, std::size_t /*n*/) noexcept {
        return Lane::load_half(row + 2 * i);
    }
};
template <typename Lane>
struct Bytes {
    using Row = std::byte;
    static auto load(const std::byte* row, std::size_t i, std::size_t /*n*/) noexcept {
        return Lane::load_byte(row + i);
    }
};
template <typename Lane>
struct Codes4 {
    using Row = std::byte;
    static auto load(const std::byte* row, std::size_t i, std::size_t n) noexcept {
        return i < n / 2 ? Lane::load_code4(row + i, 0) : Lane::load_code4(row + (i - n / 2), 4);
    }
};
template <typename Lane>
struct Codes8 {
    using Row = std::byte;
    static auto load(const std::byte* row, std::size_t i, std::size_t /*n*/) noexcept {
        return Lane::load_code8(row + i);
    }
};
template <typename Lane>
struct Codes16 {
    using Row = std::byte;
    static auto load(const std::byte* row, std::size_t i, std::size_t /*n*/) noexcept {
        return Lane::load_code16(row + 2 * i);
    }
};

/// Scores kRows rows, loading the query once for all of them. Four accumulators per row hide the
/// latency of the additions. The order of additions does not depend on kRows, so a pair of vectors
/// always gets a bit-identical score.
template <typename Lane, typename Source, std::size_t kRows, typename Step>
inline void score_rows(const float* query, const typename Source::Row* const* rows, std::size_t n,
                       float* out, float sign, Step step) noexcept {
    constexpr std::size_t w = Lane::kWidth;
    decltype(Lane::zero()) sums[kRows][4];
    for (std::size_t r = 0; r < kRows; ++r) {
        for (std::size_t j = 0; j < 4; ++j)
            sums[r][j] = Lane::zero();
    }
    std::size_t i = 0;
    for (; i + 4 * w <= n; i += 4 * w) {
        for (std::size_t j = 0; j < 4; ++j) {
            const auto q = Lane::load(query + i + j * w);
            for (std::size_t r = 0; r < kRows; ++r)
                sums[r][j] = step(sums[r][j], q, Source::load(rows[r], i + j * w, n));
        }
    }
    for (; i < n; i += w) {
        const auto q = Lane::load(query + i);
        for (std::size_t r = 0; r < kRows; ++r)
            sums[r][0] = step(sums[r][0], q, Source::load(rows[r], i, n));
    }
    for (std::size_t r = 0; r < kRows; ++r) {
        out[r] = finite(sign * Lane::sum(Lane::add(Lane::add(sums[r][0], sums[r][1]),
                                                   Lane::add(sums[r][2], sums[r][3]))));
    }
}

template <typename Lane, bool kNegate, typename Step>
inline float score_one(const float* a, const float* b, std::size_t n, Step step) noexcept {
    float out = 0;
    score_rows<Lane, Floats<Lane>, 1>(a, &b, n, &out, kNegate ? -1.0F : 1.0F, step);
    return out;
}

template <typename Lane, typename Source, bool kNegate, typename Step>
inline void score_many(const float* query, const typename Source::Row* const* rows,
                       std::size_t count, std::size_t n, float* out, Step step) noexcept {
    constexpr float sign = kNegate ? -1.0F : 1.0F;
    constexpr std::size_t k = Lane::kRows;
    std::size_t r = 0;
    for (; r + k <= count; r += k)
        score_rows<Lane, Source, k>(query, rows + r, n, out + r, sign, step);
    for (; r < count; ++r)
        score_rows<Lane, Source, 1>(query, rows + r, n, out + r, sign, step);
}

}  // namespace
}  // namespace qdrantd::vec

/// Defines one KernelTable::PackedMany kernel.
#define QD_DEFINE_PACKED_KERNEL(name, Lane, Source, negate, step)                                 \
    void name(const float* query, const std::byte* const* rows, std::size_t count, std::size_t n, \
              float* out) noexcept {                                                              \
        score_many<Lane, Source<Lane>, negate>(query, rows, count, n, out, Lane::step);           \
    }

#define QD_DEFINE_PACKED_KERNELS(Lane)                                                          \
    QD_DEFINE_PACKED_KERNEL(dot_half_many, Lane, Halves, false, dot_step)                       \
    QD_DEFINE_PACKED_KERNEL(negative_squared_euclid_half_many, Lane, Halves, true, euclid_step) \
    QD_DEFINE_PACKED_KERNEL(negative_manhattan_half_many, Lane, Halves, true, manhattan_step)   \
    QD_DEFINE_PACKED_KERNEL(dot_byte_many, Lane, Bytes, false, dot_step)                        \
    QD_DEFINE_PACKED_KERNEL(negative_squared_euclid_byte_many, Lane, Bytes, true, euclid_step)  \
    QD_DEFINE_PACKED_KERNEL(negative_manhattan_byte_many, Lane, Bytes, true, manhattan_step)    \
    QD_DEFINE_PACKED_KERNEL(dot_code4_many, Lane, Codes4, false, dot_step)                      \
    QD_DEFINE_PACKED_KERNEL(dot_code8_many, Lane, Codes8, false, dot_step)                      \
    QD_DEFINE_PACKED_KERNEL(dot_code16_many, Lane, Codes16, false, dot_step)

/// Defines the six float kernels of one level from its Lane.
#define QD_DEFINE_FLOAT_KERNELS(Lane)                                                             \
    float dot(const float* a, const float* b, std::size_t n) noexcept {                           \
        return score_one<Lane, false>(a, b, n, Lane::dot_step);                                   \
    }                                                                                             \
    float negative_squared_euclid(const float* a, const float* b, std::size_t n) noexcept {       \
        return score_one<Lane, true>(a, b, n, Lane::euclid_step);                                 \
    }                                                                                             \
    float negative_manhattan(const float* a, const float* b, std::size_t n) noexcept {            \
        return score_one<Lane, true>(a, b, n, Lane::manhattan_step);                              \
    }                                                                                             \
    void dot_many(const float* query, const float* const* rows, std::size_t count, std::size_t n, \
                  float* out) noexcept {                                                          \
        score_many<Lane, Floats<Lane>, false>(query, rows, count, n, out, Lane::dot_step);        \
    }                                                                                             \
    void negative_squared_euclid_many(const float* query, const float* const* rows,               \
                                      std::size_t count, std::size_t n, float* out) noexcept {    \
        score_many<Lane, Floats<Lane>, true>(query, rows, count, n, out, Lane::euclid_step);      \
    }                                                                                             \
    void negative_manhattan_many(const float* query, const float* const* rows, std::size_t count, \
                                 std::size_t n, float* out) noexcept {                            \
        score_many<Lane, Floats<Lane>, true>(query, rows, count, n, out, Lane::manhattan_step);   \
    }
