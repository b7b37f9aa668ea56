// SPDX-License-Identifier: Apache-2.0
// Many rows by their numbers, as codes of 6 bits for BlockCodes. Where rows differ in few
// directions, codes have a number for each of these instead of one for each of the row: products
// take half the time or less, and still tell who is near. How to use: fold() all rows, settle(),
// then gather(). Thread safety: fold() of different rows, later gather(). Ownership: borrows all.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "index/hnsw/block_codes.hpp"
#include "index/hnsw/coded_rows.hpp"
#include "index/hnsw/large_array.hpp"
#include "index/hnsw/row_lengths.hpp"

namespace qdrantd::index::hnsw {

class BlockRows {
  public:
    /// That a folded row takes in memory, at most.
    static constexpr std::size_t kMostBytes = 256;

    /// REQUIRES: codes of 8 bits that are compared by products. With `inverted`, similarities are
    /// those of InvertedView.
    BlockRows(const CodedRows& rows, std::span<const Slot> slots,
              const RowLengths* inverted = nullptr);

    [[nodiscard]] std::size_t size() const { return slots_.size(); }
    /// Of the codes of a row.
    [[nodiscard]] std::size_t bytes() const { return is_folded() ? folded_bytes_ : full_bytes_; }
    /// Whether fold() has anything to do.
    [[nodiscard]] bool is_folded() const { return folded_bytes_ != 0; }
    void fold(std::span<const std::uint32_t> rows);
    /// Gives folding up where some rows lost too much by it: such as a few that differ from all
    /// others, whom nobody would find any more.
    void settle();
    void gather(std::span<const std::uint32_t> rows, BlockCodes& out) const;

  private:
    /// All numbers of the rows.
    void gather_full(std::span<const std::uint32_t> rows, BlockCodes& out) const;
    BlockScale read_full(std::uint32_t row, std::int8_t* codes) const;
    /// read_full() for inverted rows whose codes are relative to a mean.
    BlockScale read_inverted_residual(Slot slot, std::int8_t* codes) const;
    void learn();

    const CodedRows& rows_;
    const std::span<const Slot> slots_;
    const RowLengths* const inverted_;
    std::vector<float> mean_;  // of the codes, if rows are inverted
    float typical_inverse_ = 0;
    const std::size_t full_bytes_;
    std::size_t folded_bytes_ = 0;
    BlockCodes directions_;
    std::optional<LargeArray<std::int8_t>> folded_;
    std::vector<BlockScale> scales_;
    std::atomic<std::size_t> lost_{0};  // rows of which less than half is left
};

}  // namespace qdrantd::index::hnsw
