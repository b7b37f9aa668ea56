// SPDX-License-Identifier: Apache-2.0
// Where copies of shards are to go: from the metadata and what peers tell of themselves to steps in
// their order. Serves drains, the autopilot, and who looks at the plan. Pure and deterministic.
// How to use: plan_placement(), begin the steps that are `ready`, plan again when the metadata have
// changed. Thread safety: pure functions. Errors: none; what cannot go anywhere is an obstacle.
//
// Invariants. Steps end: each takes a copy from a peer that loses all, makes one that is missing,
// takes two copies out of one zone, or lowers the sum of load² / room over all peers by more than a
// tenth of what an even spread would have; nothing undoes what an earlier rule did. A copy that
// serves is dropped only from a peer that is to be emptied or is lost, or as the surplus of a
// repair, while as many others serve as the collection wants.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// A shard by the uid of its collection, which is never used twice.
using ShardRef = std::pair<std::uint64_t, ShardId>;

/// A member as the consensus leader knows it.
struct PlannerPeerState {
    Duration unresponsive{};                           // for so long it has not answered; zero: it does
    bool accepts_replicas = true;                    // it is no listener, and loads its shards
    std::optional<std::uint64_t> free_bytes;     // on its disk; none: not known
    std::map<ShardRef, std::uint64_t> replicas;  // bytes of those there
};

struct PlanOptions {
    bool autopilot = false;  // false: only what drains ask for
    Duration grace = std::chrono::minutes(10);
    std::size_t transfers_max = 2;  // listed at one time, whoever began them
    std::size_t steps_max = 64;     // of one plan
    /// Copies that failed lately: not made on that peer for now.
    std::set<std::pair<ShardRef, PeerId>> cooling_down;
    /// Peers that copies left lately for a better place: not to go back to even out the load.
    std::set<std::pair<ShardRef, PeerId>> left;
};

struct PlacementPlan {
    std::vector<PlacementStep> steps;
    std::vector<PlacementObstacle> obstacles;
};

/// Members that `peers` does not name are silent for no time, and take nothing.
PlacementPlan plan_placement(const meta::State& state, const std::map<PeerId, PlannerPeerState>& peers,
                             const PlanOptions& options);

}  // namespace qdrantd::cluster
