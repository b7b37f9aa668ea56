// SPDX-License-Identifier: Apache-2.0
// A sum over the points of a shard that is equal where ids, vectors and payloads are, in whatever
// slots they are. How to use: compare the digests of two copies that name the same number.
// Thread safety: value.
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
    std::chrono::microseconds took{0};  // of the walk; not compared
    bool operator==(const StateDigest& other) const {
        return applied == other.applied && points == other.points && sum == other.sum;
    }
};

}  // namespace qdrantd::shard
