// SPDX-License-Identifier: Apache-2.0
// How far another copy has come that follows this one's log and is not in the set yet. A value.
#pragma once

#include <cstdint>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

struct CatchUpProgress {
    PeerId peer;
    TimePoint since{};
    std::uint64_t done = 0;  // operations since then
    std::uint64_t all = 0;   // with those that it still lacks
};

}  // namespace qdrantd::shard
