// SPDX-License-Identifier: Apache-2.0
// What a primary knows of one other copy, and of its own reign. Thread safety: none; values, owned
// by Core. Invariants: match counts only answers of this epoch and of this incarnation; a copy
// whose admission was proposed is counted until the version of the set moves.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/operation_ids.hpp"

namespace qdrantd::replication {

enum class ProgressState : std::uint8_t {
    kProbe,     // one message at a time, until the logs are known to agree
    kStream,    // messages follow each other without waiting
    kTransfer,  // the log does not reach back: waits for a whole state
};

struct Progress {
    Incarnation incarnation;
    ProgressState state = ProgressState::kProbe;
    OpSeq match;                 // durable there
    OpSeq next{1};               // to be sent
    std::deque<OpSeq> inflight;  // kStream: last number of each message with entries
    bool probe_sent = false;
    bool commit_update_due = false;     // has not been told the newest Reign::exposed
    bool wants_commit_update = false;  // it is read, so it is told at once
    bool rebuild = false;      // kTransfer: it has applied entries of another line
    bool log_matches = false;       // its log is known to follow this one
    bool responded = false;     // in this epoch
    bool closed = false;       // its files stay closed, and it lacks something
    ProcessStart start;
    std::uint64_t last_response_tick = 0;          // tick of the last good answer
    std::uint32_t caught_up_responses = 0;  // in a row, since it had all and was told so
    std::uint64_t resync_requested_tick = 0;  // tick
};

/// A set change of this primary that has no outcome yet.
struct PendingChange {
    SetChange change;
    std::uint64_t proposed = 0;  // tick
};

struct LeadershipTransfer {
    PeerId target;
    std::uint64_t since = 0;
    bool proposed = false;
};

/// Of a removed copy: until then, or until its peer tells that it has applied the removal, nothing
/// is confirmed that it has not logged.
struct LeaseWait {
    PeerId peer;
    Incarnation incarnation;  // begun by the removal
    std::uint64_t until = 0;  // tick
    OpSeq appended;             // known to be in its log when it was removed
};

struct PrimaryTerm {
    Epoch epoch;
    OpSeq first;  // the entry with which it began
    /// The newest confirmed entry that a client was answered for, or another copy was told of: a
    /// read must see it.
    OpSeq exposed;
    std::map<PeerId, Progress> replicas;
    std::vector<PendingChange> pending;
    Waiters waiters;
    std::deque<Operation> waiting;            // behind a state-dependent one or a handing over
    std::deque<std::uint64_t> waiting_since;  // ticks, beside `waiting`
    bool resolving = false;                   // the first of them is being evaluated
    std::optional<LeadershipTransfer> transfer_leadership;
    std::map<PeerId, OpSeq> pins;
    std::deque<std::size_t> uncommitted;  // bytes of the entries of this reign behind the mark
    std::size_t uncommitted_bytes = 0;
    std::uint64_t heartbeat = 0;  // tick of the last one
    /// Of a copy that stood in: what the others lack begins here.
    std::optional<OpSeq> adopted_from;
    std::uint64_t start_tick = 0;  // tick
};

}  // namespace qdrantd::replication
