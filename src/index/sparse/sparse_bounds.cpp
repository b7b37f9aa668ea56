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

constexpr std::size_t kSimdBytes = sizeof(__m128i);
/// This factor exceeds the rounding error of a float sum with up to 255 terms.
constexpr float kRounding = 1.0001F;

/// Converts sixteen weights to steps, rounding up. A non-negative weight gives 1 to 255.
__attribute__((always_inline)) inline __m128i steps_of(const float* weights, float steps) {
    const auto four = [&](std::size_t at) {
        const __m128 exact = _mm_mul_ps(_mm_loadu_ps(weights + at), _mm_set1_ps(steps));
        // NaN also becomes the maximum.
        const __m128 clamped =
            _mm_max_ps(_mm_min_ps(exact, _mm_set1_ps(UINT8_MAX)), _mm_set1_ps(-1));
        return _mm_add_epi32(_mm_cvttps_epi32(clamped), _mm_set1_epi32(1));
    };
    return _mm_packus_epi16(_mm_packs_epi32(four(0), four(4)), _mm_packs_epi32(four(8), four(12)));
}

__m128i load_sixteen(const std::uint8_t* bytes) {
    return _mm_loadu_si128(reinterpret_cast<const __m128i*>(bytes));
}

/// Returns a bit for each byte that does not exceed the corresponding byte of `limit`.
unsigned mask_at_most(__m128i bytes, __m128i limit) {
    return static_cast<unsigned>(
        _mm_movemask_epi8(_mm_cmpeq_epi8(_mm_max_epu8(bytes, limit), limit)));
}

}  // namespace

SparseColumn::SparseColumn(std::size_t slots, std::span<const std::uint16_t> offsets,
                           std::span<const float> weights)
    : codes_(slots / 2) {
    // The levels form a geometric series, from the largest weight down to a tenth of it or to the
    // smallest weight.
    constexpr float kLowest = 0.1F;
    const auto [smallest, largest] = std::minmax_element(weights.begin(), weights.end());
    if (weights.empty() || !(*largest > 0)) return;
    const float ratio = std::pow(std::max(*smallest / *largest, kLowest), 1.0F / (kLevels - 1));
    levels_.back() = *largest;
    for (std::size_t level = kLevels - 1; level > 1; --level)
        levels_[level - 1] = levels_[level] * ratio;
    const std::size_t half = codes_.size();
    for (std::size_t i = 0; i < offsets.size(); ++i) {
        unsigned code = 0;
        for (std::size_t level = 0; level + 1 < kLevels; ++level)
            code += weights[i] > levels_[level] ? 1U : 0U;
        mean_ += levels_[code] / static_cast<float>(slots);
        const bool is_high = offsets[i] >= half;
        codes_[offsets[i] - (is_high ? half : 0)] |=
            static_cast<std::uint8_t>(code << (is_high ? 4 : 0));
    }
}

bool SparseBounds::is_accelerated() { return vec::kernels().add_table_lookups != nullptr; }

bool SparseBounds::reset(Slot begin, std::size_t slots, float range) {
    if (!(range > 1e-15F && range < 1e15F)) return false;
    begin_ = begin;
    steps_ = kSumMax / range;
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
    vec::kernels().add_table_lookups(columns_.data(), tables_.data(), sums_.size() / 2,
                                     sums_.data());
    waiting_ = 0;
}

void SparseBounds::add(std::span<const std::uint16_t> offsets, std::span<const float> weights,
                       float weight) {
    constexpr std::size_t kPrefetchedEntries = 128;
    const float steps = weight * steps_ * kRounding;
    std::uint8_t* const sums = sums_.data();
    alignas(kSimdBytes) std::array<std::uint8_t, kSimdBytes> parts;
    const auto add_some = [&](const float* sixteen, const std::uint16_t* to, std::size_t count) {
        _mm_store_si128(reinterpret_cast<__m128i*>(parts.data()), steps_of(sixteen, steps));
#pragma GCC unroll 16
        for (std::size_t i = 0; i < count; ++i) {
            std::uint8_t sum = 0;
            const bool overflows = __builtin_add_overflow(sums[to[i]], parts[i], &sum);
            sums[to[i]] = static_cast<std::uint8_t>(sum | -static_cast<int>(overflows));
        }
    };
    std::size_t at = 0;
    for (; at + kSimdBytes <= offsets.size(); at += kSimdBytes) {
        const std::size_t ahead = std::min(at + kPrefetchedEntries, offsets.size() - 1);
        prefetch(&weights[ahead]);
        prefetch(&offsets[ahead]);
        add_some(weights.data() + at, offsets.data() + at, kSimdBytes);
    }
    std::array<float, kSimdBytes> last{};
    std::copy_n(weights.data() + at, weights.size() - at, last.data());
    add_some(last.data(), offsets.data() + at, offsets.size() - at);
}

bool SparseBounds::take(float threshold, std::vector<Slot>& slots) {
    if (waiting_ > 0) flush_columns();
    const float needed = std::ceil(std::min(threshold * steps_, static_cast<float>(kSumMax)));
    const unsigned sum_min = std::max(static_cast<unsigned>(needed), 1U);
    if (taken_ <= sum_min) return false;
    // Take the best slots first. They raise the threshold, which prunes most of the others.
    before_ = taken_;
    taken_ = std::max(sum_min, taken_ - taken_ / 8 - 1);
    slots.clear();
    const __m128i from = _mm_set1_epi8(static_cast<char>(taken_));
    const __m128i width = _mm_set1_epi8(static_cast<char>(before_ - 1 - taken_));
    const std::uint8_t* const sums = sums_.data();
    for (std::size_t at = 0, end = sums_.size(); at < end; at += 4 * kSimdBytes) {
        __m128i above[4];  // Smaller sums wrap around and become larger than any wanted one.
#pragma GCC unroll 4
        for (std::size_t i = 0; i < 4; ++i)
            above[i] = _mm_sub_epi8(load_sixteen(sums + at + i * kSimdBytes), from);
        const __m128i nearest =
            _mm_min_epu8(_mm_min_epu8(above[0], above[1]), _mm_min_epu8(above[2], above[3]));
        if (mask_at_most(nearest, width) == 0) continue;
        std::uint64_t found = 0;
#pragma GCC unroll 4
        for (std::size_t i = 0; i < 4; ++i)
            found |= std::uint64_t{mask_at_most(above[i], width)} << (i * kSimdBytes);
        for (; found != 0; found &= found - 1)
            slots.push_back(begin_ + static_cast<Slot>(at) +
                            static_cast<Slot>(std::countr_zero(found)));
    }
    return true;
}

}  // namespace qdrantd::index
