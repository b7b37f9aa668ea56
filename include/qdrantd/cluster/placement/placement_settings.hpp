// SPDX-License-Identifier: Apache-2.0
// What an operator sets of where copies are kept (config/config.yaml, `cluster`). Values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

struct PlacementSettings {
    std::string zone;                           // of this peer; empty: none
    bool witness = false;                       // this peer votes, and has no copies
    bool autopilot = false;                     // the consensus leader's counts, here and below
    Duration grace = std::chrono::minutes(10);  // before a silent peer's copies are made elsewhere
    std::size_t transfers_max = 2;              // under way at one time
    /// Of files that this peer sends to others, all copies together; 0: no limit.
    std::uint64_t copy_bytes_per_sec = 0;
};

}  // namespace qdrantd::cluster
