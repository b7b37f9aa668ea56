// SPDX-License-Identifier: Apache-2.0
// Failover decisions for one shard, made by the controller on the consensus leader: which replica
// to promote, which unresponsive replicas to remove, and which proposals to accept. Collect the
// peers' reports, propose the result of plan_failover(), and filter the replicas' own proposals
// through allows_proposal(). See docs/internals/replication.md.
// Thread safety: pure functions.
// Invariants: only in-sync replicas are promoted, and a fenced one only if all are fenced. A
// responsive replica that is not fenced stays in the set unless its peer is shutting down.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include <qdrantd/replication/replica.hpp>

namespace qdrantd::replication {

struct PeerView {
    ReplicaReport report;
    std::uint32_t unresponsive_ms = 0;  // Time since the last contact, by the leader's clock.
    // The peer's port refuses connections, so its process has exited.
    bool connection_refused = false;
    bool reported = false;       // The peer has reported since this leader was elected.
    bool shutting_down = false;  // The peer has announced a graceful shutdown.
    /// How long the peer has been responsive without reporting this replica, which means that it
    /// could not open the shard.
    std::uint32_t absent_ms = 0;
};
using PeerViews = std::map<PeerId, PeerView>;

struct FailoverLimits {
    std::uint32_t primary_timeout_ms = 3000;
    std::uint32_t replica_timeout_ms = 10'000;
};

/// Returns the next change that the replica set needs, if any.
std::optional<SetChange> plan_failover(const ReplicaSet& set, const PeerViews& views,
                                       const FailoverLimits& limits);

/// Returns the admission as it should be appended. A replica on a listener peer becomes a listener
/// instead, provided that another in-sync replica can serve.
SetChange adjust_admission(const ReplicaSet& set, const PeerViews& views,
                           const FailoverLimits& limits, const SetChange& change);

/// Returns whether a replica's proposal may be appended to the consensus log now.
bool allows_proposal(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
                     const SetChange& change);

}  // namespace qdrantd::replication
