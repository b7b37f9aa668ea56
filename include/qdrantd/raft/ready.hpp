// SPDX-License-Identifier: Apache-2.0
// The work that the driver must do next. For each Ready from RawNode::ready():
// 1. Send `messages`, which do not depend on anything that this Ready persists.
// 2. Write one atomic, checksummed record with `snapshot` (if set; it replaces the whole log),
//    `entries` (they replace the log from their first index on) and `hard_state` (if set). Sync the
//    record if `must_sync` is true.
// 3. After the sync, send `messages_after_sync`: votes and acknowledgements must survive a crash.
// 4. Install `snapshot`, apply `committed` in order, serve `reads` and fail `lost_reads`.
// 5. Call RawNode::advance().
//
// While a Ready is outstanding, the driver may call step() and tick() and may propose, but must not
// take a second Ready. Steps 1 and 2 may run concurrently. If step 2 fails, destroy the RawNode and
// restart it from the disk.
// Ownership: a value; the snapshot is shared and immutable.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

enum class Role : std::uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

/// Volatile state for observers of the leadership.
struct SoftState {
    PeerId leader = kNoPeer;
    Role role = Role::kFollower;
    bool operator==(const SoftState&) const = default;
};

/// The read `id` is linearizable once this peer has applied the entry at `index`.
struct ReadState {
    ReadId id;
    Index index = 0;
    bool operator==(const ReadState&) const = default;
};

struct Ready {
    std::vector<Message> messages;
    std::shared_ptr<const Snapshot> snapshot;
    std::vector<Entry> entries;
    std::optional<HardState> hard_state;
    /// False if only the commit index changed, which is safe to lose in a crash.
    bool must_sync = false;
    std::vector<Message> messages_after_sync;
    std::vector<Entry> committed;
    std::vector<ReadState> reads;
    /// Reads that failed because the leader changed or did not respond. Retry them with a new id.
    std::vector<ReadId> lost_reads;
    std::optional<SoftState> soft_state;  // Set only if it changed.
};

}  // namespace qdrantd::raft
