// SPDX-License-Identifier: Apache-2.0
// Many rows by their numbers, as codes of 6 bits for BlockCodes. Where rows differ in few
// directions, codes have a number for each of these instead of one for each of the row: products
// take half the time or less, and still tell who is near. How to use: project() all rows, validate_projection(),
// then gather(). Thread safety: project() of different rows, later gather(). Ownership: borrows all.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/bulk/block_codes.hpp"
#include "index/quantization/quantized_vectors.hpp"
#include "index/hnsw/bulk/large_array.hpp"
#include "index/hnsw/vector_norms.hpp"

namespace qdrantd::index::hnsw {

class ProjectedVectors {
  public:
    /// That a folded row takes in memory, at most.
    static constexpr std::size_t kProjectedBytesMax = 256;

    /// REQUIRES: codes of 8 bits that are compared by products. With `inverted`, similarities are
    /// those of InvertedView.
    ProjectedVectors(const QuantizedVectors& rows, std::span<const Slot> slots,
              const VectorNorms* inverted = nullptr);

    [[nodiscard]] std::size_t size() const { return slots_.size(); }
    /// Of the codes of a row.
    [[nodiscard]] std::size_t bytes() const { return is_projected() ? projected_bytes_ : full_bytes_; }
    /// Whether project() has anything to do.
    [[nodiscard]] bool is_projected() const { return projected_bytes_ != 0; }
    void project(std::span<const std::uint32_t> rows);
    /// Gives folding up where some rows lost too much by it: such as a few that differ from all
    /// others, whom nobody would find any more.
    void validate_projection();
    void gather(std::span<const std::uint32_t> rows, BlockCodes& out) const;

  private:
    /// All numbers of the rows.
    void gather_full(std::span<const std::uint32_t> rows, BlockCodes& out) const;
    BlockScale read_full(std::uint32_t row, std::int8_t* codes) const;
    /// read_full() for inverted rows whose codes are relative to a mean.
    BlockScale read_inverted_residual(Slot slot, std::int8_t* codes) const;
    void fit_projection();

    const QuantizedVectors& rows_;
    const std::span<const Slot> slots_;
    const VectorNorms* const inverted_;
    std::vector<float> mean_;  // of the codes, if rows are inverted
    float typical_inverse_ = 0;
    const std::size_t full_bytes_;
    std::size_t projected_bytes_ = 0;
    BlockCodes components_;
    std::optional<LargeArray<std::int8_t>> projected_;
    std::vector<BlockScale> scales_;
    std::atomic<std::size_t> poorly_projected_{0};  // rows of which less than half is left
};

}  // namespace qdrantd::index::hnsw
