// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

#include <set>

#include <gtest/gtest.h>

#include <qdrantd/replication/describe.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;
using replication::kLeaseDurationWithDrift;
using replication::ProcessStart;
using replication::ReplicaSet;
using replication::SetChange;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PeerId kOne{1};
constexpr PeerId kTwo{2};
constexpr PeerId kThree{3};

ProcessStart start_of(PeerId peer) { return ProcessStart(peer.value * 100); }
GlobalShardId shard(std::uint32_t number) { return {1, 9, ShardId(number)}; }

ReplicaSet set_of(PeerId primary, const std::vector<PeerId>& members) {
    ReplicaSet set;
    set.primary = primary;
    set.primary_start = start_of(primary);
    for (const auto peer : members) {
        replication::ReplicaRecord copy;
        copy.peer = peer;
        copy.in_sync = true;
        copy.state = ReplicaState::kActive;
        set.replicas.push_back(copy);
    }
    return set;
}

class ControllerTest : public ::testing::Test {
  protected:
    ControllerTest() : now_(seconds(500)), controller_(now_, {}) {
        table_.index = 10;
        table_.sets[shard(0)] = set_of(kOne, {kOne, kTwo, kThree});
    }

    bool report(PeerId peer, OpSeq appended = OpSeq(10), bool opened = true) {
        PeerHeartbeat standing;
        standing.shutting_down = leaving.contains(peer);
        standing.lease.peer = peer;
        standing.start = started.contains(peer) ? started.at(peer) : start_of(peer);
        standing.is_full_report = true;
        for (const auto& [name, set] : table_.sets) {
            if (!opened || set.find(peer) == nullptr) continue;
            ShardReport one{name, {}};
            one.report.start = standing.start;
            one.report.epoch = Epoch(1);
            one.report.appended = {Epoch(1), appended};
            one.report.full = full.contains(peer);
            standing.shards.push_back(one);
        }
        return controller_.on_report(peer, standing, table_, now_);
    }
    void report_all(const std::set<PeerId>& peers = {kOne, kTwo, kThree}) {
        for (const auto peer : peers)
            report(peer);
    }
    /// Lets time pass in the steps of a living leader.
    std::vector<ShardChange> pass(Duration time, const std::set<PeerId>& reporting) {
        const auto end = now_ + time;
        while (now_ < end) {
            now_ += milliseconds(250);
            report_all(reporting);
            auto changes = next();
            if (!changes.empty()) return changes;
        }
        return {};
    }
    std::vector<ShardChange> next() {
        return controller_.next(
            table_, [this](PeerId peer) { return refusing.contains(peer); }, now_);
    }
    bool carry_out(const std::vector<ShardChange>& changes) {
        ++table_.index;
        bool all = true;
        for (const auto& [name, change] : changes)
            all = replication::apply(table_.sets.at(name), change) && all;
        controller_.on_applied(changes, table_);
        return all;
    }
    bool grants(PeerId peer, std::uint64_t applied) {
        return controller_.grant({peer, ++number_, applied}, table_.index, now_).has_value();
    }
    SetChange change(ChangeKind kind, PeerId peer) {
        const auto& set = table_.sets.at(shard(0));
        SetChange made;
        made.kind = kind;
        made.epoch = set.epoch;
        made.version = set.version;
        made.peer = peer;
        if (const auto* copy = set.find(peer)) made.incarnation = copy->incarnation;
        return made;
    }

    TimePoint now_;
    FailoverController controller_;
    ReplicaSetTable table_;
    std::set<PeerId> refusing;
    std::set<PeerId> leaving;
    std::set<PeerId> full;
    std::map<PeerId, ProcessStart> started;
    std::uint64_t number_ = 0;
};

TEST_F(ControllerTest, AHealthySetIsLeftAlone) {
    EXPECT_TRUE(pass(seconds(60), {kOne, kTwo, kThree}).empty());
}

TEST_F(ControllerTest, AFullReplicaRecoversOnlyAfterARestartAndOnlyIfItLacksLittle) {
    full = {kThree};
    EXPECT_TRUE(pass(seconds(1), {kOne, kTwo, kThree}).empty());
    ASSERT_TRUE(carry_out({{shard(0), change(ChangeKind::kRemove, kThree)}}));
    EXPECT_TRUE(pass(seconds(10), {kOne, kTwo, kThree}).empty());
    started[kThree] = ProcessStart(301);
    report(kOne, OpSeq(1000));
    report(kThree);
    EXPECT_TRUE(next().empty());
    report(kOne, OpSeq(12));
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.peer, kThree);
    EXPECT_EQ(changes[0].change.state, ReplicaState::kCatchingUp);
}

TEST_F(ControllerTest, ASilentPrimaryIsReplacedAfterThreeSeconds) {
    report_all();
    const auto begin = now_;
    const auto changes = pass(seconds(5), {kTwo, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_GE(now_ - begin, seconds(3));
    EXPECT_LE(now_ - begin, milliseconds(3250));
    const auto& made = changes[0].change;
    EXPECT_EQ(made.kind, ChangeKind::kPromote);
    EXPECT_EQ(made.removed, kOne);
    EXPECT_EQ(made.start, start_of(made.peer));
    EXPECT_EQ(made.lease_ms, 0U) << "a lease has run out by then";
    EXPECT_TRUE(carry_out(changes));
}

TEST_F(ControllerTest, ARefusingPrimaryIsReplacedAtOnceByTheLongestLog) {
    report_all();
    now_ += milliseconds(1900);
    report_all();
    ASSERT_TRUE(grants(kOne, 10));
    report(kThree, OpSeq(12));
    refusing = {kOne};
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.peer, kThree);
    EXPECT_EQ(changes[0].change.removed, kOne);
    EXPECT_EQ(changes[0].change.lease_ms, 1200U);
    EXPECT_FALSE(grants(kOne, 10)) << "a removed peer gets no lease while it is proposed";
    EXPECT_TRUE(carry_out(changes));
    EXPECT_FALSE(grants(kOne, table_.index - 1)) << "nor before it has applied that";
    EXPECT_TRUE(grants(kOne, table_.index));
}

TEST_F(ControllerTest, ANewLeaderKnowsOfNoGrantAndCountsFromItsElection) {
    report_all();
    now_ += milliseconds(500);
    refusing = {kOne};
    report_all({kTwo, kThree});
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.lease_ms, 700U);
}

TEST_F(ControllerTest, NothingIsProposedTwiceWhileItsOutcomeIsOpen) {
    report_all();
    refusing = {kOne};
    const auto first = next();
    ASSERT_EQ(first.size(), 1U);
    EXPECT_TRUE(next().empty());
    controller_.outcome_unknown(first);
    EXPECT_TRUE(next().empty());
    // Unknown for long: the same again, and the hold on the lease stays through both.
    const auto again = pass(seconds(6), {kTwo, kThree});
    ASSERT_EQ(again.size(), 1U);
    EXPECT_EQ(again[0].change.kind, ChangeKind::kPromote);
    EXPECT_EQ(again[0].change.version, first[0].change.version);
    EXPECT_FALSE(grants(kOne, 1000));
    // The first one comes after all: everything about it is over.
    ++table_.index;
    ASSERT_TRUE(replication::apply(table_.sets.at(shard(0)), first[0].change));
    refusing.clear();
    report_all();
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(grants(kOne, table_.index));
}

TEST_F(ControllerTest, AnEntryThatNeverCameFreesTheLease) {
    EXPECT_TRUE(pass(seconds(20), {kOne, kTwo, kThree}).empty());
    controller_.on_proposals({{shard(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    const auto lost = next();
    ASSERT_EQ(lost.size(), 1U);
    EXPECT_TRUE(controller_.unresolved_holds().empty());
    controller_.outcome_unknown(lost);
    // It is back, and nobody wants it out any more.
    EXPECT_TRUE(pass(seconds(20), {kOne, kTwo, kThree}).empty());
    EXPECT_FALSE(grants(kTwo, 10)) << "the entry may still come";
    const auto unresolved_holds = controller_.unresolved_holds();
    ASSERT_EQ(unresolved_holds.size(), 1U);
    // An equal change of later is another matter.
    controller_.on_proposals({{shard(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    ASSERT_EQ(next(), lost);
    controller_.resolve_holds(unresolved_holds, table_);
    EXPECT_FALSE(grants(kTwo, 10));
    controller_.outcome_unknown(lost);
    controller_.resolve_holds(controller_.unresolved_holds(), table_);
    EXPECT_TRUE(grants(kTwo, 10));
}

TEST_F(ControllerTest, AVoidChangeFreesTheLease) {
    report_all();
    controller_.on_proposals({{shard(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_FALSE(grants(kTwo, 10));
    controller_.on_applied(changes, table_);  // applied, and moved nothing
    EXPECT_TRUE(grants(kTwo, table_.index));
}

TEST_F(ControllerTest, ARestartedPrimaryIsReplacedBeforeItOpensItsCopyAndStays) {
    report_all();
    started[kOne] = ProcessStart(101);
    report(kOne, OpSeq(0), false);
    report_all({kTwo, kThree});
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kPromote);
    EXPECT_NE(changes[0].change.peer, kOne);
    EXPECT_EQ(changes[0].change.removed, replication::kNoPeer);
}

TEST_F(ControllerTest, APrimaryWhoseShardIsGoneInALivingProcessIsReplaced) {
    report_all();
    ASSERT_TRUE(next().empty());
    const auto begin = now_;
    std::vector<ShardChange> changes;
    while (changes.empty() && now_ - begin < seconds(10)) {
        now_ += milliseconds(250);
        report(kOne, OpSeq(0), false);
        report_all({kTwo, kThree});
        changes = next();
    }
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_GE(now_ - begin, seconds(3)) << "it may be opened anew";
    EXPECT_LE(now_ - begin, milliseconds(3500));
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kPromote);
    EXPECT_NE(changes[0].change.peer, kOne);
    EXPECT_EQ(changes[0].change.removed, replication::kNoPeer) << "its lease may run";
    EXPECT_TRUE(carry_out(changes));
    // Nor is it a candidate for what others lose.
    refusing = {kTwo, kThree};
    report(kOne, OpSeq(0), false);
    EXPECT_TRUE(next().empty());
}

TEST_F(ControllerTest, APrimaryThatIsOpenedAnewInTimeStays) {
    report_all();
    for (int i = 0; i < 4; ++i) {
        for (int tick = 0; tick < 10; ++tick) {
            now_ += milliseconds(250);
            report(kOne, OpSeq(0), false);
            report_all({kTwo, kThree});
            EXPECT_TRUE(next().empty());
        }
        now_ += milliseconds(250);
        report_all();
        EXPECT_TRUE(next().empty());
    }
}

TEST_F(ControllerTest, TheOnlyCopyReignsAgainOnceItIsOpened) {
    table_.sets = {{shard(0), set_of(kOne, {kOne})}};
    started[kOne] = ProcessStart(101);
    report(kOne, OpSeq(0), false);
    EXPECT_TRUE(next().empty());
    report(kOne, OpSeq(44));
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.peer, kOne);
    EXPECT_EQ(changes[0].change.start, ProcessStart(101));
    EXPECT_TRUE(carry_out(changes));
    EXPECT_TRUE(next().empty());
}

TEST_F(ControllerTest, SilentFollowersLeaveAfterTenSecondsButNotTheLastOnes) {
    report_all();
    const auto begin = now_;
    const auto changes = pass(seconds(15), {kOne});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kRemove);
    EXPECT_GE(now_ - begin, seconds(10));
    EXPECT_TRUE(carry_out(changes));
    EXPECT_TRUE(carry_out(pass(seconds(1), {kOne})));
    EXPECT_EQ(table_.sets.at(shard(0)).in_sync_count(), 1U);
    EXPECT_TRUE(pass(seconds(20), {}).empty()) << "nobody is there who could reign";
    EXPECT_EQ(table_.sets.at(shard(0)).in_sync_count(), 1U);
}

TEST_F(ControllerTest, AFollowerWhoseProcessIsGoneLeavesSoon) {
    report_all();
    refusing = {kThree};
    EXPECT_TRUE(next().empty());
    const auto begin = now_;
    const auto changes = pass(seconds(2), {kOne, kTwo});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kRemove);
    EXPECT_EQ(changes[0].change.peer, kThree);
    EXPECT_LE(now_ - begin, milliseconds(750));
}

TEST_F(ControllerTest, ProposalsAreScreened) {
    report_all({kOne});
    controller_.on_proposals({{shard(0), change(ChangeKind::kRemove, kOne)}}, table_);
    EXPECT_TRUE(next().empty()) << "no other member is known to be there";
    controller_.on_proposals({{shard(0), change(ChangeKind::kForcePromote, kTwo)}}, table_);
    EXPECT_TRUE(next().empty()) << "only an operator does that";
    report_all();
    controller_.on_proposals({{shard(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    EXPECT_EQ(next().size(), 1U);
}

TEST_F(ControllerTest, AProposalForAStateNotAppliedHereWaitsForIt) {
    report_all();
    auto early = change(ChangeKind::kRemove, kTwo);
    early.version.value += 1;
    controller_.on_proposals({{shard(0), early}}, table_);
    EXPECT_TRUE(next().empty());
    table_.sets.at(shard(0)).version.value += 1;
    EXPECT_EQ(next().size(), 1U);
    EXPECT_TRUE(next().empty());
}

TEST_F(ControllerTest, ADeadCopyCatchesUpAfterItsRest) {
    auto& set = table_.sets.at(shard(0));
    ASSERT_TRUE(replication::apply(set, change(ChangeKind::kRemove, kThree)));
    report_all();
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(pass(milliseconds(750), {kOne, kTwo, kThree}).empty());
    const auto changes = pass(seconds(1), {kOne, kTwo, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kSetState);
    EXPECT_EQ(changes[0].change.state, ReplicaState::kCatchingUp);
    EXPECT_TRUE(carry_out(changes));
    // The primary admits it.
    controller_.on_proposals({{shard(0), change(ChangeKind::kAdmit, kThree)}}, table_);
    EXPECT_TRUE(carry_out(next()));
    EXPECT_EQ(set.in_sync_count(), 3U);
}

TEST_F(ControllerTest, ACatchingUpThatGoesSilentIsGivenUp) {
    auto& set = table_.sets.at(shard(0));
    ASSERT_TRUE(replication::apply(set, change(ChangeKind::kRemove, kThree)));
    report_all();
    auto catching = change(ChangeKind::kSetState, kThree);
    catching.state = ReplicaState::kCatchingUp;
    ASSERT_TRUE(replication::apply(set, catching));
    const auto changes = pass(seconds(6), {kOne, kTwo});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.state, ReplicaState::kDead);
    EXPECT_TRUE(carry_out(changes));
    EXPECT_TRUE(pass(seconds(30), {kOne, kTwo}).empty());
}

TEST_F(ControllerTest, TransfersKeepTheirLimits) {
    table_.sets.clear();
    for (std::uint32_t i = 0; i < 4; ++i) {
        auto& set = table_.sets[shard(i)] = set_of(kOne, {kOne, kThree});
        set.find(kThree)->in_sync = false;
        set.find(kThree)->state = ReplicaState::kDead;
    }
    report_all();
    const auto changes = pass(seconds(2), {kOne, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_TRUE(carry_out(changes));
    EXPECT_TRUE(pass(seconds(3), {kOne, kThree}).empty());
    for (auto& [name, set] : table_.sets) {
        auto* copy = set.find(kThree);
        if (copy->state == ReplicaState::kCatchingUp) {
            copy->in_sync = true;
            copy->state = ReplicaState::kActive;
        }
    }
    EXPECT_EQ(next().size(), 1U);
}

TEST_F(ControllerTest, ACopyThatDoesNotMoveLeavesRoomForOthersAndIsGivenUp) {
    table_.sets.clear();
    for (std::uint32_t i = 0; i < 2; ++i) {
        auto& set = table_.sets[shard(i)] = set_of(kOne, {kOne, kThree});
        set.find(kThree)->in_sync = false;
        set.find(kThree)->state = ReplicaState::kDead;
    }
    const auto state_of = [&](std::uint32_t i) {
        return table_.sets.at(shard(i)).find(kThree)->state;
    };
    EXPECT_TRUE(carry_out(pass(seconds(2), {kOne, kThree})));
    ASSERT_EQ(state_of(0), ReplicaState::kCatchingUp);
    EXPECT_TRUE(pass(milliseconds(4500), {kOne, kThree}).empty());
    // Its log stands still, so the other one may begin.
    EXPECT_TRUE(carry_out(pass(seconds(1), {kOne, kThree})));
    ASSERT_EQ(state_of(1), ReplicaState::kCatchingUp);
    table_.sets.at(shard(1)).find(kThree)->in_sync = true;
    table_.sets.at(shard(1)).find(kThree)->state = ReplicaState::kActive;
    auto rest = Duration::zero();
    for (int round = 0; round < 4; ++round) {
        auto begin = now_;
        EXPECT_TRUE(carry_out(pass(seconds(31), {kOne, kThree})));
        ASSERT_EQ(state_of(0), ReplicaState::kDead);
        begin = now_;
        EXPECT_TRUE(carry_out(pass(seconds(20), {kOne, kThree})));
        ASSERT_EQ(state_of(0), ReplicaState::kCatchingUp);
        EXPECT_GT(now_ - begin, rest + rest / 2) << "it rests longer each time";
        rest = now_ - begin;
    }
}

TEST_F(ControllerTest, ACopyThatGrowsOrIsFilledIsNotGivenUp) {
    auto& set = table_.sets.at(shard(0)) = set_of(kOne, {kOne, kThree});
    set.find(kThree)->in_sync = false;
    set.find(kThree)->state = ReplicaState::kCatchingUp;
    const auto standing = [&](std::uint64_t appended, bool filling) {
        PeerHeartbeat one;
        one.start = start_of(kThree);
        ShardReport told{shard(0), {}};
        told.report.start = one.start;
        told.report.appended = {Epoch(1), OpSeq(appended)};
        told.report.filling = filling;
        one.shards.push_back(told);
        controller_.on_report(kThree, one, table_, now_);
    };
    for (std::uint64_t i = 1; i <= 20; ++i) {
        for (int tick = 0; tick < 20; ++tick) {
            now_ += milliseconds(250);
            report(kOne);
            standing(std::min<std::uint64_t>(i, 10), i > 10);
            ASSERT_TRUE(next().empty()) << i;
        }
    }
}

class LinkingTest : public ControllerTest {
  protected:
    LinkingTest() {
        auto& set = table_.sets.at(shard(0)) = set_of(kOne, {kOne, kTwo, kThree});
        set.find(kThree)->state = ReplicaState::kCatchingUp;
    }
    /// Turns until the copy on kThree is to be active; `tail(i)`: what it lacks in turn i.
    Duration turns(const std::function<std::optional<std::uint64_t>(std::uint64_t)>& tail,
                   std::uint64_t elsewhere) {
        const auto began = now_;
        for (std::uint64_t i = 0; i < 10'000; ++i) {
            now_ += milliseconds(250);
            for (const auto peer : {kOne, kTwo, kThree}) {
                PeerHeartbeat one;
                one.start = start_of(peer);
                ShardReport told{shard(0), {}};
                told.report.start = one.start;
                told.report.appended = {Epoch(1), OpSeq(10)};
                told.report.unindexed_vectors = peer == kThree ? tail(i) : std::optional(elsewhere);
                one.shards.push_back(told);
                controller_.on_report(peer, one, table_, now_);
            }
            const auto changes = next();
            if (changes.empty()) continue;
            EXPECT_EQ(changes.front().change.kind, ChangeKind::kSetState);
            EXPECT_EQ(changes.front().change.state, ReplicaState::kActive);
            EXPECT_TRUE(carry_out(changes));
            break;
        }
        EXPECT_EQ(table_.sets.at(shard(0)).find(kThree)->state, ReplicaState::kActive);
        return now_ - began;
    }
};

TEST_F(LinkingTest, ACopyIsActiveOnceItsIndexIsAsCompleteAsTheOthers) {
    const auto took = turns(
        [](std::uint64_t i) {
            // Nothing is told before it knows that it is in the set.
            return i < 4 ? std::nullopt : std::optional(i < 100 ? 10'000 - i * 90 : 50);
        },
        50);
    EXPECT_EQ(took, milliseconds(250) * 101);
}

TEST_F(LinkingTest, ATailThatDoesNotShrinkIsNotWaitedForForEver) {
    EXPECT_LT(turns([](std::uint64_t) { return 5000; }, 0), seconds(32));
}

TEST_F(LinkingTest, NorIsOneThatShrinksTooSlowly) {
    const auto took = turns([](std::uint64_t i) { return 1'000'000 - i; }, 0);
    EXPECT_GT(took, seconds(60));
    EXPECT_LT(took, seconds(902));
}

TEST_F(ControllerTest, AChangeWhoseOutcomeNobodyToldIsMadeAgain) {
    report_all();
    refusing = {kOne};
    const auto first = next();
    ASSERT_EQ(first.size(), 1U);
    EXPECT_TRUE(pass(seconds(14), {kTwo, kThree}).empty());
    const auto again = pass(seconds(2), {kTwo, kThree});
    ASSERT_EQ(again.size(), 1U);
    EXPECT_EQ(again[0].change.version, first[0].change.version);
    EXPECT_TRUE(carry_out(again));
}

TEST_F(ControllerTest, AStoppedLeaderDoesNotTakeItsOwnPauseForSilence) {
    report_all();
    EXPECT_TRUE(next().empty());
    now_ += seconds(30);
    EXPECT_TRUE(next().empty());
    EXPECT_FALSE(pass(seconds(4), {kTwo, kThree}).empty());
}

TEST_F(ControllerTest, TellsWhoIsBack) {
    EXPECT_TRUE(report(kTwo));
    now_ += milliseconds(250);
    EXPECT_FALSE(report(kTwo));
    now_ += seconds(1);
    EXPECT_TRUE(report(kTwo));
    EXPECT_FALSE(report(kTwo));
    started[kTwo] = start_of(kThree);
    EXPECT_TRUE(report(kTwo));
}

TEST_F(ControllerTest, WhoLeavesIsOutOfAllSetsWithOneEntryAndGetsNothingBack) {
    table_.sets[shard(1)] = set_of(kTwo, {kOne, kTwo, kThree});
    table_.sets[shard(2)] = set_of(kOne, {kOne});
    report_all();
    EXPECT_TRUE(next().empty());
    leaving = {kOne};
    EXPECT_TRUE(report(kOne)) << "it is not to wait for a turn";
    EXPECT_FALSE(report(kOne));
    const auto changes = next();
    EXPECT_EQ(changes.size(), 2U);
    EXPECT_TRUE(carry_out(changes));
    for (const std::uint32_t number : {0U, 1U}) {
        EXPECT_NE(table_.sets.at(shard(number)).primary, kOne);
        EXPECT_FALSE(table_.sets.at(shard(number)).in_sync(kOne));
    }
    EXPECT_TRUE(table_.sets.at(shard(2)).in_sync(kOne));
    EXPECT_TRUE(pass(seconds(5), {kOne, kTwo, kThree}).empty());
    // Started again it catches up at once.
    leaving.clear();
    started[kOne] = replication::ProcessStart(777);
    const auto back = pass(milliseconds(250), {kOne, kTwo, kThree});
    ASSERT_FALSE(back.empty());
    EXPECT_EQ(back.front().change.state, ReplicaState::kCatchingUp);
}

TEST_F(ControllerTest, ManyShardsShareAnEntry) {
    for (std::uint32_t i = 0; i < 300; ++i)
        table_.sets[shard(i)] = set_of(kOne, {kOne, kTwo});
    report_all();
    refusing = {kOne};
    const auto first = next();
    EXPECT_EQ(first.size(), 256U);
    const auto second = next();
    EXPECT_EQ(second.size(), 44U);
    std::set<GlobalShardId> named;
    for (const auto& one : first)
        named.insert(one.shard);
    for (const auto& one : second)
        EXPECT_TRUE(named.insert(one.shard).second);
    EXPECT_TRUE(carry_out(first));
    EXPECT_TRUE(carry_out(second));
}

}  // namespace
}  // namespace qdrantd::cluster
