// SPDX-License-Identifier: Apache-2.0
#include "cluster/health/availability.hpp"

#include <algorithm>

#include <fmt/core.h>

namespace qdrantd::cluster {

Availability::Availability(const HealthInputs& inputs) : inputs_(inputs) {
    for (const auto& [peer, view] : inputs.peers) {
        const bool votes = !view.responsive || view.report.is_voter;
        voters_ += votes ? 1 : 0;
        reachable_voters_ += votes && view.responsive ? 1 : 0;
        if (!view.diagnostics) continue;
        for (const auto& problem : view.diagnostics->problems)
            problems_.emplace(ReplicaId(problem.shard.uid, problem.shard.shard, peer), &problem);
        for (const auto& replica : view.diagnostics->stale_replicas)
            log_ends_.emplace(ReplicaId(replica.shard.uid, replica.shard.shard, peer),
                              replica.log_end);
    }
}

bool Availability::is_reachable(PeerId peer) const {
    const auto found = inputs_.peers.find(peer);
    return found != inputs_.peers.end() && found->second.responsive;
}

bool Availability::serves(PeerId peer, std::uint64_t uid, ShardId shard) const {
    if (!is_reachable(peer)) return false;
    const auto [first, last] = problems_.equal_range(ReplicaId(uid, shard, peer));
    return std::all_of(first, last, [](const auto& entry) { return entry.second->serves; });
}

std::vector<std::pair<PeerId, const ReplicaProblem*>> Availability::problems_of(
    const meta::CollectionRecord& record) const {
    std::vector<std::pair<PeerId, const ReplicaProblem*>> problems;
    auto it = problems_.lower_bound(ReplicaId(record.uid, ShardId(0), PeerId(0)));
    for (; it != problems_.end() && std::get<0>(it->first) == record.uid; ++it) {
        if (it->second->shard.incarnation == record.incarnation)
            problems.emplace_back(std::get<PeerId>(it->first), it->second);
    }
    return problems;
}

std::optional<PeerId> Availability::best_stale_replica(
    const meta::CollectionRecord& record, const meta::ShardPlacement& placement) const {
    std::optional<PeerId> best;
    replication::LogPosition longest;
    for (const auto& replica : placement.set.replicas) {
        if (replica.in_sync || replica.state == replication::ReplicaState::kDropped ||
            !is_reachable(replica.peer))
            continue;
        const ReplicaId id(record.uid, placement.shard, replica.peer);
        const auto [first, last] = problems_.equal_range(id);
        const bool healthy = std::all_of(first, last, [](const auto& entry) {
            const auto& problem = *entry.second;
            return problem.kind == ReplicaProblem::Kind::kTransferStalled ||
                   (problem.serves && problem.kind != ReplicaProblem::Kind::kCorrupt);
        });
        // Peers of older versions do not report where their logs end.
        const auto reported = log_ends_.find(id);
        const bool known = reported != log_ends_.end();
        const auto end = known ? reported->second : replication::LogPosition();
        const bool has_data =
            known ? end.seq > OpSeq(0) : replica.incarnation > replication::Incarnation(1);
        if (!healthy || !has_data || (best && end <= longest)) continue;
        best = replica.peer;
        longest = end;
    }
    return best;
}

std::optional<std::pair<PeerId, const ReplicaProblem*>> Availability::degraded_primary_of(
    std::uint64_t uid, ShardId shard) const {
    auto it = problems_.lower_bound(ReplicaId(uid, shard, PeerId(0)));
    for (; it != problems_.end(); ++it) {
        const auto& [entry_uid, entry_shard, peer] = it->first;
        if (entry_uid != uid || entry_shard != shard) break;
        if (it->second->kind == ReplicaProblem::Kind::kDegradedPrimary && is_reachable(peer))
            return std::pair(peer, it->second);
    }
    return std::nullopt;
}

std::string Availability::why_no_degraded_primary(const meta::CollectionRecord& record,
                                                  const meta::ShardPlacement& placement) const {
    auto policy = inputs_.degraded_primaries;
    policy.replication_factor = record.config.params.replication_factor;
    Reachability reachability{inputs_.peers.size(), {}, inputs_.has_leader};
    for (const auto& [peer, view] : inputs_.peers) {
        if (view.responsive) reachability.reachable.insert(peer);
    }
    return choose_degraded_primary(placement.set, policy, reachability).unavailable_reason;
}

std::string format_peer_list(const std::vector<PeerId>& peers) {
    constexpr std::size_t kPeersListedMax = 5;
    if (peers.size() == 1) return fmt::format("peer {}", peers.front().value);
    const bool lists_all = peers.size() <= kPeersListedMax;
    const auto listed = lists_all ? peers.size() - 1 : kPeersListedMax - 1;
    std::string text = "peers ";
    for (std::size_t i = 0; i < listed; ++i)
        text += fmt::format("{}{}", i == 0 ? "" : ", ", peers[i].value);
    return text + (lists_all ? fmt::format(" and {}", peers.back().value)
                             : fmt::format(" and {} others", peers.size() - listed));
}

}  // namespace qdrantd::cluster
