// SPDX-License-Identifier: Apache-2.0
#include "index/quantization/quantizer.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/distance.hpp>
#include <qdrantd/vector/kernel_table.hpp>

#include "index/quantization/quantizer_kernels.hpp"

namespace qdrantd::index::hnsw {
namespace {

using model::Distance;

// Centring pays off if the mean accounts for this fraction of the vectors' squared length.
constexpr double kMeanShare = 0.1;
// A calibration is stale once the squared shift of the mean exceeds this fraction of the variance.
// Sampling noise alone gives 0.002. Automatic quantization always rescores, so it tolerates more.
constexpr double kQuantizerDrift = 0.02;
constexpr double kAutomaticDrift = 0.25;
// The common range of Manhattan codes covers this fraction of all components, with some headroom.
constexpr double kCoveredShare = 0.9995;
constexpr float kRangeHeadroom = 1.25F;
// If quantized search has a lower recall on the sample, the original vectors are used instead.
constexpr double kSampleRecallMin = 0.98;
constexpr std::size_t kProbes = 32;
constexpr std::size_t kProbeNeighbours = 10;
constexpr std::size_t kProbeOversampling = 4;
// Vectors of one or two cache lines gain nothing from quantization.
constexpr std::uint32_t kMinDimension = 33;
constexpr std::uint32_t kMaxDimension = 65536;

/// Returns the size of a code, padded to whole kernel units. The padding holds extra dimensions.
std::size_t code_bytes(const QuantizationOptions& options, std::uint32_t dimension) {
    const auto components = static_cast<std::size_t>(
        std::ceil(options.dimension_ratio * static_cast<double>(dimension)));
    return options.bits == 8 ? vec::round_up(components, 64)
                             : vec::round_up(components * options.bits, 128) / 8;
}

/// Restricts the options to what the distance supports.
QuantizationOptions supported_options(QuantizationOptions options, const vec::VectorCodec& rows) {
    if (rows.distance() != Distance::kManhattan) return options;
    options.bits = 8;
    options.dimension_ratio = 1;
    options.rotated = false;
    options.query_bits = 8;
    return options;
}

/// Computes sums of absolute differences, with the signature of the dot product kernels. The codes
/// on both sides are unsigned.
void manhattan_many(const std::int8_t* query, const std::uint8_t* const* rows, std::size_t count,
                    std::size_t bytes, std::int32_t* out) noexcept {
    for (std::size_t row = 0; row < count; ++row) {
        __m128i sum = _mm_setzero_si128();
        for (std::size_t i = 0; i < bytes; i += 16) {
            const __m128i a = _mm_loadu_si128(reinterpret_cast<const __m128i*>(query + i));
            const __m128i b = _mm_loadu_si128(reinterpret_cast<const __m128i*>(rows[row] + i));
            sum = _mm_add_epi64(sum, _mm_sad_epu8(a, b));
        }
        out[row] = _mm_cvtsi128_si32(sum) + _mm_cvtsi128_si32(_mm_srli_si128(sum, 8));
    }
}

/// Returns the indexes of the `count` best scores, best first.
std::vector<std::size_t> best_of(const std::vector<float>& scores, std::size_t count) {
    std::vector<std::size_t> order(scores.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    count = std::min(count, order.size());
    std::partial_sort(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(count),
                      order.end(),
                      [&](std::size_t a, std::size_t b) { return scores[a] > scores[b]; });
    order.resize(count);
    return order;
}

/// Returns the given quantile of the absolute values.
float abs_quantile(const float* components, std::size_t n, double share) {
    std::vector<float> sizes(n);
    std::transform(components, components + n, sizes.begin(), [](float x) { return std::fabs(x); });
    const auto left = static_cast<std::size_t>(static_cast<double>(n) * (1 - share));
    const auto at = sizes.end() - 1 - static_cast<std::ptrdiff_t>(std::min(left, n - 1));
    std::nth_element(sizes.begin(), at, sizes.end());
    return *at;
}

/// Returns the square root, rounded up to a float.
float rounded_up(double squared) {
    return static_cast<float>(std::sqrt(squared) * (1 + 1e-6)) + 1e-30F;
}

double squared_length_of(const std::vector<float>& components) {
    return vec::kernels().squared_length(components.data(), components.size());
}

/// The dot products of a vector and its grid values, with each other and with themselves.
struct CodeProducts {
    CodeProducts(const float* components, const std::vector<std::int16_t>& values)
        : product(vec::kernels().dot_f32_i16(components, values.data(), values.size())),
          squared_components(vec::kernels().squared_length(components, values.size())),
          squared_values(hnsw::squared_length_of(values.data(), values.size())) {}

    /// The squared length of the reconstruction, which is `scale` times the values.
    [[nodiscard]] double squared_length(double scale) const {
        return scale * scale * squared_values;
    }
    /// An upper bound on the squared reconstruction error.
    [[nodiscard]] double squared_error(double scale) const {
        constexpr double kRounding = 1e-11;  // The rounding error of a sum of 65,536 doubles.
        return (squared_components + squared_length(scale)) * (1 + kRounding) - 2 * scale * product;
    }

    double product;
    double squared_components;
    double squared_values;
};

/// Returns the cosine of `values` and `components`, up to a factor that depends only on the latter.
double agreement_of(const float* components, const std::vector<std::int16_t>& values) {
    const CodeProducts sums(components, values);
    return sums.squared_values > 0 ? sums.product / std::sqrt(sums.squared_values) : 0.0;
}

}  // namespace

Quantizer::Quantizer(const QuantizationOptions& options, const vec::VectorCodec& rows)
    : options_(supported_options(options, rows)),
      rows_(rows),
      bytes_(code_bytes(options_, rows.dimension())),
      quantized_dimension_(bytes_ * 8 / options_.bits),
      gain_(rows.distance() == Distance::kEuclid ? 2.0F : 1.0F),
      // A sum is spread over at least four SIMD lanes, and takes a few more operations.
      rounding_((static_cast<float>(rows.dimension()) / 4 + 64) * 0x1p-24F) {
    QD_ASSERT(options_.rotated || (options_.bits == 8 && options_.dimension_ratio == 1));
    if (options_.rotated)
        rotation_.emplace(std::max(quantized_dimension_, vec::round_up(rows.dimension(), 16)));
}

bool Quantizer::uses_quantization(const QuantizationOptions& options,
                                  const vec::VectorCodec& rows) {
    if (rows.dimension() > kMaxDimension) return false;
    switch (options.use) {
        case QuantizationOptions::Use::kNever:
            return false;
        case QuantizationOptions::Use::kAuto:
            return rows.distance() != Distance::kManhattan && rows.dimension() >= kMinDimension &&
                   rows.encoded_bytes() * 2 > code_bytes(options, rows.dimension()) * 3;
        case QuantizationOptions::Use::kAlways:
            return true;
    }
    return false;
}

vec::KernelTable::CodeDotMany Quantizer::kernel() const {
    if (is_manhattan()) return manhattan_many;
    return uses_small_codes() ? vec::kernels().dot_small_u8_many
                              : vec::kernels().dot_codes_many(options_.bits);
}

bool Quantizer::has_bounds() const {
    // Other datatypes are scored through their own encoding, which the bound does not cover.
    const bool is_plain = rows_.datatype() == model::Datatype::kFloat32 ||
                          rows_.datatype() == model::Datatype::kFloat16;
    return options_.bits >= 4 && is_plain && !is_manhattan();
}

float Quantizer::quantize_uniform(const RotatedVector& rotated, std::uint8_t* code) const {
    float clipped = 0;
    for (std::size_t i = 0; i < quantized_dimension_; ++i) {
        const float exact = rotated.components[i] / step_;
        const float steps = std::clamp(exact, -127.0F, 127.0F);
        clipped += std::fabs(exact - steps);
        code[i] = static_cast<std::uint8_t>(std::lrintf(steps) + 128);
    }
    return clipped;
}

Quantizer::RotatedVector Quantizer::center_and_rotate(const float* vector) const {
    RotatedVector out;
    const std::size_t n = rows_.dimension();
    out.components.resize(rotation_ ? rotation_->size() : quantized_dimension_);
    std::copy(vector, vector + n, out.components.begin());
    if (rows_.datatype() == model::Datatype::kUint8 && rows_.distance() == Distance::kCosine) {
        // These vectors are scored as if they were normalized.
        const double length = std::sqrt(squared_length_of(out.components));
        for (std::size_t i = 0; length > 0 && i < n; ++i)
            out.components[i] = static_cast<float>(static_cast<double>(vector[i]) / length);
    }
    out.squared_length = squared_length_of(out.components);
    if (centred_) subtract(out.components.data(), mean_.data(), n);
    out.squared_centred = centred_ ? squared_length_of(out.components) : out.squared_length;
    if (rotation_) rotation_->apply(out.components.data());
    return out;
}

float Quantizer::bias_of(const RotatedVector& rotated) const {
    if (rows_.distance() == Distance::kEuclid) return static_cast<float>(-rotated.squared_centred);
    return centred_ ? static_cast<float>((rotated.squared_length - rotated.squared_centred) / 2)
                    : 0.0F;
}

void Quantizer::choose_grid(const RotatedVector& rotated, std::vector<std::int16_t>& values) const {
    const float* components = rotated.components.data();
    values.assign(quantized_dimension_, 0);
    const float largest = max_abs(components, quantized_dimension_);
    // A vector that is too small or too large to quantize counts as zero. Rescoring finds it.
    if (!(largest > 1e-30F && largest < 1e30F)) return;
    if (options_.bits == 8) {
        const auto fill = [&](float range, std::vector<std::int16_t>& out) {
            round_and_clamp(components, quantized_dimension_, 127.0F / range, 127, out.data());
        };
        fill(largest, values);
        if (options_.quantile >= 1) return;
        const float range = abs_quantile(components, quantized_dimension_, options_.quantile);
        if (!(range > 1e-30F)) return;
        std::vector<std::int16_t> clipped_values(quantized_dimension_);
        fill(range, clipped_values);
        if (agreement_of(components, clipped_values) > agreement_of(components, values))
            values.swap(clipped_values);
        return;
    }
    if (options_.bits == 1) {
        for (std::size_t i = 0; i < quantized_dimension_; ++i)
            values[i] = components[i] > 0 ? 1 : -1;
        return;
    }
    // These are the step sizes of the optimal uniform grid for a normal distribution (Max, 1960).
    const double deviation =
        std::sqrt(vec::kernels().squared_length(components, quantized_dimension_) /
                  static_cast<double>(quantized_dimension_));
    const double step = (options_.bits == 2 ? 0.9957 : 0.3352) * deviation;
    const auto inverse_step = static_cast<float>(1 / std::max(step, 1e-35));
    round_to_odd(components, quantized_dimension_, inverse_step, options_.bits == 2 ? 1 : 7,
                 values.data());
}

void Quantizer::quantize_vector(const std::byte* row, std::uint8_t* code, CodeScale& scale,
                                CodeErrorBound& bound) const {
    std::vector<float> decoded;
    const auto* vector = reinterpret_cast<const float*>(row);
    if (rows_.datatype() != model::Datatype::kFloat32) {
        decoded.resize(rows_.dimension());
        rows_.decode(row, decoded.data());
        vector = decoded.data();
    }
    const RotatedVector rotated = center_and_rotate(vector);
    if (is_manhattan()) {
        bound.error = quantize_uniform(rotated, code);
        scale = {1, 0};
        return;
    }
    std::vector<std::int16_t> values;
    choose_grid(rotated, values);
    const CodeProducts sums(rotated.components.data(), values);
    scale.scale =
        sums.product > 0 ? static_cast<float>(rotated.squared_centred / sums.product) : 0.0F;
    scale.bias = bias_of(rotated);
    if (has_bounds()) {
        bound = {rounded_up(sums.squared_error(scale.scale)),
                 rounded_up(sums.squared_length(scale.scale))};
    }
    pack_values(values.data(), bytes_, options_.bits, code);
}

void Quantizer::quantize_query(const float* query, QuantizedQuery& out) const {
    std::vector<float> unit;
    if (rows_.distance() == Distance::kCosine) {
        unit.assign(query, query + rows_.dimension());
        vec::scale_for_cosine(unit, rows_.datatype());
        query = unit.data();
    }
    const RotatedVector rotated = center_and_rotate(query);
    out.codes.assign(quantized_dimension_, 0);
    if (is_manhattan()) {
        quantize_uniform(rotated, reinterpret_cast<std::uint8_t*>(out.codes.data()));
        out.scale = {-step_, 0};
        out.correction = 0;
        return;
    }
    const float largest = max_abs(rotated.components.data(), quantized_dimension_);
    const std::int32_t finest = uses_small_codes() ? vec::kernels().small_code_max : 127;
    const auto code_max = static_cast<std::int16_t>(options_.query_bits == 8 ? finest : 7);
    std::vector<std::int16_t> values(quantized_dimension_, 0);
    if (largest > 1e-30F && largest < 1e30F) {
        if (options_.query_bits == 1) {
            for (std::size_t i = 0; i < quantized_dimension_; ++i)
                values[i] = rotated.components[i] > 0 ? 1 : -1;
        } else {
            round_and_clamp(rotated.components.data(), quantized_dimension_,
                            static_cast<float>(code_max) / largest, code_max, values.data());
        }
    }
    const std::int32_t sum = narrow_values(values.data(), quantized_dimension_, out.codes.data());
    const CodeProducts sums(rotated.components.data(), values);
    // Choose the multiple of the code that is nearest to the query.
    const auto scale =
        static_cast<float>(sums.squared_values > 0 ? sums.product / sums.squared_values : 0.0);
    out.scale = {scale * gain_, bias_of(rotated)};
    if (has_bounds())
        out.bound = {rounded_up(sums.squared_error(scale)), rounded_up(rotated.squared_centred)};
    out.correction = sum * (options_.bits == 8 ? 128 : (1 << options_.bits) - 1);
}

void Quantizer::query_from_code(const std::uint8_t* code, const CodeScale& scale,
                                QuantizedQuery& out) const {
    out.codes.resize(bytes_);
    if (is_manhattan()) {
        std::copy(code, code + bytes_, reinterpret_cast<std::uint8_t*>(out.codes.data()));
        out.scale = {-step_, 0};
        out.correction = 0;
        return;
    }
    // Removes the offset and sums the codes, 16 at a time. For the small-code kernel they are
    // halved first, rounding up and down alternately, so that sums stay unbiased.
    const bool halves = uses_small_codes() && vec::kernels().small_code_max < 127;
    const int middle = halves ? 64 : 128;
    const __m128i offset = _mm_set1_epi8(static_cast<char>(middle));
    const __m128i every_other = _mm_set1_epi16(1);
    const __m128i zero = _mm_setzero_si128();
    __m128i sum = zero;
    for (std::size_t i = 0; i < bytes_; i += 16) {
        __m128i values = _mm_loadu_si128(reinterpret_cast<const __m128i*>(code + i));
        if (halves) values = _mm_avg_epu8(_mm_subs_epu8(values, every_other), zero);
        sum = _mm_add_epi64(sum, _mm_sad_epu8(values, zero));
        _mm_storeu_si128(reinterpret_cast<__m128i*>(out.codes.data() + i),
                         _mm_sub_epi8(values, offset));
    }
    const std::int64_t total = _mm_cvtsi128_si64(sum) + _mm_cvtsi128_si64(_mm_srli_si128(sum, 8));
    // The result is below 2^30: at most 65,536 codes of at most 127, times 128.
    out.correction =
        static_cast<std::int32_t>((total - middle * static_cast<std::int64_t>(bytes_)) * 128);
    out.scale = {scale.scale * gain_ * (halves ? 2.0F : 1.0F), scale.bias};
}

Quantizer::UpperBoundTerms Quantizer::upper_bound_terms(
    const QuantizedQuery& query) const noexcept {
    return {options_.bits == 8 ? 0 : 1,
            query.correction,
            query.scale.scale,
            query.scale.bias,
            gain_ * query.bound.length,
            gain_ * query.bound.error,
            query.bound.length + 2 * mean_length_,
            rounding_};
}

std::vector<float> Quantizer::magnitudes_of(const vec::VectorStorage& rows,
                                            std::span<const Slot> sample) const {
    constexpr std::size_t kSampledComponents = std::size_t{1} << 20;
    const std::size_t n = rows_.dimension();
    const std::size_t count = std::min(sample.size(), kSampledComponents / n + 1);
    std::vector<float> magnitudes(count * n);
    for (std::size_t at = 0; at < count; ++at) {
        float* const row = magnitudes.data() + at * n;
        rows_.decode(rows.encoded(sample[at * sample.size() / count]), row);
        for (std::size_t i = 0; i < n; ++i)
            row[i] = std::fabs(centred_ ? row[i] - mean_[i] : row[i]);
    }
    return magnitudes;
}

float Quantizer::common_step(const vec::VectorStorage& rows, std::span<const Slot> sample) const {
    const auto magnitudes = magnitudes_of(rows, sample);
    const float range =
        abs_quantile(magnitudes.data(), magnitudes.size(), kCoveredShare) * kRangeHeadroom;
    return range > 1e-30F && range < 1e30F ? range / 127 : 1.0F;
}

bool Quantizer::has_short_vectors(const vec::VectorStorage& rows, std::span<const Slot> sample,
                                  const std::vector<float>& mean) const {
    constexpr std::size_t kRowsPerShortRow = 50;
    std::vector<float> row(vec::round_up(mean.size(), 16));
    std::size_t short_rows = 0;
    for (const Slot slot : sample) {
        rows_.decode(rows.encoded(slot), row.data());
        const double squared = squared_length_of(row);
        subtract(row.data(), mean.data(), mean.size());
        short_rows += squared > 0 && squared_length_of(row) > 2 * squared ? 1U : 0U;
    }
    return short_rows * kRowsPerShortRow > sample.size();
}

Quantizer::Distribution Quantizer::distribution_of(const vec::VectorStorage& rows,
                                                   std::span<const Slot> sample) const {
    const std::size_t n = rows_.dimension();
    std::vector<double> sums(n, 0.0);
    double squared = 0;
    std::vector<float> row(vec::round_up(n, 16));
    for (const Slot slot : sample) {
        rows_.decode(rows.encoded(slot), row.data());
        const double length = squared_length_of(row);
        const bool is_scaled = rows_.datatype() == model::Datatype::kUint8 &&
                               rows_.distance() == Distance::kCosine && length > 0;
        const double unit = is_scaled ? 1 / std::sqrt(length) : 1.0;
        for (std::size_t i = 0; i < n; ++i)
            sums[i] += static_cast<double>(row[i]) * unit;
        squared += length * unit * unit;
    }
    const auto count = static_cast<double>(sample.size());
    Distribution distribution;
    distribution.mean.resize(n);
    for (std::size_t i = 0; i < n; ++i) {
        const double mean = sums[i] / count;
        distribution.squared_mean += mean * mean;
        distribution.mean[i] = static_cast<float>(mean);
    }
    distribution.variance = std::max(squared / count - distribution.squared_mean, 0.0);
    // With few bits, even the smallest mean is worth subtracting.
    const bool is_configured = options_.use == QuantizationOptions::Use::kAlways;
    const double squared_mean_min =
        is_configured || options_.bits < 8 ? 0.0 : kMeanShare * squared / count;
    distribution.centres =
        std::isfinite(distribution.squared_mean) && distribution.squared_mean > squared_mean_min;
    // The inner products of a short vector would drown in the error of its long residual.
    if (distribution.centres && rows_.distance() == Distance::kDot)
        distribution.centres = !has_short_vectors(rows, sample, distribution.mean);
    return distribution;
}

bool Quantizer::calibrate(const vec::VectorStorage& rows, std::span<const Slot> sample) {
    Distribution distribution = distribution_of(rows, sample);
    mean_ = std::move(distribution.mean);
    centred_ = distribution.centres;
    mean_length_ = centred_ ? rounded_up(distribution.squared_mean) : 0.0F;
    if (is_manhattan()) step_ = common_step(rows, sample);
    return options_.use == QuantizationOptions::Use::kAlways ||
           sample_recall(rows, sample) >= kSampleRecallMin;
}

bool Quantizer::fits(const vec::VectorStorage& rows, std::span<const Slot> sample) const {
    const Distribution distribution = distribution_of(rows, sample);
    double shift = 0;
    for (std::size_t i = 0; i < mean_.size(); ++i) {
        const double difference =
            static_cast<double>(distribution.centres ? distribution.mean[i] : 0.0F) -
            static_cast<double>(centred_ ? mean_[i] : 0.0F);
        shift += difference * difference;
    }
    const bool is_configured = options_.use == QuantizationOptions::Use::kAlways;
    if (shift > (is_configured ? kQuantizerDrift : kAutomaticDrift) * distribution.variance)
        return false;
    if (!is_manhattan()) return true;
    // The range is stale if it clips four times as much as it should, or could be halved.
    const auto magnitudes = magnitudes_of(rows, sample);
    const auto count_above = [&](float limit) {
        return static_cast<double>(
            std::count_if(magnitudes.begin(), magnitudes.end(),
                          [limit](float magnitude) { return magnitude > limit; }));
    };
    const double expected = (1 - kCoveredShare) * static_cast<double>(magnitudes.size());
    const float range = 127 * step_;
    return count_above(range) <= 4 * expected &&
           count_above(range / kRangeHeadroom / 2) >= expected;
}

std::vector<float> Quantizer::rotated_mean() const {
    if (!centred_) return {};
    std::vector<float> mean = mean_;
    mean.resize(rotation_ ? rotation_->size() : quantized_dimension_);
    if (rotation_) rotation_->apply(mean.data());
    return mean;
}

std::string Quantizer::kind() const {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(static_cast<std::uint8_t>(rows_.distance()));
    out.u8(static_cast<std::uint8_t>(rows_.datatype()));
    out.u32(rows_.dimension());
    out.u8(static_cast<std::uint8_t>(options_.bits));
    out.u8(options_.rotated ? 1 : 0);
    out.raw(&options_.dimension_ratio, sizeof(options_.dimension_ratio));
    out.raw(&options_.quantile, sizeof(options_.quantile));
    return bytes;
}

void Quantizer::save(ByteWriter& out) const {
    out.str(kind());
    out.u8(centred_ ? 1 : 0);
    out.f32(mean_length_);
    out.f32(step_);
    out.floats(mean_);
}

bool Quantizer::resume(ByteReader& in) {
    if (in.str() != kind()) return false;
    const bool centred = in.u8() != 0;
    const float mean_length = in.f32();
    const float step = in.f32();
    std::vector<float> mean(rows_.dimension());
    in.floats(mean);
    if (!in.ok()) return false;
    centred_ = centred;
    mean_length_ = mean_length;
    step_ = step;
    mean_ = std::move(mean);
    return true;
}

double Quantizer::sample_recall(const vec::VectorStorage& rows,
                                std::span<const Slot> sample) const {
    std::vector<std::uint8_t> codes(sample.size() * bytes_);
    std::vector<CodeScale> scales(sample.size());
    CodeErrorBound unused;
    for (std::size_t i = 0; i < sample.size(); ++i)
        quantize_vector(rows.encoded(sample[i]), codes.data() + i * bytes_, scales[i], unused);
    vec::VectorScorer exact_query(rows_);
    const auto kernel = this->kernel();
    std::size_t found = 0;
    std::size_t expected = 0;
    QuantizedQuery query;
    std::vector<float> row(rows_.dimension());
    std::vector<float> exact(sample.size());
    std::vector<float> estimated(sample.size());
    const std::size_t step = std::max<std::size_t>(1, sample.size() / kProbes);
    for (std::size_t probe = 0; probe < sample.size(); probe += step) {
        if (options_.bits == 8) {
            query_from_code(codes.data() + probe * bytes_, scales[probe], query);
        } else {
            rows_.decode(rows.encoded(sample[probe]), row.data());
            quantize_query(row.data(), query);
        }
        exact_query.set_stored_vector(rows.encoded(sample[probe]));
        for (std::size_t i = 0; i < sample.size(); ++i) {
            exact[i] = exact_query.raw(rows.encoded(sample[i]));
            const std::uint8_t* code = codes.data() + i * bytes_;
            std::int32_t product = 0;
            kernel(query.codes.data(), &code, 1, bytes_, &product);
            estimated[i] = estimate(query, product, scales[i]);
        }
        const auto true_best = best_of(exact, kProbeNeighbours);
        const auto estimated_best = best_of(estimated, kProbeNeighbours * kProbeOversampling);
        // Any vector as close as the last true neighbour counts, so that duplicates are not errors.
        std::size_t close = 0;
        for (const std::size_t i : estimated_best)
            close += exact[i] >= exact[true_best.back()] ? 1U : 0U;
        found += std::min(close, true_best.size());
        expected += true_best.size();
    }
    return static_cast<double>(found) / static_cast<double>(std::max<std::size_t>(expected, 1));
}

}  // namespace qdrantd::index::hnsw
