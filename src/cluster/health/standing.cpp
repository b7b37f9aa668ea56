// SPDX-License-Identifier: Apache-2.0
#include "cluster/health/standing.hpp"

#include <algorithm>

#include <fmt/core.h>

namespace qdrantd::cluster {

Standing::Standing(const HealthFacts& facts) : facts_(facts) {
    for (const auto& [peer, view] : facts.peers) {
        const bool votes = !view.answers || view.report.is_voter;
        voters_ += votes ? 1 : 0;
        voters_there_ += votes && view.answers ? 1 : 0;
        if (!view.condition) continue;
        for (const auto& trouble : view.condition->troubles)
            troubles_.emplace(Copy(trouble.shard.uid, trouble.shard.shard, peer), &trouble);
        for (const auto& replica : view.condition->stale_replicas)
            log_ends_.emplace(Copy(replica.shard.uid, replica.shard.shard, peer), replica.log_end);
    }
}

bool Standing::is_there(PeerId peer) const {
    const auto found = facts_.peers.find(peer);
    return found != facts_.peers.end() && found->second.answers;
}

bool Standing::serves(PeerId peer, std::uint64_t uid, ShardId shard) const {
    if (!is_there(peer)) return false;
    const auto [first, last] = troubles_.equal_range(Copy(uid, shard, peer));
    return std::all_of(first, last, [](const auto& one) { return one.second->serves; });
}

std::vector<std::pair<PeerId, const CopyTrouble*>> Standing::troubles_of(
    const meta::CollectionRecord& record) const {
    std::vector<std::pair<PeerId, const CopyTrouble*>> found;
    auto at = troubles_.lower_bound(Copy(record.uid, ShardId(0), PeerId(0)));
    for (; at != troubles_.end() && std::get<0>(at->first) == record.uid; ++at) {
        if (at->second->shard.incarnation == record.incarnation)
            found.emplace_back(std::get<PeerId>(at->first), at->second);
    }
    return found;
}

std::optional<PeerId> Standing::best_stale_replica(const meta::CollectionRecord& record,
                                                   const meta::ShardPlacement& placement) const {
    std::optional<PeerId> best;
    replication::LogPosition longest;
    for (const auto& copy : placement.set.copies) {
        if (copy.in_sync || copy.state == replication::CopyState::kGone || !is_there(copy.peer))
            continue;
        const Copy name(record.uid, placement.shard, copy.peer);
        const auto [first, last] = troubles_.equal_range(name);
        const bool healthy = std::all_of(first, last, [](const auto& one) {
            const auto& trouble = *one.second;
            return trouble.kind == CopyTrouble::Kind::kStuck ||
                   (trouble.serves && trouble.kind != CopyTrouble::Kind::kDamaged);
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

std::optional<std::pair<PeerId, const CopyTrouble*>> Standing::stand_in_of(std::uint64_t uid,
                                                                           ShardId shard) const {
    auto at = troubles_.lower_bound(Copy(uid, shard, PeerId(0)));
    for (; at != troubles_.end(); ++at) {
        const auto& [its_uid, its_shard, peer] = at->first;
        if (its_uid != uid || its_shard != shard) break;
        if (at->second->kind == CopyTrouble::Kind::kStandIn && is_there(peer))
            return std::pair(peer, at->second);
    }
    return std::nullopt;
}

std::string Standing::why_no_stand_in(const meta::CollectionRecord& record,
                                      const meta::ShardPlacement& placement) const {
    auto rules = facts_.stand_ins;
    rules.replication_factor = record.config.params.replication_factor;
    Neighbours neighbours{facts_.peers.size(), {}, facts_.led};
    for (const auto& [peer, view] : facts_.peers) {
        if (view.answers) neighbours.near.insert(peer);
    }
    return choose_stand_in(placement.set, rules, neighbours).why_none;
}

std::string peers_text(const std::vector<PeerId>& peers) {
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
