// SPDX-License-Identifier: Apache-2.0
// A primary's state for its term and for each of the other replicas. Core owns these values.
// Invariants: `match` reflects only responses from this epoch and the current incarnation. A
// replica whose admission was proposed counts for commits until the replica set's version advances.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/operation_ids.hpp"

namespace qdrantd::replication {

enum class ProgressState : std::uint8_t {
    kProbe,     // Sends one message at a time until the logs are known to match.
    kStream,    // Pipelines messages without waiting for responses.
    kTransfer,  // The log does not reach back far enough, so the replica awaits a snapshot.
};

struct Progress {
    Incarnation incarnation;
    ProgressState state = ProgressState::kProbe;
    OpSeq match;                 // The last entry that is durable on the replica.
    OpSeq next{1};               // The next entry to send.
    std::deque<OpSeq> inflight;  // kStream: the last entry of each unacknowledged append.
    bool probe_sent = false;
    bool commit_update_due = false;    // It has not been sent the latest PrimaryTerm::exposed.
    bool wants_commit_update = false;  // It serves reads and wants commit updates immediately.
    bool rebuild = false;              // kTransfer: it has applied divergent entries.
    bool log_matches = false;          // Its log is known to match this one.
    bool responded = false;            // It has responded in this epoch.
    bool closed = false;               // Its files stay closed, and it lacks entries.
    ProcessStart start;
    std::uint64_t last_response_tick = 0;  // Error responses do not count.
    // Counts consecutive responses since it had all entries and the latest commit index.
    std::uint32_t caught_up_responses = 0;
    std::uint64_t resync_requested_tick = 0;
};

/// A replica set change from this primary that has no outcome yet.
struct PendingChange {
    SetChange change;
    std::uint64_t proposed = 0;  // A tick.
};

struct LeadershipTransfer {
    PeerId target;
    std::uint64_t since = 0;
    bool proposed = false;
};

/// The wait for a removed replica's lease. No entry that the replica lacks commits until the lease
/// expires or its peer reports that it has applied the removal.
struct LeaseWait {
    PeerId peer;
    Incarnation incarnation;  // The incarnation that the removal began.
    std::uint64_t until = 0;  // A tick.
    OpSeq appended;           // The last entry that it was known to have when it was removed.
};

struct PrimaryTerm {
    Epoch epoch;
    OpSeq first;  // The first entry of the term.
    /// The latest committed entry that was acknowledged to a client or announced to another
    /// replica. Every read must see it.
    OpSeq exposed;
    std::map<PeerId, Progress> replicas;
    std::vector<PendingChange> pending;
    Waiters waiters;
    // Operations queued behind a state-dependent one or a leadership transfer.
    std::deque<Operation> waiting;
    std::deque<std::uint64_t> waiting_since;  // The arrival tick of each waiting operation.
    bool resolving = false;                   // The first waiting operation is being evaluated.
    std::optional<LeadershipTransfer> leadership_transfer;
    std::map<PeerId, OpSeq> pins;
    std::deque<std::size_t> uncommitted;  // The size of each uncommitted entry of this term.
    std::size_t uncommitted_bytes = 0;
    std::uint64_t heartbeat = 0;  // The tick of the last heartbeat.
    /// For an adopted degraded primary: the first entry that the other replicas may lack.
    std::optional<OpSeq> adopted_from;
    std::uint64_t start_tick = 0;
};

}  // namespace qdrantd::replication
