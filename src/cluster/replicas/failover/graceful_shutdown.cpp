// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>

#include <algorithm>
#include <thread>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr auto kShutdownPollInterval = std::chrono::milliseconds(5);
/// An older leader ignores the shutdown flag. After this delay, the local primaries therefore
/// transfer leadership themselves.
constexpr auto kOlderLeaderFallbackDelay = std::chrono::seconds(1);
constexpr auto kLeadershipTransferInterval = std::chrono::milliseconds(50);

}  // namespace

InSyncShardCounts count_in_sync_shards(
    PeerId self, const std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>>& shards,
    const std::function<bool(PeerId)>& is_unreachable_peer) {
    InSyncShardCounts counts;
    for (const auto& [shard, set] : shards) {
        if (!set->in_sync(self)) continue;
        const bool replicated =
            std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& replica) {
                return replica.in_sync && replica.peer != self &&
                       !is_unreachable_peer(replica.peer);
            });
        ++(replicated ? counts.replicated : counts.unreplicated);
    }
    return counts;
}

void leave_replica_sets(const ShutdownDependencies& deps, Duration timeout) {
    const auto now = [] { return SystemClock::instance().now(); };
    const auto count_shards = [&] {
        return count_in_sync_shards(deps.self, deps.directory->local_shards(), [&](PeerId peer) {
            return deps.calls->connection_refused(peer) || deps.calls->unresponsive(peer);
        });
    };
    const auto deadline = Deadline::after(timeout);
    auto transfer_at = now() + kOlderLeaderFallbackDelay;
    auto counts = count_shards();
    log_info("cluster", "graceful_shutdown_started", "peer={} shards={} sole_replicas={}",
             deps.self.value, counts.replicated, counts.unreplicated);
    while (counts.replicated > 0 && !deadline.passed()) {
        deps.control_loop->begin_shutdown();
        if (now() >= transfer_at) {
            deps.directory->transfer_leadership();
            transfer_at = now() + kLeadershipTransferInterval;
        }
        std::this_thread::sleep_for(kShutdownPollInterval);
        counts = count_shards();
    }
    if (counts.replicated > 0) {
        log_warn("cluster", "not_handed_over",
                 "peer={} shards={} reason=\"the leadership transfers did not finish in time\"",
                 deps.self.value, counts.replicated);
    }
    if (counts.unreplicated > 0) {
        log_info(
            "cluster", "only_copies_leave",
            "peer={} shards={} reason=\"no other in-sync replica is reachable, so these shards are "
            "unavailable until this peer is back\"",
            deps.self.value, counts.unreplicated);
    }
}

}  // namespace qdrantd::cluster
