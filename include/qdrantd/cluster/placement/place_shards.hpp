// SPDX-License-Identifier: Apache-2.0
// Which peers get the shards of a new collection. Pure. Thread safety: pure functions.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// Shards 0 … shard_number - 1, each on min(replication_factor, peers) peers. Within the collection
/// both all replicas and the first ones are spread evenly (they differ by one at most); peers that
/// hold less of other collections come first. No two copies of a shard are in one zone while
/// another is free, which goes before an even spread of the copies behind the first ones. Before
/// any peer is known (`state` of a process that stands alone) all is on `self`. `pool`: these peers
/// alone; empty: all but witnesses and those that are being drained.
std::vector<meta::ShardPlacement> place_shards(const meta::State& state, PeerId self,
                                               std::uint32_t shard_number,
                                               std::uint32_t replication_factor,
                                               const std::vector<PeerId>& pool = {});

/// New sets begin with the copies of peers that answer: those of `unresponsive` ones are to be admitted
/// later, and do not reign where another can.
void exclude_unresponsive_peers(std::vector<meta::ShardPlacement>& placements, const std::set<PeerId>& unresponsive);

}  // namespace qdrantd::cluster
