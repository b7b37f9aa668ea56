// SPDX-License-Identifier: Apache-2.0
// Codes of rows, by which walks and scans find candidates: 1, 2, 4 or 8 bits for a number. A row x
// becomes r = x - mean, rotated where QuantizationOptions say so (rotation.hpp), then a point b of an even
// grid, at the scale that keeps its direction best. Similarities of codes are estimates of the raw
// similarity:
//   scale_q * scale_x * <code_q, b> + bias_q + bias_x
// where scale_x = |r|^2 / <b, r> makes them right on average (RaBitQ: Gao and others, 2024, 2025),
// with bias (|x|^2 - |r|^2) / 2 for Dot and Cosine, and -|r|^2, scale_q doubled, for Euclid. Every
// row has a scale of its own, so later rows of any size need no new codes. `mean` is that of a
// sample of the rows, and zero where it would win nothing. fits() tells when it has become stale.
//
// Manhattan has no such form, and a rotation would change it. Its codes have 8 bits whatever was
// asked for, and one step for all rows, so that -step * sum |code_q - code_x| estimates it.
//
// Layout: byte i of a row has number i in its lowest bits, and above it number i + n, i + 2n, …,
// where n is the count of bytes. Thread safety: const methods; calibrate() runs before them.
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

/// How to read the code of a row.
struct CodeScale {
    float scale = 0;
    float bias = 0;
};

/// How much of a vector its code leaves out. Both round up; both are 0 where there is no code.
/// Manhattan codes have no bound, and keep the number of clipped steps in `error`.
struct CodeErrorBound {
    float error = 0;   // length of the difference between the vector, less the mean, and its code
    float length = 0;  // of what the code stands for; of a query: of the vector itself
};

/// A vector on the query side of the integer kernel.
struct QuantizedQuery {
    std::vector<std::int8_t> codes;
    CodeScale scale;  // all that is the same for every row included
    std::int32_t correction = 0;
    CodeErrorBound bound;  // where the coder has_bounds()
};

class Quantizer {
  public:
    /// REQUIRES: uses_quantization(options, rows).
    Quantizer(const QuantizationOptions& options, const vec::VectorCodec& rows);

    /// Whether rows like these can have codes, and gain by them.
    static bool uses_quantization(const QuantizationOptions& options, const vec::VectorCodec& rows);

    [[nodiscard]] std::uint32_t bits() const { return options_.bits; }
    /// Gives what estimate() takes.
    [[nodiscard]] vec::KernelTable::CodeDotMany kernel() const;
    /// What products of rows count for, in raw similarity.
    [[nodiscard]] float gain() const { return gain_; }
    /// Bytes of a code, a multiple of 16.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    /// Chooses the mean from a sample of rows. Returns whether codes find the neighbours that the
    /// rows find among the sample, well enough to walk by them; always, where they are demanded.
    bool calibrate(const vec::VectorStorage& rows, std::span<const Slot> sample);

    /// Whether calibrate() would choose nearly the same for `sample`. REQUIRES: not empty.
    [[nodiscard]] bool fits(const vec::VectorStorage& rows, std::span<const Slot> sample) const;
    /// Whether a Manhattan code lost more at the ends of the common range than by rounding.
    [[nodiscard]] bool is_clipped(const CodeErrorBound& row) const {
        return is_manhattan() && 4 * row.error > static_cast<float>(rows_.dimension());
    }
    /// The mean that codes are relative to, rotated like them; empty if there is none.
    [[nodiscard]] std::vector<float> rotated_mean() const;

    /// All that the codes of rows depend on, but for these.
    void save(ByteWriter& out) const;
    /// In place of calibrate(): takes over what save() wrote. False, and nothing changes, where
    /// that coded rows in another way.
    bool resume(ByteReader& in);

    void quantize_vector(const std::byte* row, std::uint8_t* code, CodeScale& scale,
                    CodeErrorBound& bound) const;
    /// `query`: a vector as a client sends it, of the rows' dimension.
    void quantize_query(const float* query, QuantizedQuery& out) const;
    /// The query side of a coded row. REQUIRES: 8 bits.
    void query_from_code(const std::uint8_t* code, const CodeScale& scale, QuantizedQuery& out) const;
    /// The estimate from what the kernel gives.
    [[nodiscard]] float estimate(const QuantizedQuery& query, std::int32_t product,
                                 const CodeScale& row) const noexcept {
        // Grids of fewer than 8 bits have no zero: their values are odd, twice the code less a
        // border.
        const std::int32_t value = (options_.bits == 8 ? product : 2 * product) - query.correction;
        return vec::clamp_similarity(query.scale.scale * row.scale * static_cast<float>(value) +
                               (row.bias + query.scale.bias));
    }

    /// Whether margin() holds for these rows.
    [[nodiscard]] bool has_bounds() const;
    /// The raw similarity of the row differs from the estimate by no more (Cauchy and Schwarz).
    [[nodiscard]] float margin(const QuantizedQuery& query, const CodeErrorBound& row) const noexcept {
        const float lengths = query.bound.length + row.length + row.error + 2 * mean_length_;
        return gain_ * (query.bound.length * row.error + query.bound.error * row.length) +
               rounding_ * (lengths * lengths);  // endless where products of floats may be
    }

    /// What is the same for all rows of a query. The raw similarity of a row is at most
    ///   scale * row.scale * ((product << shift) - correction) + bias + row.bias
    ///     + error * row.error + length * row.length + rounding * (lengths + row.error +
    ///     row.length)^2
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
    /// A vector made ready for the grid.
    struct RotatedVector {
        std::vector<float> numbers;  // all that the rotation gives
        double squared_length = 0;   // of the vector
        double squared_centred = 0;  // of it less the mean
    };

    struct Distribution {
        std::vector<float> mean;
        double squared_mean = 0;
        double variance = 0;   // summed over all dimensions
        bool centres = false;  // whether subtracting the mean makes codes more precise
    };

    [[nodiscard]] Distribution distribution_of(const vec::VectorStorage& rows,
                                               std::span<const Slot> sample) const;
    /// Whether more than a few rows are much shorter than their distance from `mean`.
    [[nodiscard]] bool has_short_vectors(const vec::VectorStorage& rows, std::span<const Slot> sample,
                                      const std::vector<float>& mean) const;
    /// Absolute components, less the mean, of evenly spread rows of the sample.
    [[nodiscard]] std::vector<float> magnitudes_of(const vec::VectorStorage& rows,
                                                   std::span<const Slot> sample) const;
    /// What calibrate() does not choose.
    [[nodiscard]] std::string kind() const;
    [[nodiscard]] RotatedVector center_and_rotate(const float* vector) const;
    [[nodiscard]] float bias_of(const RotatedVector& turned) const;
    /// Values of the grid, doubled where there is no zero, for the coded numbers of `turned`.
    void choose_grid(const RotatedVector& turned, std::vector<std::int16_t>& values) const;
    [[nodiscard]] double sample_recall(const vec::VectorStorage& rows, std::span<const Slot> sample) const;
    [[nodiscard]] bool is_manhattan() const {
        return rows_.distance() == model::Distance::kManhattan;
    }
    /// Whether queries are coded for the faster kernel of small codes.
    [[nodiscard]] bool uses_small_codes() const {
        return options_.bits == 8 && options_.fast_queries && !is_manhattan();
    }
    /// The step that reaches nearly all numbers of the sample. REQUIRES: the mean was chosen.
    [[nodiscard]] float common_step(const vec::VectorStorage& rows,
                                    std::span<const Slot> sample) const;
    /// Codes with the common step. Returns how many steps were clipped in total.
    float quantize_uniform(const RotatedVector& turned, std::uint8_t* code) const;

    const QuantizationOptions options_;
    const vec::VectorCodec rows_;
    const std::size_t bytes_;
    const std::size_t quantized_dimension_;  // coded ones
    const float gain_;
    std::optional<vec::Rotation> rotation_;
    bool centred_ = false;
    float step_ = 1;  // of differences
    std::vector<float> mean_;
    float mean_length_ = 0;
    const float rounding_;  // of sums of floats, by the square of the lengths
};

}  // namespace qdrantd::index::hnsw
