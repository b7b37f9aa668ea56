// SPDX-License-Identifier: Apache-2.0
// Detects that this peer has been partitioned from the majority for long enough to allow degraded
// primaries and stale reads; see docs/internals/replication.md. An election or a failover does not
// count, because both end by themselves and clients wait for them.
// How to use: call tick() four times a second.
// Thread safety: none.
// Units: ticks rather than time, so that a paused process does not mistake its own pause for a
// partition.
#pragma once

#include <cstdint>

namespace qdrantd::cluster {

class QuorumLossDetector {
  public:
    /// 10 s, which covers the longest election and failover.
    static constexpr std::uint32_t kTicksWithoutLeader = 40;
    /// 3 s, for peers whose processes are down. A restarted peer is noticed within 2 s.
    static constexpr std::uint32_t kTicksWithPeersDown = 12;

    /// Returns whether quorum is lost. `leader_known` says that a leader with a quorum has
    /// responded to a heartbeat since the last tick; the lease from that heartbeat may run for
    /// another second. `majority_down` says that no majority exists without the peers that refuse
    /// connections.
    bool tick(bool leader_known, bool majority_down) {
        ticks_without_leader_ = leader_known ? 0 : ticks_without_leader_ + 1;
        ticks_with_peers_down_ = leader_known || !majority_down ? 0 : ticks_with_peers_down_ + 1;
        return ticks_without_leader_ >= kTicksWithoutLeader ||
               ticks_with_peers_down_ >= kTicksWithPeersDown;
    }

  private:
    std::uint32_t ticks_without_leader_ = 0;
    std::uint32_t ticks_with_peers_down_ = 0;
};

}  // namespace qdrantd::cluster
