// SPDX-License-Identifier: Apache-2.0
// What a peer keeps of a shard whose copies may stand in: log, hard state, and for every point its
// last write and the time of that. How to use: write() and apply_through() as ready.hpp says;
// decide() is the primary's part of a merge. Thread safety: none; a value, copied as a whole state.
// Errors: Violation, where a write is overruled by one that it knew. Source: docs/replication.md,
// standing in.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/epoch_history.hpp"

namespace qdrantd::replication::sim::degraded {

enum class ActionKind : std::uint8_t {
    kPut,
    kChange,  // of a point that is there
    kRemove,
};
struct Action {
    ActionKind kind = ActionKind::kPut;
    char point = 'a';
};
/// What a client asks for, and what is left of it in a log. As an effect: "17 sa cb dc".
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
    Rows rows;        // nothing is ever taken out, for the checks
    OpSeq forgotten;  // the times of these operations are forgotten, and their removals

    [[nodiscard]] LogPosition last() const;
    [[nodiscard]] const Entry& at(OpSeq seq) const;
    [[nodiscard]] bool has(OpSeq seq) const { return seq >= first && seq <= last().seq; }
    [[nodiscard]] bool point_exists(char point) const;
    void write(const Write& write);
    void apply_through(OpSeq seq);
    void compact_before(OpSeq seq);
    /// `source`: the disk of the copy that gave the state, as it was then.
    void install(const SnapshotPosition& mark, const Disk& source);
    /// What is to be logged of another copy's branch, by what is applied here.
    [[nodiscard]] std::vector<MergedEntry> decide(const std::vector<Entry>& divergence) const;
};

}  // namespace qdrantd::replication::sim::alone
