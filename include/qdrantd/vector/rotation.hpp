// SPDX-License-Identifier: Apache-2.0
// A fixed random rotation that spreads a vector's energy evenly over its coordinates, so that all
// of them quantize equally well. It runs four rounds of random sign flips and a fast Hadamard
// transform. The transform covers a power of two of the coordinates, alternately the first and the
// last ones, and the two halves are then mixed (the Kac walk of the RaBitQ library; Gao and Long,
// 2024). The cost is O(n log n).
//
// Invariants: the rotation is part of the storage format. Changing the signs, the rounds or their
// order makes stored vectors unreadable.
// Thread safety: const methods are thread-safe.
#pragma once

#include <cstddef>
#include <vector>

namespace qdrantd::vec {

class Rotation {
  public:
    /// `size` is the dimension, a multiple of 16.
    explicit Rotation(std::size_t size);

    [[nodiscard]] std::size_t size() const { return size_; }
    /// Rotates `size` values in place. Lengths and dot products are preserved.
    void apply(float* values) const noexcept;
    void invert(float* values) const noexcept;

  private:
    static constexpr std::size_t kRounds = 4;

    void transform(float* values, std::size_t round) const noexcept;

    const std::size_t size_;
    const std::size_t span_;    // the largest power of two that does not exceed size_
    std::vector<float> signs_;  // +1 or -1 for each round and coordinate
};

}  // namespace qdrantd::vec
