// SPDX-License-Identifier: Apache-2.0
#include "index/quantization/bound_pruning.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <array>

#include <qdrantd/base/prefetch.hpp>

namespace qdrantd::index::hnsw {
namespace {

using CodeMetadata = QuantizedVectors::CodeMetadata;

constexpr std::size_t kStripVectors = 4;  // The number of vectors that the kernels process at once.

/// The metadata of four codes, transposed into one register per field.
struct MetadataStrip {
    __m128 scale;
    __m128 bias;
    __m128 error;
    __m128 length;
};

MetadataStrip load_four(const CodeMetadata* const* metadata) noexcept {
    static_assert(sizeof(CodeMetadata) == sizeof(__m128));
    const auto load = [&](int i) {
        return _mm_loadu_ps(reinterpret_cast<const float*>(metadata[i]));
    };
    MetadataStrip four{load(0), load(1), load(2), load(3)};
    _MM_TRANSPOSE4_PS(four.scale, four.bias, four.error, four.length);
    return four;
}

}  // namespace

std::size_t prune(const QuantizedVectors& codes, const QuantizedQuery& query, float floor,
                  Slot* slots, std::size_t count, std::size_t upcoming) noexcept {
    const Quantizer& quantizer = codes.quantizer();
    const auto kernel = quantizer.kernel();
    const std::size_t bytes = quantizer.bytes();
    // A slot without a code gets this metadata, which is never pruned.
    static constexpr CodeMetadata kNone{};
    std::array<const std::uint8_t*, kPruneBatchMax + kPrunePrefetchDistance> rows;
    std::array<const CodeMetadata*, kPruneBatchMax + kPrunePrefetchDistance> metadata;
    metadata.fill(&kNone);
    const std::size_t readable = count + std::min(upcoming, kPrunePrefetchDistance);
    for (std::size_t i = 0; i < readable; ++i) {
        rows[i] = reinterpret_cast<const std::uint8_t*>(query.codes.data());
        if (!codes.has_memory(slots[i])) continue;
        rows[i] = codes.code(slots[i]);
        metadata[i] = &codes.code_metadata(slots[i]);
    }
    alignas(16) std::array<std::int32_t, kPruneBatchMax> products;
    for (std::size_t i = 0; i < count; i += kStripVectors) {
        // Interleave a few prefetches with work, because many at once would stall each other.
        for (std::size_t next = i + kPrunePrefetchDistance;
             next < std::min(readable, i + kPrunePrefetchDistance + kStripVectors); ++next) {
            prefetch(metadata[next]);
            prefetch(rows[next], bytes);
        }
        kernel(query.codes.data(), rows.data() + i, std::min(kStripVectors, count - i), bytes,
               products.data() + i);
    }

    const Quantizer::UpperBoundTerms terms = quantizer.upper_bound_terms(query);
    std::size_t remaining = 0;
    for (std::size_t i = 0; i < count; i += kStripVectors) {
        const auto [scale, bias, error, length] = load_four(metadata.data() + i);
        const __m128i product =
            _mm_load_si128(reinterpret_cast<const __m128i*>(products.data() + i));
        const __m128 value = _mm_cvtepi32_ps(
            _mm_sub_epi32(_mm_slli_epi32(product, terms.shift), _mm_set1_epi32(terms.correction)));
        const __m128 raw =
            _mm_add_ps(_mm_mul_ps(_mm_mul_ps(scale, _mm_set1_ps(terms.scale)), value),
                       _mm_add_ps(bias, _mm_set1_ps(terms.bias)));
        const __m128 error_plus_length = _mm_add_ps(error, length);
        const __m128 lengths = _mm_add_ps(error_plus_length, _mm_set1_ps(terms.lengths));
        const __m128 margin =
            _mm_add_ps(_mm_add_ps(_mm_mul_ps(error, _mm_set1_ps(terms.error)),
                                  _mm_mul_ps(length, _mm_set1_ps(terms.length))),
                       _mm_mul_ps(_mm_mul_ps(lengths, lengths), _mm_set1_ps(terms.rounding)));
        // Never prune a slot that has no bound, or whose products may overflow.
        const __m128 is_bounded = _mm_and_ps(_mm_cmpgt_ps(error_plus_length, _mm_setzero_ps()),
                                             _mm_cmplt_ps(lengths, _mm_set1_ps(1e15F)));
        const __m128 is_far =
            _mm_and_ps(_mm_cmplt_ps(_mm_add_ps(raw, margin), _mm_set1_ps(floor)), is_bounded);
        const auto far = static_cast<unsigned>(_mm_movemask_ps(is_far));
        if (far == 15) continue;
        for (std::size_t j = 0; j < kStripVectors && i + j < count; ++j) {
            slots[remaining] = slots[i + j];
            remaining += (far >> j & 1) == 0 ? 1U : 0U;
        }
    }
    return remaining;
}

}  // namespace qdrantd::index::hnsw
