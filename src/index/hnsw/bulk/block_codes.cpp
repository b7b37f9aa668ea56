// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/block_codes.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <limits>

#include <qdrantd/vector/kernel_table.hpp>

#include "index/quantization/quantizer_kernels.hpp"

namespace qdrantd::index::hnsw {
namespace {

/// Loads sixteen codes and offsets them so that they are unsigned.
__m128i load_unsigned(const std::int8_t* codes) {
    return _mm_add_epi8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(codes)),
                        _mm_set1_epi8(BlockCodes::kCodeMax));
}

}  // namespace

void BlockCodes::reset(std::size_t rows) {
    size_ = rows;
    const std::size_t padded = padded_size();
    // Check the vector that is resized last, because an earlier resize may have thrown.
    if (biases_.size() < padded) {
        codes_.resize(padded * bytes_);
        sums_.resize(padded);
        scales_.resize(padded);
        biases_.resize(padded);
    }
    std::fill(biases_.data() + rows, biases_.data() + padded,
              std::numeric_limits<float>::quiet_NaN());
}

void BlockCodes::finish(std::size_t row, const BlockScale& scale) {
    const std::int8_t* const codes = this->codes(row);
    const __m128i zero = _mm_setzero_si128();
    __m128i sums = zero;
    for (std::size_t i = 0; i < bytes_; i += sizeof(__m128i))
        sums = _mm_add_epi32(sums, _mm_sad_epu8(load_unsigned(codes + i), zero));
    sums_[row] = sum_of(sums) - kCodeMax * static_cast<std::int32_t>(bytes_);
    scales_[row] = scale.scale;
    biases_[row] = scale.bias;
}

void BlockCodes::build_tiles() {
    const std::size_t bytes = bytes_;
    const std::size_t rows = padded_size();
    if (tiles_.size() < rows * bytes) tiles_.resize(rows * bytes);
    for (std::size_t row = 0; row < rows; row += kStripVectors) {
        const std::int8_t* const from = codes(row);
        std::uint8_t* const to =
            tiles_.data() + row / kTileSize * kTileSize * bytes + row % kTileSize * kStripVectors;
        for (std::size_t i = 0; i < bytes; i += sizeof(__m128i)) {
            // Transpose groups of four codes as if they were floats.
            __m128 a = _mm_castsi128_ps(load_unsigned(from + i));
            __m128 b = _mm_castsi128_ps(load_unsigned(from + bytes + i));
            __m128 c = _mm_castsi128_ps(load_unsigned(from + 2 * bytes + i));
            __m128 d = _mm_castsi128_ps(load_unsigned(from + 3 * bytes + i));
            _MM_TRANSPOSE4_PS(a, b, c, d);
            auto* const out = reinterpret_cast<float*>(to + i * kTileSize);
            _mm_storeu_ps(out, a);
            _mm_storeu_ps(out + kTileSize, b);
            _mm_storeu_ps(out + 2 * kTileSize, c);
            _mm_storeu_ps(out + 3 * kTileSize, d);
        }
    }
}

vec::CodeBlock BlockCodes::block() const {
    return {padded_size(), bytes_,         codes_.data(), tiles_.data(),
            sums_.data(),  scales_.data(), biases_.data()};
}

void BlockCodes::compare(std::size_t first, const BlockCodes& others, float* out) const {
    vec::kernels().compare_block(block(), first, others.block(), out);
}

}  // namespace qdrantd::index::hnsw
