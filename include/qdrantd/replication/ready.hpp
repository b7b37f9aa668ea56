// SPDX-License-Identifier: Apache-2.0
// What the driver must do next. How to use, for each Ready taken from Replica::ready():
//   - send `messages`, at once, in any order, with any loss;
//   - carry `write` out as ONE atomic, durable batch, then call Replica::written(), or
//     on_write_failed() if nothing of it was done. No second write comes before that;
//   - carry `apply` out in order, then call Replica::applied(). No second one comes before that;
//   - hand `proposals` to consensus (the leader screens them, see takeover.hpp), tell `responses`,
//     `reads` and `transfers` to whom they concern, and evaluate `resolve`.
// Everything may happen at the same time, and other inputs may be given meanwhile.
// Thread safety: value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::replication {

/// There from the first write that a copy took alone until consensus has that copy's log for the
/// shard's line, or another copy has merged what is behind the mark.
struct DivergenceMarker {
    OpSeq applied;                        // then: what lies behind may be nowhere else
    std::uint64_t forced_promotions = 0;  // of the set then; more of them give the branch up
    bool operator==(const DivergenceMarker&) const = default;
};

/// Must be durable before anything that rests on it is done or said.
struct HardState {
    Epoch epoch;         // highest epoch known
    bool fenced = false;  // this copy may have lost what it had acknowledged
    std::optional<DivergenceMarker> divergence = std::nullopt;
    bool operator==(const HardState&) const = default;
};

/// Steps in this order, in one batch.
struct Write {
    std::optional<OpSeq> truncate_after;  // cuts what was logged behind it, and forgets those ids
    std::vector<Entry> entries;      // follow without a gap
    std::optional<HardState> hard_state;
    /// The only copy: the same batch also applies everything up to the last entry. written() tells
    /// both, and no Apply follows for it.
    bool apply_with_write = false;
};

struct Apply {
    OpSeq first;
    OpSeq last;
    /// A suffix of [first, last], those still in memory; the driver reads the others from its log.
    std::vector<Entry> entries;
};

enum class WriteStatus : std::uint8_t {
    kDone,          // applied here (wait) or confirmed (no wait)
    kRejected,       // not logged here now: not the primary, or a full queue
    kUnknown,       // reign lost with the operation unconfirmed: ask the new primary, same id
    kNoMajority,    // as kUnknown; the set cannot change since a majority of peers is away
    kCannotLog,     // not logged here: the disk does not take it
    kNothingToLog,  // Replica::resolved() said that there is nothing to log
};

/// Each accepted Replica::propose() gets exactly one, under its ticket.
struct WriteResponse {
    std::uint64_t ticket = 0;
    WriteStatus kind = WriteStatus::kDone;
    OpSeq seq;                 // kDone
    PeerId primary = kNoPeer;  // otherwise: who reigns, as far as is known
    bool operator==(const WriteResponse&) const = default;
};

/// `settled`: the applied state, now or later, is a linearizable answer. Otherwise the log did not
/// settle in time, or the replica left the set: go elsewhere, or answer from what is there.
struct ReadResult {
    std::uint64_t ticket = 0;
    bool settled = true;
    bool operator==(const ReadResult&) const = default;
};

/// A copy whose log ends where the primary's does not reach back to, or that applied entries of
/// another line (`rebuild`).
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
    /// Evaluate this state-dependent operation against the applied state: Replica::resolved().
    std::optional<std::uint64_t> resolve;
};

}  // namespace qdrantd::replication
