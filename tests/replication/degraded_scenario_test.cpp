// SPDX-License-Identifier: Apache-2.0
// Known scenarios of writes without quorum. Each runs in the simulated world
// (tests/sim/degraded_world.hpp) with only its own faults. World::settle() checks that every
// acknowledged write survives, that only a former degraded primary is rebuilt, and that all
// replicas converge. A turn is 50 ms.
#include <map>

#include <gtest/gtest.h>

#include "replication/mutant.hpp"
#include "tests/sim/degraded_world.hpp"
#include "tests/sim/replication_disk.hpp"
#include "tests/sim/replication_mutant_names.hpp"

namespace qdrantd::replication::sim::degraded {
namespace {

constexpr std::uint64_t kSecond = 20;
constexpr std::uint64_t kUntilHealed = 1'000'000;

TEST(DegradedScenario, OneOfTwoIsLostAndTheOtherOneIsAdopted) {
    auto plan = Plan::calm(2);
    plan.read = 1;
    plan.reads_miss_nothing = true;
    World world(plan, 1);
    world.run_turns(2 * kSecond);
    const auto before = world.write(1, " sa");
    world.run_turns(kSecond);
    world.kill_peer(1, 10 * kSecond);
    world.run_turns(5 * kSecond);
    const auto degraded = world.write(2, " sb");
    world.run_turns(kSecond);
    EXPECT_TRUE(world.acknowledged(degraded));
    world.run_turns(10 * kSecond);
    EXPECT_EQ(world.set().primary, PeerId(2));
    EXPECT_EQ(world.set().in_sync_count(), 2U);
    world.settle();
    EXPECT_EQ(world.holds(1, 'a'), before);
    EXPECT_EQ(world.holds(1, 'b'), degraded);
    EXPECT_EQ(world.resync_count(), 0U);
    EXPECT_EQ(world.set().forced_promotions, 0U);
}

TEST(DegradedScenario, BothOfTwoWriteAndTheLaterWriteToAPointWins) {
    for (const double clock_skew_s : {0.0, 3600.0}) {
        auto plan = Plan::calm(2);
        plan.clock_skew_s = clock_skew_s;
        World world(plan, 2);
        // The peers exchange their times before the link fails.
        world.run_turns(5 * kSecond);
        world.partition_peers({1}, kUntilHealed);
        world.run_turns(11 * kSecond);
        const auto first = world.write(1, " sa sx");
        world.run_turns(kSecond);
        const auto second = world.write(2, " sb sx sy");
        world.run_turns(kSecond);
        const auto third = world.write(1, " sy");
        world.run_turns(kSecond);
        EXPECT_TRUE(world.acknowledged(first) && world.acknowledged(second));
        world.settle();
        for (const auto peer : {1UL, 2UL}) {
            EXPECT_EQ(world.holds(peer, 'a'), first);
            EXPECT_EQ(world.holds(peer, 'b'), second);
            EXPECT_EQ(world.holds(peer, 'x'), second);
            EXPECT_EQ(world.holds(peer, 'y'), third);
        }
        EXPECT_EQ(world.resync_count(), 1U);
    }
}

TEST(DegradedScenario, TheMajorityReturnsWithoutTheSurvivorAndWritesToo) {
    World world(Plan::calm(3), 3);
    world.run_turns(2 * kSecond);
    world.kill_peer(1, 10 * kSecond);
    world.kill_peer(3, 10 * kSecond);
    world.run_turns(5 * kSecond);
    const auto degraded = world.write(2, " sa sb");
    world.run_turns(kSecond);
    EXPECT_TRUE(world.acknowledged(degraded));
    world.kill_peer(2, 30 * kSecond);
    world.run_turns(10 * kSecond);
    const auto majority_write = world.write(1, " sb sc");
    world.run_turns(10 * kSecond);
    EXPECT_TRUE(world.acknowledged(majority_write));
    world.settle();
    EXPECT_EQ(world.holds(3, 'a'), degraded);
    EXPECT_EQ(world.holds(3, 'b'), majority_write);
    EXPECT_EQ(world.holds(2, 'c'), majority_write);
}

TEST(DegradedScenario, SurvivorRestartsInDegradedMode) {
    World world(Plan::calm(2), 4);
    world.run_turns(2 * kSecond);
    world.kill_peer(1, kUntilHealed);
    world.run_turns(5 * kSecond);
    const auto first = world.write(2, " sa");
    world.run_turns(kSecond);
    world.kill_peer(2, kSecond);
    world.run_turns(6 * kSecond);
    const auto second = world.write(2, " sb");
    world.run_turns(kSecond);
    EXPECT_TRUE(world.acknowledged(first) && world.acknowledged(second));
    world.settle();
    EXPECT_EQ(world.holds(1, 'a'), first);
    EXPECT_EQ(world.holds(1, 'b'), second);
    EXPECT_EQ(world.resync_count(), 0U);
}

TEST(DegradedScenario, AnyPeerIsKilledAtAnyStepOfAnAdoptionOrAMerge) {
    for (std::uint64_t step = 0; step < 8 * kSecond; step += 5) {
        for (const auto victim : {1UL, 2UL}) {
            for (const bool both_wrote : {false, true}) {
                World world(Plan::calm(2), 5 + step);
                world.run_turns(2 * kSecond);
                world.partition_peers({1}, 15 * kSecond);
                world.run_turns(11 * kSecond);
                world.write(2, " sa dx");
                if (both_wrote) world.write(1, " sb sx");
                world.run_turns(4 * kSecond + step);
                world.kill_peer(victim, kSecond);
                world.run_turns(2 * kSecond);
                world.settle();
                EXPECT_NE(world.holds(1, 'a'), 0U);
            }
        }
    }
}

TEST(DegradedScenario, ThePrimaryChangesDuringAMerge) {
    for (std::uint64_t step = 0; step < 4 * kSecond; step += 5) {
        World world(Plan::calm(3), 6 + step);
        world.run_turns(2 * kSecond);
        world.partition_peers({3}, 14 * kSecond);
        world.run_turns(11 * kSecond);
        for (const char point : {'a', 'b', 'c', 'd', 'e', 'f'})
            world.write(3, std::string(" s") + point);
        world.write(1, " sx");
        world.run_turns(3 * kSecond + step);
        world.kill_peer(world.set().primary.value, 3 * kSecond);
        world.settle();
        for (const char point : {'a', 'b', 'c', 'd', 'e', 'f', 'x'})
            EXPECT_NE(world.holds(2, point), 0U) << point;
    }
}

TEST(DegradedScenario, ThreeDivergentLogsMergeInAnyOrder) {
    for (const auto last : {1UL, 2UL, 3UL}) {
        World world(Plan::calm(3), 7);
        world.run_turns(2 * kSecond);
        world.partition_peers({1}, 15 * kSecond);
        world.partition_peers({2}, 15 * kSecond);
        world.run_turns(11 * kSecond);
        world.write(1, " sa sx");
        world.write(2, " sb sx");
        world.run_turns(kSecond);
        const auto latest = world.write(3, " sc sx");
        world.run_turns(kSecond);
        world.partition_peers({last}, 20 * kSecond);
        world.run_turns(20 * kSecond);
        world.settle();
        for (const char point : {'a', 'b', 'c'})
            EXPECT_NE(world.holds(last, point), 0U) << point;
        EXPECT_EQ(world.holds(last, 'x'), latest);
    }
}

TEST(DegradedScenario, APointIsRemovedOnOneSideAndChangedOnTheOther) {
    World world(Plan::calm(2), 8);
    world.run_turns(2 * kSecond);
    world.write(1, " sa sb");
    world.run_turns(kSecond);
    world.partition_peers({1}, kUntilHealed);
    world.run_turns(11 * kSecond);
    world.write(1, " ca");
    world.write(2, " db");
    world.run_turns(kSecond);
    world.write(2, " da");
    world.write(1, " cb");
    world.run_turns(kSecond);
    world.settle();
    // Point a was deleted last. The update of point b is dropped, or it wins over the deletion if
    // its side's log is adopted.
    EXPECT_EQ(world.holds(1, 'a'), 0U);
    EXPECT_EQ(world.holds(1, 'b'), world.holds(2, 'b'));
}

TEST(DegradedScenario, AnOperationIsRepeatedOnTheOtherSide) {
    World world(Plan::calm(2), 9);
    world.run_turns(2 * kSecond);
    world.partition_peers({1}, kUntilHealed);
    world.run_turns(11 * kSecond);
    const auto once = world.write(1, " sa");
    world.run_turns(kSecond);
    EXPECT_EQ(world.write(2, " sa", once), once);
    world.run_turns(kSecond);
    world.settle();
    EXPECT_EQ(world.holds(1, 'a'), once);
    EXPECT_EQ(world.holds(2, 'a'), once);
}

/// Two of three peers return, and the new leader learns that no replica is degraded. `moment` turns
/// after their return, the third peer is partitioned for less time than it must wait before going
/// degraded. Returns true if reads elsewhere missed a write that it accepted.
bool reads_miss_degraded_write(std::uint64_t seed, std::uint64_t moment) {
    auto plan = Plan::calm(3);
    plan.read = 3;
    plan.reads_miss_nothing = true;
    World world(plan, seed);
    world.run_turns(2 * kSecond);
    world.kill_peer(1, 12 * kSecond);
    world.kill_peer(2, 12 * kSecond);
    world.run_turns(12 * kSecond + moment);
    world.partition_peers({3}, 8 * kSecond);
    world.write(3, " sa");
    try {
        world.run_turns(18 * kSecond);
        world.settle();
    } catch (const Violation&) {
        return true;
    }
    return false;
}

// By this turn after the others return, the peer has reported but has no lease yet.
constexpr std::uint64_t kReportedWithoutLease = 3;

TEST(DegradedScenario, ReplicaWaitsAfterReportBeforeGoingDegraded) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed)
        EXPECT_FALSE(reads_miss_degraded_write(seed, kReportedWithoutLease)) << seed;
}

TEST(DegradedScenario, DetectsEveryMutantLeftToScenarios) {
    // Each scenario returns true if it violates an invariant.
    const std::map<Mutant, bool (*)()> scenarios = {
        {Mutant::kDegradedRightAfterReport,
         [] { return reads_miss_degraded_write(1, kReportedWithoutLease); }},
    };
    for (const auto which : kMutantsLeftToScenarios) {
        SCOPED_TRACE(mutant_name(which));
        ASSERT_TRUE(scenarios.contains(which)) << "the simulators skip a mutant without a scenario";
        EXPECT_FALSE(scenarios.at(which)()) << "the scenario fails without the mutant";
        active_mutant = which;
        EXPECT_TRUE(scenarios.at(which)()) << "the scenario does not detect the mutant";
        active_mutant = Mutant::kNone;
    }
}

TEST(DegradedScenario, IsolatedReplicaRejectsWritesWithTwoReplicasOnThreePeers) {
    auto plan = Plan::calm(3);
    plan.replicas = 2;
    World world(plan, 10);
    world.run_turns(2 * kSecond);
    world.partition_peers({2}, kUntilHealed);
    world.run_turns(15 * kSecond);
    const auto rejected = world.write(2, " sa");
    world.run_turns(5 * kSecond);
    EXPECT_FALSE(world.acknowledged(rejected));
    EXPECT_FALSE(world.set().in_sync(PeerId(2)));
}

}  // namespace
}  // namespace qdrantd::replication::sim::degraded
