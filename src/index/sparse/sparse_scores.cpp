// SPDX-License-Identifier: Apache-2.0
// Accumulates the products of a query, or their upper bounds, over the posting lists of one window,
// and finds the large ones.
#include <emmintrin.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/index/sparse_index.hpp>
#include <qdrantd/vector/half.hpp>

namespace qdrantd::index {

using model::Datatype;

namespace {

/// Returns a value above nearly all products, from the mean product and the largest single term.
float guess_best(const SparsePostings::QueryLists& query_lists) {
    float mean = 0;
    float largest = 0;
    for (const auto& list : query_lists.lists) {
        if (list.column == nullptr) continue;
        mean += list.weight * list.column->mean();
        largest = std::max(largest, list.weight * list.column->levels().back());
    }
    return 2 * mean + 3 * largest;
}

}  // namespace

std::size_t SparsePostings::Scores::clear_below(float threshold, std::size_t at, std::size_t end,
                                                std::size_t& nonzero) {
    const __m128 limit = _mm_set1_ps(threshold);
    const __m128 zero = _mm_setzero_ps();
    __m128i zeros = _mm_setzero_si128();  // Counts the zero sums, negated.
    const auto begin = at;
    bool found = false;
    for (; at < end; at += kStride) {
        float* const stride = sums.data() + at;
        const __m128 a = _mm_loadu_ps(stride);
        const __m128 b = _mm_loadu_ps(stride + 4);
        const __m128 c = _mm_loadu_ps(stride + 8);
        const __m128 d = _mm_loadu_ps(stride + 12);
        const auto add = [](__m128 left, __m128 right) {
            return _mm_add_epi32(_mm_castps_si128(left), _mm_castps_si128(right));
        };
        zeros = _mm_add_epi32(zeros, add(_mm_cmpeq_ps(a, zero), _mm_cmpeq_ps(b, zero)));
        zeros = _mm_add_epi32(zeros, add(_mm_cmpeq_ps(c, zero), _mm_cmpeq_ps(d, zero)));
        const __m128 reaches = _mm_or_ps(_mm_or_ps(_mm_cmpge_ps(a, limit), _mm_cmpge_ps(b, limit)),
                                         _mm_or_ps(_mm_cmpge_ps(c, limit), _mm_cmpge_ps(d, limit)));
        found = _mm_movemask_ps(reaches) != 0;
        if (found) break;
        _mm_storeu_ps(stride, zero);
        _mm_storeu_ps(stride + 4, zero);
        _mm_storeu_ps(stride + 8, zero);
        _mm_storeu_ps(stride + 12, zero);
    }
    std::array<std::int32_t, 4> counts{};
    _mm_storeu_si128(reinterpret_cast<__m128i*>(counts.data()), zeros);
    nonzero += at - begin + (found ? kStride : 0);
    for (const auto count : counts)
        nonzero -= static_cast<std::size_t>(-count);
    return at;
}

template <typename WeightAt>
void SparsePostings::add_list(const List& list, const WeightAt& weight_at, Scores& scores,
                              Touched touched) const {
    const float weight = list.weight;
    auto* const sums = scores.sums.data();
    const auto* const offsets = slot_offsets_.data();
    auto at = list.begin;
    if (touched == Touched::kMark) {
        auto* const marks = scores.touched.data();
        for (; at < list.end; ++at) {
            const std::size_t offset = offsets[at];
            sums[offset] += weight_at(at) * weight;
            marks[offset / 64] |= std::uint64_t{1} << (offset % 64);
        }
        return;
    }
    for (; at + 4 <= list.end; at += 4) {
        // The offsets within a list are distinct, so these four updates are independent.
        std::uint64_t four = 0;
        std::memcpy(&four, offsets + at, sizeof(four));
        const float a = weight_at(at) * weight;
        const float b = weight_at(at + 1) * weight;
        const float c = weight_at(at + 2) * weight;
        const float d = weight_at(at + 3) * weight;
        sums[four & 0xffffU] += a;
        sums[four >> 16U & 0xffffU] += b;
        sums[four >> 32U & 0xffffU] += c;
        sums[four >> 48U] += d;
    }
    for (; at < list.end; ++at)
        sums[offsets[at]] += weight_at(at) * weight;
}

void SparsePostings::prefetch_data(const List& list) const noexcept {
    // The hardware prefetcher takes over after a few cache lines.
    constexpr std::size_t kEntries = 128;
    const auto prefetch_list = [&](const auto& entries) {
        if (entries.empty()) return;
        prefetch(&entries[list.begin],
                 std::min(list.end - list.begin, kEntries) * sizeof(entries[0]));
    };
    prefetch_list(slot_offsets_);
    prefetch_list(weights_);
    prefetch_list(halves_);
    prefetch_list(bytes_);
}

bool SparsePostings::bound(const QueryLists& query_lists, float threshold,
                           SparseBounds& out) const {
    // Products far above the threshold need not be distinguished.
    constexpr float kThresholdHeadroom = 1.6F;
    if (!out.reset(begin_, padded_size(),
                   threshold > 0 ? kThresholdHeadroom * threshold : guess_best(query_lists)))
        return false;
    const List* last = nullptr;
    const auto add_last = [&] {
        if (last == nullptr) return;
        const auto size = last->end - last->begin;
        out.add(std::span(slot_offsets_).subspan(last->begin, size),
                std::span(weights_).subspan(last->begin, size), last->weight);
    };
    for (const auto& list : query_lists.lists) {
        if (list.column != nullptr) continue;
        prefetch_data(list);
        add_last();
        last = &list;
    }
    add_last();
    for (const auto& list : query_lists.lists) {
        if (list.column != nullptr) out.add(*list.column, list.weight);
    }
    return true;
}

void SparsePostings::add(const QueryLists& query_lists, Scores& scores, Touched touched) const {
    if (scores.sums.size() < padded_size()) {
        scores.touched.resize(padded_size() / 64);
        scores.sums.resize(padded_size());
    }
    for (std::size_t i = 0; i < query_lists.lists.size(); ++i) {
        const auto& list = query_lists.lists[i];
        if (i + 1 < query_lists.lists.size()) prefetch_data(query_lists.lists[i + 1]);
        const auto add_weights = [&](const auto& weight_at) {
            add_list(list, weight_at, scores, touched);
        };
        if (datatype_ == Datatype::kFloat32) {
            add_weights([weights = weights_.data()](std::size_t at) { return weights[at]; });
        } else if (datatype_ == Datatype::kFloat16) {
            add_weights([this](std::size_t at) { return vec::half_to_float(halves_[at]); });
        } else {
            const auto range = ranges_[list.number];
            add_weights([this, range](std::size_t at) {
                return range.min + static_cast<float>(bytes_[at]) * range.step;
            });
        }
    }
}

}  // namespace qdrantd::index
