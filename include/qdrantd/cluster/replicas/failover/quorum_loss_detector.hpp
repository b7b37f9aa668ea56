// SPDX-License-Identifier: Apache-2.0
// Whether a peer is cut off from the majority for long enough that a copy here may take writes
// alone, and reads are answered from what is there. It is not while a leader is elected or another
// primary named: those end by themselves, and clients wait for them. How to use: tick() four times
// a second. Thread safety: none. Ownership: value. Errors: none. Units: turns rather than time, so
// that a process that was stopped does not take the time for silence of the others. Source:
// docs/replication.md, reading and writes without a majority.
#pragma once

#include <cstdint>

namespace qdrantd::cluster {

class QuorumLossDetector {
  public:
    /// As long as the longest election and takeover may take (10 s).
    static constexpr std::uint32_t kTicksWithoutLeader = 40;
    /// The others' processes are gone (3 s). A peer that came back is known for it after 2 s.
    static constexpr std::uint32_t kTicksWithPeersDown = 12;

    /// `leader_known`: since the last turn a leader that a majority follows answered a report of this peer,
    /// whose lease may run on for a second after that was asked for. `most_gone`: without the peers
    /// whose ports refuse connections there is no majority.
    bool tick(bool leader_known, bool most_gone) {
        ticks_without_leader_ = leader_known ? 0 : ticks_without_leader_ + 1;
        ticks_with_peers_down_ = leader_known || !most_gone ? 0 : ticks_with_peers_down_ + 1;
        return ticks_without_leader_ >= kTicksWithoutLeader || ticks_with_peers_down_ >= kTicksWithPeersDown;
    }

  private:
    std::uint32_t ticks_without_leader_ = 0;
    std::uint32_t ticks_with_peers_down_ = 0;
};

}  // namespace qdrantd::cluster
