// SPDX-License-Identifier: Apache-2.0
// The messages between the replicas of one shard. The transport may reorder, drop and duplicate
// them. If fill_through is set, the driver reads the entries from its log before sending.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// These values are sent on the wire. Do not renumber them.
enum class MessageKind : std::uint8_t {
    kAppend = 0,    // From the primary: entries and the commit index; also the heartbeat.
    kAppended = 1,  // From a follower: everything up to `match` is durable.
    kMismatch = 2,  // From a follower: its log lacks the previous entry.
    kFailed = 3,    // From a follower: it cannot write, for example on a full disk.
    kStale = 4,     // From any replica: the append came from an epoch older than `epoch`.
    /// The driver's response to an append, with the append's epoch, if the replica's files stay
    /// closed (recovery mode). The replica keeps its data but accepts no entries.
    kClosed = 5,
    /// From the peer of a removed replica (lease_release.hpp): it has applied the removal that
    /// began `incarnation`, and the previous incarnation serves no more reads.
    kReleased = 6,
    /// From the driver of a starting replica, which may have missed kReleased, to the peer of a
    /// removed replica. That peer's driver responds.
    kReleaseRequest = 7,
};

/// One flat record for all message kinds. Fields that a kind does not use are zero.
struct Message {
    MessageKind kind = MessageKind::kAppend;
    PeerId from;
    PeerId to;
    Epoch epoch;  // The latest epoch that the sender knows.

    // kAppend
    LogPosition previous;        // The entry that precedes the first one sent.
    std::vector<Entry> entries;  // Contiguous.
    /// If non-zero, `entries` is empty. The driver fills in the entries after `previous` up to this
    /// one, or a prefix of them, and drops the message if it cannot.
    OpSeq fill_through;
    OpSeq committed;

    // kAppended, kMismatch, kFailed
    Incarnation incarnation;  // The sender's incarnation, as the sender has applied it.
    ProcessStart start;       // The sender's process start.
    OpSeq match;              // kAppended: the last sequence number of the acknowledged append.
    /// kMismatch: the end of the sender's log.
    /// kAppended: the same if the replica serves reads and wants immediate commit updates, else 0.
    OpSeq last;
    OpSeq applied;  // kMismatch
    /// kMismatch: the latest epochs of the sender's log.
    /// kAppend: the latest epochs of the primary's log, when it asks a replica that has applied
    /// divergent entries to be rebuilt.
    std::vector<EpochStart> history;
};

}  // namespace qdrantd::replication
