// SPDX-License-Identifier: Apache-2.0
// Compares one query vector of any kind with the stored vectors of a column. Results are raw
// similarities, where larger is closer, and are always finite.
// Ownership: owns the query vector and borrows the stored vectors.
#pragma once

#include <cstddef>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::segment {

class RawSimilarity {
  public:
    virtual ~RawSimilarity() = default;
    /// REQUIRES: the point in `slot` has the vector.
    [[nodiscard]] virtual float of(Slot slot) const noexcept = 0;
    /// The number of DeadlineCheck steps that one comparison takes.
    [[nodiscard]] virtual std::size_t cost() const noexcept { return 1; }
};

}  // namespace qdrantd::segment
