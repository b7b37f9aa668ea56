// SPDX-License-Identifier: Apache-2.0
// The invariants of replication.md §6, by their numbers; throws Violation. It keeps the one order
// that the shard has: entries enter when they are first applied or acknowledged anywhere.
// Thread safety: none. A forced promotion is the one event that may shorten the order; it is told.
#pragma once

#include <functional>
#include <map>
#include <set>

#include <qdrantd/replication/replica_set.hpp>

#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim {

/// What a client asked for.
struct ClientOperation {
    OperationId id;
    char point = 'a';
    bool adds_one = false;
    Mutation mutation;  // of the others
};

class Checker {
  public:
    /// Before the entries of `disk` up to `seq` are applied there.
    void on_apply(const Disk& disk, OpSeq seq);
    /// After: equal position, equal content.
    void on_applied(const Disk& disk);
    /// A primary tells a client that the operation is done.
    void on_done(const ClientOperation& asked, OpSeq seq, Epoch epoch, const Disk& disk);
    /// Position below which a read that begins now may not be answered.
    [[nodiscard]] OpSeq read_floor() const { return std::max(acknowledged_, read_); }
    [[nodiscard]] std::uint64_t forced() const { return forced_; }
    void on_read(OpSeq applied, OpSeq floor, std::uint64_t forced_before);
    void on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start);
    /// The log of the promoted copy is the shard from now on.
    void on_forced(const Disk& disk, Epoch epoch);
    /// Invariant 1; `holds_back` tells of a copy that is known to have lost its tail.
    void check_members(const ReplicaSet& set,
                       const std::function<const Disk*(PeerId)>& disk_of) const;
    [[nodiscard]] std::uint64_t acknowledged() const { return acknowledgements_; }
    [[nodiscard]] OpSeq end() const { return OpSeq(order_.size()); }
    [[nodiscard]] bool contains(OperationId id) const { return seqs_.contains(id); }
    void expect(const ClientOperation& asked) { expected_[asked.id] = asked; }

  private:
    struct OrderedEntry {
        Entry entry;
        std::uint64_t content = 0;  // hash of the state after it
    };
    void place(const Entry& entry);
    void place_through(const Disk& disk, OpSeq seq);
    [[nodiscard]] bool on_forced_history(const Disk& disk) const;

    std::vector<OrderedEntry> order_;  // by sequence number, from 1
    Content content_;            // at the end of the order
    std::map<OperationId, OpSeq> seqs_;
    std::map<OperationId, ClientOperation> expected_;
    std::map<OpSeq, Epoch> acknowledged_by_;
    OpSeq acknowledged_;
    OpSeq read_;
    std::uint64_t acknowledgements_ = 0;
    std::map<Epoch, std::pair<PeerId, ProcessStart>> primaries_;
    std::uint64_t forced_ = 0;
    Epoch forced_epoch_;
    std::map<LogPosition, Entry> discarded_;  // entries that a forced line may yet turn out to hold
    std::vector<Content> states_;            // after each entry, so that the order can be shortened
};

}  // namespace qdrantd::replication::sim
