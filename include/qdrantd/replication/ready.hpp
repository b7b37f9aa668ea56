// SPDX-License-Identifier: Apache-2.0
// The work that the driver must do next. For each Ready from Replica::ready():
// - Send `messages` immediately. They may be reordered or lost.
// - Persist `write` as one atomic, durable batch. Then call Replica::written(), or
//   on_write_failed() if none of it was written. No further write is issued until then.
// - Apply `apply` in order, then call Replica::applied(). No further one is issued until then.
// - Submit `proposals` to consensus, where the leader filters them (failover.hpp).
// - Deliver `responses`, `reads` and `transfers`, and evaluate `resolve`.
//
// These steps may run concurrently, and the driver may pass further inputs meanwhile.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::replication {

/// Exists from a degraded primary's first write until consensus adopts that replica's log for the
/// shard, or another primary has merged the entries after the marker.
struct DivergenceMarker {
    OpSeq applied;  // The applied position at that time. Later entries may exist only here.
    // The replica set's count at that time. A further forced promotion discards the divergent log.
    std::uint64_t forced_promotions = 0;
    bool operator==(const DivergenceMarker&) const = default;
};

/// State that must be durable before any action or message that depends on it.
struct HardState {
    Epoch epoch;          // The highest known epoch.
    bool fenced = false;  // This replica may have lost entries that it acknowledged.
    std::optional<DivergenceMarker> divergence = std::nullopt;
    bool operator==(const HardState&) const = default;
};

/// One atomic batch, whose steps apply in this order.
struct Write {
    std::optional<OpSeq> truncate_after;  // Removes all later entries and their operation ids.
    std::vector<Entry> entries;           // Continue the log without a gap.
    std::optional<HardState> hard_state;
    /// Set only for a sole replica: the batch also applies everything up to its last entry.
    /// written() confirms both steps, and no Apply follows.
    bool apply_with_write = false;
};

struct Apply {
    OpSeq first;
    OpSeq last;
    /// The suffix of [first, last] that is still in memory. The driver reads the rest from its log.
    std::vector<Entry> entries;
};

enum class WriteStatus : std::uint8_t {
    kDone,          // Applied on this replica (wait) or committed (no wait).
    kRejected,      // Not appended: this replica is not the primary, or a queue is full.
    kUnknown,       // The primary stepped down before the commit. Retry with the same id.
    kNoMajority,    // Like kUnknown, but the replica set cannot change without a quorum.
    kCannotLog,     // Not appended: the disk rejects writes.
    kNothingToLog,  // Replica::resolved() reported that there is nothing to append.
};

/// Every accepted Replica::propose() produces exactly one response with its ticket.
struct WriteResponse {
    std::uint64_t ticket = 0;
    WriteStatus kind = WriteStatus::kDone;
    OpSeq seq;                 // Set for kDone.
    PeerId primary = kNoPeer;  // Otherwise: the current primary, if known.
    bool operator==(const WriteResponse&) const = default;
};

/// If `caught_up` is true, reading the applied state now or later is linearizable. Otherwise the
/// read barrier timed out or the replica left the in-sync set, and the caller must use another
/// replica or accept a stale read.
struct ReadResult {
    std::uint64_t ticket = 0;
    bool caught_up = true;
    bool operator==(const ReadResult&) const = default;
};

/// Requests a snapshot transfer to a replica whose log ends before the primary's log begins, or
/// that has applied divergent entries (`rebuild`).
struct ResyncRequest {
    PeerId peer;
    Incarnation incarnation;
    bool rebuild = false;
    bool operator==(const ResyncRequest&) const = default;
};

struct Ready {
    std::vector<Message> messages;
    std::optional<Write> write;
    std::optional<Apply> apply;
    std::vector<SetChange> proposals;
    std::vector<WriteResponse> responses;
    std::vector<ReadResult> reads;
    std::vector<ResyncRequest> transfers;
    /// The ticket of a state-dependent operation. Evaluate it against the applied state and call
    /// Replica::resolved().
    std::optional<std::uint64_t> resolve;
};

}  // namespace qdrantd::replication
