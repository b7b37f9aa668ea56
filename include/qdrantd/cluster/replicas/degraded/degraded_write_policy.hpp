// SPDX-License-Identifier: Apache-2.0
// Which copy of a shard takes writes alone while no majority of the cluster's peers is there, or
// why none does. How to use: choose_degraded_primary() on every peer that is cut off (cut_off.hpp), of a
// shard where a write waits that nobody can confirm; may_stand_in() on the peer that was chosen.
// Thread safety: pure functions. Ownership: values. Errors: reasons as texts, for clients. Source:
// docs/replication.md, writes without a majority.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

/// What a peer knows of the others.
struct Reachability {
    std::size_t members = 0;  // of the cluster
    std::set<PeerId> reachable;    // of them, those that gave a sign of life lately; this one, too
    bool leader_known = false;         // one of those knows a leader
};

struct DegradedWritePolicy {
    bool allowed = true;    // `cluster.replication.without_majority` is `become_degraded_primary`
    bool supported_by_all = false;  // every member's build knows of stand-ins
    std::uint32_t replication_factor = 1;
};

struct DegradedPrimaryChoice {
    PeerId peer = replication::kNoPeer;
    std::string unavailable_reason;  // empty: `peer` is to take the writes, or it is not decided yet
};

/// The primary where it is near, otherwise the member with the lowest id, so that all peers of one
/// side choose the same one. `set`: as applied here.
DegradedPrimaryChoice choose_degraded_primary(const replication::ReplicaSet& set, const DegradedWritePolicy& rules,
                              const Reachability& reachability);

/// Why the copy here may not, though it was chosen; nothing: it may. `report`: of the copy; nothing
/// while it is not open.
std::optional<std::string> ineligibility_reason(const std::optional<replication::ReplicaReport>& report);

/// Above every epoch that is known, and of no other reign: by 2^32 and 40 bits of peer and process
/// start.
Epoch degraded_epoch(Epoch known, PeerId peer, replication::ProcessStart start);

}  // namespace qdrantd::cluster
