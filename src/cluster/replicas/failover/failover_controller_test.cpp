// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

#include <set>

#include <gtest/gtest.h>

#include <qdrantd/replication/describe.hpp>

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;
using replication::kLeaseDurationWithDrift;
using replication::ProcessStart;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PeerId kOne{1};
constexpr PeerId kTwo{2};
constexpr PeerId kThree{3};

ProcessStart start_of(PeerId peer) { return ProcessStart(peer.value * 100); }
GlobalShardId shard_at(std::uint32_t number) { return {1, 9, ShardId(number)}; }

ReplicaSet set_of(PeerId primary, const std::vector<PeerId>& members) {
    ReplicaSet set;
    set.primary = primary;
    set.primary_start = start_of(primary);
    for (const auto peer : members) {
        replication::ReplicaRecord replica;
        replica.peer = peer;
        replica.in_sync = true;
        replica.state = ReplicaState::kActive;
        set.replicas.push_back(replica);
    }
    return set;
}

class FailoverControllerTest : public ::testing::Test {
  protected:
    FailoverControllerTest() : now_(seconds(500)), controller_(now_, {}) {
        table_.index = 10;
        table_.sets[shard_at(0)] = set_of(kOne, {kOne, kTwo, kThree});
    }

    bool report(PeerId peer, OpSeq appended = OpSeq(10), bool opened = true) {
        PeerHeartbeat heartbeat;
        heartbeat.shutting_down = shutting_down.contains(peer);
        heartbeat.lease.peer = peer;
        heartbeat.start = started.contains(peer) ? started.at(peer) : start_of(peer);
        heartbeat.is_full_report = true;
        for (const auto& [name, set] : table_.sets) {
            if (!opened || set.find(peer) == nullptr) continue;
            ShardReport shard_report{name, {}};
            shard_report.report.start = heartbeat.start;
            shard_report.report.epoch = Epoch(1);
            shard_report.report.appended = {Epoch(1), appended};
            shard_report.report.full = full.contains(peer);
            heartbeat.shards.push_back(shard_report);
        }
        return controller_.on_report(peer, heartbeat, table_, now_);
    }
    void report_all(const std::set<PeerId>& peers = {kOne, kTwo, kThree}) {
        for (const auto peer : peers)
            report(peer);
    }
    /// Advances the clock tick by tick, and returns the first changes that the controller makes.
    std::vector<ShardChange> advance(Duration time, const std::set<PeerId>& reporting) {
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
    bool commit(const std::vector<ShardChange>& changes) {
        ++table_.index;
        bool all_applied = true;
        for (const auto& [name, change] : changes)
            all_applied = replication::apply(table_.sets.at(name), change) && all_applied;
        controller_.on_applied(changes, table_);
        return all_applied;
    }
    bool grants(PeerId peer, std::uint64_t applied) {
        return controller_.grant({peer, ++number_, applied}, table_.index, now_).has_value();
    }
    SetChange change(ChangeKind kind, PeerId peer) {
        const auto& set = table_.sets.at(shard_at(0));
        SetChange set_change;
        set_change.kind = kind;
        set_change.epoch = set.epoch;
        set_change.version = set.version;
        set_change.peer = peer;
        if (const auto* replica = set.find(peer)) set_change.incarnation = replica->incarnation;
        return set_change;
    }

    TimePoint now_;
    FailoverController controller_;
    ReplicaSetTable table_;
    std::set<PeerId> refusing;
    std::set<PeerId> shutting_down;
    std::set<PeerId> full;
    std::map<PeerId, ProcessStart> started;
    std::uint64_t number_ = 0;
};

TEST_F(FailoverControllerTest, LeavesHealthySetAlone) {
    EXPECT_TRUE(advance(seconds(60), {kOne, kTwo, kThree}).empty());
}

TEST_F(FailoverControllerTest, RecoversFullReplicaOnlyAfterRestartAndWithSmallLag) {
    full = {kThree};
    EXPECT_TRUE(advance(seconds(1), {kOne, kTwo, kThree}).empty());
    ASSERT_TRUE(commit({{shard_at(0), change(ChangeKind::kRemove, kThree)}}));
    EXPECT_TRUE(advance(seconds(10), {kOne, kTwo, kThree}).empty());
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

TEST_F(FailoverControllerTest, ReplacesUnresponsivePrimaryAfterThreeSeconds) {
    report_all();
    const auto begin = now_;
    const auto changes = advance(seconds(5), {kTwo, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_GE(now_ - begin, seconds(3));
    EXPECT_LE(now_ - begin, milliseconds(3250));
    const auto& set_change = changes[0].change;
    EXPECT_EQ(set_change.kind, ChangeKind::kPromote);
    EXPECT_EQ(set_change.removed, kOne);
    EXPECT_EQ(set_change.start, start_of(set_change.peer));
    EXPECT_EQ(set_change.lease_ms, 0U) << "any lease has expired by then";
    EXPECT_TRUE(commit(changes));
}

TEST_F(FailoverControllerTest, ReplacesCrashedPrimaryAtOnceWithLongestLog) {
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
    EXPECT_TRUE(commit(changes));
    EXPECT_FALSE(grants(kOne, table_.index - 1)) << "nor before it has applied that";
    EXPECT_TRUE(grants(kOne, table_.index));
}

TEST_F(FailoverControllerTest, NewLeaderAssumesLeaseGrantedAtElection) {
    report_all();
    now_ += milliseconds(500);
    refusing = {kOne};
    report_all({kTwo, kThree});
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.lease_ms, 700U);
}

TEST_F(FailoverControllerTest, DoesNotRepeatPendingChange) {
    report_all();
    refusing = {kOne};
    const auto first = next();
    ASSERT_EQ(first.size(), 1U);
    EXPECT_TRUE(next().empty());
    controller_.outcome_unknown(first);
    EXPECT_TRUE(next().empty());
    // After a while the change is proposed again, and the lease stays held through both.
    const auto again = advance(seconds(6), {kTwo, kThree});
    ASSERT_EQ(again.size(), 1U);
    EXPECT_EQ(again[0].change.kind, ChangeKind::kPromote);
    EXPECT_EQ(again[0].change.version, first[0].change.version);
    EXPECT_FALSE(grants(kOne, 1000));
    // The first entry commits after all, which resolves both.
    ++table_.index;
    ASSERT_TRUE(replication::apply(table_.sets.at(shard_at(0)), first[0].change));
    refusing.clear();
    report_all();
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(grants(kOne, table_.index));
}

TEST_F(FailoverControllerTest, ReleasesLeaseHoldOfEntryThatNeverCommitted) {
    EXPECT_TRUE(advance(seconds(20), {kOne, kTwo, kThree}).empty());
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    const auto lost = next();
    ASSERT_EQ(lost.size(), 1U);
    EXPECT_TRUE(controller_.unresolved_holds().empty());
    controller_.outcome_unknown(lost);
    // The peer is back, and its removal is not proposed again.
    EXPECT_TRUE(advance(seconds(20), {kOne, kTwo, kThree}).empty());
    EXPECT_FALSE(grants(kTwo, 10)) << "the entry may still commit";
    const auto unresolved_holds = controller_.unresolved_holds();
    ASSERT_EQ(unresolved_holds.size(), 1U);
    // A later, equal change has a hold of its own.
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    ASSERT_EQ(next(), lost);
    controller_.resolve_holds(unresolved_holds, table_);
    EXPECT_FALSE(grants(kTwo, 10));
    controller_.outcome_unknown(lost);
    controller_.resolve_holds(controller_.unresolved_holds(), table_);
    EXPECT_TRUE(grants(kTwo, 10));
}

TEST_F(FailoverControllerTest, ReleasesLeaseHoldOfChangeWithoutEffect) {
    report_all();
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_FALSE(grants(kTwo, 10));
    controller_.on_applied(changes, table_);  // applied without effect
    EXPECT_TRUE(grants(kTwo, table_.index));
}

TEST_F(FailoverControllerTest, DemotesRestartedPrimaryButKeepsItInSync) {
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

TEST_F(FailoverControllerTest, ReplacesPrimaryWhoseRunningPeerLacksTheShard) {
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
    EXPECT_GE(now_ - begin, seconds(3)) << "the shard may be reopening";
    EXPECT_LE(now_ - begin, milliseconds(3500));
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kPromote);
    EXPECT_NE(changes[0].change.peer, kOne);
    EXPECT_EQ(changes[0].change.removed, replication::kNoPeer) << "its lease may still be valid";
    EXPECT_TRUE(commit(changes));
    // It is not a candidate when the other replicas fail, either.
    refusing = {kTwo, kThree};
    report(kOne, OpSeq(0), false);
    EXPECT_TRUE(next().empty());
}

TEST_F(FailoverControllerTest, KeepsPrimaryThatReopensInTime) {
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

TEST_F(FailoverControllerTest, SoleReplicaBecomesPrimaryAgainOnceOpen) {
    table_.sets = {{shard_at(0), set_of(kOne, {kOne})}};
    started[kOne] = ProcessStart(101);
    report(kOne, OpSeq(0), false);
    EXPECT_TRUE(next().empty());
    report(kOne, OpSeq(44));
    const auto changes = next();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.peer, kOne);
    EXPECT_EQ(changes[0].change.start, ProcessStart(101));
    EXPECT_TRUE(commit(changes));
    EXPECT_TRUE(next().empty());
}

TEST_F(FailoverControllerTest, RemovesUnresponsiveFollowersButNotLastReplica) {
    report_all();
    const auto begin = now_;
    const auto changes = advance(seconds(15), {kOne});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kRemove);
    EXPECT_GE(now_ - begin, seconds(10));
    EXPECT_TRUE(commit(changes));
    EXPECT_TRUE(commit(advance(seconds(1), {kOne})));
    EXPECT_EQ(table_.sets.at(shard_at(0)).in_sync_count(), 1U);
    EXPECT_TRUE(advance(seconds(20), {}).empty()) << "no replica could become primary";
    EXPECT_EQ(table_.sets.at(shard_at(0)).in_sync_count(), 1U);
}

TEST_F(FailoverControllerTest, RemovesCrashedFollowerQuickly) {
    report_all();
    refusing = {kThree};
    EXPECT_TRUE(next().empty());
    const auto begin = now_;
    const auto changes = advance(seconds(2), {kOne, kTwo});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kRemove);
    EXPECT_EQ(changes[0].change.peer, kThree);
    EXPECT_LE(now_ - begin, milliseconds(750));
}

TEST_F(FailoverControllerTest, ScreensProposals) {
    report_all({kOne});
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kRemove, kOne)}}, table_);
    EXPECT_TRUE(next().empty()) << "no other in-sync replica has reported";
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kForcePromote, kTwo)}}, table_);
    EXPECT_TRUE(next().empty()) << "only an operator does that";
    report_all();
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kRemove, kTwo)}}, table_);
    EXPECT_EQ(next().size(), 1U);
}

TEST_F(FailoverControllerTest, DefersProposalForVersionNotYetApplied) {
    report_all();
    auto early = change(ChangeKind::kRemove, kTwo);
    early.version.value += 1;
    controller_.on_proposals({{shard_at(0), early}}, table_);
    EXPECT_TRUE(next().empty());
    table_.sets.at(shard_at(0)).version.value += 1;
    EXPECT_EQ(next().size(), 1U);
    EXPECT_TRUE(next().empty());
}

TEST_F(FailoverControllerTest, RecoversDeadReplicaAfterDelay) {
    auto& set = table_.sets.at(shard_at(0));
    ASSERT_TRUE(replication::apply(set, change(ChangeKind::kRemove, kThree)));
    report_all();
    EXPECT_TRUE(next().empty());
    EXPECT_TRUE(advance(milliseconds(750), {kOne, kTwo, kThree}).empty());
    const auto changes = advance(seconds(1), {kOne, kTwo, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.kind, ChangeKind::kSetState);
    EXPECT_EQ(changes[0].change.state, ReplicaState::kCatchingUp);
    EXPECT_TRUE(commit(changes));
    // The primary admits it.
    controller_.on_proposals({{shard_at(0), change(ChangeKind::kAdmit, kThree)}}, table_);
    EXPECT_TRUE(commit(next()));
    EXPECT_EQ(set.in_sync_count(), 3U);
}

TEST_F(FailoverControllerTest, AbortsCatchUpOfUnresponsiveReplica) {
    auto& set = table_.sets.at(shard_at(0));
    ASSERT_TRUE(replication::apply(set, change(ChangeKind::kRemove, kThree)));
    report_all();
    auto catching = change(ChangeKind::kSetState, kThree);
    catching.state = ReplicaState::kCatchingUp;
    ASSERT_TRUE(replication::apply(set, catching));
    const auto changes = advance(seconds(6), {kOne, kTwo});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].change.state, ReplicaState::kDead);
    EXPECT_TRUE(commit(changes));
    EXPECT_TRUE(advance(seconds(30), {kOne, kTwo}).empty());
}

TEST_F(FailoverControllerTest, RespectsTransferLimits) {
    table_.sets.clear();
    for (std::uint32_t i = 0; i < 4; ++i) {
        auto& set = table_.sets[shard_at(i)] = set_of(kOne, {kOne, kThree});
        set.find(kThree)->in_sync = false;
        set.find(kThree)->state = ReplicaState::kDead;
    }
    report_all();
    const auto changes = advance(seconds(2), {kOne, kThree});
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_TRUE(commit(changes));
    EXPECT_TRUE(advance(seconds(3), {kOne, kThree}).empty());
    for (auto& [name, set] : table_.sets) {
        auto* replica = set.find(kThree);
        if (replica->state == ReplicaState::kCatchingUp) {
            replica->in_sync = true;
            replica->state = ReplicaState::kActive;
        }
    }
    EXPECT_EQ(next().size(), 1U);
}

TEST_F(FailoverControllerTest, StalledCatchUpFreesItsSlotAndIsAbortedWithBackoff) {
    table_.sets.clear();
    for (std::uint32_t i = 0; i < 2; ++i) {
        auto& set = table_.sets[shard_at(i)] = set_of(kOne, {kOne, kThree});
        set.find(kThree)->in_sync = false;
        set.find(kThree)->state = ReplicaState::kDead;
    }
    const auto state_of = [&](std::uint32_t i) {
        return table_.sets.at(shard_at(i)).find(kThree)->state;
    };
    EXPECT_TRUE(commit(advance(seconds(2), {kOne, kThree})));
    ASSERT_EQ(state_of(0), ReplicaState::kCatchingUp);
    EXPECT_TRUE(advance(milliseconds(4500), {kOne, kThree}).empty());
    // The log of the first replica does not grow, so the second one may start.
    EXPECT_TRUE(commit(advance(seconds(1), {kOne, kThree})));
    ASSERT_EQ(state_of(1), ReplicaState::kCatchingUp);
    table_.sets.at(shard_at(1)).find(kThree)->in_sync = true;
    table_.sets.at(shard_at(1)).find(kThree)->state = ReplicaState::kActive;
    auto delay = Duration::zero();
    for (int round = 0; round < 4; ++round) {
        auto begin = now_;
        EXPECT_TRUE(commit(advance(seconds(31), {kOne, kThree})));
        ASSERT_EQ(state_of(0), ReplicaState::kDead);
        begin = now_;
        EXPECT_TRUE(commit(advance(seconds(20), {kOne, kThree})));
        ASSERT_EQ(state_of(0), ReplicaState::kCatchingUp);
        EXPECT_GT(now_ - begin, delay + delay / 2) << "the delay grows each time";
        delay = now_ - begin;
    }
}

TEST_F(FailoverControllerTest, KeepsCatchUpThatMakesProgress) {
    auto& set = table_.sets.at(shard_at(0)) = set_of(kOne, {kOne, kThree});
    set.find(kThree)->in_sync = false;
    set.find(kThree)->state = ReplicaState::kCatchingUp;
    const auto send_heartbeat = [&](std::uint64_t appended, bool resyncing) {
        PeerHeartbeat heartbeat;
        heartbeat.start = start_of(kThree);
        ShardReport shard_report{shard_at(0), {}};
        shard_report.report.start = heartbeat.start;
        shard_report.report.appended = {Epoch(1), OpSeq(appended)};
        shard_report.report.resyncing = resyncing;
        heartbeat.shards.push_back(shard_report);
        controller_.on_report(kThree, heartbeat, table_, now_);
    };
    for (std::uint64_t i = 1; i <= 20; ++i) {
        for (int tick = 0; tick < 20; ++tick) {
            now_ += milliseconds(250);
            report(kOne);
            send_heartbeat(std::min<std::uint64_t>(i, 10), i > 10);
            ASSERT_TRUE(next().empty()) << i;
        }
    }
}

class FailoverActivationTest : public FailoverControllerTest {
  protected:
    FailoverActivationTest() {
        auto& set = table_.sets.at(shard_at(0)) = set_of(kOne, {kOne, kTwo, kThree});
        set.find(kThree)->state = ReplicaState::kCatchingUp;
    }
    /// Ticks until the replica on kThree is activated. `backlog(i)` is the number of its unindexed
    /// vectors at tick i.
    Duration time_to_activation(
        const std::function<std::optional<std::uint64_t>(std::uint64_t)>& backlog,
        std::uint64_t other_backlog) {
        const auto began = now_;
        for (std::uint64_t i = 0; i < 10'000; ++i) {
            now_ += milliseconds(250);
            for (const auto peer : {kOne, kTwo, kThree}) {
                PeerHeartbeat heartbeat;
                heartbeat.start = start_of(peer);
                ShardReport shard_report{shard_at(0), {}};
                shard_report.report.start = heartbeat.start;
                shard_report.report.appended = {Epoch(1), OpSeq(10)};
                shard_report.report.unindexed_vectors =
                    peer == kThree ? backlog(i) : std::optional(other_backlog);
                heartbeat.shards.push_back(shard_report);
                controller_.on_report(peer, heartbeat, table_, now_);
            }
            const auto changes = next();
            if (changes.empty()) continue;
            EXPECT_EQ(changes.front().change.kind, ChangeKind::kSetState);
            EXPECT_EQ(changes.front().change.state, ReplicaState::kActive);
            EXPECT_TRUE(commit(changes));
            break;
        }
        EXPECT_EQ(table_.sets.at(shard_at(0)).find(kThree)->state, ReplicaState::kActive);
        return now_ - began;
    }
};

TEST_F(FailoverActivationTest, ActivatesReplicaOnceIndexHasCaughtUp) {
    const auto took = time_to_activation(
        [](std::uint64_t i) {
            // The replica reports no backlog until it knows that it is in sync.
            return i < 4 ? std::nullopt : std::optional(i < 100 ? 10'000 - i * 90 : 50);
        },
        50);
    EXPECT_EQ(took, milliseconds(250) * 101);
}

TEST_F(FailoverActivationTest, StopsWaitingForBacklogThatDoesNotShrink) {
    EXPECT_LT(time_to_activation([](std::uint64_t) { return 5000; }, 0), seconds(32));
}

TEST_F(FailoverActivationTest, StopsWaitingForBacklogThatShrinksTooSlowly) {
    const auto took = time_to_activation([](std::uint64_t i) { return 1'000'000 - i; }, 0);
    EXPECT_GT(took, seconds(60));
    EXPECT_LT(took, seconds(902));
}

TEST_F(FailoverControllerTest, RepeatsChangeWhoseOutcomeWasNeverReported) {
    report_all();
    refusing = {kOne};
    const auto first = next();
    ASSERT_EQ(first.size(), 1U);
    EXPECT_TRUE(advance(seconds(14), {kTwo, kThree}).empty());
    const auto again = advance(seconds(2), {kTwo, kThree});
    ASSERT_EQ(again.size(), 1U);
    EXPECT_EQ(again[0].change.version, first[0].change.version);
    EXPECT_TRUE(commit(again));
}

TEST_F(FailoverControllerTest, DoesNotBlamePeersForOwnPause) {
    report_all();
    EXPECT_TRUE(next().empty());
    now_ += seconds(30);
    EXPECT_TRUE(next().empty());
    EXPECT_FALSE(advance(seconds(4), {kTwo, kThree}).empty());
}

TEST_F(FailoverControllerTest, DetectsReturningPeers) {
    EXPECT_TRUE(report(kTwo));
    now_ += milliseconds(250);
    EXPECT_FALSE(report(kTwo));
    now_ += seconds(1);
    EXPECT_TRUE(report(kTwo));
    EXPECT_FALSE(report(kTwo));
    started[kTwo] = start_of(kThree);
    EXPECT_TRUE(report(kTwo));
}

TEST_F(FailoverControllerTest, RemovesStoppingPeerInOneEntryAndDoesNotRecoverIt) {
    table_.sets[shard_at(1)] = set_of(kTwo, {kOne, kTwo, kThree});
    table_.sets[shard_at(2)] = set_of(kOne, {kOne});
    report_all();
    EXPECT_TRUE(next().empty());
    shutting_down = {kOne};
    EXPECT_TRUE(report(kOne)) << "the shutdown must not wait for the next tick";
    EXPECT_FALSE(report(kOne));
    const auto changes = next();
    EXPECT_EQ(changes.size(), 2U);
    EXPECT_TRUE(commit(changes));
    for (const std::uint32_t number : {0U, 1U}) {
        EXPECT_NE(table_.sets.at(shard_at(number)).primary, kOne);
        EXPECT_FALSE(table_.sets.at(shard_at(number)).in_sync(kOne));
    }
    EXPECT_TRUE(table_.sets.at(shard_at(2)).in_sync(kOne));
    EXPECT_TRUE(advance(seconds(5), {kOne, kTwo, kThree}).empty());
    // After a restart the peer catches up at once.
    shutting_down.clear();
    started[kOne] = replication::ProcessStart(777);
    const auto back = advance(milliseconds(250), {kOne, kTwo, kThree});
    ASSERT_FALSE(back.empty());
    EXPECT_EQ(back.front().change.state, ReplicaState::kCatchingUp);
}

TEST_F(FailoverControllerTest, BatchesChangesOfManyShardsIntoEntries) {
    for (std::uint32_t i = 0; i < 300; ++i)
        table_.sets[shard_at(i)] = set_of(kOne, {kOne, kTwo});
    report_all();
    refusing = {kOne};
    const auto first = next();
    EXPECT_EQ(first.size(), 256U);
    const auto second = next();
    EXPECT_EQ(second.size(), 44U);
    std::set<GlobalShardId> named;
    for (const auto& item : first)
        named.insert(item.shard);
    for (const auto& item : second)
        EXPECT_TRUE(named.insert(item.shard).second);
    EXPECT_TRUE(commit(first));
    EXPECT_TRUE(commit(second));
}

}  // namespace
}  // namespace qdrantd::cluster
