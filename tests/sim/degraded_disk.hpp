// SPDX-License-Identifier: Apache-2.0
// The durable state of a replica in the degraded mode simulation: the log, the hard state, and the
// last write to every point with its time. Call write() and apply_through() as ready.hpp
// prescribes. decide() is the primary's part of a merge.
// Thread safety: none. A Disk is a value, and copying it takes a snapshot.
// Errors: throws Violation if an older write overwrites a newer one.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/epoch_history.hpp"

namespace qdrantd::replication::sim::degraded {

enum class ActionKind : std::uint8_t {
    kPut,
    kChange,  // Applies only to an existing point.
    kRemove,
};
struct Action {
    ActionKind kind = ActionKind::kPut;
    char point = 'a';
};
/// A client's request, or the part of it that reaches a log. Encoded as "17 sa cb dc".
struct ClientOperation {
    std::uint64_t operation = 0;
    std::vector<Action> actions;
};
Mutation encode(const ClientOperation& client_op);
ClientOperation decode(const Mutation& mutation);

/// The last write to a point.
struct Row {
    std::uint64_t operation = 0;
    WriteTime time;
    OpSeq seq;
    bool removed = false;
    bool operator==(const Row&) const = default;
};
using Rows = std::map<char, Row>;

struct Disk {
    HardState hard;
    OpSeq first{1};
    std::vector<Entry> log;
    EpochHistory history;
    std::map<OperationId, OpSeq> ids;
    OpSeq applied;
    WriteTime latest;
    Rows rows;        // Deleted points keep their rows, for the checks.
    OpSeq forgotten;  // The times and tombstones of operations up to this one have expired.

    [[nodiscard]] LogPosition last() const;
    [[nodiscard]] const Entry& at(OpSeq seq) const;
    [[nodiscard]] bool has(OpSeq seq) const { return seq >= first && seq <= last().seq; }
    [[nodiscard]] bool point_exists(char point) const;
    void write(const Write& write);
    void apply_through(OpSeq seq);
    void compact_before(OpSeq seq);
    /// `source` is the disk of the snapshot's source at the time of the snapshot.
    void install(const SnapshotPosition& position, const Disk& source);
    /// Returns the entries of a divergent log that must be appended, given the applied state.
    [[nodiscard]] std::vector<MergedEntry> decide(const std::vector<Entry>& divergence) const;
};

}  // namespace qdrantd::replication::sim::degraded
