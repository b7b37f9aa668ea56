// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/residual_codec.hpp"

#include <algorithm>
#include <cmath>

#include "index/quantization/quantizer_kernels.hpp"

namespace qdrantd::index::ivf {
namespace {

/// With fewer dimensions, one bit each leaves so much error that rescoring dominates a search.
constexpr std::uint32_t kOneBitDimensionMin = 384;
/// Components are clamped to this, so that no sum of squares overflows.
constexpr float kComponentMax = 1e15F;
/// Below this, a length counts as zero, so that its reciprocal is finite.
constexpr float kLengthMin = 1e-18F;
/// Rounding the query to bytes adds as much error as this share of its length in distance does.
constexpr float kQueryRoundingShare = 0.02F;
constexpr float kFloatRoundingShare = 2e-6F;

/// The code kernels need a multiple of 16 bytes.
std::size_t padded_size(std::size_t dimension, std::uint32_t bits) {
    const std::size_t unit = 128 / bits;
    return (dimension + unit - 1) / unit * unit;
}

/// Scales `vector` to the length `norm`, unless it is zero, and returns the factor.
double scale_to(std::vector<float>& vector, float norm) {
    const std::size_t size = vector.size();
    vector.resize(padded_size(size, 8));
    const double length = std::sqrt(vec::kernels().squared_length(vector.data(), vector.size()));
    vector.resize(size);
    const double factor = length > 0 ? norm / length : 1;
    for (float& value : vector)
        value = static_cast<float>(value * factor);
    return factor;
}

void clamp_components(std::vector<float>& vector) {
    for (float& value : vector)
        value = std::min(kComponentMax, std::max(-kComponentMax, value));
}

}  // namespace

BytePoint::BytePoint(const Point& point, std::int32_t limit) : codes(point.size()) {
    step =
        std::max(hnsw::max_abs(point.data(), point.size()), kLengthMin) / static_cast<float>(limit);
    std::vector<std::int16_t> values(point.size());
    hnsw::round_and_clamp(point.data(), point.size(), 1 / step, static_cast<std::int16_t>(limit),
                          values.data());
    sum = hnsw::narrow_values(values.data(), values.size(), codes.data());
}

ResidualCodec::ResidualCodec(const vec::VectorStorage& rows, std::vector<float> centre,
                             float typical_norm)
    : rows_(rows),
      centre_(std::move(centre)),
      typical_norm_(typical_norm),
      bits_(rows.dimension() < kOneBitDimensionMin ? 2 : 1),
      rotation_(padded_size(rows.dimension(), bits_)),
      origin_(transform(std::vector<float>(rows.dimension()))) {}

std::vector<float> ResidualCodec::original(const vec::VectorStorage& rows, Slot slot) {
    std::vector<float> vector(rows.dimension());
    rows.codec().decode(rows.encoded(slot), vector.data());
    if (rows.codec().distance() == model::Distance::kCosine) scale_to(vector, 1);
    clamp_components(vector);
    return vector;
}

Point ResidualCodec::transform(std::vector<float> vector) const {
    hnsw::subtract(vector.data(), centre_.data(), centre_.size());
    vector.resize(size());
    rotation_.apply(vector.data());
    return vector;
}

Point ResidualCodec::uncentred(Point point) const {
    hnsw::subtract(point.data(), origin_.data(), size());
    return point;
}

void ResidualCodec::set_norm(Point& point, float norm) const {
    point = uncentred(std::move(point));
    scale_to(point, norm);
    for (std::size_t i = 0; i < size(); ++i)
        point[i] += origin_[i];
}

void ResidualCodec::encode(Slot slot, const Point& point, const Point& centroid,
                           char* entry) const {
    Point residual = point;
    hnsw::subtract(residual.data(), centroid.data(), size());
    const float squared_norm = dot(residual, residual);
    const auto dimension = static_cast<float>(size());
    // For normally distributed components, the best step of a 2-bit grid is their deviation.
    const float step = std::max(std::sqrt(squared_norm / dimension), kLengthMin);
    std::vector<std::int16_t> levels(size());
    hnsw::round_to_odd(residual.data(), size(), 1 / step, static_cast<std::int16_t>(bits_ - 1),
                       levels.data());
    hnsw::pack_values(levels.data(), code_bytes(), bits_,
                      reinterpret_cast<std::uint8_t*>(entry) + sizeof(EntryHeader));

    // This scale makes the error orthogonal to the residual, and so the estimate unbiased.
    const auto& kernels = vec::kernels();
    const double aligned = kernels.dot_f32_i16(residual.data(), levels.data(), size());
    const double scale = aligned > 0 ? squared_norm / aligned : 0;
    const double squared_error =
        scale * scale * hnsw::squared_length_of(levels.data(), size()) - squared_norm;
    // The code only estimates <residual, query - centroid>; the bias holds the rest exactly.
    const double offset = scale * kernels.dot_f32_i16(centroid.data(), levels.data(), size());
    const double weight = is_euclid() ? 2 : 1;
    const double exact =
        is_euclid() ? -squared_norm : dot(residual, centroid) - dot(origin_, point);
    const EntryHeader header{
        slot, static_cast<float>(weight * scale), static_cast<float>(exact - weight * offset),
        static_cast<float>(weight * std::sqrt(std::max(squared_error, 0.0) / (dimension - 1)))};
    std::memcpy(entry, &header, sizeof header);
}

ResidualCodec::Query ResidualCodec::query(const float* vector) const {
    std::vector<float> values(vector, vector + rows_.dimension());
    Query query;
    if (distance() == model::Distance::kCosine) scale_to(values, 1);
    // The error grows with the distance from the centroid, so move the query close to the data.
    if (distance() == model::Distance::kDot) query.factor = scale_to(values, typical_norm_);
    clamp_components(values);
    query.point = transform(std::move(values));
    query.squared_norm = dot(query.point, query.point);
    if (!is_euclid()) query.constant = -dot(uncentred(query.point), origin_);
    return query;
}

ResidualCodec::ListTerms ResidualCodec::list_terms(const Query& query, float product,
                                                   float centroid_squared_norm) const {
    const float squared_norms = query.squared_norm + centroid_squared_norm;
    const float squared_distance = std::max(squared_norms - 2 * product, 0.0F);
    return {is_euclid() ? -squared_distance : product + query.constant,
            std::sqrt(squared_distance) + kQueryRoundingShare * std::sqrt(query.squared_norm),
            kFloatRoundingShare * (squared_norms + std::fabs(query.constant))};
}

}  // namespace qdrantd::index::ivf
