// SPDX-License-Identifier: Apache-2.0
// Chooses the peers for the shards of a new collection.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// Places each of the shards 0 to shard_number - 1 on min(replication_factor, peers) peers. Within
/// the collection, the counts of replicas and of primaries per peer differ by at most one, and
/// peers that hold less of other collections are preferred. Two replicas of a shard never share a
/// zone while another zone is free; this takes precedence over an even spread of followers. If
/// `state` has no peers (a standalone node), everything goes to `self`. A non-empty `pool`
/// restricts the candidates; otherwise all peers qualify except witnesses and draining peers.
std::vector<meta::ShardPlacement> place_shards(const meta::State& state, PeerId self,
                                               std::uint32_t shard_number,
                                               std::uint32_t replication_factor,
                                               const std::vector<PeerId>& pool = {});

/// Leaves the replicas on `unresponsive` peers out of the initial in-sync sets, to be admitted
/// later. Such a replica stays primary only if the shard has no other.
void exclude_unresponsive_peers(std::vector<meta::ShardPlacement>& placements,
                                const std::set<PeerId>& unresponsive);

}  // namespace qdrantd::cluster
