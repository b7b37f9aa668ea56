// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/select_nearest.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <bit>
#include <cfloat>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kStep = 4;
constexpr std::size_t kWord = 64;
constexpr std::uint32_t kPositionBits = kSelectInputMax - 1;

/// Returns a lower bound on the (4 * kSteps)-th largest value. The values are distributed
/// round-robin over that many buckets, and the smallest bucket maximum is the bound.
template <std::size_t kSteps>
__m128 selection_floor(const float* values, std::size_t count) {
    __m128 maxima[kSteps];
    std::fill_n(maxima, kSteps, _mm_set1_ps(-FLT_MAX));
    for (std::size_t i = 0; i + kStep * kSteps <= count; i += kStep * kSteps) {
        // _mm_max_ps ignores a NaN in its first operand.
        for (std::size_t step = 0; step < kSteps; ++step)
            maxima[step] = _mm_max_ps(_mm_loadu_ps(values + i + kStep * step), maxima[step]);
    }
    __m128 floor = maxima[0];
    for (std::size_t step = 1; step < kSteps; ++step)
        floor = _mm_min_ps(floor, maxima[step]);
    floor = _mm_min_ps(floor, _mm_movehl_ps(floor, floor));
    floor = _mm_min_ss(floor, _mm_shuffle_ps(floor, floor, 1));
    return _mm_max_ps(_mm_shuffle_ps(floor, floor, 0), _mm_set1_ps(-FLT_MAX / 2));
}

/// Returns a bit mask of which of up to 64 values reach the floor.
std::uint64_t mask_at_least(const float* values, std::size_t count, __m128 floor) {
    std::uint64_t mask = 0;
    for (std::size_t i = 0; i < count; i += kStep) {
        const int four = _mm_movemask_ps(_mm_cmpge_ps(_mm_loadu_ps(values + i), floor));
        mask |= static_cast<std::uint64_t>(four) << i;
    }
    return count < kWord ? mask & ((std::uint64_t{1} << count) - 1) : mask;
}

/// Holds the largest values so far, four per register. The low bits of a value store its position,
/// so that both move together. The code is branchless, because comparisons are unpredictable.
template <std::size_t kSteps>
class Largest {
  public:
    Largest() { std::fill_n(registers_, kSteps, _mm_set1_ps(-FLT_MAX)); }

    void offer(float value, std::size_t position) {
        const auto bits = std::bit_cast<std::uint32_t>(std::min(value, FLT_MAX));
        const __m128 offered = _mm_set1_ps(
            std::bit_cast<float>((bits & ~kPositionBits) | static_cast<std::uint32_t>(position)));
        // Each element becomes max(element, min(predecessor, offered value)).
        for (std::size_t at = kSteps; at-- > 0;) {
            const __m128 before = at > 0 ? registers_[at - 1] : _mm_set1_ps(FLT_MAX);
            const __m128 shifted =
                _mm_move_ss(_mm_shuffle_ps(registers_[at], registers_[at], _MM_SHUFFLE(2, 1, 0, 0)),
                            _mm_shuffle_ps(before, before, 0xff));
            registers_[at] = _mm_max_ps(registers_[at], _mm_min_ps(shifted, offered));
        }
    }

    std::size_t take(const float* values, std::size_t k, Neighbour* out) const {
        alignas(16) float all[kStep * kSteps];
        for (std::size_t at = 0; at < kSteps; ++at)
            _mm_store_ps(all + kStep * at, registers_[at]);
        std::size_t found = 0;
        for (; found < k && all[found] != -FLT_MAX; ++found) {
            const std::uint32_t position = std::bit_cast<std::uint32_t>(all[found]) & kPositionBits;
            out[found] = {values[position], position};
        }
        return found;
    }

  private:
    __m128 registers_[kSteps];
};

template <std::size_t kSteps>
std::size_t select_largest(const float* values, std::size_t count, std::size_t k, Neighbour* out) {
    const __m128 floor = selection_floor<kSteps>(values, count);
    Largest<kSteps> largest;
    for (std::size_t begin = 0; begin < count; begin += kWord) {
        std::uint64_t mask = mask_at_least(values + begin, std::min(kWord, count - begin), floor);
        for (; mask != 0; mask &= mask - 1) {
            const std::size_t position = begin + static_cast<std::size_t>(std::countr_zero(mask));
            largest.offer(values[position], position);
        }
    }
    return largest.take(values, k, out);
}

}  // namespace

std::size_t find_nearest(const float* values, std::size_t count, std::size_t k, Neighbour* out) {
    QD_ASSERT(count <= kSelectInputMax && k <= kSelectOutputMax);
    if (k <= kStep) return select_largest<1>(values, count, k, out);
    if (k <= 2 * kStep) return select_largest<2>(values, count, k, out);
    if (k <= 4 * kStep) return select_largest<4>(values, count, k, out);
    if (k <= 8 * kStep) return select_largest<8>(values, count, k, out);
    if (k <= 16 * kStep) return select_largest<16>(values, count, k, out);
    return select_largest<kSelectOutputMax / kStep>(values, count, k, out);
}

}  // namespace qdrantd::index::hnsw
