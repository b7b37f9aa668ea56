// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/projected_vectors.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <numbers>

#include "index/hnsw/bulk/principal_components.hpp"
#include "index/quantization/quantizer_kernels.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kPrefetchDistance = 4;
constexpr float kQuarter = 4;  // a step of 6 bits is four of 8 bits
constexpr float kMostBias = 1e37F;

constexpr std::size_t kSample = 2048;
constexpr double kShare = 0.85;  // of what near rows differ by, that folded ones keep
// Who has fewer numbers gains little, and who has more needs too long to learn.
constexpr std::size_t kLeastNumbers = 256;
constexpr std::size_t kMostNumbers = 2048;
// Learning takes time by the square of the numbers, and saves time by the numbers of all rows.
constexpr std::size_t kRowsPerNumber = 32;
constexpr std::size_t kRowsPerLost = 10'000;

std::int32_t squared_length_of_codes(const std::int8_t* codes, std::size_t count) {
    __m128i sums = _mm_setzero_si128();
    for (std::size_t i = 0; i < count; i += 8) {
        const __m128i eight = _mm_loadl_epi64(reinterpret_cast<const __m128i*>(codes + i));
        const __m128i wide = _mm_srai_epi16(_mm_unpacklo_epi8(eight, eight), 8);
        sums = _mm_add_epi32(sums, _mm_madd_epi16(wide, wide));
    }
    return sum_of(sums);
}

/// Returns the step of the codes. `count` is a multiple of 64.
float code_numbers(const float* numbers, std::size_t count, std::int8_t* codes) {
    const float largest = max_abs(numbers, count);
    const float step = largest > 1e-30F ? largest / BlockCodes::kCodeMax : 1;
    std::array<std::int16_t, 64> values;
    for (std::size_t i = 0; i < count; i += values.size()) {
        round_and_clamp(numbers + i, values.size(), 1 / step, BlockCodes::kCodeMax, values.data());
        narrow_values(values.data(), values.size(), codes + i);
    }
    return step;
}

}  // namespace

ProjectedVectors::ProjectedVectors(const QuantizedVectors& rows, std::span<const Slot> slots, const VectorNorms* inverted)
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
    if (full_bytes_ < kLeastNumbers || full_bytes_ > kMostNumbers) return;
    if (slots.size() >= kRowsPerNumber * full_bytes_) fit_projection();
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
    const std::size_t most = std::min(full_bytes_ * 2 / 3 / 64 * 64, kProjectedBytesMax);
    const PrincipalComponents found = find_principal_components(sample, full_bytes_, most, kShare);
    if (found.count == 0) return;
    components_.reset(found.count);
    for (std::size_t at = 0; at < found.count; ++at) {
        const float* const numbers = found.numbers.data() + at * full_bytes_;
        components_.finish(at, {code_numbers(numbers, full_bytes_, components_.codes(at)), 0});
    }
    components_.build_tiles();
    projected_.emplace(slots_.size() * found.count);
    scales_.resize(slots_.size());
    projected_bytes_ = found.count;
}

void ProjectedVectors::gather_full(std::span<const std::uint32_t> rows, BlockCodes& out) const {
    out.reset(rows.size());
    for (std::size_t r = 0; r < rows.size(); ++r) {
        if (r + 2 * kPrefetchDistance < rows.size()) prefetch(&slots_[rows[r + 2 * kPrefetchDistance]]);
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
            prefetch_prefix(&(*projected_)[rows[r + kPrefetchDistance] * projected_bytes_], projected_bytes_);
            prefetch(&scales_[rows[r + kPrefetchDistance]]);
        }
        std::memcpy(out.codes(r), &(*projected_)[rows[r] * projected_bytes_], projected_bytes_);
        out.finish(r, scales_[rows[r]]);
    }
}

void ProjectedVectors::project(std::span<const std::uint32_t> rows) {
    constexpr std::size_t kStripVectors = BlockCodes::kStripVectors;
    BlockCodes full(full_bytes_);
    std::vector<float> places(kStripVectors * projected_bytes_);  // of each row along the directions
    for (std::size_t first = 0; first < rows.size(); first += kStripVectors) {
        const auto four = rows.subspan(first, std::min(kStripVectors, rows.size() - first));
        std::array<BlockScale, kStripVectors> scales;
        full.reset(four.size());
        for (std::size_t r = 0; r < four.size(); ++r) {
            scales[r] = read_full(four[r], full.codes(r));
            full.finish(r, {scales[r].scale, 0});
        }
        full.compare(0, components_, places.data());
        for (std::size_t r = 0; r < four.size(); ++r) {
            const float* const own = places.data() + r * projected_bytes_;
            const float step =
                code_numbers(own, projected_bytes_, &(*projected_)[four[r] * projected_bytes_]);
            scales_[four[r]] = {step, scales[r].bias};
            const double length = static_cast<double>(scales[r].scale) * scales[r].scale *
                                  squared_length_of_codes(full.codes(r), full_bytes_);
            if (vec::kernels().squared_length(own, projected_bytes_) < length / 2)
                poorly_projected_.fetch_add(1, std::memory_order_relaxed);
        }
    }
}

void ProjectedVectors::validate_projection() {
    if (poorly_projected_ * kRowsPerLost <= slots_.size()) return;
    projected_bytes_ = 0;
    projected_.reset();
    scales_ = std::vector<BlockScale>();
}

/// With x = mean + r and a = 1 / |x|^2, this codes a * x - typical_inverse_ * mean. The shift is
/// the same for all rows, so it keeps their distances and leaves the 6 bits for their differences.
BlockScale ProjectedVectors::read_inverted_residual(Slot slot, std::int8_t* codes) const {
    constexpr std::size_t kUnit = 64;
    const float inverse = inverted_->inverse_square(slot);
    const float of_code = inverse * rows_.scale(slot).scale;
    const float of_mean = inverse - typical_inverse_;
    const std::uint8_t* const code = rows_.code(slot);
    thread_local std::vector<float> numbers;
    numbers.resize(full_bytes_);
    // A local array of fixed size lets the compiler vectorize the loop.
    std::array<float, kUnit> unit;
    for (std::size_t at = 0; at < full_bytes_; at += kUnit) {
        for (std::size_t i = 0; i < kUnit; ++i)
            unit[i] = of_code * static_cast<float>(code[at + i] - 128) + of_mean * mean_[at + i];
        std::copy(unit.begin(), unit.end(), numbers.data() + at);
    }
    const float step = code_numbers(numbers.data(), full_bytes_, codes);
    const float squared =
        step * step * static_cast<float>(squared_length_of_codes(codes, full_bytes_));
    return {step * std::numbers::sqrt2_v<float>, -std::min(kMostBias, squared)};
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
        // A quarter of 1..255, rounded: 0..63, of which 32 stands for 0. 0 becomes 1.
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
    // Far too long rows have an endless bias; near to nothing, they would get no links.
    return {scale.scale * kQuarter * std::sqrt(rows_.quantizer().gain()),
            std::clamp(scale.bias, -kMostBias, kMostBias)};
}

}  // namespace qdrantd::index::hnsw
