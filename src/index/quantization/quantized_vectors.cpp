// SPDX-License-Identifier: Apache-2.0
#include "index/quantization/quantized_vectors.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <array>
#include <cfloat>
#include <cstring>
#include <string>

#include <qdrantd/base/bytes.hpp>

#include "index/hnsw/graph.hpp"

namespace qdrantd::index::hnsw {
namespace {

// The codes of shorter vectors span only a few cache lines, so halving them gains little.
constexpr std::uint32_t kCoarseDimension = 256;

}  // namespace

QuantizedVectors::QuantizedVectors(const QuantizationOptions& options,
                                   const vec::VectorCodec& codec, const vec::VectorStorage& rows)
    : options_(options),
      rows_(rows),
      codec_(codec),
      quantizer_(options, codec),
      metadata_offset_(kBlockSlots * quantizer_.bytes()),
      claimed_offset_(metadata_offset_ + kBlockSlots * sizeof(CodeMetadata)),
      arena_(options.directory),
      blocks_(
          table_memory_.allocate_array<std::atomic<std::byte*>>(Graph::kMaxSlots >> kBlockShift)) {}

bool QuantizedVectors::calibrate(std::span<const Slot> sample) {
    if (!quantizer_.calibrate(rows_, sample)) return false;
    if (options_.use != QuantizationOptions::Use::kAuto || options_.bits != 8 ||
        rows_.dimension() < kCoarseDimension) {
        return true;
    }
    QuantizationOptions options = options_;
    options.bits = 4;
    options.rotated = true;
    coarse_ = std::make_unique<QuantizedVectors>(options, codec_, rows_);
    if (!coarse_->calibrate(sample)) coarse_.reset();
    return true;
}

bool QuantizedVectors::copy_calibration(const QuantizedVectors& source) {
    std::string saved;
    ByteWriter out(saved);
    source.quantizer_.save(out);
    ByteReader in(saved);
    if (options_.use != source.options_.use || !resume(in)) return false;
    if (source.coarse_ == nullptr) return true;
    coarse_ = std::make_unique<QuantizedVectors>(source.coarse_->options_, codec_, rows_);
    return coarse_->copy_calibration(*source.coarse_);
}

bool QuantizedVectors::claim(Slot slot) {
    arena_.allocate_once(blocks_[slot >> kBlockShift], claimed_offset_ + kBlockSlots);
    if (claimed(slot).exchange(1, std::memory_order_relaxed) != 0) return false;
    count_.fetch_add(1, std::memory_order_relaxed);
    return true;
}

void QuantizedVectors::encode(Slot slot) {
    if (coarse_ != nullptr) coarse_->encode(slot);
    if (!claim(slot)) return;
    auto& metadata = const_cast<CodeMetadata&>(code_metadata(slot));
    quantizer_.quantize_vector(rows_.encoded(slot), const_cast<std::uint8_t*>(code(slot)),
                               metadata.scale, metadata.bound);
}

void QuantizedVectors::put(Slot slot, const std::byte* code, const CodeMetadata& code_metadata) {
    if (!claim(slot)) return;
    const_cast<CodeMetadata&>(this->code_metadata(slot)) = code_metadata;
    std::memcpy(const_cast<std::uint8_t*>(this->code(slot)), code, quantizer_.bytes());
}

void QuantizedVectors::copy_code(Slot slot, const QuantizedVectors& source, Slot from) {
    if (coarse_ != nullptr) coarse_->copy_code(slot, *source.coarse_, from);
    put(slot, reinterpret_cast<const std::byte*>(source.code(from)), source.code_metadata(from));
}

void QuantizedVectors::estimate(vec::KernelTable::CodeDotMany kernel, const QuantizedQuery& query,
                                const Slot* slots, std::size_t count, float* out) const noexcept {
    constexpr std::size_t kBatch = 64;
    constexpr std::size_t kStripVectors = 4;
    const auto* const blocks = blocks_;
    const std::size_t bytes = quantizer_.bytes();
    const std::size_t metadata_offset = metadata_offset_;
    std::array<const std::uint8_t*, kBatch> codes;
    std::array<const CodeMetadata*, kBatch> metadata;
    std::array<std::int32_t, kBatch> products;
    for (; count > 0; slots += kBatch, out += kBatch) {
        const std::size_t batch = std::min(kBatch, count);
        for (std::size_t i = 0; i < batch; ++i) {
            const Slot slot = slots[i];
            const std::byte* block = blocks[slot >> kBlockShift].load(std::memory_order_acquire);
            codes[i] = reinterpret_cast<const std::uint8_t*>(block) + offset(slot) * bytes;
            metadata[i] =
                reinterpret_cast<const CodeMetadata*>(block + metadata_offset) + offset(slot);
        }
        kernel(query.codes.data(), codes.data(), batch, bytes, products.data());
        if (batch < kStripVectors) {
            for (std::size_t i = 0; i < batch; ++i)
                out[i] = quantizer_.estimate(query, products[i], metadata[i]->scale);
            return;
        }
        // This is the SIMD form of the loop above, and gives bit-identical results.
        const int shift = quantizer_.bits() == 8 ? 0 : 1;
        const __m128i correction = _mm_set1_epi32(query.correction);
        const __m128 query_scale = _mm_set1_ps(query.scale.scale);
        const __m128 query_bias = _mm_set1_ps(query.scale.bias);
        for (std::size_t next = 0; next < batch; next += kStripVectors) {
            const std::size_t i = std::min(next, batch - kStripVectors);
            const auto load_pair = [&](std::size_t at) {
                return _mm_castsi128_ps(_mm_unpacklo_epi32(_mm_loadu_si64(metadata[at]),
                                                           _mm_loadu_si64(metadata[at + 1])));
            };
            const __m128 first = load_pair(i);
            const __m128 second = load_pair(i + 2);
            const __m128i product =
                _mm_loadu_si128(reinterpret_cast<const __m128i*>(products.data() + i));
            const __m128 value =
                _mm_cvtepi32_ps(_mm_sub_epi32(_mm_slli_epi32(product, shift), correction));
            const __m128 raw =
                _mm_add_ps(_mm_mul_ps(_mm_mul_ps(query_scale, _mm_movelh_ps(first, second)), value),
                           _mm_add_ps(_mm_movehl_ps(second, first), query_bias));
            _mm_storeu_ps(out + i,
                          _mm_min_ps(_mm_max_ps(raw, _mm_set1_ps(-FLT_MAX)), _mm_set1_ps(FLT_MAX)));
        }
        if (count == batch) return;
        count -= batch;
    }
}

std::vector<vec::PageArena*> QuantizedVectors::arenas() {
    if (coarse_ == nullptr) return {&arena_};
    return {&arena_, &coarse_->arena_};
}

std::size_t QuantizedVectors::bytes() const {
    if (arena_.bytes() == 0) return 0;
    return count_.load(std::memory_order_relaxed) *
               (quantizer_.bytes() + sizeof(CodeMetadata) + 1) +
           (coarse_ == nullptr ? 0 : coarse_->bytes());
}

}  // namespace qdrantd::index::hnsw
