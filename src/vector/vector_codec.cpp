// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/vector_codec.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cfloat>
#include <cmath>
#include <cstring>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/vector/distance.hpp>
#include <qdrantd/vector/half.hpp>
#include <qdrantd/vector/page_arena.hpp>

#include "vector/kernels.hpp"

namespace qdrantd::vec {
namespace {

using model::Datatype;
using model::Distance;

constexpr std::size_t kFloatUnit = 16;
constexpr std::size_t kRotatedUnit = 32;
constexpr float kCode4Step = 2.733F / 127;

bool rotates(Datatype datatype) {
    return datatype == Datatype::kTurbo4 || datatype == Datatype::kTurbo8 ||
           datatype == Datatype::kTurbo16;
}

std::size_t component_bytes(Datatype datatype, std::size_t component_count) {
    switch (datatype) {
        case Datatype::kFloat32:
            return component_count * sizeof(float);
        case Datatype::kFloat16:
        case Datatype::kTurbo16:
            return component_count * 2;
        case Datatype::kUint8:
        case Datatype::kTurbo8:
            return component_count;
        case Datatype::kTurbo4:
            return component_count / 2;
    }
    return 0;
}

std::uint8_t byte_of(float value) {
    return value > 0 ? static_cast<std::uint8_t>(std::min(value, 255.0F)) : std::uint8_t{0};
}

float max_abs(const float* values, std::size_t n) {
    float largest = 0;
    for (std::size_t i = 0; i < n; ++i)
        largest = std::max(largest, std::fabs(values[i]));
    return largest;
}

double squared_length_of(const float* values, std::size_t n) {
    double sum = 0;
    for (std::size_t i = 0; i < n; ++i)
        sum += static_cast<double>(values[i]) * static_cast<double>(values[i]);
    return sum;
}

float saturate_to_float(double value) {
    return static_cast<float>(std::min(value, static_cast<double>(FLT_MAX)));
}

/// Returns the code whose value is nearest to `value`, which is in the units of kCode4Values.
std::uint8_t nearest_code4(float value) {
    static const auto table = [] {
        std::array<std::uint8_t, 256> nearest{};
        int at = -128;
        for (auto& entry : nearest) {
            int best = 0;
            for (int code = 1; code < 16; ++code) {
                if (std::abs(kCode4Values[code] - at) < std::abs(kCode4Values[best] - at))
                    best = code;
            }
            entry = static_cast<std::uint8_t>(best);
            ++at;
        }
        return nearest;
    }();
    const auto position = std::clamp<long>(std::lrintf(value) + 128, 0, 255);
    return table[static_cast<std::size_t>(position)];
}

/// Quantizes to 4 bits at the scale that best preserves the direction, and replaces `rotated` with
/// the values of the codes.
void choose_codes4(float* rotated, std::size_t n, std::uint8_t* codes) {
    constexpr std::array<float, 5> kScales{1.0F, 0.86F, 0.93F, 1.08F, 1.16F};
    const auto length = static_cast<float>(std::sqrt(squared_length_of(rotated, n)));
    const float unit = std::sqrt(static_cast<float>(n)) / (length * kCode4Step);
    const auto values_at = [&](float scale, auto&& sink) {
        for (std::size_t i = 0; i < n; ++i)
            sink(i, nearest_code4(rotated[i] * scale));
    };
    float best = -1;
    float best_scale = unit;
    for (const float candidate : kScales) {
        float product = 0;
        float squared = 0;
        values_at(unit * candidate, [&](std::size_t i, std::uint8_t code) {
            const float value = kCode4Values[code];
            product += value * rotated[i];
            squared += value * value;
        });
        const float correlation = product / std::sqrt(squared);
        if (correlation > best) {
            best = correlation;
            best_scale = unit * candidate;
        }
    }
    values_at(best_scale, [&](std::size_t i, std::uint8_t code) {
        codes[i] = code;
        rotated[i] = kCode4Values[code];
    });
}

}  // namespace

void scale_for_cosine(std::span<float> vector, Datatype datatype) {
    if (datatype != Datatype::kUint8) return model::normalize(vector);
    // Values that overshoot the range only slightly are meant as bytes, and saturate.
    constexpr float kSaturatedBelow = 512;
    float largest = 0;
    for (const float value : vector)
        largest = std::max(largest, value);
    if (largest == 0 || (largest >= 1 && largest < kSaturatedBelow)) return;
    for (float& value : vector)
        value = std::round(std::max(value, 0.0F) / largest * 255);
}

VectorCodec::VectorCodec(std::uint32_t dimension, Distance distance, Datatype datatype)
    : dimension_(dimension),
      distance_(distance),
      datatype_(datatype),
      padded_dimension_(round_up(dimension, rotates(datatype) ? kRotatedUnit : kFloatUnit)),
      trailer_offset_(component_bytes(datatype, padded_dimension_)),
      encoded_bytes_(trailer_offset_) {
    QD_ASSERT(dimension > 0);
    if (rotates(datatype)) {
        rotation_ = std::make_shared<Rotation>(padded_dimension_);
        encoded_bytes_ += (distance == Distance::kEuclid ? 2 : 1) * sizeof(float);
    } else if (datatype == Datatype::kUint8 && distance == Distance::kCosine) {
        encoded_bytes_ += sizeof(std::uint32_t);
    }
}

void VectorCodec::encode(const float* vector, std::byte* row) const {
    switch (datatype_) {
        case Datatype::kFloat32:
            std::memcpy(row, vector, dimension_ * sizeof(float));
            std::memset(row + dimension_ * sizeof(float), 0,
                        encoded_bytes_ - dimension_ * sizeof(float));
            return;
        case Datatype::kFloat16:
            std::memset(row, 0, encoded_bytes_);
            for (std::size_t i = 0; i < dimension_; ++i) {
                const std::uint16_t half = float_to_half(vector[i]);
                std::memcpy(row + 2 * i, &half, sizeof(half));
            }
            return;
        case Datatype::kUint8: {
            std::memset(row, 0, encoded_bytes_);
            std::uint32_t squared = 0;  // at most 65536 * 255^2, which fits
            for (std::size_t i = 0; i < dimension_; ++i) {
                const std::uint8_t byte = byte_of(vector[i]);
                row[i] = static_cast<std::byte>(byte);
                squared += std::uint32_t{byte} * byte;
            }
            if (encoded_bytes_ > trailer_offset_)
                std::memcpy(row + trailer_offset_, &squared, sizeof(squared));
            return;
        }
        case Datatype::kTurbo4:
        case Datatype::kTurbo8:
        case Datatype::kTurbo16:
            return encode_rotated(vector, row);
    }
}

void VectorCodec::encode_rotated(const float* vector, std::byte* row) const {
    std::vector<float> rotated(padded_dimension_);
    // Dividing by the largest component avoids overflow and underflow.
    const float unit = max_abs(vector, dimension_);
    for (std::size_t i = 0; unit > 0 && i < dimension_; ++i)
        rotated[i] = vector[i] / unit;
    rotation_->apply(rotated.data());
    const double length = std::sqrt(squared_length_of(rotated.data(), padded_dimension_));
    if (datatype_ == Datatype::kTurbo4) {
        std::vector<std::uint8_t> codes(padded_dimension_);
        if (unit > 0) choose_codes4(rotated.data(), padded_dimension_, codes.data());
        const std::size_t half = padded_dimension_ / 2;
        for (std::size_t i = 0; i < half; ++i)
            row[i] = static_cast<std::byte>(codes[i] | codes[i + half] << 4);
    } else {
        const float code_max = datatype_ == Datatype::kTurbo8 ? 127.0F : 32767.0F;
        const float step = unit > 0 ? max_abs(rotated.data(), padded_dimension_) / code_max : 1.0F;
        for (std::size_t i = 0; i < padded_dimension_; ++i) {
            const auto code = static_cast<std::int16_t>(std::lrintf(rotated[i] / step));
            rotated[i] = code;
            if (datatype_ == Datatype::kTurbo8) {
                row[i] = static_cast<std::byte>(code + 128);
            } else {
                std::memcpy(row + 2 * i, &code, sizeof(code));
            }
        }
    }
    // Choose the factor so that the decoded vector keeps its original length. Whatever the codes
    // contribute to the padding dimensions is ignored.
    if (dimension_ < padded_dimension_) rotation_->invert(rotated.data());
    const double code_length = std::sqrt(
        squared_length_of(rotated.data(), dimension_ < padded_dimension_ ? std::size_t{dimension_}
                                                                         : padded_dimension_));
    const double size = static_cast<double>(unit);
    const std::array<float, 2> trailer{
        code_length > 0 ? saturate_to_float(size * length / code_length) : 0.0F,
        saturate_to_float(size * size * length * length)};
    std::memcpy(row + trailer_offset_, trailer.data(), encoded_bytes_ - trailer_offset_);
}

VectorCodec::Trailer VectorCodec::trailer_of(const std::byte* row) const {
    std::array<float, 2> trailer{};
    std::memcpy(trailer.data(), row + trailer_offset_, encoded_bytes_ - trailer_offset_);
    return {trailer[0], trailer[1]};
}

void VectorCodec::unpack_codes(const std::byte* row, float* codes) const {
    const std::size_t half = padded_dimension_ / 2;
    for (std::size_t i = 0; i < padded_dimension_; ++i) {
        if (datatype_ == Datatype::kTurbo8) {
            codes[i] = static_cast<float>(std::to_integer<int>(row[i]) - 128);
        } else if (datatype_ == Datatype::kTurbo16) {
            std::int16_t code = 0;
            std::memcpy(&code, row + 2 * i, sizeof(code));
            codes[i] = code;
        } else {
            const auto pair = std::to_integer<unsigned>(row[i < half ? i : i - half]);
            codes[i] = kCode4Values[i < half ? pair & 15U : pair >> 4];
        }
    }
}

void VectorCodec::decode(const std::byte* row, float* vector) const {
    if (datatype_ == Datatype::kFloat32) {
        std::memcpy(vector, row, dimension_ * sizeof(float));
        return;
    }
    if (is_rotated()) {
        std::vector<float> codes(padded_dimension_);
        unpack_codes(row, codes.data());
        rotation_->invert(codes.data());
        const float factor = trailer_of(row).factor;
        for (std::size_t i = 0; i < dimension_; ++i)
            vector[i] = clamp_similarity(factor * codes[i]);
        return;
    }
    for (std::size_t i = 0; i < dimension_; ++i) {
        if (datatype_ == Datatype::kUint8) {
            vector[i] = std::to_integer<std::uint8_t>(row[i]);
        } else {
            std::uint16_t half = 0;
            std::memcpy(&half, row + 2 * i, sizeof(half));
            vector[i] = half_to_float(half);
        }
    }
}

VectorScorer::Floats VectorScorer::floats(std::size_t count) {
    constexpr std::size_t kCacheLineBytes = 64;
    const std::size_t bytes = round_up(count * sizeof(float), kCacheLineBytes);
    Floats memory(static_cast<float*>(std::aligned_alloc(kCacheLineBytes, bytes)));
    QD_ASSERT(memory != nullptr);
    std::memset(memory.get(), 0, bytes);
    return memory;
}

VectorScorer::VectorScorer(VectorCodec codec)
    : codec_(std::move(codec)),
      float_kernel_(kernels().similarity_many(codec_.distance())),
      query_buffer_(floats(codec_.padded_dimension_)),
      query_(query_buffer_.get()) {
    constexpr auto kDot = Distance::kDot;
    switch (codec_.datatype_) {
        case Datatype::kFloat32:
            break;
        case Datatype::kFloat16:
            packed_kernel_ = kernels().packed_many(Packing::kHalf, codec_.distance());
            break;
        case Datatype::kUint8:
            packed_kernel_ = kernels().packed_many(Packing::kByte, codec_.distance());
            break;
        case Datatype::kTurbo4:
            packed_kernel_ = kernels().packed_many(Packing::kCode4, kDot);
            break;
        case Datatype::kTurbo8:
            packed_kernel_ = kernels().packed_many(Packing::kCode8, kDot);
            break;
        case Datatype::kTurbo16:
            packed_kernel_ = kernels().packed_many(Packing::kCode16, kDot);
            break;
    }
    if (codec_.is_rotated() && codec_.distance() == Distance::kManhattan)
        decoded_ = floats(codec_.padded_dimension_);
}

void VectorScorer::set_vector(const float* vector) {
    float* components = query_buffer_.get();
    const std::size_t n = codec_.dimension_;
    query_ = components;
    std::memcpy(components, vector, n * sizeof(float));
    std::memset(components + n, 0, (codec_.padded_dimension_ - n) * sizeof(float));
    if (codec_.distance() == Distance::kCosine)
        scale_for_cosine(std::span(components, n), codec_.datatype_);
    if (codec_.datatype_ == Datatype::kFloat16) {
        for (std::size_t i = 0; i < n; ++i)
            components[i] = half_to_float(float_to_half(components[i]));
    } else if (codec_.datatype_ == Datatype::kUint8) {
        for (std::size_t i = 0; i < n; ++i)
            components[i] = byte_of(components[i]);
    }
    finish_query();
}

void VectorScorer::finish_query() {
    float* components = query_buffer_.get();
    if (codec_.is_rotated() && codec_.distance() != Distance::kManhattan) {
        scale_ = max_abs(components, codec_.dimension_);
        for (std::size_t i = 0; scale_ > 0 && i < codec_.dimension_; ++i)
            components[i] /= scale_;
        codec_.rotation_->apply(components);
    }
    squared_length_ = saturate_to_float(squared_length_of(components, codec_.padded_dimension_) *
                                        static_cast<double>(scale_) * static_cast<double>(scale_));
}

void VectorScorer::set_stored_for_indexing(const std::byte* row) {
    const bool scores_rotated = codec_.is_rotated() && codec_.distance() != Distance::kManhattan;
    if (!scores_rotated) return set_stored_vector(row);
    codec_.unpack_codes(row, query_buffer_.get());
    const auto trailer = codec_.trailer_of(row);
    scale_ = trailer.factor;
    squared_length_ = trailer.squared_length;
}

void VectorScorer::set_stored_vector(const std::byte* row) {
    if (codec_.datatype_ == Datatype::kFloat32) {
        query_ = reinterpret_cast<const float*>(row);
        return;
    }
    const bool scores_rotated = codec_.is_rotated() && codec_.distance() != Distance::kManhattan;
    // With padding, the vector must be decoded to drop what the codes contribute to the padding.
    if (scores_rotated && codec_.dimension_ == codec_.padded_dimension_)
        return set_stored_for_indexing(row);
    std::memset(query_buffer_.get(), 0, codec_.padded_dimension_ * sizeof(float));
    codec_.decode(row, query_buffer_.get());
    finish_query();
}

void VectorScorer::score_batch(const std::byte* const* rows, std::size_t count, float* out) const {
    if (codec_.datatype_ == Datatype::kFloat32) {
        constexpr std::size_t kBatch = 32;
        std::array<const float*, kBatch> pointers;
        for (std::size_t done = 0; done < count; done += kBatch) {
            const std::size_t batch = std::min(kBatch, count - done);
            for (std::size_t i = 0; i < batch; ++i)
                pointers[i] = reinterpret_cast<const float*>(rows[done + i]);
            float_kernel_(query_, pointers.data(), batch, codec_.padded_dimension_, out + done);
        }
        return;
    }
    if (decoded_ != nullptr) return manhattan_rotated(rows, count, out);
    packed_kernel_(query_, rows, count, codec_.padded_dimension_, out);
    if (codec_.is_rotated()) return finish_rotated(rows, count, out);
    if (codec_.datatype_ != Datatype::kUint8 || codec_.distance() != Distance::kCosine) return;
    for (std::size_t i = 0; i < count; ++i) {
        std::uint32_t squared = 0;
        std::memcpy(&squared, rows[i] + codec_.trailer_offset_, sizeof(squared));
        const double lengths =
            std::sqrt(static_cast<double>(squared_length_) * static_cast<double>(squared));
        out[i] = lengths > 0 ? static_cast<float>(static_cast<double>(out[i]) / lengths) : 0.0F;
    }
}

void VectorScorer::finish_rotated(const std::byte* const* rows, std::size_t count,
                                  float* out) const {
    const bool is_euclid = codec_.distance() == Distance::kEuclid;
    for (std::size_t i = 0; i < count; ++i) {
        const auto trailer = codec_.trailer_of(rows[i]);
        const float dot = out[i] * trailer.factor * scale_;
        out[i] = clamp_similarity(
            is_euclid ? std::min(2 * dot - squared_length_ - trailer.squared_length, 0.0F) : dot);
    }
}

/// Manhattan distance is not invariant under rotation, so each row is decoded first.
void VectorScorer::manhattan_rotated(const std::byte* const* rows, std::size_t count,
                                     float* out) const {
    for (std::size_t i = 0; i < count; ++i) {
        codec_.decode(rows[i], decoded_.get());
        const float* row = decoded_.get();
        float_kernel_(query_, &row, 1, codec_.padded_dimension_, out + i);
    }
}

}  // namespace qdrantd::vec
