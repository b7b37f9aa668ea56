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
    std::uint64_t elsewhere = 0;  // replicas of other collections
    std::uint64_t firsts = 0;     // of them, first ones
    std::uint64_t here = 0;       // replicas of this collection
};

std::vector<Load> loads_of(const meta::State& state, const PlacementLabels& marks, PeerId self,
                           const std::vector<PeerId>& pool) {
    const auto is_meant = [&](PeerId peer) {
        return pool.empty() ? marks.may_host_replicas(peer)
                            : std::find(pool.begin(), pool.end(), peer) != pool.end();
    };
    std::vector<Load> loads;
    for (const auto& [peer, uri] : state.peers())
        if (is_meant(peer)) loads.push_back({peer});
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
                ++load->elsewhere;
                if (peer == placement.set.primary) ++load->firsts;
            }
        }
    }
    std::sort(loads.begin(), loads.end(), [](const Load& a, const Load& b) {
        return std::tie(a.firsts, a.elsewhere, a.peer) < std::tie(b.firsts, b.elsewhere, b.peer);
    });
    return loads;
}

/// Of the peers that are not in `taken`; those in other zones than all of them come first.
Load& least_loaded(std::vector<Load>& loads, const std::vector<PeerId>& taken,
                   const PlacementLabels& marks) {
    const auto rank = [&](const Load& load) {
        const auto same = std::count_if(taken.begin(), taken.end(), [&](PeerId peer) {
            return marks.share_zone(peer, load.peer);
        });
        return std::tuple(same, load.here, load.elsewhere, load.peer);
    };
    Load* least = nullptr;
    for (auto& load : loads) {
        if (std::find(taken.begin(), taken.end(), load.peer) != taken.end()) continue;
        if (least == nullptr || rank(load) < rank(*least)) least = &load;
    }
    return *least;
}

/// Pairs of copies of one shard that are in one zone.
std::size_t pairs_in_zones(const std::vector<PeerId>& peers, const PlacementLabels& marks) {
    std::size_t pairs = 0;
    for (std::size_t i = 0; i < peers.size(); ++i) {
        for (std::size_t j = 0; j < i; ++j)
            pairs += marks.share_zone(peers[i], peers[j]) ? 1U : 0U;
    }
    return pairs;
}

/// The peers of each shard; the first one reigns first.
using Holders = std::vector<std::vector<PeerId>>;

/// A follower of `shard` could go from `from` to the peer this step belongs to.
struct Step {
    std::size_t from = 0;
    std::size_t shard = 0;
};

bool holds(const std::vector<PeerId>& replicas, PeerId peer) {
    return std::find(replicas.begin(), replicas.end(), peer) != replicas.end();
}

/// Moves one follower each along the chain that `steps` tell from its end `to` back to `source`.
/// False, and nothing is moved, where copies of a shard would come into one zone.
bool follow(const std::map<std::size_t, Step>& steps, std::size_t source, std::size_t to,
            const std::vector<Load>& loads, const PlacementLabels& marks, Holders& placements) {
    std::map<std::size_t, std::vector<PeerId>> changed;
    // No two steps of a chain are about one peer of one shard.
    for (auto at = to; at != source; at = steps.at(at).from) {
        const auto step = steps.at(at);
        auto& peers = changed.try_emplace(step.shard, placements[step.shard]).first->second;
        *std::find(peers.begin(), peers.end(), loads[step.from].peer) = loads[at].peer;
    }
    for (const auto& [shard, peers] : changed) {
        if (pairs_in_zones(peers, marks) > pairs_in_zones(placements[shard], marks)) return false;
    }
    for (auto& [shard, peers] : changed)
        placements[shard] = std::move(peers);
    return true;
}

/// Moves one follower each along the shortest chain of peers from `source` to one with at least two
/// replicas less. False when there is none.
bool relieve(std::size_t source, std::vector<Load>& loads, const PlacementLabels& marks,
             Holders& placements) {
    std::map<std::size_t, Step> steps{{source, {}}};
    std::deque<std::size_t> open{source};
    for (; !open.empty(); open.pop_front()) {
        const auto from = open.front();
        for (std::size_t shard = 0; shard < placements.size(); ++shard) {
            const auto& replicas = placements[shard];
            if (replicas.front() == loads[from].peer || !holds(replicas, loads[from].peer))
                continue;
            for (std::size_t to = 0; to < loads.size(); ++to) {
                if (holds(replicas, loads[to].peer) ||
                    !steps.try_emplace(to, Step{from, shard}).second)
                    continue;
                open.push_back(to);
                if (loads[to].here + 2 > loads[source].here ||
                    !follow(steps, source, to, loads, marks, placements))
                    continue;
                --loads[source].here;
                ++loads[to].here;
                return true;
            }
        }
    }
    return false;
}

/// The least loaded peer may not have been free to take the last copies.
void even_out(std::vector<Load>& loads, const PlacementLabels& marks, Holders& placements) {
    for (bool moved = true; moved;) {
        moved = false;
        for (std::size_t peer = 0; peer < loads.size() && !moved; ++peer)
            moved = relieve(peer, loads, marks, placements);
    }
}

}  // namespace

std::vector<meta::ShardPlacement> place_shards(const meta::State& state, PeerId self,
                                               std::uint32_t shard_number,
                                               std::uint32_t replication_factor,
                                               const std::vector<PeerId>& pool) {
    const auto marks = PlacementLabels::of(state);
    auto loads = loads_of(state, marks, self, pool);
    const auto replicas = std::min<std::size_t>(std::max(replication_factor, 1U), loads.size());
    Holders holders;
    for (std::uint32_t shard = 0; shard < shard_number; ++shard) {
        auto& first = loads[shard % loads.size()];
        ++first.here;
        holders.push_back({first.peer});
    }
    for (std::size_t copy = 1; copy < replicas; ++copy) {
        for (auto& peers : holders) {
            auto& next = least_loaded(loads, peers, marks);
            ++next.here;
            peers.push_back(next.peer);
        }
    }
    even_out(loads, marks, holders);
    std::vector<meta::ShardPlacement> placements;
    for (std::uint32_t shard = 0; shard < shard_number; ++shard)
        placements.emplace_back(ShardId(shard), holders[shard]);
    return placements;
}

void exclude_unresponsive_peers(std::vector<meta::ShardPlacement>& placements, const std::set<PeerId>& unresponsive) {
    for (auto& placement : placements) {
        auto& set = placement.set;
        if (unresponsive.contains(set.primary)) {
            const auto able =
                std::find_if(set.replicas.begin(), set.replicas.end(),
                             [&unresponsive](const auto& copy) { return !unresponsive.contains(copy.peer); });
            if (able == set.replicas.end()) continue;
            set.primary = able->peer;
        }
        for (auto& copy : set.replicas) {
            if (!unresponsive.contains(copy.peer)) continue;
            copy.in_sync = false;
            copy.state = replication::ReplicaState::kCatchingUp;
        }
    }
}

}  // namespace qdrantd::cluster
