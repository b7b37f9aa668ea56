// SPDX-License-Identifier: Apache-2.0
// Runs the planner against real metadata, whose state machine executes the steps.
#include <qdrantd/cluster/placement/placement_plan.hpp>

#include <gtest/gtest.h>

#include <cstdlib>

#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;

constexpr std::uint64_t kGiB = 1UL << 30;

/// A cluster that completes every step instantly.
class Cluster {
  public:
    void add_peer(std::uint64_t id, const std::string& zone = "",
                  std::uint64_t disk = 1000 * kGiB) {
        apply(meta::PutPeer{PeerId(id), "http://x"});
        apply(set_zone(PeerId(id), zone));
        disks_[PeerId(id)] = disk;
    }
    void create(const std::string& name, std::uint32_t shards, std::uint32_t factor,
                std::uint64_t bytes = 0) {
        model::CollectionConfig config;
        config.params.replication_factor = factor;
        apply(meta::CreateCollection{name, config, place_shards(state, PeerId(1), shards, factor),
                                     1});
        bytes_[name] = bytes;
    }
    void set_factor(const std::string& name, std::uint32_t factor) {
        const auto record = state.collection(name);
        auto config = record->config;
        config.params.replication_factor = factor;
        apply(meta::SetCollectionConfig{name, record->config_version, config, 1});
    }
    void witness(std::uint64_t id) { apply(set_witness(PeerId(id), true)); }
    void drain(std::uint64_t id) { apply(set_drain(PeerId(id), DrainLabel{1, 1})); }
    /// Makes the peer unresponsive and removes it from the in-sync sets, as the failover controller
    /// would.
    void lose(std::uint64_t id, Duration since) {
        const PeerId peer(id);
        unresponsive_[peer] = since;
        for (const auto& [name, record] : std::map(state.collections())) {
            for (const auto& placement : record->shards) {
                const auto& set = placement.set;
                if (!set.in_sync(peer) || set.in_sync_count() == 1) continue;
                PeerId next;
                for (const auto& replica : set.replicas)
                    if (replica.in_sync && replica.peer != peer) next = replica.peer;
                if (set.primary == peer) {
                    change(name, placement.shard, ChangeKind::kPromote, next, peer);
                } else {
                    change(name, placement.shard, ChangeKind::kRemove, peer);
                }
            }
        }
    }
    void bring_back(std::uint64_t id) {
        const PeerId peer(id);
        unresponsive_.erase(peer);
        for (const auto& [name, record] : std::map(state.collections())) {
            for (const auto& placement : record->shards) {
                if (!placement.has(peer)) continue;
                PlacementStep recovery;
                recovery.collection = name;
                recovery.shard = placement.shard;
                recovery.from = placement.set.primary;
                recovery.to = peer;
                execute(recovery);
            }
        }
    }
    void set_label(meta::SetClusterKey change) { apply(std::move(change)); }
    void remove(std::uint64_t id) {
        apply(meta::RemovePeer{PeerId(id)});
        unresponsive_.erase(PeerId(id));
    }

    [[nodiscard]] std::map<PeerId, PlannerPeerState> peer_states() const {
        std::map<PeerId, PlannerPeerState> states;
        for (const auto& [peer, uri] : state.peers()) {
            auto& peer_state = states[peer];
            peer_state.free_bytes = disks_.at(peer);
            if (const auto entry = unresponsive_.find(peer); entry != unresponsive_.end()) {
                peer_state.unresponsive = entry->second;
                peer_state.accepts_replicas = false;
            }
            for (const auto& [name, record] : state.collections()) {
                for (const auto& placement : record->shards) {
                    if (!placement.has(peer)) continue;
                    peer_state.replicas[{record->uid, placement.shard}] = bytes_.at(name);
                    *peer_state.free_bytes -= std::min(*peer_state.free_bytes, bytes_.at(name));
                }
            }
        }
        return states;
    }
    [[nodiscard]] PlacementPlan plan(bool autopilot = true) const {
        PlanOptions options;
        options.autopilot = autopilot;
        options.recently_vacated = recently_vacated;
        return plan_placement(state, peer_states(), options);
    }

    void execute(const PlacementStep& step) {
        if (step.kind == StepKind::kDrop) {
            apply(meta::DropReplica{step.collection, 1, step.shard, step.from});
            return;
        }
        if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone)
            recently_vacated.insert(
                {{state.collection(step.collection)->uid, step.shard}, step.from});
        const meta::Transfer transfer{{step.shard, std::nullopt, step.from, step.to},
                                      step.kind == StepKind::kReplicate};
        apply(meta::StartTransfer{step.collection, 1, transfer});
        change(step.collection, step.shard, ChangeKind::kAdmit, step.to);
        change(step.collection, step.shard, ChangeKind::kSetState, step.to);
    }
    /// Executes ready steps until none is left, and returns them in order.
    std::vector<PlacementStep> run_to_completion(bool autopilot = true,
                                                 std::size_t steps_max = 2000) {
        std::vector<PlacementStep> done;
        for (;;) {
            bool any = false;
            for (const auto& step : plan(autopilot).steps) {
                if (!step.ready) continue;
                execute(step);
                done.push_back(step);
                any = true;
            }
            if (!any) return done;
            if (done.size() > steps_max) {
                ADD_FAILURE() << "planning does not terminate";
                return done;
            }
        }
    }

    [[nodiscard]] std::size_t replicas_on(std::uint64_t id) const {
        std::size_t replicas = 0;
        for (const auto& [name, record] : state.collections()) {
            for (const auto& placement : record->shards)
                replicas += placement.has(PeerId(id)) ? 1U : 0U;
        }
        return replicas;
    }

    meta::State state;
    std::set<std::pair<ShardRef, PeerId>> recently_vacated;

  private:
    void apply(meta::Change change) {
        const auto outcome = state.apply({{}, std::move(change)});
        ASSERT_TRUE(outcome.result.ok()) << outcome.result.error().message;
    }
    void change(const std::string& name, ShardId shard, ChangeKind kind, PeerId peer,
                PeerId removed = replication::kNoPeer) {
        const auto record = state.collection(name);
        for (const auto& placement : record->shards) {
            if (placement.shard != shard) continue;
            replication::SetChange set_change;
            set_change.kind = kind;
            set_change.epoch = placement.set.epoch;
            set_change.version = placement.set.version;
            set_change.peer = peer;
            set_change.removed = removed;
            set_change.state =
                kind == ChangeKind::kSetState ? ReplicaState::kActive : ReplicaState::kDead;
            if (const auto* replica = placement.set.find(peer))
                set_change.incarnation = replica->incarnation;
            const auto outcome =
                state.apply({{}, meta::ChangeReplicas{{{name, 1, shard, set_change}}, 0}});
            EXPECT_TRUE(outcome.result.ok() && *outcome.result) << name << " " << shard.value;
        }
    }

    std::map<PeerId, std::uint64_t> disks_;
    std::map<PeerId, Duration> unresponsive_;
    std::map<std::string, std::uint64_t> bytes_;  // of each shard
};

Cluster cluster_of(std::uint64_t peers) {
    Cluster cluster;
    for (std::uint64_t id = 1; id <= peers; ++id)
        cluster.add_peer(id);
    return cluster;
}

TEST(PlacementPlan, LeavesBalancedClusterAlone) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    EXPECT_TRUE(cluster.plan().steps.empty());
    EXPECT_TRUE(cluster.plan().obstacles.empty());
}

TEST(PlacementPlan, DrainsPeerWithoutAutopilot) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    cluster.drain(2);
    const auto first = cluster.plan(false).steps;
    EXPECT_EQ(
        std::count_if(first.begin(), first.end(), [](const auto& step) { return step.ready; }), 2);
    for (const auto& step : cluster.run_to_completion(false)) {
        EXPECT_EQ(step.kind, StepKind::kMove);
        EXPECT_EQ(step.leaving, PeerId(2));
    }
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
    EXPECT_EQ(cluster.replicas_on(1), 6U);
    EXPECT_EQ(cluster.replicas_on(3), 6U);
}

TEST(PlacementPlan, MovesReplicasOffNewWitness) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    cluster.create("everywhere", 2, 3);
    cluster.witness(2);
    cluster.run_to_completion(false);
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
}

TEST(PlacementPlan, KeepsUnplaceableReplicaUntilFactorIsLowered) {
    auto cluster = cluster_of(3);
    cluster.create("a", 1, 3);
    cluster.drain(2);
    const auto plan = cluster.plan(false);
    EXPECT_TRUE(plan.steps.empty());
    ASSERT_EQ(plan.obstacles.size(), 1U);
    EXPECT_EQ(plan.obstacles[0].peer, PeerId(2));
    EXPECT_NE(
        plan.obstacles[0].explanation.find("requires 3 replicas of each shard, and only 2 peers"),
        std::string::npos)
        << plan.obstacles[0].explanation;
    cluster.set_factor("a", 2);
    const auto steps = cluster.run_to_completion(false);
    ASSERT_EQ(steps.size(), 1U);
    EXPECT_EQ(steps[0].kind, StepKind::kDrop);
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
}

TEST(PlacementPlan, ReplacesReplicasOfLostPeerAfterGracePeriod) {
    auto cluster = cluster_of(3);
    cluster.create("a", 3, 2);
    const auto lost = cluster.replicas_on(2);
    cluster.lose(2, std::chrono::minutes(4));
    const auto early = cluster.plan().steps;
    ASSERT_FALSE(early.empty());
    for (const auto& step : early) {
        EXPECT_FALSE(step.ready);
        EXPECT_EQ(step.wait_ms, 360'001U);
    }
    cluster.lose(2, std::chrono::minutes(11));
    EXPECT_TRUE(cluster.plan(false).steps.empty());
    const auto steps = cluster.run_to_completion();
    EXPECT_EQ(steps.size(), 2 * lost);
    EXPECT_EQ(cluster.replicas_on(2), 0U);
    EXPECT_EQ(cluster.replicas_on(1), 3U);
    EXPECT_EQ(cluster.replicas_on(3), 3U);
}

TEST(PlacementPlan, AddsMissingReplicasAfterPeerRemovalOrHigherFactor) {
    auto cluster = cluster_of(4);
    cluster.create("a", 4, 2);
    cluster.remove(3);
    EXPECT_TRUE(cluster.plan(false).steps.empty());
    for (const auto& step : cluster.run_to_completion())
        EXPECT_NE(step.kind, StepKind::kDrop);
    EXPECT_EQ(cluster.replicas_on(1) + cluster.replicas_on(2) + cluster.replicas_on(4), 8U);
    cluster.set_factor("a", 3);
    cluster.run_to_completion();
    for (const std::uint64_t peer : {1U, 2U, 4U})
        EXPECT_EQ(cluster.replicas_on(peer), 4U);
}

TEST(PlacementPlan, RestoresFactorAfterReinit) {
    auto cluster = cluster_of(2);
    cluster.create("a", 2, 2);
    cluster.state.become_only_peer(PeerId(1), "http://x");
    EXPECT_TRUE(cluster.plan().steps.empty()) << "peer 2 may still rejoin with its replicas";
    cluster.add_peer(3);
    cluster.run_to_completion();
    EXPECT_EQ(cluster.replicas_on(1), 2U);
    EXPECT_EQ(cluster.replicas_on(2), 0U);
    EXPECT_EQ(cluster.replicas_on(3), 2U);
}

TEST(PlacementPlan, DropsOnlySurplusOfRepair) {
    auto cluster = cluster_of(2);
    cluster.create("a", 1, 2);
    cluster.add_peer(3);
    cluster.lose(2, std::chrono::hours(1));
    cluster.execute(cluster.plan().steps.at(0));
    cluster.bring_back(2);
    const auto replica_count = [&] {
        return cluster.state.collection("a")->shards[0].peers().size();
    };
    cluster.run_to_completion();
    EXPECT_EQ(replica_count(), 3U) << "without the label, an operator asked for the third replica";

    cluster.set_label(set_repaired(cluster.state.collection("a")->uid, ShardId(0), true));
    EXPECT_FALSE(next_finished_repair(cluster.state).has_value());
    cluster.run_to_completion();
    EXPECT_EQ(replica_count(), 2U);
    cluster.set_label(next_finished_repair(cluster.state).value());
    EXPECT_TRUE(PlacementLabels::of(cluster.state).repaired.empty());
}

TEST(PlacementPlan, GivesNewPeerItsShare) {
    auto cluster = cluster_of(2);
    cluster.create("a", 6, 2);
    cluster.add_peer(3);
    cluster.run_to_completion();
    for (const std::uint64_t peer : {1U, 2U, 3U})
        EXPECT_EQ(cluster.replicas_on(peer), 4U);
}

TEST(PlacementPlan, BalancesByDiskCapacity) {
    auto cluster = cluster_of(1);
    cluster.add_peer(2, "", 3000 * kGiB);
    cluster.create("a", 16, 1, 10 * kGiB);
    cluster.run_to_completion();
    // One disk is three times as large.
    EXPECT_EQ(cluster.replicas_on(1), 4U);
    EXPECT_EQ(cluster.replicas_on(2), 12U);
}

TEST(PlacementPlan, SkipsPeerWithoutFreeSpace) {
    auto cluster = cluster_of(1);
    cluster.create("a", 4, 1, 10 * kGiB);
    cluster.add_peer(2, "", 5 * kGiB);
    EXPECT_TRUE(cluster.plan().steps.empty());
    cluster.drain(1);
    const auto plan = cluster.plan();
    EXPECT_TRUE(plan.steps.empty());
    ASSERT_EQ(plan.obstacles.size(), 4U);
    EXPECT_NE(plan.obstacles[0].explanation.find("has enough free disk space"), std::string::npos);
}

TEST(PlacementPlan, SeparatesReplicasThatShareZone) {
    Cluster cluster;
    cluster.add_peer(1, "a");
    cluster.add_peer(2, "a");
    cluster.create("c", 2, 2);
    cluster.add_peer(3, "b");
    for (const auto& step : cluster.run_to_completion())
        EXPECT_EQ(step.to, PeerId(3));
    EXPECT_EQ(cluster.replicas_on(3), 2U);
}

std::uint64_t seed_of_test() {
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : Random::entropy();
}

std::size_t same_zone_pairs(const meta::State& state) {
    const auto labels = PlacementLabels::of(state);
    std::size_t pairs = 0;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards) {
            const auto peers = placement.peers();
            for (const auto one : peers) {
                for (const auto other : peers)
                    pairs += one < other && labels.share_zone(one, other) ? 1U : 0U;
            }
        }
    }
    return pairs;
}

/// Returns the number of in-sync replicas of each shard.
std::map<ShardRef, std::size_t> in_sync_counts(const meta::State& state) {
    std::map<ShardRef, std::size_t> replicas;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards)
            replicas[{record->uid, placement.shard}] = placement.set.in_sync_count();
    }
    return replicas;
}

TEST(PlacementPlan, TerminatesAndKeepsInvariantsUnderRandomEvents) {
    const auto seed = seed_of_test();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(seed) +
                 " cluster_placement_test --gtest_filter=PlacementPlan.Terminates*");
    Random random(seed);
    for (int round = 0; round < 60; ++round) {
        Cluster cluster;
        std::uint64_t peers = 0;
        const auto add = [&] {
            const auto zone = random.below(4);
            cluster.add_peer(++peers, zone == 0 ? "" : std::to_string(zone),
                             (500 + random.below(1000)) * kGiB);
        };
        for (auto count = 2 + random.below(5); count > 0; --count)
            add();
        for (int number = 0; number < 4; ++number) {
            cluster.create(std::to_string(number), static_cast<std::uint32_t>(1 + random.below(8)),
                           static_cast<std::uint32_t>(1 + random.below(3)),
                           random.below(20) * kGiB);
        }
        cluster.run_to_completion();
        for (int event = 0; event < 3; ++event) {
            switch (random.below(3)) {
                case 0:
                    add();
                    break;
                case 1:
                    cluster.lose(1 + random.below(peers), std::chrono::hours(1));
                    break;
                default:
                    cluster.drain(1 + random.below(peers));
            }
            auto before = in_sync_counts(cluster.state);
            cluster.recently_vacated.clear();
            std::set<std::tuple<std::string, ShardId, PeerId>> vacated;
            for (bool any = true; any;) {
                any = false;
                for (const auto& step : cluster.plan().steps) {
                    if (!step.ready) continue;
                    any = true;
                    const auto pairs = same_zone_pairs(cluster.state);
                    cluster.execute(step);
                    if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone) {
                        EXPECT_LE(same_zone_pairs(cluster.state), pairs) << step.explanation;
                    }
                    // No replica returns to a peer that it has left.
                    EXPECT_FALSE(vacated.contains({step.collection, step.shard, step.to}))
                        << step.explanation;
                    if (step.kind != StepKind::kReplicate)
                        vacated.emplace(step.collection, step.shard, step.from);
                    ASSERT_LT(vacated.size(), 1000U) << "planning does not terminate";
                }
            }
            for (const auto& [shard, count] : in_sync_counts(cluster.state)) {
                const auto desired = [&, uid = shard.first] {
                    for (const auto& [name, record] : cluster.state.collections())
                        if (record->uid == uid) return record->config.params.replication_factor;
                    return 0U;
                }();
                EXPECT_GE(count, std::min<std::size_t>(before[shard], desired));
            }
        }
    }
}

}  // namespace
}  // namespace qdrantd::cluster
