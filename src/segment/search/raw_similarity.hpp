// SPDX-License-Identifier: Apache-2.0
// One given vector beside the stored ones of a name, whatever their kind: raw similarities, larger
// is closer (spec search.md §1.4), always finite. Thread safety: one thread. Ownership: owns the
// given vector, borrows the stored ones.
#pragma once

#include <cstddef>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::segment {

class RawSimilarity {
  public:
    virtual ~RawSimilarity() = default;
    /// REQUIRES: the point in `slot` has the vector.
    [[nodiscard]] virtual float of(Slot slot) const noexcept = 0;
    /// Steps of a deadline that one takes.
    [[nodiscard]] virtual std::size_t cost() const noexcept { return 1; }
};

}  // namespace qdrantd::segment
