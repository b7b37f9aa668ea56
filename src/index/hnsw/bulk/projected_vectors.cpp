// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/projected_vectors.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <numbers>

#include "index/hnsw/bulk/principal_components.hpp"
#include "index/hnsw/scoring_views.hpp"
#include "index/quantization/quantizer_kernels.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kPrefetchDistance = 4;
constexpr float kQuarter = 4;  // One 6-bit step equals four 8-bit steps.
constexpr float kBiasMax = 1e37F;

constexpr std::size_t kSample = 2048;
constexpr double kShare = 0.85;  // The fraction of neighbour distances that a projection keeps.
// Fewer dimensions gain little from a projection, and more take too long to fit.
constexpr std::size_t kProjectedDimensionMin = 256;
constexpr std::size_t kProjectedDimensionMax = 2048;
// Fitting is quadratic in the dimension, while the saving is linear in the size of all vectors.
constexpr std::size_t kVectorsPerDimensionMin = 32;
constexpr std::size_t kVectorsPerPoorProjection = 10'000;

std::int32_t squared_length_of_codes(const std::int8_t* codes, std::size_t count) {
    __m128i sums = _mm_setzero_si128();
    for (std::size_t i = 0; i < count; i += 8) {
        const __m128i eight = _mm_loadl_epi64(reinterpret_cast<const __m128i*>(codes + i));
        const __m128i wide = _mm_srai_epi16(_mm_unpacklo_epi8(eight, eight), 8);
        sums = _mm_add_epi32(sums, _mm_madd_epi16(wide, wide));
    }
    return sum_of(sums);
}

/// Quantizes `values` to 6 bits and returns the step size. `count` is a multiple of 64.
float quantize_to_six_bits(const float* values, std::size_t count, std::int8_t* codes) {
    const float largest = max_abs(values, count);
    const float step = largest > 1e-30F ? largest / BlockCodes::kCodeMax : 1;
    std::array<std::int16_t, 64> rounded;
    for (std::size_t i = 0; i < count; i += rounded.size()) {
        round_and_clamp(values + i, rounded.size(), 1 / step, BlockCodes::kCodeMax, rounded.data());
        narrow_values(rounded.data(), rounded.size(), codes + i);
    }
    return step;
}

}  // namespace

ProjectedVectors::ProjectedVectors(const QuantizedVectors& rows, std::span<const Slot> slots,
                                   const VectorNorms* inverted)
    : rows_(rows),
      slots_(slots),
      inverted_(inverted),
      full_bytes_(rows.quantizer().bytes()),
      components_(full_bytes_) {
    if (inverted != nullptr && !slots.empty()) {
        mean_ = rows.quantizer().rotated_mean();
        std::vector<float> inverses(std::min(kSample, slots.size()));
        for (std::size_t i = 0; i < inverses.size(); ++i)
            inverses[i] = inverted->inverse_square(slots[slots.size() * i / inverses.size()]);
        const auto median = inverses.begin() + static_cast<std::ptrdiff_t>(inverses.size() / 2);
        std::nth_element(inverses.begin(), median, inverses.end());
        typical_inverse_ = *median;
    }
    if (full_bytes_ < kProjectedDimensionMin || full_bytes_ > kProjectedDimensionMax) return;
    if (slots.size() >= kVectorsPerDimensionMin * full_bytes_) fit_projection();
}

void ProjectedVectors::fit_projection() {
    std::vector<std::int8_t> codes(full_bytes_);
    std::vector<float> sample(kSample * full_bytes_);
    for (std::size_t i = 0; i < kSample; ++i) {
        const BlockScale scale =
            read_full(static_cast<std::uint32_t>(slots_.size() * i / kSample), codes.data());
        for (std::size_t j = 0; j < full_bytes_; ++j)
            sample[i * full_bytes_ + j] = scale.scale * static_cast<float>(codes[j]);
    }
    const std::size_t count_max = std::min(full_bytes_ * 2 / 3 / 64 * 64, kProjectedBytesMax);
    const PrincipalComponents fitted =
        find_principal_components(sample, full_bytes_, count_max, kShare);
    if (fitted.count == 0) return;
    components_.reset(fitted.count);
    for (std::size_t at = 0; at < fitted.count; ++at) {
        const float* const component = fitted.basis.data() + at * full_bytes_;
        components_.finish(
            at, {quantize_to_six_bits(component, full_bytes_, components_.codes(at)), 0});
    }
    components_.build_tiles();
    projected_.emplace(slots_.size() * fitted.count);
    scales_.resize(slots_.size());
    projected_bytes_ = fitted.count;
}

void ProjectedVectors::gather_full(std::span<const std::uint32_t> rows, BlockCodes& out) const {
    out.reset(rows.size());
    for (std::size_t r = 0; r < rows.size(); ++r) {
        if (r + 2 * kPrefetchDistance < rows.size())
            prefetch(&slots_[rows[r + 2 * kPrefetchDistance]]);
        if (r + kPrefetchDistance < rows.size()) {
            const Slot slot = slots_[rows[r + kPrefetchDistance]];
            prefetch_prefix(rows_.code(slot), full_bytes_);
            prefetch(&rows_.scale(slot));
        }
        out.finish(r, read_full(rows[r], out.codes(r)));
    }
}

void ProjectedVectors::gather(std::span<const std::uint32_t> rows, BlockCodes& out) const {
    if (!is_projected()) return gather_full(rows, out);
    out.reset(rows.size());
    for (std::size_t r = 0; r < rows.size(); ++r) {
        if (r + kPrefetchDistance < rows.size()) {
            prefetch_prefix(&(*projected_)[rows[r + kPrefetchDistance] * projected_bytes_],
                            projected_bytes_);
            prefetch(&scales_[rows[r + kPrefetchDistance]]);
        }
        std::memcpy(out.codes(r), &(*projected_)[rows[r] * projected_bytes_], projected_bytes_);
        out.finish(r, scales_[rows[r]]);
    }
}

void ProjectedVectors::project(std::span<const std::uint32_t> rows) {
    constexpr std::size_t kStripVectors = BlockCodes::kStripVectors;
    BlockCodes full(full_bytes_);
    // Each vector's coordinates along the components.
    std::vector<float> coordinates(kStripVectors * projected_bytes_);
    for (std::size_t first = 0; first < rows.size(); first += kStripVectors) {
        const auto strip = rows.subspan(first, std::min(kStripVectors, rows.size() - first));
        std::array<BlockScale, kStripVectors> scales;
        full.reset(strip.size());
        for (std::size_t r = 0; r < strip.size(); ++r) {
            scales[r] = read_full(strip[r], full.codes(r));
            full.finish(r, {scales[r].scale, 0});
        }
        full.compare(0, components_, coordinates.data());
        for (std::size_t r = 0; r < strip.size(); ++r) {
            const float* const projected = coordinates.data() + r * projected_bytes_;
            const float step = quantize_to_six_bits(projected, projected_bytes_,
                                                    &(*projected_)[strip[r] * projected_bytes_]);
            scales_[strip[r]] = {step, scales[r].bias};
            const double length = static_cast<double>(scales[r].scale) * scales[r].scale *
                                  squared_length_of_codes(full.codes(r), full_bytes_);
            if (vec::kernels().squared_length(projected, projected_bytes_) < length / 2)
                poorly_projected_.fetch_add(1, std::memory_order_relaxed);
        }
    }
}

void ProjectedVectors::validate_projection() {
    if (poorly_projected_ * kVectorsPerPoorProjection <= slots_.size()) return;
    projected_bytes_ = 0;
    projected_.reset();
    scales_ = std::vector<BlockScale>();
}

/// With x = mean + r and a = 1 / |x|^2, this quantizes a * x - typical_inverse_ * mean. The shift
/// is the same for all vectors, so it preserves distances and spends the 6 bits on differences.
BlockScale ProjectedVectors::read_inverted_residual(Slot slot, std::int8_t* codes) const {
    constexpr std::size_t kUnit = 64;
    const float inverse = inverted_->inverse_square(slot);
    const float of_code = inverse * rows_.scale(slot).scale;
    const float of_mean = inverse - typical_inverse_;
    const std::uint8_t* const code = rows_.code(slot);
    thread_local std::vector<float> shifted;
    shifted.resize(full_bytes_);
    // A local array of fixed size lets the compiler vectorize the loop.
    std::array<float, kUnit> unit;
    for (std::size_t at = 0; at < full_bytes_; at += kUnit) {
        for (std::size_t i = 0; i < kUnit; ++i)
            unit[i] = of_code * static_cast<float>(code[at + i] - 128) + of_mean * mean_[at + i];
        std::copy(unit.begin(), unit.end(), shifted.data() + at);
    }
    const float step = quantize_to_six_bits(shifted.data(), full_bytes_, codes);
    const float squared =
        step * step * static_cast<float>(squared_length_of_codes(codes, full_bytes_));
    return {step * std::numbers::sqrt2_v<float>, -std::min(kBiasMax, squared)};
}

BlockScale ProjectedVectors::read_full(std::uint32_t row, std::int8_t* codes) const {
    const Slot slot = slots_[row];
    if (!mean_.empty()) return read_inverted_residual(slot, codes);
    const std::uint8_t* const code = rows_.code(slot);
    const __m128i half = _mm_set1_epi8(2);
    const __m128i low = _mm_set1_epi8(0x3f);
    const __m128i one = _mm_set1_epi8(1);
    const __m128i zero = _mm_set1_epi8(BlockCodes::kCodeMax + 1);
    for (std::size_t i = 0; i < full_bytes_; i += 16) {
        // Divide 1..255 by four with rounding, giving 0..63 with 32 as zero. Then raise 0 to 1.
        const __m128i sum =
            _mm_adds_epu8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(code + i)), half);
        const __m128i quarter = _mm_and_si128(_mm_srli_epi16(sum, 2), low);
        _mm_storeu_si128(reinterpret_cast<__m128i*>(codes + i),
                         _mm_sub_epi8(_mm_max_epu8(quarter, one), zero));
    }
    const CodeScale& scale = rows_.scale(slot);
    if (inverted_ != nullptr) {
        const float inverse = inverted_->inverse_square(slot);
        return {scale.scale * inverse * kQuarter * std::numbers::sqrt2_v<float>, -inverse};
    }
    // Huge vectors have an infinite bias. Unclamped, they would be near nothing and get no edges.
    return {scale.scale * kQuarter * std::sqrt(rows_.quantizer().gain()),
            std::clamp(scale.bias, -kBiasMax, kBiasMax)};
}

}  // namespace qdrantd::index::hnsw
