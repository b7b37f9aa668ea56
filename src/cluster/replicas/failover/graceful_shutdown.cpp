// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>

#include <algorithm>
#include <thread>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr auto kLookAtLeave = std::chrono::milliseconds(5);
/// A leader of an older version does not read that this peer leaves: then its copies hand over.
constexpr auto kOlderLeader = std::chrono::seconds(1);
constexpr auto kHandOverEvery = std::chrono::milliseconds(50);

}  // namespace

InSyncShardCounts count_in_sync_shards(PeerId self, const std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>>& shards,
             const std::function<bool(PeerId)>& is_away) {
    InSyncShardCounts ties;
    for (const auto& [shard, set] : shards) {
        if (!set->in_sync(self)) continue;
        const bool shared =
            std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& copy) {
                return copy.in_sync && copy.peer != self && !is_away(copy.peer);
            });
        ++(shared ? ties.shared : ties.alone);
    }
    return ties;
}

void leave_replica_sets(const ShutdownDependencies& parts, Duration time) {
    const auto now = [] { return SystemClock::instance().now(); };
    const auto look = [&] {
        return count_in_sync_shards(parts.self, parts.directory->local_shards(), [&](PeerId peer) {
            return parts.calls->connection_refused(peer) || parts.calls->unresponsive(peer);
        });
    };
    const auto deadline = Deadline::after(time);
    auto hand_over_at = now() + kOlderLeader;
    auto ties = look();
    log_info("cluster", "leaving", "shards={} only_copies={}", ties.shared, ties.alone);
    while (ties.shared > 0 && !deadline.passed()) {
        parts.lane->begin_shutdown();
        if (now() >= hand_over_at) {
            parts.directory->transfer_leadership();
            hand_over_at = now() + kHandOverEvery;
        }
        std::this_thread::sleep_for(kLookAtLeave);
        ties = look();
    }
    if (ties.shared > 0) {
        log_warn("cluster", "not_handed_over",
                 "shards={} reason=\"no other peer took over in time\"", ties.shared);
    }
    if (ties.alone > 0) {
        log_info("cluster", "only_copies_leave",
                 "shards={} reason=\"no other copy in sync answers: they are out of reach until "
                 "this peer is back\"",
                 ties.alone);
    }
}

}  // namespace qdrantd::cluster
