// SPDX-License-Identifier: Apache-2.0
// What clients were told, and whether a copy still holds it although two lines of the shard went
// on. How to use: on_done() for each acknowledged write; check() a copy that must have them. Thread
// safety: none. Errors: Violation, with the number of the invariant in
// docs/replication-simulation.md.
#pragma once

#include <set>

#include "tests/sim/degraded_disk.hpp"

namespace qdrantd::replication::sim::degraded {

class Checker {
  public:
    void on_issued(const ClientOperation& client_op);
    /// `time`: with which it was logged where it was acknowledged.
    void on_done(const ClientOperation& client_op, WriteTime time);
    void on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start);
    [[nodiscard]] std::size_t acknowledged() const { return done_.size(); }
    [[nodiscard]] bool knows(std::uint64_t operation) const;
    /// The first `count` acknowledged writes are in the state, or a later one to the same point is.
    void check(const Rows& rows, std::size_t count, const char* invariant) const;

  private:
    struct Done {
        ClientOperation client_op;
        WriteTime time;
    };
    std::vector<Done> done_;
    std::set<char> removed_;  // points that a client asked to remove
    std::map<Epoch, std::pair<PeerId, ProcessStart>> primaries_;
};

}  // namespace qdrantd::replication::sim::alone
