// SPDX-License-Identifier: Apache-2.0
// The progress of a replica that is catching up from this one's log and is not in sync yet.
#pragma once

#include <cstdint>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

struct CatchUpProgress {
    PeerId peer;
    TimePoint since{};
    std::uint64_t done = 0;  // operations that the replica has received since then
    std::uint64_t all = 0;   // including those that it still lacks
};

}  // namespace qdrantd::shard
