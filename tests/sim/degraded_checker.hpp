// SPDX-License-Identifier: Apache-2.0
// Records the acknowledged writes and checks that a replica still holds them after a split brain.
// Call on_done() for each acknowledged write, and check() on each replica that must have them.
// Thread safety: none.
// Errors: throws Violation, starting with the number of the invariant.
#pragma once

#include <set>

#include "tests/sim/degraded_disk.hpp"

namespace qdrantd::replication::sim::degraded {

class Checker {
  public:
    void on_issued(const ClientOperation& client_op);
    /// `time` is the write's time in the log of the replica that acknowledged it.
    void on_done(const ClientOperation& client_op, WriteTime time);
    void on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start);
    [[nodiscard]] std::size_t acknowledged() const { return done_.size(); }
    [[nodiscard]] bool knows(std::uint64_t operation) const;
    /// Checks that `rows` has each of the first `count` acknowledged writes, or a later write to
    /// the same point.
    void check(const Rows& rows, std::size_t count, const char* invariant) const;

  private:
    struct Done {
        ClientOperation client_op;
        WriteTime time;
    };
    std::vector<Done> done_;
    std::set<char> removed_;  // The points that a client has asked to delete.
    std::map<Epoch, std::pair<PeerId, ProcessStart>> primaries_;
};

}  // namespace qdrantd::replication::sim::degraded
