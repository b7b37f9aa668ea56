// SPDX-License-Identifier: Apache-2.0
// The planned end of a peer, as far as its copies go: it says in its reports that it leaves, and
// the controller has others reign and takes its copies out of their sets, so that nobody waits for
// them afterwards. How to use: leave_replica_sets() while the peer still serves. Thread safety: one caller,
// which it blocks. Ownership: borrows Parts. Errors: none; what stays is logged. Source:
// docs/replication.md.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

namespace qdrantd::cluster {

/// Shards that have a copy in sync on a peer.
struct InSyncShardCounts {
    std::size_t shared = 0;  // another copy in sync is on a peer that answers
    std::size_t alone = 0;   // there is none
    bool operator==(const InSyncShardCounts&) const = default;
};
[[nodiscard]] InSyncShardCounts count_in_sync_shards(
    PeerId self, const std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>>& shards,
    const std::function<bool(PeerId)>& is_away);

struct ShutdownDependencies {
    PeerId self;
    ReplicaControlLoop* lane = nullptr;
    ReplicaDirectory* directory = nullptr;
    const PeerCalls* calls = nullptr;
};
/// Until no set counts on this peer that could do without it, or the time is over.
void leave_replica_sets(const ShutdownDependencies& parts, Duration time);

}  // namespace qdrantd::cluster
