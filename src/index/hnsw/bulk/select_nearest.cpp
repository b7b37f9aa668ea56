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
constexpr std::uint32_t kPlaceBits = kSelectInputMax - 1;

/// No more than the 4 * kSteps-th largest: values are dealt out in turn to so many hands, and each
/// has one that is as large.
template <std::size_t kSteps>
__m128 indexed_end_of(const float* values, std::size_t count) {
    __m128 most[kSteps];
    std::fill_n(most, kSteps, _mm_set1_ps(-FLT_MAX));
    for (std::size_t i = 0; i + kStep * kSteps <= count; i += kStep * kSteps) {
        for (std::size_t step = 0; step < kSteps; ++step)  // a NaN is not taken
            most[step] = _mm_max_ps(_mm_loadu_ps(values + i + kStep * step), most[step]);
    }
    __m128 floor = most[0];
    for (std::size_t step = 1; step < kSteps; ++step)
        floor = _mm_min_ps(floor, most[step]);
    floor = _mm_min_ps(floor, _mm_movehl_ps(floor, floor));
    floor = _mm_min_ss(floor, _mm_shuffle_ps(floor, floor, 1));
    return _mm_max_ps(_mm_shuffle_ps(floor, floor, 0), _mm_set1_ps(-FLT_MAX / 2));
}

/// Which of up to 64 values reach the floor, a bit for each.
std::uint64_t close_ones(const float* values, std::size_t count, __m128 floor) {
    std::uint64_t close = 0;
    for (std::size_t i = 0; i < count; i += kStep) {
        const int four = _mm_movemask_ps(_mm_cmpge_ps(_mm_loadu_ps(values + i), floor));
        close |= static_cast<std::uint64_t>(four) << i;
    }
    return count < kWord ? close & ((std::uint64_t{1} << count) - 1) : close;
}

/// The largest so far, four to a register. A value gives its last bits to its place, so that both
/// move together; there are no branches, for nobody could foretell them.
template <std::size_t kSteps>
class Largest {
  public:
    Largest() { std::fill_n(fours_, kSteps, _mm_set1_ps(-FLT_MAX)); }

    void offer(float value, std::size_t place) {
        const auto bits = std::bit_cast<std::uint32_t>(std::min(value, FLT_MAX));
        const __m128 offered = _mm_set1_ps(
            std::bit_cast<float>((bits & ~kPlaceBits) | static_cast<std::uint32_t>(place)));
        // Each takes the largest of its own and the smaller of the one before and the offer.
        for (std::size_t at = kSteps; at-- > 0;) {
            const __m128 before = at > 0 ? fours_[at - 1] : _mm_set1_ps(FLT_MAX);
            const __m128 shifted =
                _mm_move_ss(_mm_shuffle_ps(fours_[at], fours_[at], _MM_SHUFFLE(2, 1, 0, 0)),
                            _mm_shuffle_ps(before, before, 0xff));
            fours_[at] = _mm_max_ps(fours_[at], _mm_min_ps(shifted, offered));
        }
    }

    std::size_t take(const float* values, std::size_t few, Neighbour* out) const {
        alignas(16) float all[kStep * kSteps];
        for (std::size_t at = 0; at < kSteps; ++at)
            _mm_store_ps(all + kStep * at, fours_[at]);
        std::size_t found = 0;
        for (; found < few && all[found] != -FLT_MAX; ++found) {
            const std::uint32_t place = std::bit_cast<std::uint32_t>(all[found]) & kPlaceBits;
            out[found] = {values[place], place};
        }
        return found;
    }

  private:
    __m128 fours_[kSteps];
};

template <std::size_t kSteps>
std::size_t find_few(const float* values, std::size_t count, std::size_t few, Neighbour* out) {
    const __m128 floor = indexed_end_of<kSteps>(values, count);
    Largest<kSteps> largest;
    for (std::size_t begin = 0; begin < count; begin += kWord) {
        std::uint64_t close = close_ones(values + begin, std::min(kWord, count - begin), floor);
        for (; close != 0; close &= close - 1) {
            const std::size_t place = begin + static_cast<std::size_t>(std::countr_zero(close));
            largest.offer(values[place], place);
        }
    }
    return largest.take(values, few, out);
}

}  // namespace

std::size_t find_nearest(const float* values, std::size_t count, std::size_t few, Neighbour* out) {
    QD_ASSERT(count <= kSelectInputMax && few <= kSelectOutputMax);
    if (few <= kStep) return find_few<1>(values, count, few, out);
    if (few <= 2 * kStep) return find_few<2>(values, count, few, out);
    if (few <= 4 * kStep) return find_few<4>(values, count, few, out);
    if (few <= 8 * kStep) return find_few<8>(values, count, few, out);
    if (few <= 16 * kStep) return find_few<16>(values, count, few, out);
    return find_few<kSelectOutputMax / kStep>(values, count, few, out);
}

}  // namespace qdrantd::index::hnsw
