// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/findings.hpp>

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::ReplicaState;
using Kind = FindingKind;
using Kinds = std::multiset<FindingKind>;

constexpr std::uint64_t kGib = 1ULL << 30;
constexpr PeerId kA{1};
constexpr PeerId kB{2};
constexpr PeerId kC{3};

/// Three peers that answer, and collection `docs` whose only shard has a copy on each.
class FindingsTest : public ::testing::Test {
  protected:
    FindingsTest() {
        inputs_.self = kA;
        inputs_.clustered = true;
        inputs_.has_leader = true;
        for (const auto peer : {kA, kB, kC}) {
            PeerView view;
            view.uri = "http://host:6335/";
            view.responsive = true;
            view.report.is_voter = true;
            view.report.metadata_level = 2;
            view.diagnostics = roomy();
            inputs_.peers.emplace(peer, std::move(view));
        }
        record_.uid = 7;
        record_.incarnation = 70;
        record_.config.params.replication_factor = 3;
        record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB, kC})};
        publish();
    }

    static PeerDiagnostics roomy() {
        PeerDiagnostics is;
        is.disk_bytes = 100 * kGib;
        is.disk_free = 50 * kGib;
        is.memory_bytes = 16 * kGib;
        is.memory_free = 8 * kGib;
        return is;
    }
    /// The state has `record_` in its collections.
    void publish() {
        auto now = std::make_shared<consensus::MetaSnapshot>();
        for (const auto peer : {kA, kB, kC})
            EXPECT_TRUE(
                now->state.apply({{}, meta::PutPeer{peer, "http://host:6335"}}).answer.ok());
        meta::CreateCollection create{"docs", record_.config, record_.shards, record_.incarnation};
        const auto outcome = now->state.apply({{}, std::move(create)});
        EXPECT_TRUE(outcome.answer.ok());
        record_.uid = now->state.collection("docs")->uid;
        inputs_.metadata = std::move(now);
    }
    void lose(PeerId peer) { inputs_.peers.at(peer).responsive = false; }
    /// As after a removal from the cluster with its copies.
    void remove(PeerId peer) {
        inputs_.peers.erase(peer);
        for (auto& placement : record_.shards)
            std::erase_if(placement.set.replicas,
                          [&](const auto& copy) { return copy.peer == peer; });
    }
    void set_copy(PeerId peer, bool in_sync, ReplicaState state) {
        auto* copy = record_.shards.front().set.find(peer);
        copy->in_sync = in_sync;
        copy->state = state;
    }
    void trouble(PeerId peer, ReplicaProblem::Kind kind, bool serves, std::string reason = "why") {
        ReplicaProblem one{
            {record_.uid, record_.incarnation, ShardId(0)}, kind, serves, 90, 7, std::move(reason)};
        inputs_.peers.at(peer).diagnostics->problems.push_back(std::move(one));
    }
    /// Takes the replica out of the in-sync set with a log that ends at `seq`.
    void stale(PeerId peer, std::uint64_t seq) {
        set_copy(peer, false, ReplicaState::kDead);
        inputs_.peers.at(peer).diagnostics->stale_replicas.push_back(
            {{record_.uid, record_.incarnation, ShardId(0)}, {Epoch(1), OpSeq(seq)}});
    }
    static Kinds kinds(const std::vector<Finding>& found) {
        Kinds kinds;
        for (const auto& finding : found)
            kinds.insert(finding.kind);
        return kinds;
    }
    std::vector<Finding> of_docs() { return evaluate_collection_health(inputs_, "docs", record_); }
    Finding only() {
        auto found = of_docs();
        EXPECT_EQ(found.size(), 1U);
        return found.empty() ? Finding() : found.front();
    }
    Finding only_of_all() {
        auto found = evaluate_cluster_health(inputs_);
        EXPECT_EQ(found.size(), 1U);
        return found.empty() ? Finding() : found.front();
    }

    HealthInputs inputs_;
    meta::CollectionRecord record_;
};

TEST_F(FindingsTest, AWholeClusterHasNone) { EXPECT_TRUE(evaluate_cluster_health(inputs_).empty()); }

TEST_F(FindingsTest, UnmergedWritesAreAtRiskEvenIfTheirShardIsGone) {
    trouble(kC, ReplicaProblem::Kind::kUnmerged, true, "the log is corrupt");
    inputs_.peers.at(kC).diagnostics->problems.back().shard.shard = ShardId(9);
    const auto finding = only_of_all();
    EXPECT_EQ(finding.kind, Kind::kUnmergedWrites);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_NE(finding.message.find("the log is corrupt"), std::string::npos);
}

TEST_F(FindingsTest, WritesThatAnOperatorReplacedAreOnlyMentioned) {
    trouble(kC, ReplicaProblem::Kind::kSuperseded, true, "");
    EXPECT_EQ(only_of_all().severity, Severity::kInfo);
}

TEST_F(FindingsTest, ALostPeerIsToldWithWhatFollows) {
    lose(kC);
    const auto found = evaluate_cluster_health(inputs_);
    EXPECT_EQ(kinds(found),
              (Kinds{Kind::kPeerUnreachable, Kind::kQuorumMargin, Kind::kReplicasMissing}));
    for (const auto& finding : found)
        EXPECT_EQ(finding.severity, Severity::kDegraded) << finding.message;
    const auto replicas = only();
    EXPECT_EQ(replicas.message, "Shard 0 of `docs` has 2 of 3 copies.");
    EXPECT_EQ(replicas.next, "The copy on peer 3 catches up when it is back.");
    EXPECT_EQ(replicas.collection, "docs");
    EXPECT_EQ(replicas.shard, ShardId(0));
    EXPECT_EQ(replicas.replicas->there, 2U);
    EXPECT_EQ(replicas.replicas->wanted, 3U);
}

TEST_F(FindingsTest, CopiesAreMissedAfterTheirPeerWasRemoved) {
    remove(kC);
    auto finding = only();
    EXPECT_EQ(finding.kind, Kind::kReplicasMissing);
    EXPECT_EQ(finding.next, "");
    EXPECT_NE(finding.action.find("add a peer"), std::string::npos) << finding.action;
    inputs_.peers[PeerId(9)].responsive = true;
    finding = only();
    EXPECT_EQ(
        finding.action,
        "Make another copy with `replicate_shard`: shard_id 0, from_peer_id 1, to_peer_id 9.");
}

TEST_F(FindingsTest, TheAutopilotIsNamedWhereItHelps) {
    inputs_.repair_delay = std::chrono::minutes(10);
    lose(kC);
    EXPECT_EQ(only().next, "The copy on peer 3 catches up when it is back.");
    inputs_.peers[PeerId(9)].responsive = true;
    EXPECT_EQ(only().next,
              "The copy on peer 3 catches up when it is back. The autopilot makes another one "
              "elsewhere when that takes longer than 600 s.");
    remove(kC);
    EXPECT_EQ(only().next, "The autopilot makes another copy.");
}

TEST_F(FindingsTest, CopiesAreMissedAfterTheFactorWasRaised) {
    record_.config.params.replication_factor = 5;
    EXPECT_EQ(only().message, "Shard 0 of `docs` has 3 of 5 copies.");
}

TEST_F(FindingsTest, OneCopyLeftIsARisk) {
    record_.config.params.replication_factor = 2;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    set_copy(kB, false, ReplicaState::kCatchingUp);
    const auto finding = only();
    EXPECT_EQ(finding.kind, Kind::kLastReplica);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_EQ(finding.peer, kA);
    EXPECT_EQ(finding.message,
              "Shard 0 of `docs` has 1 of 2 copies. Without peer 1 the shard cannot be used.");
    EXPECT_EQ(finding.next, "The copy on peer 2 is filled from the others.");
    EXPECT_EQ(finding.action, "");
}

TEST_F(FindingsTest, OneCopyIsAllThatSomeWant) {
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA})};
    EXPECT_TRUE(of_docs().empty());
}

TEST_F(FindingsTest, AListenerIsNoCopyThatIsMissed) {
    set_copy(kC, false, ReplicaState::kListener);
    EXPECT_TRUE(of_docs().empty());
}

TEST_F(FindingsTest, OneCopyBesideListenersIsARisk) {
    set_copy(kB, false, ReplicaState::kListener);
    set_copy(kC, false, ReplicaState::kListener);
    EXPECT_EQ(only().kind, Kind::kLastReplica);
}

TEST_F(FindingsTest, AShardWithoutACopyInSyncIsLost) {
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    set_copy(kA, false, ReplicaState::kDead);
    remove(kB);
    stale(kA, 10);
    const auto finding = only();
    EXPECT_EQ(finding.kind, Kind::kShardLost);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_NE(finding.action.find("shard_id 0, peer_id 1"), std::string::npos) << finding.action;
}

TEST_F(FindingsTest, ACorruptLastReplicaIsReplacedByTheMostRecentHealthyOne) {
    const auto expect_advice = [this](const std::string& text) {
        const auto found = of_docs();
        ASSERT_FALSE(found.empty());
        for (const auto& finding : found)
            EXPECT_NE(finding.action.find(text), std::string::npos) << finding.action;
    };
    trouble(kA, ReplicaProblem::Kind::kCorrupt, false);
    stale(kB, 10);
    stale(kC, 11);
    expect_advice("`force_promote_replica`: shard_id 0, peer_id 3");
    trouble(kC, ReplicaProblem::Kind::kCorrupt, true);
    expect_advice("`force_promote_replica`: shard_id 0, peer_id 2");
    lose(kB);
    expect_advice("Recover the shard from a snapshot");
}

TEST_F(FindingsTest, AnUnreachableTargetOfReshardingFailsNoRequests) {
    record_.shards.emplace_back(ShardId(1), std::vector{kC});
    record_.config.params.replication_factor = 1;
    record_.resharding.emplace().shard = ShardId(1);
    lose(kC);
    EXPECT_EQ(only().severity, Severity::kDegraded);
    EXPECT_NE(only().action.find("abort_resharding"), std::string::npos);
    record_.resharding->stage = meta::ReshardingStage::kReadCommitted;
    EXPECT_EQ(only().severity, Severity::kUnavailable);
}

TEST_F(FindingsTest, AShardWhoseCopiesAreAwayIsUnavailable) {
    record_.shards = {meta::ShardPlacement(ShardId(0), {kC})};
    lose(kC);
    EXPECT_EQ(only().kind, Kind::kShardUnavailable);
}

TEST_F(FindingsTest, WithoutAMajorityACopyMayTakeWritesAlone) {
    lose(kB);
    lose(kC);
    inputs_.has_leader = false;
    inputs_.degraded_primaries.supported_by_all = true;
    // It will when a write comes.
    EXPECT_EQ(only().kind, Kind::kLastReplica);
    trouble(kA, ReplicaProblem::Kind::kDegradedPrimary, true);
    const auto finding = only();
    EXPECT_EQ(finding.kind, Kind::kDegradedPrimary);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_EQ(finding.peer, kA);
    EXPECT_NE(finding.message.find("7 operations have one copy"), std::string::npos);
    // As many are away as there are copies.
    inputs_.peers.at(kA).diagnostics->problems.clear();
    record_.config.params.replication_factor = 2;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    EXPECT_EQ(only().kind, Kind::kWritesStopped);
}

TEST_F(FindingsTest, WithoutAMajorityWritesNeedAllCopies) {
    lose(kB);
    lose(kC);
    inputs_.has_leader = false;
    inputs_.degraded_primaries.allowed = false;
    auto finding = only();
    EXPECT_EQ(finding.kind, Kind::kWritesStopped);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_EQ(kinds(evaluate_cluster_health(inputs_)), (Kinds{Kind::kNoMajority, Kind::kPeerUnreachable,
                                              Kind::kPeerUnreachable, Kind::kWritesStopped}));
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA})};
    EXPECT_TRUE(of_docs().empty());
}

TEST_F(FindingsTest, AMissingLeaderIsARiskOnceItLasts) {
    inputs_.has_leader = false;
    inputs_.leaderless_for = std::chrono::seconds(2);
    EXPECT_EQ(only_of_all().severity, Severity::kDegraded);
    inputs_.leaderless_for = std::chrono::seconds(20);
    const auto finding = only_of_all();
    EXPECT_EQ(finding.kind, Kind::kNoLeader);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
}

TEST_F(FindingsTest, ADamagedCopyIsFilledAnewUnlessItIsTheLast) {
    trouble(kB, ReplicaProblem::Kind::kCorrupt, false, "block 7 of /data/x/y differs");
    auto found = of_docs();
    EXPECT_EQ(kinds(found), (Kinds{Kind::kReplicaCorrupt, Kind::kReplicasMissing}));
    const auto corrupt = std::find_if(
        found.begin(), found.end(), [](const auto& one) { return one.kind == Kind::kReplicaCorrupt; });
    EXPECT_EQ(corrupt->severity, Severity::kDegraded);
    EXPECT_EQ(corrupt->peer, kB);
    EXPECT_EQ(corrupt->message.find("/data"), std::string::npos) << corrupt->message;
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kB})};
    found = of_docs();
    EXPECT_EQ(kinds(found), (Kinds{Kind::kReplicaCorrupt, Kind::kShardUnavailable}));
    EXPECT_EQ(found.front().severity, Severity::kUnavailable);
}

TEST_F(FindingsTest, OtherTroublesOfCopies) {
    trouble(kB, ReplicaProblem::Kind::kIndex, true);
    EXPECT_EQ(only().kind, Kind::kIndexNotBuilt);
    inputs_.peers.at(kB).diagnostics->problems.clear();
    set_copy(kB, false, ReplicaState::kCatchingUp);
    trouble(kB, ReplicaProblem::Kind::kTransferStalled, false, "");
    EXPECT_EQ(kinds(of_docs()), (Kinds{Kind::kTransferStuck, Kind::kReplicasMissing}));
}

TEST_F(FindingsTest, AProcessAloneTellsOfItself) {
    inputs_.clustered = false;
    inputs_.has_leader = false;
    inputs_.peers.erase(kB);
    inputs_.peers.erase(kC);
    EXPECT_TRUE(evaluate_cluster_health(inputs_).empty());
    trouble(kA, ReplicaProblem::Kind::kNotOpened, false);
    const auto finding = only_of_all();
    EXPECT_EQ(finding.kind, Kind::kShardNotOpened);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_EQ(finding.message, "Shard 0 of `docs` cannot be opened: why.");
}

TEST_F(FindingsTest, DisksThatFillUp) {
    auto& is = *inputs_.peers.at(kB).diagnostics;
    is.disk_free = 5 * kGib;
    EXPECT_EQ(only_of_all().kind, Kind::kDiskLow);
    is.disk_free = 10UL << 20;
    auto finding = only_of_all();
    EXPECT_EQ(finding.kind, Kind::kDiskFull);
    EXPECT_EQ(finding.severity, Severity::kDegraded);
    EXPECT_EQ(finding.peer, kB);
    EXPECT_EQ(finding.message, "The disk of peer 2 is full: 10 MiB of 100.0 GiB are free.");
    for (auto& [peer, view] : inputs_.peers)
        view.diagnostics->disk_free = 0;
    EXPECT_EQ(evaluate_cluster_health(inputs_).front().severity, Severity::kUnavailable);
    // Much is enough, whatever share it is.
    for (auto& [peer, view] : inputs_.peers) {
        view.diagnostics->disk_bytes = 10'000 * kGib;
        view.diagnostics->disk_free = 30 * kGib;
    }
    EXPECT_TRUE(evaluate_cluster_health(inputs_).empty());
}

TEST_F(FindingsTest, WhatPeersTellOfThemselves) {
    auto& view = inputs_.peers.at(kB);
    view.diagnostics->memory_free = kGib / 10;
    EXPECT_EQ(only_of_all().kind, Kind::kMemoryLow);
    view.diagnostics = roomy();
    view.diagnostics->opened = false;
    EXPECT_EQ(only_of_all().kind, Kind::kPeerStarting);
    view.diagnostics->recovery_mode = "too much";
    EXPECT_EQ(only_of_all().kind, Kind::kRecoveryMode);
    view.diagnostics = roomy();
    view.report.lane = "stopped_with_err";
    EXPECT_EQ(only_of_all().kind, Kind::kConsensusStopped);
}

TEST_F(FindingsTest, AnUpgradeUnderWayIsNothingBad) {
    inputs_.peers.at(kB).report.metadata_level = 1;
    inputs_.peers.at(kB).diagnostics.reset();
    const auto finding = only_of_all();
    EXPECT_EQ(finding.kind, Kind::kOlderVersion);
    EXPECT_EQ(finding.severity, Severity::kInfo);
    EXPECT_EQ(finding.peer, kB);
}

TEST_F(FindingsTest, ARemovedPeerTellsOnlyThat) {
    lose(kB);
    inputs_.removed = true;
    EXPECT_EQ(only_of_all().kind, Kind::kPeerRemoved);
}

TEST(FindingTracker, KeepWhatGoesOnAndForgetTheRest) {
    FindingTracker times;
    Finding one;
    one.shard = ShardId(1);
    Finding other;
    other.shard = ShardId(2);
    std::vector<Finding> found{one};
    times.stamp(found, 100);
    EXPECT_EQ(found[0].since, 100);
    found = {other, one};
    times.stamp(found, 200);
    EXPECT_EQ(found[0].since, 200);
    EXPECT_EQ(found[1].since, 100);
    found = {other};
    times.stamp(found, 300);
    found = {one};
    times.stamp(found, 400);
    EXPECT_EQ(found[0].since, 400);
}

TEST(FindingNames, AreUnlike) {
    std::set<std::string_view> names;
    for (std::size_t kind = 0; kind < kFindingKinds; ++kind)
        names.insert(finding_name(static_cast<FindingKind>(kind)));
    EXPECT_EQ(names.size(), kFindingKinds);
    EXPECT_FALSE(names.contains(""));
}

}  // namespace
}  // namespace qdrantd::cluster
