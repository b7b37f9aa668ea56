// SPDX-License-Identifier: Apache-2.0
// Checks the invariants of the replication protocol and throws Violation, starting with the
// invariant's number. It maintains the shard's single order, which an entry joins when it is first
// applied or acknowledged anywhere. Only a forced promotion, reported through on_forced(), may
// shorten that order.
// Thread safety: none.
#pragma once

#include <functional>
#include <map>
#include <set>

#include <qdrantd/replication/replica_set.hpp>

#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim {

/// A client's request.
struct ClientOperation {
    OperationId id;
    char point = 'a';
    bool adds_one = false;
    Mutation mutation;  // Set unless adds_one is true.
};

class Checker {
  public:
    /// Call this before `disk` applies its entries up to `seq`.
    void on_apply(const Disk& disk, OpSeq seq);
    /// Call this afterwards. Equal positions must have equal contents.
    void on_applied(const Disk& disk);
    /// Call this when a primary acknowledges the operation to a client.
    void on_done(const ClientOperation& client_op, OpSeq seq, Epoch epoch, const Disk& disk);
    /// Returns the lowest position at which a read that begins now may be served.
    [[nodiscard]] OpSeq read_floor() const { return std::max(acknowledged_, read_); }
    [[nodiscard]] std::uint64_t forced() const { return forced_; }
    void on_read(OpSeq applied, OpSeq floor, std::uint64_t forced_before);
    void on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start);
    /// The log of the force-promoted replica defines the shard from now on.
    void on_forced(const Disk& disk, Epoch epoch);
    /// Checks invariant 1. `disk_of` returns null for a replica that is known to have lost entries.
    void check_members(const ReplicaSet& set,
                       const std::function<const Disk*(PeerId)>& disk_of) const;
    [[nodiscard]] std::uint64_t acknowledged() const { return acknowledgements_; }
    [[nodiscard]] OpSeq end() const { return OpSeq(order_.size()); }
    [[nodiscard]] bool contains(OperationId id) const { return seqs_.contains(id); }
    void expect(const ClientOperation& client_op) { expected_[client_op.id] = client_op; }

  private:
    struct OrderedEntry {
        Entry entry;
        std::uint64_t content = 0;  // The hash of the state after the entry.
    };
    void place(const Entry& entry);
    void place_through(const Disk& disk, OpSeq seq);
    [[nodiscard]] bool on_forced_history(const Disk& disk) const;

    std::vector<OrderedEntry> order_;  // By sequence number, starting at 1.
    Content content_;                  // The state at the end of the order.
    std::map<OperationId, OpSeq> seqs_;
    std::map<OperationId, ClientOperation> expected_;
    std::map<OpSeq, Epoch> acknowledged_by_;
    OpSeq acknowledged_;
    OpSeq read_;
    std::uint64_t acknowledgements_ = 0;
    std::map<Epoch, std::pair<PeerId, ProcessStart>> primaries_;
    std::uint64_t forced_ = 0;
    Epoch forced_epoch_;
    std::map<LogPosition, Entry> discarded_;  // The forced log may turn out to contain these.
    std::vector<Content> states_;  // The state after each entry, for shortening the order.
};

}  // namespace qdrantd::replication::sim
