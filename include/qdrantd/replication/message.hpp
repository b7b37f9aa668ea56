// SPDX-License-Identifier: Apache-2.0
// What the replicas of one shard say to each other.
// How to use: the driver carries Message values between peers in any order, with any loss or
// repetition; where fill_through is set it reads the entries from its own log before sending.
// Thread safety: values.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// Written to the wire: do not renumber.
enum class MessageKind : std::uint8_t {
    kAppend = 0,    // primary: entries, mark, sign of life
    kAppended = 1,    // replica: everything up to `match` is durable
    kMismatch = 2,  // replica: the previous entry is not in the log; `history`, `last`, `applied`
    kFailed = 3,    // replica: it cannot write (disk full)
    kStale = 4,     // anyone: the sender of an append is of an older epoch than `epoch`
    /// The driver of a copy whose files stay closed (recovery mode), in answer to an append and
    /// with its epoch: the copy has what it had, and takes nothing.
    kClosed = 5,
    /// The peer of a removed copy (release.hpp): it has applied the removal that began
    /// `incarnation`, and the life before answers no read any more.
    kReleased = 6,
    /// The driver of a copy that begins, to the peer of a removed one: it was not there to hear
    /// kReleased, and asks for it. The other driver answers.
    kReleaseRequest = 7,
};

/// One flat record for all kinds; the fields a kind does not name are zero.
struct Message {
    MessageKind kind = MessageKind::kAppend;
    PeerId from;
    PeerId to;
    Epoch epoch;  // of the sender: what it knows to be the newest

    // kAppend
    LogPosition previous;        // entry in front of the first one sent
    std::vector<Entry> entries;  // without gaps
    /// Not 0: `entries` is empty, and the driver puts in the records behind `previous` up to this
    /// one, or a beginning of them, or drops the message if it cannot.
    OpSeq fill_through;
    OpSeq committed;

    // kAppended, kMismatch, kFailed
    Incarnation incarnation;  // of the sender, as it has applied it
    ProcessStart start;       // of the sender
    OpSeq match;              // kAppended: last sequence of the message that is answered
    /// kMismatch: end of the log. kAppended: 0, or that too, from a copy that is read: it wants to
    /// be told each confirmed mark at once.
    OpSeq last;
    OpSeq applied;  // kMismatch
    /// kMismatch: newest epochs of the sender's log. kAppend: of the primary's, when it asks a
    /// replica that applied entries of another line to be rebuilt.
    std::vector<EpochStart> history;
};

}  // namespace qdrantd::replication
