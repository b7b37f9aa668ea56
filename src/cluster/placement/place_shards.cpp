// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/place_shards.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <tuple>

#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {

namespace {

struct Load {
    PeerId peer;
    std::uint64_t other_replicas = 0;   // replicas of other collections
    std::uint64_t other_primaries = 0;  // those of them that are primaries
    std::uint64_t own_replicas = 0;     // replicas of this collection
};

std::vector<Load> loads_of(const meta::State& state, const PlacementLabels& labels, PeerId self,
                           const std::vector<PeerId>& pool) {
    const auto is_candidate = [&](PeerId peer) {
        return pool.empty() ? labels.may_host_replicas(peer)
                            : std::find(pool.begin(), pool.end(), peer) != pool.end();
    };
    std::vector<Load> loads;
    for (const auto& [peer, uri] : state.peers())
        if (is_candidate(peer)) loads.push_back({peer});
    if (loads.empty()) loads.push_back({self});
    const auto find = [&loads](PeerId peer) {
        return std::find_if(loads.begin(), loads.end(),
                            [peer](const Load& load) { return load.peer == peer; });
    };
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards) {
            for (const auto peer : placement.peers()) {
                const auto load = find(peer);
                if (load == loads.end()) continue;
                ++load->other_replicas;
                if (peer == placement.set.primary) ++load->other_primaries;
            }
        }
    }
    std::sort(loads.begin(), loads.end(), [](const Load& a, const Load& b) {
        return std::tie(a.other_primaries, a.other_replicas, a.peer) <
               std::tie(b.other_primaries, b.other_replicas, b.peer);
    });
    return loads;
}

/// Returns the least loaded peer outside `taken`, preferring zones that `taken` does not use.
Load& least_loaded(std::vector<Load>& loads, const std::vector<PeerId>& taken,
                   const PlacementLabels& labels) {
    const auto rank = [&](const Load& load) {
        const auto same_zone = std::count_if(taken.begin(), taken.end(), [&](PeerId peer) {
            return labels.share_zone(peer, load.peer);
        });
        return std::tuple(same_zone, load.own_replicas, load.other_replicas, load.peer);
    };
    Load* least = nullptr;
    for (auto& load : loads) {
        if (std::find(taken.begin(), taken.end(), load.peer) != taken.end()) continue;
        if (least == nullptr || rank(load) < rank(*least)) least = &load;
    }
    return *least;
}

/// Counts the pairs of replicas of one shard that share a zone.
std::size_t pairs_in_zones(const std::vector<PeerId>& peers, const PlacementLabels& labels) {
    std::size_t pairs = 0;
    for (std::size_t i = 0; i < peers.size(); ++i) {
        for (std::size_t j = 0; j < i; ++j)
            pairs += labels.share_zone(peers[i], peers[j]) ? 1U : 0U;
    }
    return pairs;
}

/// The peers of each shard, the initial primary first.
using Holders = std::vector<std::vector<PeerId>>;

/// A possible move of a follower of `shard` from peer `from` to the peer that keys this step.
struct Step {
    std::size_t from = 0;
    std::size_t shard = 0;
};

bool holds(const std::vector<PeerId>& replicas, PeerId peer) {
    return std::find(replicas.begin(), replicas.end(), peer) != replicas.end();
}

/// Moves one follower along each step of the chain that leads from `source` to `to`. Returns false
/// and moves nothing if that would put more replicas of a shard into one zone.
bool apply_chain(const std::map<std::size_t, Step>& steps, std::size_t source, std::size_t to,
                 const std::vector<Load>& loads, const PlacementLabels& labels,
                 Holders& placements) {
    std::map<std::size_t, std::vector<PeerId>> changed;
    // No two steps of a chain involve the same replica.
    for (auto at = to; at != source; at = steps.at(at).from) {
        const auto step = steps.at(at);
        auto& peers = changed.try_emplace(step.shard, placements[step.shard]).first->second;
        *std::find(peers.begin(), peers.end(), loads[step.from].peer) = loads[at].peer;
    }
    for (const auto& [shard, peers] : changed) {
        if (pairs_in_zones(peers, labels) > pairs_in_zones(placements[shard], labels)) return false;
    }
    for (auto& [shard, peers] : changed)
        placements[shard] = std::move(peers);
    return true;
}

/// Moves followers along the shortest chain of peers from `source` to a peer with at least two
/// replicas fewer. Returns false if there is no such chain.
bool relieve(std::size_t source, std::vector<Load>& loads, const PlacementLabels& labels,
             Holders& placements) {
    std::map<std::size_t, Step> steps{{source, {}}};
    std::deque<std::size_t> queue{source};
    for (; !queue.empty(); queue.pop_front()) {
        const auto from = queue.front();
        for (std::size_t shard = 0; shard < placements.size(); ++shard) {
            const auto& replicas = placements[shard];
            if (replicas.front() == loads[from].peer || !holds(replicas, loads[from].peer))
                continue;
            for (std::size_t to = 0; to < loads.size(); ++to) {
                if (holds(replicas, loads[to].peer) ||
                    !steps.try_emplace(to, Step{from, shard}).second)
                    continue;
                queue.push_back(to);
                if (loads[to].own_replicas + 2 > loads[source].own_replicas ||
                    !apply_chain(steps, source, to, loads, labels, placements))
                    continue;
                --loads[source].own_replicas;
                ++loads[to].own_replicas;
                return true;
            }
        }
    }
    return false;
}

/// Greedy placement can end unevenly, because the least loaded peer may already hold the last
/// shards.
void even_out(std::vector<Load>& loads, const PlacementLabels& labels, Holders& placements) {
    for (bool moved = true; moved;) {
        moved = false;
        for (std::size_t peer = 0; peer < loads.size() && !moved; ++peer)
            moved = relieve(peer, loads, labels, placements);
    }
}

}  // namespace

std::vector<meta::ShardPlacement> place_shards(const meta::State& state, PeerId self,
                                               std::uint32_t shard_number,
                                               std::uint32_t replication_factor,
                                               const std::vector<PeerId>& pool) {
    const auto labels = PlacementLabels::of(state);
    auto loads = loads_of(state, labels, self, pool);
    const auto replicas = std::min<std::size_t>(std::max(replication_factor, 1U), loads.size());
    Holders holders;
    for (std::uint32_t shard = 0; shard < shard_number; ++shard) {
        auto& first = loads[shard % loads.size()];
        ++first.own_replicas;
        holders.push_back({first.peer});
    }
    for (std::size_t round = 1; round < replicas; ++round) {
        for (auto& peers : holders) {
            auto& next = least_loaded(loads, peers, labels);
            ++next.own_replicas;
            peers.push_back(next.peer);
        }
    }
    even_out(loads, labels, holders);
    std::vector<meta::ShardPlacement> placements;
    for (std::uint32_t shard = 0; shard < shard_number; ++shard)
        placements.emplace_back(ShardId(shard), holders[shard]);
    return placements;
}

void exclude_unresponsive_peers(std::vector<meta::ShardPlacement>& placements,
                                const std::set<PeerId>& unresponsive) {
    for (auto& placement : placements) {
        auto& set = placement.set;
        if (unresponsive.contains(set.primary)) {
            const auto responsive = std::find_if(set.replicas.begin(), set.replicas.end(),
                                                 [&unresponsive](const auto& replica) {
                                                     return !unresponsive.contains(replica.peer);
                                                 });
            if (responsive == set.replicas.end()) continue;
            set.primary = responsive->peer;
        }
        for (auto& replica : set.replicas) {
            if (!unresponsive.contains(replica.peer)) continue;
            replica.in_sync = false;
            replica.state = replication::ReplicaState::kCatchingUp;
        }
    }
}

}  // namespace qdrantd::cluster
