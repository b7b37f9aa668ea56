// SPDX-License-Identifier: Apache-2.0
// Quantizes vectors to 1, 2, 4 or 8 bits per dimension, for finding candidates in graph searches
// and scans. A vector x becomes the residual r = x - mean, which is rotated if QuantizationOptions
// says so, and then a point b on a uniform grid, at the scale that best preserves its direction.
// The raw similarity is estimated as
//   scale_q * scale_x * <code_q, b> + bias_q + bias_x
// where scale_x = |r|^2 / <b, r> makes the estimate unbiased (RaBitQ: Gao et al., 2024, 2025). The
// bias is (|x|^2 - |r|^2) / 2 for Dot and Cosine. For Euclid it is -|r|^2, and scale_q is doubled.
// Each vector has its own scale, so later vectors of any magnitude need no recalibration. `mean` is
// computed from a sample, and is zero if centring would gain nothing. fits() detects when it has
// become stale.
//
// Manhattan distance has no such form and is not invariant under rotation. Its codes always have 8
// bits and one step size for all vectors, and the estimate is -step * sum |code_q - code_x|.
//
// Layout: byte i of a code holds dimension i in its lowest bits, followed by dimensions i + n, i +
// 2n and so on, where n is the number of bytes.
// Thread safety: const methods may be called concurrently once calibrate() has returned.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/index/quantization_options.hpp>
#include <qdrantd/vector/distance.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/rotation.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index::hnsw {

/// The factors that turn the integer product of a code into a similarity.
struct CodeScale {
    float scale = 0;
    float bias = 0;
};

/// Bounds the quantization error of a vector. Both values are rounded up, and are 0 if there is no
/// code. Manhattan codes have no bound, and keep the number of clipped steps in `error`.
struct CodeErrorBound {
    float error = 0;   // The norm of the residual minus its reconstruction.
    float length = 0;  // The norm of the reconstruction; for a query, of the residual itself.
};

/// A vector on the query side of the integer kernel.
struct QuantizedQuery {
    std::vector<std::int8_t> codes;
    CodeScale scale;  // Includes all factors that are common to every stored vector.
    std::int32_t correction = 0;
    CodeErrorBound bound;  // Set only if the quantizer has_bounds().
};

class Quantizer {
  public:
    /// REQUIRES: uses_quantization(options, rows).
    Quantizer(const QuantizationOptions& options, const vec::VectorCodec& rows);

    /// Whether vectors of this kind can be quantized and benefit from it.
    static bool uses_quantization(const QuantizationOptions& options, const vec::VectorCodec& rows);

    [[nodiscard]] std::uint32_t bits() const { return options_.bits; }
    /// Returns the kernel that computes the products for estimate().
    [[nodiscard]] vec::KernelTable::CodeDotMany kernel() const;
    /// The factor with which the dot product enters the raw similarity.
    [[nodiscard]] float gain() const { return gain_; }
    /// The size of a code, a multiple of 16.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    /// Computes the mean from a sample. Returns whether quantized search has sufficient recall on
    /// the sample. Always returns true for an explicitly configured quantization.
    bool calibrate(const vec::VectorStorage& rows, std::span<const Slot> sample);

    /// Whether calibrate() would give nearly the same result for `sample`, which must not be empty.
    [[nodiscard]] bool fits(const vec::VectorStorage& rows, std::span<const Slot> sample) const;
    /// Whether a Manhattan code lost more by clipping to the common range than by rounding.
    [[nodiscard]] bool is_clipped(const CodeErrorBound& row) const {
        return is_manhattan() && 4 * row.error > static_cast<float>(rows_.dimension());
    }
    /// Returns the mean that codes are relative to, rotated like them. Empty if there is none.
    [[nodiscard]] std::vector<float> rotated_mean() const;

    /// Writes the parameters and the calibration on which the codes depend.
    void save(ByteWriter& out) const;
    /// Restores what save() wrote, instead of calling calibrate(). Returns false, and changes
    /// nothing, if the saved parameters differ.
    bool resume(ByteReader& in);

    void quantize_vector(const std::byte* row, std::uint8_t* code, CodeScale& scale,
                         CodeErrorBound& bound) const;
    /// `query` is a vector as a client sends it, with the dimension of the stored vectors.
    void quantize_query(const float* query, QuantizedQuery& out) const;
    /// Converts the code of a stored vector into a query. REQUIRES: bits() == 8.
    void query_from_code(const std::uint8_t* code, const CodeScale& scale,
                         QuantizedQuery& out) const;
    /// Converts the kernel's product into an estimated raw similarity.
    [[nodiscard]] float estimate(const QuantizedQuery& query, std::int32_t product,
                                 const CodeScale& row) const noexcept {
        // Grids of fewer than 8 bits have no zero. Their values are odd: twice the code minus an
        // offset.
        const std::int32_t value = (options_.bits == 8 ? product : 2 * product) - query.correction;
        return vec::clamp_similarity(query.scale.scale * row.scale * static_cast<float>(value) +
                                     (row.bias + query.scale.bias));
    }

    /// Whether margin() is valid for these vectors.
    [[nodiscard]] bool has_bounds() const;
    /// Bounds the difference between the estimate and the raw similarity (Cauchy-Schwarz).
    [[nodiscard]] float margin(const QuantizedQuery& query,
                               const CodeErrorBound& row) const noexcept {
        const float lengths = query.bound.length + row.length + row.error + 2 * mean_length_;
        return gain_ * (query.bound.length * row.error + query.bound.error * row.length) +
               rounding_ * (lengths * lengths);  // Infinite if float products may overflow.
    }

    /// The per-query terms of an upper bound. The raw similarity of a stored vector `row` is at
    /// most
    ///   scale * row.scale * ((product << shift) - correction) + bias + row.bias
    ///   + error * row.error + length * row.length
    ///   + rounding * (lengths + row.error + row.length)^2
    struct UpperBoundTerms {
        int shift = 0;
        std::int32_t correction = 0;
        float scale = 0;
        float bias = 0;
        float error = 0;
        float length = 0;
        float lengths = 0;
        float rounding = 0;
    };
    /// REQUIRES: has_bounds().
    [[nodiscard]] UpperBoundTerms upper_bound_terms(const QuantizedQuery& query) const noexcept;

  private:
    /// A vector that is ready to be rounded to the grid.
    struct RotatedVector {
        std::vector<float> components;  // All components that the rotation produces.
        double squared_length = 0;      // Of the original vector.
        double squared_centred = 0;     // Of the vector minus the mean.
    };

    struct Distribution {
        std::vector<float> mean;
        double squared_mean = 0;
        double variance = 0;   // Summed over all dimensions.
        bool centres = false;  // Whether subtracting the mean makes codes more precise.
    };

    [[nodiscard]] Distribution distribution_of(const vec::VectorStorage& rows,
                                               std::span<const Slot> sample) const;
    /// Whether more than a few vectors are much shorter than their distance from `mean`.
    [[nodiscard]] bool has_short_vectors(const vec::VectorStorage& rows,
                                         std::span<const Slot> sample,
                                         const std::vector<float>& mean) const;
    /// Returns the absolute residual components of evenly spaced vectors of the sample.
    [[nodiscard]] std::vector<float> magnitudes_of(const vec::VectorStorage& rows,
                                                   std::span<const Slot> sample) const;
    /// Serializes the parameters that do not depend on calibration.
    [[nodiscard]] std::string kind() const;
    [[nodiscard]] RotatedVector center_and_rotate(const float* vector) const;
    [[nodiscard]] float bias_of(const RotatedVector& rotated) const;
    /// Rounds `rotated` to grid values, which are doubled if the grid has no zero.
    void choose_grid(const RotatedVector& rotated, std::vector<std::int16_t>& values) const;
    [[nodiscard]] double sample_recall(const vec::VectorStorage& rows,
                                       std::span<const Slot> sample) const;
    [[nodiscard]] bool is_manhattan() const {
        return rows_.distance() == model::Distance::kManhattan;
    }
    /// Whether queries are coded for the faster kernel of small codes.
    [[nodiscard]] bool uses_small_codes() const {
        return options_.bits == 8 && options_.fast_queries && !is_manhattan();
    }
    /// Returns the step size that covers nearly all components of the sample. REQUIRES: the mean
    /// has been computed.
    [[nodiscard]] float common_step(const vec::VectorStorage& rows,
                                    std::span<const Slot> sample) const;
    /// Quantizes with the common step size. Returns how many steps were clipped in total.
    float quantize_uniform(const RotatedVector& rotated, std::uint8_t* code) const;

    const QuantizationOptions options_;
    const vec::VectorCodec rows_;
    const std::size_t bytes_;
    const std::size_t quantized_dimension_;
    const float gain_;
    std::optional<vec::Rotation> rotation_;
    bool centred_ = false;
    float step_ = 1;  // The common step size of Manhattan codes.
    std::vector<float> mean_;
    float mean_length_ = 0;
    const float rounding_;  // The rounding error of float sums, relative to the squared lengths.
};

}  // namespace qdrantd::index::hnsw
