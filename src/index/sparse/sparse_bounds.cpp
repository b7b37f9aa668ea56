// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/sparse_bounds.hpp>

#include <emmintrin.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::index {
namespace {

constexpr std::size_t kSixteen = sizeof(__m128i);
/// More than sums of floats are off by that have as many terms as a byte counts.
constexpr float kRounding = 1.0001F;

/// Sixteen weights as steps, rounded up: 1 at least for those from zero on, 255 at most.
__attribute__((always_inline)) inline __m128i steps_of(const float* weights, float steps) {
    const auto four = [&](std::size_t at) {
        const __m128 exact = _mm_mul_ps(_mm_loadu_ps(weights + at), _mm_set1_ps(steps));
        // NaN, too, becomes the most.
        const __m128 cut = _mm_max_ps(_mm_min_ps(exact, _mm_set1_ps(UINT8_MAX)), _mm_set1_ps(-1));
        return _mm_add_epi32(_mm_cvttps_epi32(cut), _mm_set1_epi32(1));
    };
    return _mm_packus_epi16(_mm_packs_epi32(four(0), four(4)), _mm_packs_epi32(four(8), four(12)));
}

__m128i sixteen_of(const std::uint8_t* bytes) {
    return _mm_loadu_si128(reinterpret_cast<const __m128i*>(bytes));
}

/// A bit for each byte that is no larger than its `most`.
unsigned up_to(__m128i bytes, __m128i most) {
    return static_cast<unsigned>(
        _mm_movemask_epi8(_mm_cmpeq_epi8(_mm_max_epu8(bytes, most), most)));
}

}  // namespace

SparseColumn::SparseColumn(std::size_t slots, std::span<const std::uint16_t> places,
                           std::span<const float> weights)
    : codes_(slots / 2) {
    // Each level is a fixed part of the next, from the largest weight down to a tenth of it or to
    // the least one.
    constexpr float kLowest = 0.1F;
    const auto [least, most] = std::minmax_element(weights.begin(), weights.end());
    if (weights.empty() || !(*most > 0)) return;
    const float part = std::pow(std::max(*least / *most, kLowest), 1.0F / (kLevels - 1));
    levels_.back() = *most;
    for (std::size_t level = kLevels - 1; level > 1; --level)
        levels_[level - 1] = levels_[level] * part;
    const std::size_t half = codes_.size();
    for (std::size_t i = 0; i < places.size(); ++i) {
        unsigned code = 0;
        for (std::size_t level = 0; level + 1 < kLevels; ++level)
            code += weights[i] > levels_[level] ? 1U : 0U;
        mean_ += levels_[code] / static_cast<float>(slots);
        const bool is_high = places[i] >= half;
        codes_[places[i] - (is_high ? half : 0)] |=
            static_cast<std::uint8_t>(code << (is_high ? 4 : 0));
    }
}

bool SparseBounds::is_accelerated() { return vec::kernels().add_table_lookups != nullptr; }

bool SparseBounds::reset(Slot begin, std::size_t slots, float reach) {
    if (!(reach > 1e-15F && reach < 1e15F)) return false;
    begin_ = begin;
    steps_ = kSumMax / reach;
    sums_.assign(slots, 0);
    taken_ = before_ = kSumMax + 1;
    waiting_ = 0;
    return true;
}

void SparseBounds::add(const SparseColumn& column, float weight) {
    std::uint8_t* const table = tables_.data() + waiting_ * SparseColumn::kLevels;
    _mm_storeu_si128(reinterpret_cast<__m128i*>(table),
                     steps_of(column.levels().data(), weight * steps_ * kRounding));
    table[0] = 0;
    columns_[waiting_] = column.codes().data();
    prefetch(columns_[waiting_], 4 * kCacheLine);
    if (++waiting_ == kColumnBatch) flush_columns();
}

void SparseBounds::flush_columns() {
    for (; waiting_ < kColumnBatch; ++waiting_) {
        columns_[waiting_] = columns_[0];
        std::fill_n(tables_.data() + waiting_ * SparseColumn::kLevels, SparseColumn::kLevels, 0);
    }
    vec::kernels().add_table_lookups(columns_.data(), tables_.data(), sums_.size() / 2, sums_.data());
    waiting_ = 0;
}

void SparseBounds::add(std::span<const std::uint16_t> places, std::span<const float> weights,
                       float weight) {
    constexpr std::size_t kPrefetchDistance = 128;
    const float steps = weight * steps_ * kRounding;
    std::uint8_t* const sums = sums_.data();
    alignas(kSixteen) std::array<std::uint8_t, kSixteen> parts;
    const auto add_some = [&](const float* sixteen, const std::uint16_t* to, std::size_t count) {
        _mm_store_si128(reinterpret_cast<__m128i*>(parts.data()), steps_of(sixteen, steps));
#pragma GCC unroll 16
        for (std::size_t i = 0; i < count; ++i) {
            std::uint8_t sum = 0;
            const bool is_over = __builtin_add_overflow(sums[to[i]], parts[i], &sum);
            sums[to[i]] = static_cast<std::uint8_t>(sum | -static_cast<int>(is_over));
        }
    };
    std::size_t at = 0;
    for (; at + kSixteen <= places.size(); at += kSixteen) {
        const std::size_t ahead = std::min(at + kPrefetchDistance, places.size() - 1);
        prefetch(&weights[ahead]);
        prefetch(&places[ahead]);
        add_some(weights.data() + at, places.data() + at, kSixteen);
    }
    std::array<float, kSixteen> last{};
    std::copy_n(weights.data() + at, weights.size() - at, last.data());
    add_some(last.data(), places.data() + at, places.size() - at);
}

bool SparseBounds::take(float bar, std::vector<Slot>& slots) {
    if (waiting_ > 0) flush_columns();
    const float needed = std::ceil(std::min(bar * steps_, static_cast<float>(kSumMax)));
    const unsigned least = std::max(static_cast<unsigned>(needed), 1U);
    if (taken_ <= least) return false;
    // The bar rises with the first ones, and spares most of the others.
    before_ = taken_;
    taken_ = std::max(least, taken_ - taken_ / 8 - 1);
    slots.clear();
    const __m128i from = _mm_set1_epi8(static_cast<char>(taken_));
    const __m128i width = _mm_set1_epi8(static_cast<char>(before_ - 1 - taken_));
    const std::uint8_t* const sums = sums_.data();
    for (std::size_t at = 0, end = sums_.size(); at < end; at += 4 * kSixteen) {
        __m128i above[4];  // smaller sums wrap around, and become larger than any
#pragma GCC unroll 4
        for (std::size_t i = 0; i < 4; ++i)
            above[i] = _mm_sub_epi8(sixteen_of(sums + at + i * kSixteen), from);
        const __m128i nearest =
            _mm_min_epu8(_mm_min_epu8(above[0], above[1]), _mm_min_epu8(above[2], above[3]));
        if (up_to(nearest, width) == 0) continue;
        std::uint64_t found = 0;
#pragma GCC unroll 4
        for (std::size_t i = 0; i < 4; ++i)
            found |= std::uint64_t{up_to(above[i], width)} << (i * kSixteen);
        for (; found != 0; found &= found - 1)
            slots.push_back(begin_ + static_cast<Slot>(at) +
                            static_cast<Slot>(std::countr_zero(found)));
    }
    return true;
}

}  // namespace qdrantd::index
