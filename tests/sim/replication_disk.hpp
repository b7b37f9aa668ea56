// SPDX-License-Identifier: Apache-2.0
// What a peer keeps of the shard through a crash: the log with its ids, the applied content, the
// hard state. A copy of it is what the machine's disk held at an earlier sync. Thread safety: none.
#pragma once

#include <map>
#include <stdexcept>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/epoch_history.hpp"

namespace qdrantd::replication::sim {

/// An invariant does not hold; what() names its number.
struct Violation : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// Points and their values; an effect is "s<point>=<value>" or "d<point>".
struct Content {
    std::map<char, std::string> points;
    [[nodiscard]] std::uint64_t hash() const;
    void apply(const Mutation& mutation);
    /// The effect of adding one to a point.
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
    void install(const SnapshotPosition& mark, const Content& state,
                 const std::map<OperationId, OpSeq>& known);
};

}  // namespace qdrantd::replication::sim
