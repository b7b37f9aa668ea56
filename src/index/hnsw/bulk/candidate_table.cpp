// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/candidate_table.hpp"

#include <emmintrin.h>

#include "index/hnsw/candidates.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::uint32_t kWayMask = 7;

/// Returns a positive rank that grows with the similarity. Its low bits are left free for the way.
std::uint32_t rank_of(float similarity) { return (~similarity_rank(similarity) >> 3) & ~kWayMask; }

__m128i load_four_words(const std::uint32_t* numbers) {
    return _mm_load_si128(reinterpret_cast<const __m128i*>(numbers));
}

/// Returns the smallest of eight ranks, with its way in the low bits.
std::uint32_t min_rank(const std::uint32_t* ranks) {
    // SSE2 has no 32-bit integer minimum. Setting a high bit turns the ranks into normal floats.
    constexpr std::int32_t kLift = 0x4000'0000;
    const __m128i ways = _mm_setr_epi32(kLift, kLift + 1, kLift + 2, kLift + 3);
    const __m128i first = _mm_or_si128(load_four_words(ranks), ways);
    const __m128i second =
        _mm_or_si128(load_four_words(ranks + 4), _mm_or_si128(ways, _mm_set1_epi32(4)));
    __m128 lowest = _mm_min_ps(_mm_castsi128_ps(first), _mm_castsi128_ps(second));
    lowest = _mm_min_ps(lowest, _mm_movehl_ps(lowest, lowest));
    lowest = _mm_min_ss(lowest, _mm_shuffle_ps(lowest, lowest, 1));
    return static_cast<std::uint32_t>(_mm_cvtsi128_si32(_mm_castps_si128(lowest)) - kLift);
}

bool has_other(const std::uint32_t* others, std::uint32_t other) {
    const __m128i wanted = _mm_set1_epi32(static_cast<std::int32_t>(other));
    return _mm_movemask_epi8(_mm_or_si128(_mm_cmpeq_epi32(load_four_words(others), wanted),
                                          _mm_cmpeq_epi32(load_four_words(others + 4), wanted))) !=
           0;
}

}  // namespace

void CandidateTable::offer(std::size_t row, std::span<const Neighbour> offers, const Slot* slots) {
    Set* const sets = &sets_[row * sets_of_row_];
    const std::uint64_t count = sets_of_row_;
    for (const Neighbour neighbour : offers) {
        const std::uint32_t other = slots[neighbour.other] + 1;
        const std::uint32_t hash = other * 0x9E3779B1U;
        Set& set = sets[hash * count >> 32];
        if (has_other(set.others, other)) continue;
        const std::uint32_t rank = rank_of(neighbour.similarity);
        const std::uint32_t lowest = min_rank(set.ranks);
        if (rank <= lowest) continue;
        set.others[lowest & kWayMask] = other;
        set.ranks[lowest & kWayMask] = rank;
    }
}

void CandidateTable::read(std::size_t row, std::vector<Slot>& out) const {
    out.resize(sets_of_row_ * kWays);
    Slot* next = out.data();
    for (const Set& set : std::span(&sets_[row * sets_of_row_], sets_of_row_)) {
        for (const std::uint32_t other : set.others) {
            *next = other - 1;
            next += other != 0 ? 1 : 0;
        }
    }
    out.resize(static_cast<std::size_t>(next - out.data()));
}

}  // namespace qdrantd::index::hnsw
