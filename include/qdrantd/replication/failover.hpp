// SPDX-License-Identifier: Apache-2.0
// What the controller on the consensus leader does for one shard's set: who is promoted, which
// silent copies are removed, and which proposals of others are let through. How to use: feed it
// what peers report; propose what plan_failover() says; pass proposals of replicas through allows_proposal(). Thread
// safety: pure functions. Errors: none. Invariants: only members of the set are promoted, unless
// all members doubt; a member that answers and does not doubt remains, unless it leaves. Source:
// docs/replication.md
//.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include <qdrantd/replication/replica.hpp>

namespace qdrantd::replication {

struct PeerView {
    ReplicaReport report;
    std::uint32_t unresponsive_ms = 0;  // since it was last heard, by the leader's clock
    bool connection_refused = false;         // its port refuses connections: the process is gone
    bool reported = false;        // since this leader was elected
    bool shutting_down = false;          // its process is about to end, as it says
    /// So long the process is heard and tells nothing of its copy: the shard could not be opened.
    std::uint32_t absent_ms = 0;
};
using PeerViews = std::map<PeerId, PeerView>;

struct FailoverLimits {
    std::uint32_t primary_timeout_ms = 3000;
    std::uint32_t replica_timeout_ms = 10'000;
};

/// The next change this set needs, if any.
std::optional<SetChange> plan_failover(const ReplicaSet& set, const PeerViews& views,
                              const FailoverLimits& limits);

/// The admission of a copy, as it is to be appended: one whose peer listens becomes a listener
/// instead, where another member is there that does not.
SetChange adjust_admission(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
                       const SetChange& change);

/// Whether a proposal of a replica may be appended now.
bool allows_proposal(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
            const SetChange& change);

}  // namespace qdrantd::replication
