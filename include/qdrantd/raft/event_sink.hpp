// SPDX-License-Identifier: Apache-2.0
// Reports the core's state transitions for logs, metrics and test scripts; the core never logs.
// Implement on_event() or pass null_event_sink(). describe() formats an event.
// Thread safety: on_event() runs on the thread that calls RawNode.
// Ownership: the sink must outlive the RawNode.
// Errors: on_event() must not throw and must not call back into the RawNode.
#pragma once

#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

enum class EventKind : std::uint8_t {
    kBecameFollower,  // peer: the leader, if known
    kBecamePreCandidate,
    kBecameCandidate,
    kBecameLeader,  // index: the last index before the leader's first entry
    kVoteGranted,   // peer: candidate; index, log_term: its last entry
    kVoteRejected,
    kIgnoredInLease,     // A vote request arrived while a leader is active.
    kIgnoredNonMember,   // The sender is not, or is no longer, a member.
    kIgnoredJoining,     // A vote request arrived while this peer is still joining.
    kConfigChanged,      // index: the membership entry
    kConfigRolledBack,   // index: the entry whose membership applies again
    kLogTruncated,       // index: the first removed entry
    kSnapshotInstalled,  // index
    kSnapshotIgnored,    // index: already covered by the local log
    kSnapshotSent,       // peer, index
    kSnapshotTimedOut,   // peer
    kQuorumLost,         // The leader lost contact with a quorum and steps down.
    kRemovedSelf,        // The leader committed its own removal and steps down.
    kTransferStarted,    // peer
    kTransferAborted,    // peer
    kProposalDropped,    // peer: the sender of a forwarded proposal
    kLogLost,            // index: an acknowledged index that the peer's log no longer reaches
};

struct Event {
    EventKind kind = EventKind::kBecameFollower;
    PeerId self;
    Term term = 0;
    PeerId peer;
    Index index = 0;
    Term log_term = 0;
};

class EventSink {
  public:
    virtual ~EventSink() = default;
    virtual void on_event(const Event& event) = 0;
};

/// Returns a sink that discards all events.
EventSink& null_event_sink();

}  // namespace qdrantd::raft
