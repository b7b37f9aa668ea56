// SPDX-License-Identifier: Apache-2.0
// The replication side of a graceful shutdown; see docs/internals/replication.md. The peer
// announces the shutdown in its heartbeats, and the failover controller moves its primaries to
// other peers and removes its replicas from their in-sync sets, so that no write waits for them
// afterwards.
// How to use: call leave_replica_sets() while the peer is still serving.
// Errors: none; shards that could not be transferred are logged.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

namespace qdrantd::cluster {

/// Counts the shards that have an in-sync replica on a peer.
struct InSyncShardCounts {
    std::size_t replicated = 0;    // another in-sync replica is reachable
    std::size_t unreplicated = 0;  // no other in-sync replica is reachable
    bool operator==(const InSyncShardCounts&) const = default;
};
[[nodiscard]] InSyncShardCounts count_in_sync_shards(
    PeerId self, const std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>>& shards,
    const std::function<bool(PeerId)>& is_unreachable_peer);

struct ShutdownDependencies {
    PeerId self;
    ReplicaControlLoop* control_loop = nullptr;
    ReplicaDirectory* directory = nullptr;
    const PeerCalls* calls = nullptr;
};
/// Blocks until this peer has left every in-sync set that can do without it, or until the timeout.
void leave_replica_sets(const ShutdownDependencies& deps, Duration timeout);

}  // namespace qdrantd::cluster
