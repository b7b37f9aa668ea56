// SPDX-License-Identifier: Apache-2.0
#include "index/quantization/bound_pruning.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <array>

#include <qdrantd/base/prefetch.hpp>

namespace qdrantd::index::hnsw {
namespace {

using CodeMetadata = QuantizedVectors::CodeMetadata;

constexpr std::size_t kStripVectors = 4;  // rows that the kernels take at once

/// The legends of four rows, by number.
struct FourLegends {
    __m128 scale;
    __m128 bias;
    __m128 error;
    __m128 length;
};

FourLegends load_four(const CodeMetadata* const* legends) noexcept {
    static_assert(sizeof(CodeMetadata) == sizeof(__m128));
    const auto load = [&](int i) {
        return _mm_loadu_ps(reinterpret_cast<const float*>(legends[i]));
    };
    FourLegends four{load(0), load(1), load(2), load(3)};
    _MM_TRANSPOSE4_PS(four.scale, four.bias, four.error, four.length);
    return four;
}

}  // namespace

std::size_t prune(const QuantizedVectors& codes, const QuantizedQuery& query, float floor, Slot* slots,
                 std::size_t count, std::size_t upcoming) noexcept {
    const Quantizer& quantizer = codes.quantizer();
    const auto kernel = quantizer.kernel();
    const std::size_t bytes = quantizer.bytes();
    // Rows that are not there are read like this one, which nothing rules out.
    static constexpr CodeMetadata kNone{};
    std::array<const std::uint8_t*, kPruneBatchMax + kPrunePrefetchDistance> rows;
    std::array<const CodeMetadata*, kPruneBatchMax + kPrunePrefetchDistance> legends;
    legends.fill(&kNone);
    const std::size_t known = count + std::min(upcoming, kPrunePrefetchDistance);
    for (std::size_t i = 0; i < known; ++i) {
        rows[i] = reinterpret_cast<const std::uint8_t*>(query.codes.data());
        if (!codes.has_memory(slots[i])) continue;
        rows[i] = codes.code(slots[i]);
        legends[i] = &codes.code_metadata(slots[i]);
    }
    alignas(16) std::array<std::int32_t, kPruneBatchMax> products;
    for (std::size_t i = 0; i < count; i += kStripVectors) {
        // A few at a time, with work in between: many at once have to wait for each other.
        for (std::size_t next = i + kPrunePrefetchDistance; next < std::min(known, i + kPrunePrefetchDistance + kStripVectors);
             ++next) {
            prefetch(legends[next]);
            prefetch(rows[next], bytes);
        }
        kernel(query.codes.data(), rows.data() + i, std::min(kStripVectors, count - i), bytes,
               products.data() + i);
    }

    const Quantizer::UpperBoundTerms terms = quantizer.upper_bound_terms(query);
    std::size_t left = 0;
    for (std::size_t i = 0; i < count; i += kStripVectors) {
        const auto [scale, bias, error, length] = load_four(legends.data() + i);
        const __m128i product =
            _mm_load_si128(reinterpret_cast<const __m128i*>(products.data() + i));
        const __m128 value = _mm_cvtepi32_ps(
            _mm_sub_epi32(_mm_slli_epi32(product, terms.shift), _mm_set1_epi32(terms.correction)));
        const __m128 raw =
            _mm_add_ps(_mm_mul_ps(_mm_mul_ps(scale, _mm_set1_ps(terms.scale)), value),
                       _mm_add_ps(bias, _mm_set1_ps(terms.bias)));
        const __m128 both = _mm_add_ps(error, length);
        const __m128 lengths = _mm_add_ps(both, _mm_set1_ps(terms.lengths));
        const __m128 margin =
            _mm_add_ps(_mm_add_ps(_mm_mul_ps(error, _mm_set1_ps(terms.error)),
                                  _mm_mul_ps(length, _mm_set1_ps(terms.length))),
                       _mm_mul_ps(_mm_mul_ps(lengths, lengths), _mm_set1_ps(terms.rounding)));
        // Neither those without a bound, nor those of numbers whose products may be none.
        const __m128 is_known = _mm_and_ps(_mm_cmpgt_ps(both, _mm_setzero_ps()),
                                           _mm_cmplt_ps(lengths, _mm_set1_ps(1e15F)));
        const __m128 is_far =
            _mm_and_ps(_mm_cmplt_ps(_mm_add_ps(raw, margin), _mm_set1_ps(floor)), is_known);
        const auto far = static_cast<unsigned>(_mm_movemask_ps(is_far));
        if (far == 15) continue;
        for (std::size_t j = 0; j < kStripVectors && i + j < count; ++j) {
            slots[left] = slots[i + j];
            left += (far >> j & 1) == 0 ? 1U : 0U;
        }
    }
    return left;
}

}  // namespace qdrantd::index::hnsw
