// SPDX-License-Identifier: Apache-2.0
// Counts the vectors of one name.
#pragma once

#include <cstdint>

namespace qdrantd::model {

struct VectorCounts {
    std::uint64_t present = 0;
    /// Present vectors that are not indexed yet, which `indexed_only` searches omit.
    std::uint64_t pending = 0;
    std::uint64_t indexed = 0;  // Includes deleted vectors until the index is rebuilt.

    VectorCounts& operator+=(const VectorCounts& other) {
        present += other.present;
        pending += other.pending;
        indexed += other.indexed;
        return *this;
    }
    bool operator==(const VectorCounts&) const = default;
};

}  // namespace qdrantd::model
