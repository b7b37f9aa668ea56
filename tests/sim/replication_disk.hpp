// SPDX-License-Identifier: Apache-2.0
// The durable state of a replica: the log with its operation ids, the applied contents and the hard
// state. Copying a Disk captures the state at a sync.
// Thread safety: none.
#pragma once

#include <map>
#include <stdexcept>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/epoch_history.hpp"

namespace qdrantd::replication::sim {

/// A violated invariant; what() starts with its number.
struct Violation : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// The points and their values. A mutation is "s<point>=<value>" or "d<point>".
struct Content {
    std::map<char, std::string> points;
    [[nodiscard]] std::uint64_t hash() const;
    void apply(const Mutation& mutation);
    /// Returns the mutation that increments a point.
    [[nodiscard]] Mutation add_one(char point) const;
};

struct Disk {
    HardState hard;
    OpSeq first{1};
    std::vector<Entry> log;
    EpochHistory history;
    std::map<OperationId, OpSeq> ids;
    OpSeq applied;
    Content content;

    [[nodiscard]] LogPosition last() const;
    [[nodiscard]] const Entry& at(OpSeq seq) const;
    [[nodiscard]] bool has(OpSeq seq) const { return seq >= first && seq <= last().seq; }
    void write(const Write& write);
    void apply_through(OpSeq seq);
    void compact_before(OpSeq seq);
    void install(const SnapshotPosition& position, const Content& state,
                 const std::map<OperationId, OpSeq>& operation_ids);
};

}  // namespace qdrantd::replication::sim
