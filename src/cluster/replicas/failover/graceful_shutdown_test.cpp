// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

constexpr PeerId kStoppingPeer{1};

std::pair<GlobalShardId, ReplicaDirectory::SetPtr> shard_on(
    const std::vector<PeerId>& in_sync, const std::vector<PeerId>& others = {}) {
    replication::ReplicaSet set;
    for (const auto peer : in_sync) {
        set.replicas.push_back({.peer = peer});
        set.replicas.back().in_sync = true;
    }
    for (const auto peer : others)
        set.replicas.push_back({.peer = peer});
    return {GlobalShardId{}, std::make_shared<const replication::ReplicaSet>(std::move(set))};
}

TEST(GracefulShutdown, CountsShardsThatAnotherPeerCouldServe) {
    std::set<PeerId> unreachable;
    const auto count = [&](const auto&... shards) {
        return count_in_sync_shards(kStoppingPeer, {shards...},
                                    [&](PeerId peer) { return unreachable.contains(peer); });
    };
    const auto replicated = shard_on({kStoppingPeer, PeerId(2)});
    const auto left = shard_on({PeerId(2), PeerId(3)}, {kStoppingPeer});
    const auto single = shard_on({kStoppingPeer});
    const auto behind = shard_on({kStoppingPeer}, {PeerId(2)});
    EXPECT_EQ(count(replicated, left, single, behind), (InSyncShardCounts{1, 2}));
    unreachable = {PeerId(2)};
    EXPECT_EQ(count(replicated, left, single, behind), (InSyncShardCounts{0, 3}));
    EXPECT_EQ(count(left), InSyncShardCounts());
}

}  // namespace
}  // namespace qdrantd::cluster
