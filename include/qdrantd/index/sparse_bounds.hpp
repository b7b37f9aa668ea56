// SPDX-License-Identifier: Apache-2.0
// One-byte upper bounds on the dot products of a query with the slots of one window. Most postings
// that a query reads belong to a few frequent dimensions. In addition to its posting list, each of
// these has a column with a 4-bit code per slot, and columns are summed 32 slots at a time (the
// table lookup of André, Kermarrec and Le Scouarnec, 2015). Only the few slots whose bounds reach
// the best scores need an exact product.
//
// How to use: call SparsePostings::bound(), then take() until it returns false.
// Thread safety: const methods may be called concurrently.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::index {

/// The weights of one dimension, rounded up to 15 levels. A slot without a positive weight has 0.
class SparseColumn {
  public:
    static constexpr std::size_t kLevels = 16;

    /// REQUIRES: all offsets are below `slots`, which is a multiple of 128.
    SparseColumn(std::size_t slots, std::span<const std::uint16_t> offsets,
                 std::span<const float> weights);

    /// Byte i holds the code of slot i in its low nibble and of slot i + slots / 2 in its high one.
    [[nodiscard]] const std::vector<std::uint8_t>& codes() const { return codes_; }
    /// The weight that each code stands for, in ascending order.
    [[nodiscard]] const std::array<float, kLevels>& levels() const { return levels_; }
    /// The mean level over all slots.
    [[nodiscard]] float mean() const { return mean_; }

  private:
    std::array<float, kLevels> levels_{};
    float mean_ = 0;
    std::vector<std::uint8_t> codes_;
};

class SparseBounds {
  public:
    /// Whether this CPU has the instructions that make the bounds worthwhile.
    static bool is_accelerated();

    /// Starts a window of `slots` slots, a multiple of 128, at `begin`. The bounds distinguish
    /// products up to `range`. Returns false if `range` is too large or too small for floats.
    bool reset(Slot begin, std::size_t slots, float range);
    /// REQUIRES: the query's `weight` is positive, and the column stays alive until take().
    void add(const SparseColumn& column, float weight);
    void add(std::span<const std::uint16_t> offsets, std::span<const float> weights, float weight);

    /// Yields the next batch of slots with the largest bounds, which may be empty. Returns false if
    /// no remaining slot can reach `threshold`. REQUIRES: threshold > 0, and all lists were added.
    bool take(float threshold, std::vector<Slot>& slots);
    /// Undoes the last take().
    void undo_take() { taken_ = before_; }
    [[nodiscard]] bool was_taken(Slot slot) const { return sums_[slot - begin_] >= taken_; }

  private:
    static constexpr unsigned kSumMax = UINT8_MAX;  // Sums saturate at this value.
    static constexpr std::size_t kColumnBatch = 4;

    void flush_columns();

    Slot begin_ = 0;
    float steps_ = 0;  // The units of a sum that correspond to a product of 1.
    std::vector<std::uint8_t> sums_;
    unsigned taken_ = 0;  // Slots with at least this sum have been taken.
    unsigned before_ = 0;
    std::size_t waiting_ = 0;
    std::array<const std::uint8_t*, kColumnBatch> columns_{};
    std::array<std::uint8_t, kColumnBatch * SparseColumn::kLevels> tables_{};
};

}  // namespace qdrantd::index
