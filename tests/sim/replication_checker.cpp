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
        const auto asked = expected_.find(entry.id);
        if (asked == expected_.end()) throw Violation("6 an effect nobody asked for");
        if (seqs_.contains(entry.id))
            throw Violation("6 an operation has two effects: " + describe(entry));
        const auto wanted =
            asked->second.adds_one ? content_.add_one(asked->second.point) : asked->second.mutation;
        if (!entry.mutation || *entry.mutation != *wanted)
            throw Violation(fmt::format("6 {} was evaluated against another state, {} is right",
                                        describe(entry), *wanted));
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

/// A promoted copy may have installed a state, or cut its log, before its first entry was applied.
void Checker::place_through(const Disk& disk, OpSeq seq) {
    for (auto at = next(end()); at <= seq; at = next(at)) {
        if (disk.has(at)) {
            place(disk.at(at));
            continue;
        }
        const auto spare = discarded_.find({disk.history.epoch_at(at).value_or(Epoch(0)), at});
        if (spare == discarded_.end())
            throw Violation(fmt::format("2 entry {} was never logged here", at.value));
        place(Entry(spare->second));
    }
}

void Checker::on_apply(const Disk& disk, OpSeq seq) {
    // A copy of a line that a forced promotion gave up goes its own way until it is rebuilt; a log
    // is of the new line once it holds an entry of that epoch.
    if (!on_forced_history(disk)) {
        for (auto at = next(disk.applied); at <= seq; at = next(at))
            discarded_.emplace(disk.at(at).position, disk.at(at));
        return;
    }
    for (auto at = next(disk.applied); at <= std::min(seq, end()); at = next(at)) {
        const auto& placed = order_[at.value - 1].entry;
        if (!same(placed, disk.at(at)))
            throw Violation(fmt::format("2 {} is applied where {} was", describe(disk.at(at)),
                                        describe(placed)));
    }
    place_through(disk, seq);
}

void Checker::on_applied(const Disk& disk) {
    if (disk.applied.value == 0 || disk.applied > end()) return;
    const auto& placed = order_[disk.applied.value - 1];
    if (disk.history.epoch_at(disk.applied) != placed.entry.position.epoch) return;
    if (disk.content.hash() != placed.content)
        throw Violation(fmt::format("2 content differs at {}", disk.applied.value));
}

void Checker::on_done(const ClientOperation& asked, OpSeq seq, Epoch epoch, const Disk& disk) {
    // A reign that a forced promotion ended, and that does not know it yet, names its loss.
    if (epoch < forced_epoch_) return;
    ++acknowledgements_;
    if (disk.last().seq < seq) throw Violation("1 the primary acknowledges what it has not logged");
    place_through(disk, seq);
    const auto& placed = order_[seq.value - 1].entry;
    if (placed.id != asked.id)
        throw Violation(fmt::format("1 {} is acknowledged, but another operation stands there",
                                    describe(placed)));
    if (const auto by = acknowledged_by_.find(seq);
        by != acknowledged_by_.end() && disk.has(seq) && !same(disk.at(seq), placed))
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
    const auto [at, fresh] = primaries_.try_emplace(epoch, peer, start);
    if (!fresh && at->second != std::pair(peer, start))
        throw Violation(fmt::format("4 two reigns in epoch {}", epoch.value));
}

void Checker::on_forced(const Disk& disk, Epoch epoch) {
    ++forced_;
    forced_epoch_ = epoch;
    EpochHistory order_history;
    for (const auto& placed : order_)
        order_history.add(placed.entry.position);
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
    for (const auto& copy : set.replicas) {
        if (!copy.in_sync) continue;
        const auto* disk = disk_of(copy.peer);
        if (disk == nullptr) continue;
        if (disk->last().seq < newest.seq || disk->history.epoch_at(newest.seq) != newest.epoch)
            throw Violation(fmt::format("1 member {} lacks {}, which was acknowledged",
                                        copy.peer.value, describe(newest)));
    }
}

}  // namespace qdrantd::replication::sim
