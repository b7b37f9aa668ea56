// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_checker.hpp"

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

namespace qdrantd::replication::sim {
namespace {

bool same(const Entry& a, const Entry& b) {
    const bool mutations = (a.mutation == nullptr) == (b.mutation == nullptr) &&
                           (a.mutation == nullptr || *a.mutation == *b.mutation);
    return a.position == b.position && a.id == b.id && mutations;
}

}  // namespace

void Checker::place(const Entry& entry) {
    if (entry.id.origin != 0) {
        const auto expected = expected_.find(entry.id);
        if (expected == expected_.end()) throw Violation("6 a mutation that no client requested");
        if (seqs_.contains(entry.id))
            throw Violation("6 an operation is applied twice: " + describe(entry));
        const auto expected_mutation = expected->second.adds_one
                                           ? content_.add_one(expected->second.point)
                                           : expected->second.mutation;
        if (!entry.mutation || *entry.mutation != *expected_mutation)
            throw Violation(fmt::format("6 {} was evaluated against another state, {} is right",
                                        describe(entry), *expected_mutation));
        seqs_[entry.id] = entry.position.seq;
    }
    content_.apply(entry.mutation);
    order_.push_back({entry, content_.hash()});
    states_.push_back(content_);
}

bool Checker::on_forced_history(const Disk& disk) const {
    return forced_ == 0 ||
           (!disk.history.starts().empty() && disk.history.starts().back().epoch >= forced_epoch_);
}

/// A promoted replica may have installed a snapshot or compacted its log before its first apply.
void Checker::place_through(const Disk& disk, OpSeq seq) {
    for (auto at = next(end()); at <= seq; at = next(at)) {
        if (disk.has(at)) {
            place(disk.at(at));
            continue;
        }
        const auto discarded = discarded_.find({disk.history.epoch_at(at).value_or(Epoch(0)), at});
        if (discarded == discarded_.end())
            throw Violation(fmt::format("2 entry {} was never logged here", at.value));
        place(Entry(discarded->second));
    }
}

void Checker::on_apply(const Disk& disk, OpSeq seq) {
    // A replica whose log a forced promotion discarded diverges until it is rebuilt. A log belongs
    // to the new history once it has an entry of the forced epoch.
    if (!on_forced_history(disk)) {
        for (auto at = next(disk.applied); at <= seq; at = next(at))
            discarded_.emplace(disk.at(at).position, disk.at(at));
        return;
    }
    for (auto at = next(disk.applied); at <= std::min(seq, end()); at = next(at)) {
        const auto& ordered = order_[at.value - 1].entry;
        if (!same(ordered, disk.at(at)))
            throw Violation(fmt::format("2 {} is applied where {} was", describe(disk.at(at)),
                                        describe(ordered)));
    }
    place_through(disk, seq);
}

void Checker::on_applied(const Disk& disk) {
    if (disk.applied.value == 0 || disk.applied > end()) return;
    const auto& ordered = order_[disk.applied.value - 1];
    if (disk.history.epoch_at(disk.applied) != ordered.entry.position.epoch) return;
    if (disk.content.hash() != ordered.content)
        throw Violation(fmt::format("2 content differs at {}", disk.applied.value));
}

void Checker::on_done(const ClientOperation& client_op, OpSeq seq, Epoch epoch, const Disk& disk) {
    // A primary that a forced promotion deposed may not know it yet. Its writes are an accepted
    // loss.
    if (epoch < forced_epoch_) return;
    ++acknowledgements_;
    if (disk.last().seq < seq) throw Violation("1 the primary acknowledges what it has not logged");
    place_through(disk, seq);
    const auto& ordered = order_[seq.value - 1].entry;
    if (ordered.id != client_op.id)
        throw Violation(fmt::format("1 {} is acknowledged, but another operation has that position",
                                    describe(ordered)));
    if (const auto by = acknowledged_by_.find(seq);
        by != acknowledged_by_.end() && disk.has(seq) && !same(disk.at(seq), ordered))
        throw Violation(fmt::format("4 epochs {} and {} acknowledge other operations at {}",
                                    by->second.value, epoch.value, seq.value));
    acknowledged_by_[seq] = epoch;
    acknowledged_ = std::max(acknowledged_, seq);
}

void Checker::on_read(OpSeq applied, OpSeq floor, std::uint64_t forced_before) {
    if (forced_before != forced_) return;
    if (applied < floor)
        throw Violation(fmt::format("5 a read at {} misses what was acknowledged or read at {}",
                                    applied.value, floor.value));
    read_ = std::max(read_, std::min(applied, end()));
}

void Checker::on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start) {
    const auto [it, inserted] = primaries_.try_emplace(epoch, peer, start);
    if (!inserted && it->second != std::pair(peer, start))
        throw Violation(fmt::format("4 two primaries in epoch {}", epoch.value));
}

void Checker::on_forced(const Disk& disk, Epoch epoch) {
    ++forced_;
    forced_epoch_ = epoch;
    EpochHistory order_history;
    for (const auto& ordered : order_)
        order_history.add(ordered.entry.position);
    const auto kept =
        last_common_seq(order_history, end(), disk.history, disk.last().seq).value_or(OpSeq(0));
    while (end() > kept) {
        seqs_.erase(order_.back().entry.id);
        discarded_.emplace(order_.back().entry.position, order_.back().entry);
        order_.pop_back();
        states_.pop_back();
    }
    content_ = states_.empty() ? Content{} : states_.back();
    acknowledged_ = std::min(acknowledged_, kept);
    read_ = std::min(read_, kept);
    acknowledged_by_.erase(acknowledged_by_.upper_bound(kept), acknowledged_by_.end());
}

void Checker::check_members(const ReplicaSet& set,
                            const std::function<const Disk*(PeerId)>& disk_of) const {
    if (acknowledged_.value == 0) return;
    const auto& newest = order_[acknowledged_.value - 1].entry.position;
    for (const auto& replica : set.replicas) {
        if (!replica.in_sync) continue;
        const auto* disk = disk_of(replica.peer);
        if (disk == nullptr) continue;
        if (disk->last().seq < newest.seq || disk->history.epoch_at(newest.seq) != newest.epoch)
            throw Violation(fmt::format("1 member {} lacks {}, which was acknowledged",
                                        replica.peer.value, describe(newest)));
    }
}

}  // namespace qdrantd::replication::sim
