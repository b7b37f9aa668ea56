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
        for (const auto& trouble : view.diagnostics->problems)
            problems_.emplace(ReplicaId(trouble.shard.uid, trouble.shard.shard, peer), &trouble);
        for (const auto& replica : view.diagnostics->stale_replicas)
            log_ends_.emplace(ReplicaId(replica.shard.uid, replica.shard.shard, peer), replica.log_end);
    }
}

bool Availability::is_reachable(PeerId peer) const {
    const auto found = inputs_.peers.find(peer);
    return found != inputs_.peers.end() && found->second.responsive;
}

bool Availability::serves(PeerId peer, std::uint64_t uid, ShardId shard) const {
    if (!is_reachable(peer)) return false;
    const auto [first, last] = problems_.equal_range(ReplicaId(uid, shard, peer));
    return std::all_of(first, last, [](const auto& one) { return one.second->serves; });
}

std::vector<std::pair<PeerId, const ReplicaProblem*>> Availability::problems_of(
    const meta::CollectionRecord& record) const {
    std::vector<std::pair<PeerId, const ReplicaProblem*>> found;
    auto at = problems_.lower_bound(ReplicaId(record.uid, ShardId(0), PeerId(0)));
    for (; at != problems_.end() && std::get<0>(at->first) == record.uid; ++at) {
        if (at->second->shard.incarnation == record.incarnation)
            found.emplace_back(std::get<PeerId>(at->first), at->second);
    }
    return found;
}

std::optional<PeerId> Availability::best_stale_replica(const meta::CollectionRecord& record,
                                                   const meta::ShardPlacement& placement) const {
    std::optional<PeerId> best;
    replication::LogPosition longest;
    for (const auto& copy : placement.set.replicas) {
        if (copy.in_sync || copy.state == replication::ReplicaState::kDropped || !is_reachable(copy.peer))
            continue;
        const ReplicaId name(record.uid, placement.shard, copy.peer);
        const auto [first, last] = problems_.equal_range(name);
        const bool healthy = std::all_of(first, last, [](const auto& one) {
            const auto& trouble = *one.second;
            return trouble.kind == ReplicaProblem::Kind::kTransferStalled ||
                   (trouble.serves && trouble.kind != ReplicaProblem::Kind::kCorrupt);
        });
        // Peers of older versions do not report where their logs end.
        const auto reported = log_ends_.find(name);
        const bool known = reported != log_ends_.end();
        const auto end = known ? reported->second : replication::LogPosition();
        const bool has_data =
            known ? end.seq > OpSeq(0) : copy.incarnation > replication::Incarnation(1);
        if (!healthy || !has_data || (best && end <= longest)) continue;
        best = copy.peer;
        longest = end;
    }
    return best;
}

std::optional<std::pair<PeerId, const ReplicaProblem*>> Availability::degraded_primary_of(std::uint64_t uid,
                                                                           ShardId shard) const {
    auto at = problems_.lower_bound(ReplicaId(uid, shard, PeerId(0)));
    for (; at != problems_.end(); ++at) {
        const auto& [its_uid, its_shard, peer] = at->first;
        if (its_uid != uid || its_shard != shard) break;
        if (at->second->kind == ReplicaProblem::Kind::kDegradedPrimary && is_reachable(peer))
            return std::pair(peer, at->second);
    }
    return std::nullopt;
}

std::string Availability::why_no_degraded_primary(const meta::CollectionRecord& record,
                                      const meta::ShardPlacement& placement) const {
    auto rules = inputs_.degraded_primaries;
    rules.replication_factor = record.config.params.replication_factor;
    Reachability neighbours{inputs_.peers.size(), {}, inputs_.has_leader};
    for (const auto& [peer, view] : inputs_.peers) {
        if (view.responsive) neighbours.reachable.insert(peer);
    }
    return choose_degraded_primary(placement.set, rules, neighbours).unavailable_reason;
}

std::string format_peer_list(const std::vector<PeerId>& peers) {
    constexpr std::size_t kNamed = 5;
    if (peers.size() == 1) return fmt::format("peer {}", peers.front().value);
    const bool all = peers.size() <= kNamed;
    const auto listed = all ? peers.size() - 1 : kNamed - 1;
    std::string text = "peers ";
    for (std::size_t i = 0; i < listed; ++i)
        text += fmt::format("{}{}", i == 0 ? "" : ", ", peers[i].value);
    return text + (all ? fmt::format(" and {}", peers.back().value)
                       : fmt::format(" and {} others", peers.size() - listed));
}

}  // namespace qdrantd::cluster
