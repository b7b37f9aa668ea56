// SPDX-License-Identifier: Apache-2.0
// Plans replica placement: turns the metadata and the peers' inventories into an ordered list of
// steps. Drains, the autopilot and the placement report all use it.
// How to use: call plan_placement(), start the steps that are `ready`, and plan again when the
// metadata has changed.
// Thread safety: pure, deterministic functions.
// Errors: none; a replica that cannot be placed is reported as an obstacle.
// Invariants: planning terminates. Each step takes a replica off a peer that is being emptied, adds
// a missing replica, separates two replicas in one zone, or lowers the sum of load² / capacity over
// all peers by more than a tenth of its value for an even spread; no rule undoes an earlier one. A
// serving replica is dropped only from a draining or lost peer, or as the surplus of a repair, and
// only while as many others serve as the collection requires.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// Identifies a shard by the uid of its collection, which is never reused.
using ShardRef = std::pair<std::uint64_t, ShardId>;

/// What the Raft leader knows about a peer.
struct PlannerPeerState {
    Duration unresponsive{};                     // for how long; zero if the peer responds
    bool accepts_replicas = true;                // it is not a listener and loads its shards
    std::optional<std::uint64_t> free_bytes;     // on its disk; nullopt if unknown
    std::map<ShardRef, std::uint64_t> replicas;  // the size in bytes of each replica
};

struct PlanOptions {
    bool autopilot = false;  // if false, only drains are planned
    Duration grace = std::chrono::minutes(10);
    std::size_t transfers_max = 2;  // concurrent transfers, whoever started them
    std::size_t steps_max = 64;     // per plan
    /// Replicas whose transfer failed recently. That peer is not chosen again for now.
    std::set<std::pair<ShardRef, PeerId>> cooling_down;
    /// Peers that a replica left recently for a better place. Load balancing does not move it back.
    std::set<std::pair<ShardRef, PeerId>> recently_vacated;
};

struct PlacementPlan {
    std::vector<PlacementStep> steps;
    std::vector<PlacementObstacle> obstacles;
};

/// A member that is missing from `peers` counts as responsive but receives no replicas.
PlacementPlan plan_placement(const meta::State& state,
                             const std::map<PeerId, PlannerPeerState>& peers,
                             const PlanOptions& options);

}  // namespace qdrantd::cluster
