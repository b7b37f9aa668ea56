// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/place_shards.hpp>

#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {
namespace {

std::uint64_t test_seed() {
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : Random::entropy();
}

TEST(Placement, PlacesEverythingLocallyWhenStandalone) {
    const auto placed = place_shards({}, PeerId(5), 3, 2);
    ASSERT_EQ(placed.size(), 3U);
    for (std::uint32_t i = 0; i < 3; ++i) {
        EXPECT_EQ(placed[i].shard, ShardId(i));
        EXPECT_EQ(placed[i].peers(), std::vector<PeerId>{PeerId(5)});
    }
}

TEST(Placement, SpreadsPrimariesAndReplicasEvenly) {
    const auto seed = test_seed();
    SCOPED_TRACE(
        "replay: QDRANTD_SEED=" + std::to_string(seed) +
        " cluster_placement_test --gtest_filter=Placement.SpreadsPrimariesAndReplicasEvenly");
    Random random(seed);
    for (int round = 0; round < 400; ++round) {
        meta::State state;
        const auto peers = 1 + random.below(9);
        for (std::uint64_t i = 0; i < peers; ++i)
            (void)state.apply({{}, meta::PutPeer{PeerId(random.next() >> 11U), "http://x"}});
        for (int number = 0; number < 12; ++number) {
            const auto shards = static_cast<std::uint32_t>(1 + random.below(20));
            const auto replicas = static_cast<std::uint32_t>(1 + random.below(5));
            const auto placed = place_shards(state, PeerId(1), shards, replicas);
            ASSERT_EQ(placed.size(), shards);
            std::map<PeerId, int> primaries;
            std::map<PeerId, int> all;
            for (const auto& [peer, uri] : state.peers())
                primaries[peer] = all[peer] = 0;
            for (const auto& placement : placed) {
                const auto peers_of = placement.peers();
                const std::set<PeerId> distinct(peers_of.begin(), peers_of.end());
                ASSERT_EQ(distinct.size(), peers_of.size());
                ASSERT_EQ(distinct.size(), std::min<std::size_t>(replicas, state.peers().size()));
                ++primaries.at(placement.set.primary);
                for (const auto peer : peers_of)
                    ++all.at(peer);
            }
            const auto spread = [](const std::map<PeerId, int>& counts) {
                const auto less = [](const auto& a, const auto& b) { return a.second < b.second; };
                return std::max_element(counts.begin(), counts.end(), less)->second -
                       std::min_element(counts.begin(), counts.end(), less)->second;
            };
            EXPECT_LE(spread(primaries), 1);
            EXPECT_LE(spread(all), 1)
                << shards << " shards, " << replicas << " replicas, " << peers;
            (void)state.apply({{}, meta::CreateCollection{std::to_string(number), {}, placed}});
        }
    }
}

TEST(Placement, RotatesSingleShardCollectionsOverPeers) {
    meta::State state;
    for (std::uint64_t peer = 1; peer <= 3; ++peer)
        (void)state.apply({{}, meta::PutPeer{PeerId(peer), "http://x"}});
    std::map<PeerId, int> primaries;
    for (int number = 0; number < 9; ++number) {
        const auto placed = place_shards(state, PeerId(1), 1, 1);
        ++primaries[placed.front().set.primary];
        (void)state.apply({{}, meta::CreateCollection{std::to_string(number), {}, placed}});
    }
    EXPECT_EQ(primaries, (std::map<PeerId, int>{{PeerId(1), 3}, {PeerId(2), 3}, {PeerId(3), 3}}));
}

TEST(Placement, KeepsShardKeyOnRequestedPeers) {
    meta::State state;
    for (std::uint64_t peer = 1; peer <= 4; ++peer)
        (void)state.apply({{}, meta::PutPeer{PeerId(peer), "http://x"}});
    const auto placed = place_shards(state, PeerId(1), 4, 3, {PeerId(2), PeerId(4)});
    for (const auto& placement : placed) {
        EXPECT_EQ(placement.set.replicas.size(), 2U);
        EXPECT_TRUE(placement.has(PeerId(2)));
        EXPECT_TRUE(placement.has(PeerId(4)));
    }
}

/// Returns a state with the peers 1, 2, ... in the given zones.
meta::State state_in_zones(const std::vector<std::string>& zones) {
    meta::State state;
    for (std::size_t i = 0; i < zones.size(); ++i) {
        const PeerId peer(i + 1);
        (void)state.apply({{}, meta::PutPeer{peer, "http://x"}});
        (void)state.apply({{}, set_zone(peer, zones[i])});
    }
    return state;
}

TEST(Placement, SeparatesReplicasByZoneWhereItCan) {
    const auto state = state_in_zones({"a", "a", "a", "b", "b", ""});
    const auto labels = PlacementLabels::of(state);
    for (const std::uint32_t replicas : {2U, 3U}) {
        for (const auto& placement : place_shards(state, PeerId(1), 12, replicas)) {
            const auto peers = placement.peers();
            for (const auto one : peers) {
                for (const auto other : peers)
                    EXPECT_TRUE(one == other || !labels.share_zone(one, other));
            }
        }
    }
    // The fourth replica is placed although there are only three zones.
    for (const auto& placement : place_shards(state, PeerId(1), 12, 4))
        EXPECT_EQ(placement.peers().size(), 4U);
}

TEST(Placement, SkipsDrainingPeer) {
    auto state = state_in_zones({"", "", ""});
    (void)state.apply({{}, set_drain(PeerId(2), DrainLabel{1, 0})});
    for (const auto& placement : place_shards(state, PeerId(1), 6, 3))
        EXPECT_EQ(placement.peers().size(), 2U) << placement.has(PeerId(2));
}

TEST(Placement, SkipsWitness) {
    auto state = state_in_zones({"", "", ""});
    (void)state.apply({{}, set_witness(PeerId(2), true)});
    for (const auto& placement : place_shards(state, PeerId(2), 6, 3))
        EXPECT_EQ(placement.peers().size(), 2U) << placement.has(PeerId(2));
}

TEST(Placement, AdmitsReplicasOfUnresponsivePeersLater) {
    std::vector<meta::ShardPlacement> placed{{ShardId(0), {PeerId(1), PeerId(2), PeerId(3)}},
                                             {ShardId(1), {PeerId(2)}},
                                             {ShardId(2), {PeerId(3), PeerId(2)}}};
    exclude_unresponsive_peers(placed, {PeerId(2), PeerId(1)});
    EXPECT_EQ(placed[0].set.primary, PeerId(3));
    EXPECT_EQ(placed[0].set.in_sync_count(), 1U);
    EXPECT_EQ(placed[0].set.find(PeerId(1))->state, replication::ReplicaState::kCatchingUp);
    // A sole replica stays primary and waits for its peer.
    EXPECT_EQ(placed[1].set.primary, PeerId(2));
    EXPECT_TRUE(placed[1].set.in_sync(PeerId(2)));
    EXPECT_EQ(placed[2].set.primary, PeerId(3));
    EXPECT_FALSE(placed[2].set.in_sync(PeerId(2)));
}

}  // namespace
}  // namespace qdrantd::cluster
