// SPDX-License-Identifier: Apache-2.0
// What the products of a query with the slots of one window are at most, a byte for each. Most
// entries that a query walks belong to a few frequent dimensions. These have columns beside their
// lists, with a code of 4 bits for every slot, which are added up 32 slots at a time (the look-up
// of André, Kermarrec and Le Scouarnec, 2015). Few slots have bounds that reach the best products,
// and these alone need exact ones. How to use: SparsePostings::bound(), then take() until it has no
// more. Thread safety: const methods.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::index {

/// The weights of one dimension, rounded up to 15 levels; 0 where a slot has none above zero.
class SparseColumn {
  public:
    static constexpr std::size_t kLevels = 16;

    /// REQUIRES: places below `slots`, which is a multiple of 128.
    SparseColumn(std::size_t slots, std::span<const std::uint16_t> places,
                 std::span<const float> weights);

    /// Byte i has the code of slot i in its low bits, above it that of slot i + slots / 2.
    [[nodiscard]] const std::vector<std::uint8_t>& codes() const { return codes_; }
    /// Ascending.
    [[nodiscard]] const std::array<float, kLevels>& levels() const { return levels_; }
    /// Of the levels of all slots.
    [[nodiscard]] float mean() const { return mean_; }

  private:
    std::array<float, kLevels> levels_{};
    float mean_ = 0;
    std::vector<std::uint8_t> codes_;
};

class SparseBounds {
  public:
    /// Whether this processor gains by them.
    static bool is_accelerated();

    /// Begins anew with `slots` from `begin` on, a multiple of 128. Bounds tell products apart up
    /// to `reach`. False where that is too large or too small for floats.
    bool reset(Slot begin, std::size_t slots, float reach);
    /// REQUIRES: `weight`, the query's, is above zero; the column lives until take().
    void add(const SparseColumn& column, float weight);
    void add(std::span<const std::uint16_t> places, std::span<const float> weights, float weight);

    /// The slots with the largest bounds that were not taken yet, which may be none. False when no
    /// slot is left whose product may be `bar` or more. REQUIRES: bar > 0; all was added.
    bool take(float bar, std::vector<Slot>& slots);
    /// Undoes the last take().
    void undo_take() { taken_ = before_; }
    [[nodiscard]] bool was_taken(Slot slot) const { return sums_[slot - begin_] >= taken_; }

  private:
    static constexpr unsigned kSumMax = UINT8_MAX;  // and all above it
    static constexpr std::size_t kColumnBatch = 4;        // columns

    void flush_columns();

    Slot begin_ = 0;
    float steps_ = 0;  // of a sum, for a product of 1
    std::vector<std::uint8_t> sums_;
    unsigned taken_ = 0;  // slots with such sums and larger ones
    unsigned before_ = 0;
    std::size_t waiting_ = 0;
    std::array<const std::uint8_t*, kColumnBatch> columns_{};
    std::array<std::uint8_t, kColumnBatch * SparseColumn::kLevels> tables_{};
};

}  // namespace qdrantd::index
