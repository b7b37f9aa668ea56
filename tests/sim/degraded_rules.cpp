// SPDX-License-Identifier: Apache-2.0
// The peer-level rules of degraded mode: which replica accepts writes without quorum, cluster time,
// sending a divergent log for merging, and the expiry of write times. See
// docs/internals/replication.md.
#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "replication/core.hpp"
#include "tests/sim/degraded_world.hpp"

namespace qdrantd::replication::sim::degraded {

/// Returns the replica that this peer would make degraded primary, or none if a quorum may exist.
PeerId World::degraded_primary_for(const Peer& node) const {
    std::uint64_t refused = 0;
    std::uint64_t unreachable = 0;
    const auto leader = consensus_->leader();
    for (const auto& other : peers_) {
        refused += !running(other.id) && linked(node.id, other.id) ? 1U : 0U;
        if (!reaches(node.id, other.id)) {
            ++unreachable;
        } else if (leader != kNoPeer && running(leader) && linked(leader, other.id)) {
            return kNoPeer;
        }
    }
    const bool minority = (plan_.peers - refused) * 2 <= plan_.peers;
    if (now_ - node.leader_contact_at < (minority ? plan_.refused_turns : plan_.no_lease_turns) ||
        unreachable >= plan_.replicas)
        return kNoPeer;
    const auto& set = consensus_->state(node.index);
    PeerId chosen;
    for (const auto& replica : set.replicas) {
        if (!replica.in_sync || !reaches(node.id, replica.peer)) continue;
        if (chosen == kNoPeer || replica.peer == set.primary) chosen = replica.peer;
    }
    return chosen;
}

void World::become_degraded_primary(Peer& node) {
    const auto known = node.replica->core().hard_state().epoch.value;
    StateHash hash;
    hash.add(node.start.value);
    const auto own = hash.low() >> 24U;
    const bool twice = mutant(Mutant::kEpochUsedTwice);
    const Epoch epoch(twice ? known + 1 : known + (std::uint64_t{1} << 32U) + own);
    if (node.replica->degraded_mode() && node.replica->role() == Role::kPrimary) return;
    if (!node.replica->become_degraded_primary(epoch).ok()) return;
    node.was_degraded_primary = true;
    trace_line(
        fmt::format("{} becomes degraded primary: {}", node.id.value, describe(*node.replica)));
    pump(node);
}

WriteTime World::cluster_time_of(const Peer& node) const {
    const auto monotonic = 1e13 + static_cast<double>(now_ * kTurnMs) * 1000;
    return WriteTime(static_cast<std::uint64_t>(monotonic + node.ahead_us.value_or(node.wall_us)));
}

void World::observe_time(Peer& node, WriteTime remote_time) const {
    const auto monotonic = 1e13 + static_cast<double>(now_ * kTurnMs) * 1000;
    const auto ahead = static_cast<double>(remote_time.value) - monotonic;
    node.ahead_us = std::max(ahead, node.ahead_us.value_or(ahead));
}

/// Merge requests are sequential. Acknowledged entries are in the log of every in-sync replica.
void World::merge(Peer& node) {
    const auto divergence = node.replica->divergence();
    if (!divergence || (node.merging && node.merging->divergence.last != divergence->last))
        node.merging.reset();
    if (!divergence) return;
    if (!node.merging) node.merging = Merging{*divergence, divergence->after, std::nullopt, 0};
    auto& merging = *node.merging;
    if (merging.done >= divergence->last) {
        trace_line(fmt::format("{} has its divergent log merged", node.id.value));
        node.replica->divergence_merged();
        node.merging.reset();
        pump(node);
        return;
    }
    if (merging.out && merging.retry_at > now_) return;
    if (!merging.out) {
        MergeRequest call{node.start, {100 + node.id.value, next_call_++}, {}};
        for (auto seq = next(merging.done);
             seq <= divergence->last && call.entries.size() < plan_.merge_entries; seq = next(seq))
            call.entries.push_back(node.disk.at(seq));
        merging.out = std::move(call);
    }
    merging.retry_at = now_ + 10 + random_.below(40);
    send(node.id, divergence->primary, *merging.out);
    if (mutant(Mutant::kMarkerClearedEarly) &&
        merging.out->entries.back().position.seq == divergence->last)
        node.replica->divergence_merged();
}

void World::on_merge_reply(Peer& node, const MergeReply& reply) {
    if (reply.caller != node.start || !node.merging || !node.merging->out ||
        node.merging->out->id != reply.id)
        return;
    auto& merging = *node.merging;
    merging.retry_at = std::min(merging.retry_at, now_ + 5);
    if (!reply.done) return;
    merging.done = merging.out->entries.back().position.seq;
    merging.out.reset();
}

bool World::all_in_set(const Peer& node) const {
    const auto& replicas = consensus_->state(node.index).replicas;
    return std::all_of(replicas.begin(), replicas.end(),
                       [](const ReplicaRecord& replica) { return replica.in_sync; });
}

/// If a lease requested after a write was applied shows all replicas in sync, each of them has that
/// write, and any later degraded write follows it. This does not hold for this replica's own
/// degraded writes.
void World::expire_tombstones(Peer& node, const LeaseGrant& grant) const {
    if (node.replica->report().divergence) return;
    if (grant.number < node.forget_from || node.index < grant.commit || !all_in_set(node)) return;
    node.disk.forgotten = std::max(node.disk.forgotten, node.forget_next);
    node.forget_next = node.disk.applied;
    node.forget_from = node.last_lease_request + 1;
}

}  // namespace qdrantd::replication::sim::degraded
