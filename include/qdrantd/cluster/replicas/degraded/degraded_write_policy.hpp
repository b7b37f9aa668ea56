// SPDX-License-Identifier: Apache-2.0
// Decides which replica of a shard becomes degraded primary while the cluster has no quorum, or why
// none does; see docs/internals/replication.md.
// How to use: every partitioned peer (quorum_loss_detector.hpp) calls choose_degraded_primary() for
// a shard with a stalled write. The chosen peer then checks ineligibility_reason().
// Thread safety: pure functions.
// Errors: reasons are returned as text for clients.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

/// What a peer knows about the other members.
struct Reachability {
    std::size_t members = 0;     // of the cluster
    std::set<PeerId> reachable;  // members that responded recently, including this peer
    bool leader_known = false;   // one of them knows a leader
};

struct DegradedWritePolicy {
    bool allowed = true;            // `cluster.replication.without_majority` is `stand_in`
    bool supported_by_all = false;  // every member's version supports degraded writes
    std::uint32_t replication_factor = 1;
};

struct DegradedPrimaryChoice {
    PeerId peer = replication::kNoPeer;
    std::string unavailable_reason;  // empty if `peer` was chosen or the choice is pending
};

/// Chooses the primary if it is reachable, and otherwise the in-sync replica with the lowest peer
/// id, so that all peers on one side of a partition agree. `set` comes from the local metadata.
DegradedPrimaryChoice choose_degraded_primary(const replication::ReplicaSet& set,
                                              const DegradedWritePolicy& policy,
                                              const Reachability& reachability);

/// Explains why the chosen local replica cannot become degraded primary, or returns nullopt if it
/// can. `report` is nullopt while the replica is not open.
std::optional<std::string> ineligibility_reason(
    const std::optional<replication::ReplicaReport>& report);

/// Returns an epoch above every known one that no other primary term uses: `known` plus 2^32 plus a
/// 40-bit hash of the peer and its process start.
Epoch degraded_epoch(Epoch known, PeerId peer, replication::ProcessStart start);

}  // namespace qdrantd::cluster
