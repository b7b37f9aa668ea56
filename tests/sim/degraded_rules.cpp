// SPDX-License-Identifier: Apache-2.0
// What peers do around their copies: who takes writes alone, the common time, the handing over of
// a branch, and when the time of a write is forgotten (docs/replication.md, standing in).
#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "replication/core.hpp"
#include "tests/sim/degraded_world.hpp"

namespace qdrantd::replication::sim::degraded {

/// The copy that is to take writes alone, as this peer sees it; none where a majority may be there.
PeerId World::chosen_by(const Peer& one) const {
    std::uint64_t refused = 0;
    std::uint64_t away = 0;
    const auto leader = consensus_->leader();
    for (const auto& other : peers_) {
        refused += !running(other.id) && linked(one.id, other.id) ? 1U : 0U;
        if (!reaches(one.id, other.id)) {
            ++away;
        } else if (leader != kNoPeer && running(leader) && linked(leader, other.id)) {
            return kNoPeer;
        }
    }
    const bool minority = (plan_.peers - refused) * 2 <= plan_.peers;
    if (now_ - one.leader_contact_at < (minority ? plan_.refused_turns : plan_.no_lease_turns) ||
        away >= plan_.replicas)
        return kNoPeer;
    const auto& set = consensus_->state(one.index);
    PeerId chosen;
    for (const auto& copy : set.replicas) {
        if (!copy.in_sync || !reaches(one.id, copy.peer)) continue;
        if (chosen == kNoPeer || copy.peer == set.primary) chosen = copy.peer;
    }
    return chosen;
}

void World::become_degraded_primary(Peer& one) {
    const auto known = one.replica->core().hard_state().epoch.value;
    StateHash hash;
    hash.add(one.start.value);
    const auto own = hash.low() >> 24U;
    const bool twice = mutant(Mutant::kEpochUsedTwice);
    const Epoch epoch(twice ? known + 1 : known + (std::uint64_t{1} << 32U) + own);
    if (one.replica->degraded_mode() && one.replica->role() == Role::kPrimary) return;
    if (!one.replica->become_degraded_primary(epoch).ok()) return;
    one.was_degraded_primary = true;
    trace_line(fmt::format("{} stands in: {}", one.id.value, describe(*one.replica)));
    pump(one);
}

WriteTime World::time_of(const Peer& one) const {
    const auto monotonic = 1e13 + static_cast<double>(now_ * kTurnMs) * 1000;
    return WriteTime(static_cast<std::uint64_t>(monotonic + one.ahead_us.value_or(one.wall_us)));
}

void World::observe_time(Peer& one, WriteTime theirs) const {
    const auto monotonic = 1e13 + static_cast<double>(now_ * kTurnMs) * 1000;
    const auto ahead = static_cast<double>(theirs.value) - monotonic;
    one.ahead_us = std::max(ahead, one.ahead_us.value_or(ahead));
}

/// Calls go one after the other; what is answered is in the log of the copies that count.
void World::merge(Peer& one) {
    const auto divergence = one.replica->divergence();
    if (!divergence || (one.merging && one.merging->divergence.last != divergence->last)) one.merging.reset();
    if (!divergence) return;
    if (!one.merging) one.merging = Merging{*divergence, divergence->after, std::nullopt, 0};
    auto& merging = *one.merging;
    if (merging.done >= divergence->last) {
        trace_line(fmt::format("{} has its branch merged", one.id.value));
        one.replica->divergence_merged();
        one.merging.reset();
        pump(one);
        return;
    }
    if (merging.out && merging.again_at > now_) return;
    if (!merging.out) {
        MergeRequest call{one.start, {100 + one.id.value, next_call_++}, {}};
        for (auto seq = next(merging.done);
             seq <= divergence->last && call.entries.size() < plan_.merge_entries; seq = next(seq))
            call.entries.push_back(one.disk.at(seq));
        merging.out = std::move(call);
    }
    merging.again_at = now_ + 10 + random_.below(40);
    send(one.id, divergence->primary, *merging.out);
    if (mutant(Mutant::kMarkerClearedEarly) && merging.out->entries.back().position.seq == divergence->last)
        one.replica->divergence_merged();
}

void World::on_merge_reply(Peer& one, const MergeReply& answer) {
    if (answer.caller != one.start || !one.merging || !one.merging->out ||
        one.merging->out->id != answer.id)
        return;
    auto& merging = *one.merging;
    merging.again_at = std::min(merging.again_at, now_ + 5);
    if (!answer.done) return;
    merging.done = merging.out->entries.back().position.seq;
    merging.out.reset();
}

bool World::all_in_set(const Peer& one) const {
    const auto& replicas = consensus_->state(one.index).replicas;
    return std::all_of(replicas.begin(), replicas.end(),
                       [](const ReplicaRecord& copy) { return copy.in_sync; });
}

/// A lease that was asked for after a write was applied shows all copies in the set: each of them
/// has the write, and whatever it takes alone later knows it. Not what this one took alone.
void World::forget(Peer& one, const LeaseGrant& grant) const {
    if (one.replica->report().divergence) return;
    if (grant.number < one.forget_from || one.index < grant.commit || !all_in_set(one)) return;
    one.disk.forgotten = std::max(one.disk.forgotten, one.forget_next);
    one.forget_next = one.disk.applied;
    one.forget_from = one.asked + 1;
}

}  // namespace qdrantd::replication::sim::alone
