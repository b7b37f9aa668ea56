// SPDX-License-Identifier: Apache-2.0
// Plans over real metadata, whose own rules carry the steps out.
#include <qdrantd/cluster/placement/placement_plan.hpp>

#include <gtest/gtest.h>

#include <cstdlib>

#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/base/random.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;

constexpr std::uint64_t kGiB = 1UL << 30;

/// A cluster that does at once what is asked of it.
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
    /// Its copies leave their sets, as the controller would have it.
    void lose(std::uint64_t id, Duration since) {
        const PeerId peer(id);
        silent_[peer] = since;
        for (const auto& [name, record] : std::map(state.collections())) {
            for (const auto& placement : record->shards) {
                const auto& set = placement.set;
                if (!set.in_sync(peer) || set.in_sync_count() == 1) continue;
                PeerId next;
                for (const auto& copy : set.replicas)
                    if (copy.in_sync && copy.peer != peer) next = copy.peer;
                if (set.primary == peer) {
                    change(name, placement.shard, ChangeKind::kPromote, next, peer);
                } else {
                    change(name, placement.shard, ChangeKind::kRemove, peer);
                }
            }
        }
    }
    void restore_quarantined(std::uint64_t id) {
        const PeerId peer(id);
        silent_.erase(peer);
        for (const auto& [name, record] : std::map(state.collections())) {
            for (const auto& placement : record->shards) {
                if (!placement.has(peer)) continue;
                PlacementStep recovery;
                recovery.collection = name;
                recovery.shard = placement.shard;
                recovery.from = placement.set.primary;
                recovery.to = peer;
                execute_plan(recovery);
            }
        }
    }
    void mark(meta::SetClusterKey change) { apply(std::move(change)); }
    void remove(std::uint64_t id) {
        apply(meta::RemovePeer{PeerId(id)});
        silent_.erase(PeerId(id));
    }

    [[nodiscard]] std::map<PeerId, PlannerPeerState> conditions() const {
        std::map<PeerId, PlannerPeerState> found;
        for (const auto& [peer, uri] : state.peers()) {
            auto& condition = found[peer];
            condition.free_bytes = disks_.at(peer);
            if (const auto at = silent_.find(peer); at != silent_.end()) {
                condition.unresponsive = at->second;
                condition.accepts_replicas = false;
            }
            for (const auto& [name, record] : state.collections()) {
                for (const auto& placement : record->shards) {
                    if (!placement.has(peer)) continue;
                    condition.replicas[{record->uid, placement.shard}] = bytes_.at(name);
                    *condition.free_bytes -= std::min(*condition.free_bytes, bytes_.at(name));
                }
            }
        }
        return found;
    }
    [[nodiscard]] PlacementPlan plan(bool autopilot = true) const {
        PlanOptions options;
        options.autopilot = autopilot;
        options.left = left;
        return plan_placement(state, conditions(), options);
    }

    void execute_plan(const PlacementStep& step) {
        if (step.kind == StepKind::kDrop) {
            apply(meta::DropReplica{step.collection, 1, step.shard, step.from});
            return;
        }
        if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone)
            left.insert({{state.collection(step.collection)->uid, step.shard}, step.from});
        const meta::Transfer transfer{{step.shard, std::nullopt, step.from, step.to},
                                      step.kind == StepKind::kReplicate};
        apply(meta::StartTransfer{step.collection, 1, transfer});
        change(step.collection, step.shard, ChangeKind::kAdmit, step.to);
        change(step.collection, step.shard, ChangeKind::kSetState, step.to);
    }
    /// Until nothing is left to do; the steps in their order.
    std::vector<PlacementStep> settle(bool autopilot = true, std::size_t most = 2000) {
        std::vector<PlacementStep> done;
        for (;;) {
            bool any = false;
            for (const auto& step : plan(autopilot).steps) {
                if (!step.ready) continue;
                execute_plan(step);
                done.push_back(step);
                any = true;
            }
            if (!any) return done;
            if (done.size() > most) {
                ADD_FAILURE() << "it does not end";
                return done;
            }
        }
    }

    [[nodiscard]] std::size_t copies_on(std::uint64_t id) const {
        std::size_t replicas = 0;
        for (const auto& [name, record] : state.collections()) {
            for (const auto& placement : record->shards)
                replicas += placement.has(PeerId(id)) ? 1U : 0U;
        }
        return replicas;
    }

    meta::State state;
    std::set<std::pair<ShardRef, PeerId>> left;  // for a better place

  private:
    void apply(meta::Change change) {
        const auto outcome = state.apply({{}, std::move(change)});
        ASSERT_TRUE(outcome.answer.ok()) << outcome.answer.error().message;
    }
    void change(const std::string& name, ShardId shard, ChangeKind kind, PeerId peer,
                PeerId removed = replication::kNoPeer) {
        const auto record = state.collection(name);
        for (const auto& placement : record->shards) {
            if (placement.shard != shard) continue;
            replication::SetChange made;
            made.kind = kind;
            made.epoch = placement.set.epoch;
            made.version = placement.set.version;
            made.peer = peer;
            made.removed = removed;
            made.state = kind == ChangeKind::kSetState ? ReplicaState::kActive : ReplicaState::kDead;
            if (const auto* copy = placement.set.find(peer)) made.incarnation = copy->incarnation;
            const auto outcome =
                state.apply({{}, meta::ChangeReplicas{{{name, 1, shard, made}}, 0}});
            EXPECT_TRUE(outcome.answer.ok() && *outcome.answer) << name << " " << shard.value;
        }
    }

    std::map<PeerId, std::uint64_t> disks_;
    std::map<PeerId, Duration> silent_;
    std::map<std::string, std::uint64_t> bytes_;  // of each shard
};

Cluster cluster_of(std::uint64_t peers) {
    Cluster cluster;
    for (std::uint64_t id = 1; id <= peers; ++id)
        cluster.add_peer(id);
    return cluster;
}

TEST(PlacementPlan, NothingIsDoneForAnEvenCluster) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    EXPECT_TRUE(cluster.plan().steps.empty());
    EXPECT_TRUE(cluster.plan().obstacles.empty());
}

TEST(PlacementPlan, ADrainedPeerIsEmptiedWithoutTheAutopilot) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    cluster.drain(2);
    const auto first = cluster.plan(false).steps;
    EXPECT_EQ(
        std::count_if(first.begin(), first.end(), [](const auto& step) { return step.ready; }), 2);
    for (const auto& step : cluster.settle(false)) {
        EXPECT_EQ(step.kind, StepKind::kMove);
        EXPECT_EQ(step.leaving, PeerId(2));
    }
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
    EXPECT_EQ(cluster.copies_on(1), 6U);
    EXPECT_EQ(cluster.copies_on(3), 6U);
}

TEST(PlacementPlan, CopiesLeaveAPeerThatTurnsIntoAWitness) {
    auto cluster = cluster_of(3);
    cluster.create("a", 6, 2);
    cluster.create("everywhere", 2, 3);
    cluster.witness(2);
    cluster.settle(false);
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
}

TEST(PlacementPlan, ACopyThatCannotGoAnywhereStaysUntilTheCollectionWantsFewer) {
    auto cluster = cluster_of(3);
    cluster.create("a", 1, 3);
    cluster.drain(2);
    const auto plan = cluster.plan(false);
    EXPECT_TRUE(plan.steps.empty());
    ASSERT_EQ(plan.obstacles.size(), 1U);
    EXPECT_EQ(plan.obstacles[0].peer, PeerId(2));
    EXPECT_NE(plan.obstacles[0].explanation.find("wants 3 copies of each shard, and only 2 peers"),
              std::string::npos)
        << plan.obstacles[0].explanation;
    cluster.set_factor("a", 2);
    const auto steps = cluster.settle(false);
    ASSERT_EQ(steps.size(), 1U);
    EXPECT_EQ(steps[0].kind, StepKind::kDrop);
    EXPECT_FALSE(cluster.state.has_replicas(PeerId(2)));
}

TEST(PlacementPlan, CopiesOfALostPeerAreMadeElsewhereAfterTheGraceTime) {
    auto cluster = cluster_of(3);
    cluster.create("a", 3, 2);
    const auto lost = cluster.copies_on(2);
    cluster.lose(2, std::chrono::minutes(4));
    const auto early = cluster.plan().steps;
    ASSERT_FALSE(early.empty());
    for (const auto& step : early) {
        EXPECT_FALSE(step.ready);
        EXPECT_EQ(step.wait_ms, 360'001U);
    }
    cluster.lose(2, std::chrono::minutes(11));
    EXPECT_TRUE(cluster.plan(false).steps.empty());
    const auto steps = cluster.settle();
    EXPECT_EQ(steps.size(), 2 * lost);
    EXPECT_EQ(cluster.copies_on(2), 0U);
    EXPECT_EQ(cluster.copies_on(1), 3U);
    EXPECT_EQ(cluster.copies_on(3), 3U);
}

TEST(PlacementPlan, MissingCopiesAreMadeAfterARemovalAndAHigherFactor) {
    auto cluster = cluster_of(4);
    cluster.create("a", 4, 2);
    cluster.remove(3);
    EXPECT_TRUE(cluster.plan(false).steps.empty());
    for (const auto& step : cluster.settle())
        EXPECT_NE(step.kind, StepKind::kDrop);
    EXPECT_EQ(cluster.copies_on(1) + cluster.copies_on(2) + cluster.copies_on(4), 8U);
    cluster.set_factor("a", 3);
    cluster.settle();
    for (const std::uint64_t peer : {1U, 2U, 4U})
        EXPECT_EQ(cluster.copies_on(peer), 4U);
}

TEST(PlacementPlan, TheFactorIsRestoredAfterAReinit) {
    auto cluster = cluster_of(2);
    cluster.create("a", 2, 2);
    cluster.state.become_only_peer(PeerId(1), "http://x");
    EXPECT_TRUE(cluster.plan().steps.empty()) << "peer 2 may still rejoin with its replicas";
    cluster.add_peer(3);
    cluster.settle();
    EXPECT_EQ(cluster.copies_on(1), 2U);
    EXPECT_EQ(cluster.copies_on(2), 0U);
    EXPECT_EQ(cluster.copies_on(3), 2U);
}

TEST(PlacementPlan, OnlyTheSurplusOfARepairIsDropped) {
    auto cluster = cluster_of(2);
    cluster.create("a", 1, 2);
    cluster.add_peer(3);
    cluster.lose(2, std::chrono::hours(1));
    cluster.execute_plan(cluster.plan().steps.at(0));
    cluster.restore_quarantined(2);
    const auto replica_count = [&] { return cluster.state.collection("a")->shards[0].peers().size(); };
    cluster.settle();
    EXPECT_EQ(replica_count(), 3U) << "without the mark, an operator asked for the third replica";

    cluster.mark(set_repaired(cluster.state.collection("a")->uid, ShardId(0), true));
    EXPECT_FALSE(next_finished_repair(cluster.state).has_value());
    cluster.settle();
    EXPECT_EQ(replica_count(), 2U);
    cluster.mark(next_finished_repair(cluster.state).value());
    EXPECT_TRUE(PlacementLabels::of(cluster.state).repaired.empty());
}

TEST(PlacementPlan, ANewPeerGetsItsShare) {
    auto cluster = cluster_of(2);
    cluster.create("a", 6, 2);
    cluster.add_peer(3);
    cluster.settle();
    for (const std::uint64_t peer : {1U, 2U, 3U})
        EXPECT_EQ(cluster.copies_on(peer), 4U);
}

TEST(PlacementPlan, DisksAreLevelledByWhatTheyHold) {
    auto cluster = cluster_of(1);
    cluster.add_peer(2, "", 3000 * kGiB);
    cluster.create("a", 16, 1, 10 * kGiB);
    cluster.settle();
    // One disk is three times as large.
    EXPECT_EQ(cluster.copies_on(1), 4U);
    EXPECT_EQ(cluster.copies_on(2), 12U);
}

TEST(PlacementPlan, ADiskWithoutRoomGetsNothing) {
    auto cluster = cluster_of(1);
    cluster.create("a", 4, 1, 10 * kGiB);
    cluster.add_peer(2, "", 5 * kGiB);
    EXPECT_TRUE(cluster.plan().steps.empty());
    cluster.drain(1);
    const auto plan = cluster.plan();
    EXPECT_TRUE(plan.steps.empty());
    ASSERT_EQ(plan.obstacles.size(), 4U);
    EXPECT_NE(plan.obstacles[0].explanation.find("has room for it"), std::string::npos);
}

TEST(PlacementPlan, CopiesInOneZoneAreParted) {
    Cluster cluster;
    cluster.add_peer(1, "a");
    cluster.add_peer(2, "a");
    cluster.create("c", 2, 2);
    cluster.add_peer(3, "b");
    for (const auto& step : cluster.settle())
        EXPECT_EQ(step.to, PeerId(3));
    EXPECT_EQ(cluster.copies_on(3), 2U);
}

std::uint64_t seed_of_test() {
    const char* given = std::getenv("QDRANTD_SEED");
    return given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
}

std::size_t pairs_of_zones(const meta::State& state) {
    const auto marks = PlacementLabels::of(state);
    std::size_t pairs = 0;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards) {
            const auto peers = placement.peers();
            for (const auto one : peers) {
                for (const auto other : peers)
                    pairs += one < other && marks.share_zone(one, other) ? 1U : 0U;
            }
        }
    }
    return pairs;
}

/// Copies in sync of each shard.
std::map<ShardRef, std::size_t> copies_in_sync(const meta::State& state) {
    std::map<ShardRef, std::size_t> replicas;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards)
            replicas[{record->uid, placement.shard}] = placement.set.in_sync_count();
    }
    return replicas;
}

TEST(PlacementPlan, EndsAndKeepsItsPromisesWhateverHappens) {
    const auto seed = seed_of_test();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(seed) +
                 " cluster_placement_test --gtest_filter=PlacementPlan.Ends*");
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
        cluster.settle();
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
            auto before = copies_in_sync(cluster.state);
            cluster.left.clear();
            std::set<std::tuple<std::string, ShardId, PeerId>> left;
            for (bool any = true; any;) {
                any = false;
                for (const auto& step : cluster.plan().steps) {
                    if (!step.ready) continue;
                    any = true;
                    const auto pairs = pairs_of_zones(cluster.state);
                    cluster.execute_plan(step);
                    if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone) {
                        EXPECT_LE(pairs_of_zones(cluster.state), pairs) << step.explanation;
                    }
                    // Nothing goes back to where it came from.
                    EXPECT_FALSE(left.contains({step.collection, step.shard, step.to})) << step.explanation;
                    if (step.kind != StepKind::kReplicate)
                        left.emplace(step.collection, step.shard, step.from);
                    ASSERT_LT(left.size(), 1000U) << "it does not end";
                }
            }
            for (const auto& [shard, count] : copies_in_sync(cluster.state)) {
                const auto wanted = [&, uid = shard.first] {
                    for (const auto& [name, record] : cluster.state.collections())
                        if (record->uid == uid) return record->config.params.replication_factor;
                    return 0U;
                }();
                EXPECT_GE(count, std::min<std::size_t>(before[shard], wanted));
            }
        }
    }
}

}  // namespace
}  // namespace qdrantd::cluster
