// SPDX-License-Identifier: Apache-2.0
// Options of one Raft peer. Check them with validate() and pass them to RawNode::create().
// Pre-vote and check-quorum are always on, because a cluster in which only some peers use them can
// deadlock.
// Units: driver ticks (100 ms by default) and bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::raft {

struct Config {
    PeerId id;  // Non-zero and unique in the cluster.

    /// Seeds the election jitter and the read nonce. It must differ between peers and between
    /// restarts of one peer. The same seed and inputs produce the same outputs.
    std::uint64_t seed = 0;

    /// A follower starts an election after this long without contact from a leader, plus a random
    /// jitter of up to the same length. A leader steps down after this long without a quorum.
    std::uint32_t election_ticks = 20;
    /// The heartbeat interval; at most a third of election_ticks.
    std::uint32_t heartbeat_ticks = 2;
    /// A snapshot that remains unacknowledged for this long is sent again.
    std::uint32_t snapshot_ticks = 600;

    /// Limits the entries in one append message. A single entry is always allowed.
    std::size_t max_message_bytes = 1024 * 1024;
    /// Limits the appends in flight to one follower. While the window is full, the leader sends
    /// only heartbeats and empty appends.
    std::size_t max_inflight_messages = 128;
    /// Limits the bytes in flight to one follower. One message may exceed the limit.
    std::size_t max_inflight_bytes = 8 * 1024 * 1024;
    /// Larger proposals are rejected with kBadInput.
    std::size_t max_entry_bytes = 8 * 1024 * 1024;
    /// Limits a leader's uncommitted entries. Further proposals are rejected with kUnavailable.
    std::size_t max_uncommitted_bytes = 64 * 1024 * 1024;
    /// Limits the committed entries in one Ready. A single entry is always allowed.
    std::size_t max_apply_bytes = 8 * 1024 * 1024;
    /// Limits the pending reads of a leader (from all peers) or of a follower (its own). Further
    /// reads are rejected with kUnavailable.
    std::size_t max_pending_reads = 4096;

    /// Returns one sentence for each invalid option.
    std::vector<std::string> validate() const;
};

}  // namespace qdrantd::raft
