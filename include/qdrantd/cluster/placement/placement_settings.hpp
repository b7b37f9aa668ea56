// SPDX-License-Identifier: Apache-2.0
// The operator's settings for replica placement, from the `cluster` section of config/config.yaml.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

struct PlacementSettings {
    std::string zone;      // of this peer; empty if it has none
    bool witness = false;  // this peer votes but holds no replicas
    /// For the next three settings, the values of the Raft leader apply.
    bool autopilot = false;
    /// How long a peer may be unresponsive before its replicas are replaced.
    Duration grace = std::chrono::minutes(10);
    std::size_t transfers_max = 2;  // concurrent transfers
    /// Limits the total rate at which this peer sends replica files to others; 0 means unlimited.
    std::uint64_t copy_bytes_per_sec = 0;
};

}  // namespace qdrantd::cluster
