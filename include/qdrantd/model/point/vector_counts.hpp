// SPDX-License-Identifier: Apache-2.0
// How many vectors of one name there are. Thread safety: value.
#pragma once

#include <cstdint>

namespace qdrantd::model {

struct VectorCounts {
    std::uint64_t present = 0;
    /// Of them, those that wait for an index, which searches of indexed vectors alone leave out.
    std::uint64_t pending = 0;
    std::uint64_t indexed = 0;  // that an index has, dead ones with them until it is made anew

    VectorCounts& operator+=(const VectorCounts& other) {
        present += other.present;
        pending += other.pending;
        indexed += other.indexed;
        return *this;
    }
    bool operator==(const VectorCounts&) const = default;
};

}  // namespace qdrantd::model
