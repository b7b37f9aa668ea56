// SPDX-License-Identifier: Apache-2.0
// Provides vectors by index as 6-bit codes for BlockCodes. If the vectors vary in few directions,
// they are first projected onto their principal components (PCA), which at least halves the cost of
// a dot product and still identifies near neighbours.
// How to use: project() all vectors, call validate_projection(), then gather().
// Thread safety: project() may run concurrently for different vectors, and gather() concurrently
// afterwards. Ownership: borrows all constructor arguments.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/bulk/block_codes.hpp"
#include "index/hnsw/bulk/large_array.hpp"
#include "index/hnsw/vector_norms.hpp"
#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

class ProjectedVectors {
  public:
    /// The maximum size of a projected vector.
    static constexpr std::size_t kProjectedBytesMax = 256;

    /// REQUIRES: the codes have 8 bits and are compared by dot product. If `inverted` is set, the
    /// similarities are those of InvertedView.
    ProjectedVectors(const QuantizedVectors& rows, std::span<const Slot> slots,
                     const VectorNorms* inverted = nullptr);

    [[nodiscard]] std::size_t size() const { return slots_.size(); }
    /// The size of the codes of one vector.
    [[nodiscard]] std::size_t bytes() const {
        return is_projected() ? projected_bytes_ : full_bytes_;
    }
    /// Whether project() has anything to do.
    [[nodiscard]] bool is_projected() const { return projected_bytes_ != 0; }
    void project(std::span<const std::uint32_t> rows);
    /// Abandons the projection if it loses too much of some vectors, such as outliers, which would
    /// become unreachable.
    void validate_projection();
    void gather(std::span<const std::uint32_t> rows, BlockCodes& out) const;

  private:
    /// Gathers the vectors without projection.
    void gather_full(std::span<const std::uint32_t> rows, BlockCodes& out) const;
    BlockScale read_full(std::uint32_t row, std::int8_t* codes) const;
    /// Implements read_full() for inverted vectors whose codes are relative to a mean.
    BlockScale read_inverted_residual(Slot slot, std::int8_t* codes) const;
    void fit_projection();

    const QuantizedVectors& rows_;
    const std::span<const Slot> slots_;
    const VectorNorms* const inverted_;
    std::vector<float> mean_;  // The quantizer's mean, if the vectors are inverted.
    float typical_inverse_ = 0;
    const std::size_t full_bytes_;
    std::size_t projected_bytes_ = 0;
    BlockCodes components_;
    std::optional<LargeArray<std::int8_t>> projected_;
    std::vector<BlockScale> scales_;
    // Vectors that kept less than half of their squared length.
    std::atomic<std::size_t> poorly_projected_{0};
};

}  // namespace qdrantd::index::hnsw
