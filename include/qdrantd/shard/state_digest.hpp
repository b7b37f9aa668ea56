// SPDX-License-Identifier: Apache-2.0
// An order-independent checksum of the ids, vectors and payloads of a shard's points, for
// anti-entropy checks. Compare only digests that have the same `applied`.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

struct StateDigest {
    OpSeq applied;
    std::uint64_t points = 0;
    std::array<std::uint64_t, 2> sum{};
    std::chrono::microseconds took{0};  // the cost of the scan; not compared
    bool operator==(const StateDigest& other) const {
        return applied == other.applied && points == other.points && sum == other.sum;
    }
};

}  // namespace qdrantd::shard
