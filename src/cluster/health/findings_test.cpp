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

/// Three responsive peers, and a collection `docs` whose only shard has a replica on each.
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
            view.report.feature_version = 2;
            view.diagnostics = healthy_diagnostics();
            inputs_.peers.emplace(peer, std::move(view));
        }
        record_.uid = 7;
        record_.incarnation = 70;
        record_.config.params.replication_factor = 3;
        record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB, kC})};
        publish();
    }

    static PeerDiagnostics healthy_diagnostics() {
        PeerDiagnostics diagnostics;
        diagnostics.disk_bytes = 100 * kGib;
        diagnostics.disk_free = 50 * kGib;
        diagnostics.memory_bytes = 16 * kGib;
        diagnostics.memory_free = 8 * kGib;
        return diagnostics;
    }
    /// Publishes metadata that contains `record_`.
    void publish() {
        auto snapshot = std::make_shared<consensus::MetaSnapshot>();
        for (const auto peer : {kA, kB, kC})
            EXPECT_TRUE(
                snapshot->state.apply({{}, meta::PutPeer{peer, "http://host:6335"}}).result.ok());
        meta::CreateCollection create{"docs", record_.config, record_.shards, record_.incarnation};
        const auto outcome = snapshot->state.apply({{}, std::move(create)});
        EXPECT_TRUE(outcome.result.ok());
        record_.uid = snapshot->state.collection("docs")->uid;
        inputs_.metadata = std::move(snapshot);
    }
    void lose(PeerId peer) { inputs_.peers.at(peer).responsive = false; }
    /// Simulates the removal of the peer and its replicas from the cluster.
    void remove(PeerId peer) {
        inputs_.peers.erase(peer);
        for (auto& placement : record_.shards)
            std::erase_if(placement.set.replicas,
                          [&](const auto& replica) { return replica.peer == peer; });
    }
    void set_replica(PeerId peer, bool in_sync, ReplicaState state) {
        auto* replica = record_.shards.front().set.find(peer);
        replica->in_sync = in_sync;
        replica->state = state;
    }
    void add_problem(PeerId peer, ReplicaProblem::Kind kind, bool serves,
                     std::string reason = "why") {
        ReplicaProblem item{
            {record_.uid, record_.incarnation, ShardId(0)}, kind, serves, 90, 7, std::move(reason)};
        inputs_.peers.at(peer).diagnostics->problems.push_back(std::move(item));
    }
    /// Takes the replica out of the in-sync set with a log that ends at `seq`.
    void stale(PeerId peer, std::uint64_t seq) {
        set_replica(peer, false, ReplicaState::kDead);
        inputs_.peers.at(peer).diagnostics->stale_replicas.push_back(
            {{record_.uid, record_.incarnation, ShardId(0)}, {Epoch(1), OpSeq(seq)}});
    }
    static Kinds kinds(const std::vector<Finding>& findings) {
        Kinds kinds;
        for (const auto& finding : findings)
            kinds.insert(finding.kind);
        return kinds;
    }
    std::vector<Finding> docs_findings() {
        return evaluate_collection_health(inputs_, "docs", record_);
    }
    Finding only_docs_finding() {
        auto findings = docs_findings();
        EXPECT_EQ(findings.size(), 1U);
        return findings.empty() ? Finding() : findings.front();
    }
    Finding only_cluster_finding() {
        auto findings = evaluate_cluster_health(inputs_);
        EXPECT_EQ(findings.size(), 1U);
        return findings.empty() ? Finding() : findings.front();
    }

    HealthInputs inputs_;
    meta::CollectionRecord record_;
};

TEST_F(FindingsTest, HealthyClusterHasNoFindings) {
    EXPECT_TRUE(evaluate_cluster_health(inputs_).empty());
}

TEST_F(FindingsTest, UnmergedWritesAreAtRiskEvenIfTheirShardIsGone) {
    add_problem(kC, ReplicaProblem::Kind::kUnmerged, true, "the log is corrupt");
    inputs_.peers.at(kC).diagnostics->problems.back().shard.shard = ShardId(9);
    const auto finding = only_cluster_finding();
    EXPECT_EQ(finding.kind, Kind::kUnmergedWrites);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_NE(finding.message.find("the log is corrupt"), std::string::npos);
}

TEST_F(FindingsTest, SupersededWritesAreOnlyInformational) {
    add_problem(kC, ReplicaProblem::Kind::kSuperseded, true, "");
    EXPECT_EQ(only_cluster_finding().severity, Severity::kInfo);
}

TEST_F(FindingsTest, ReportsUnreachablePeerAndItsConsequences) {
    lose(kC);
    const auto findings = evaluate_cluster_health(inputs_);
    EXPECT_EQ(kinds(findings),
              (Kinds{Kind::kPeerUnreachable, Kind::kQuorumMargin, Kind::kReplicasMissing}));
    for (const auto& finding : findings)
        EXPECT_EQ(finding.severity, Severity::kDegraded) << finding.message;
    const auto replicas = only_docs_finding();
    EXPECT_EQ(replicas.message, "Shard 0 of `docs` has 2 of 3 replicas.");
    EXPECT_EQ(replicas.next, "The replica on peer 3 catches up when its peer is back.");
    EXPECT_EQ(replicas.collection, "docs");
    EXPECT_EQ(replicas.shard, ShardId(0));
    EXPECT_EQ(replicas.replicas->serving, 2U);
    EXPECT_EQ(replicas.replicas->desired, 3U);
}

TEST_F(FindingsTest, ReportsMissingReplicasAfterPeerRemoval) {
    remove(kC);
    auto finding = only_docs_finding();
    EXPECT_EQ(finding.kind, Kind::kReplicasMissing);
    EXPECT_EQ(finding.next, "");
    EXPECT_NE(finding.action.find("add a peer"), std::string::npos) << finding.action;
    inputs_.peers[PeerId(9)].responsive = true;
    finding = only_docs_finding();
    EXPECT_EQ(
        finding.action,
        "Create another replica with `replicate_shard`: shard_id 0, from_peer_id 1, to_peer_id 9.");
}

TEST_F(FindingsTest, MentionsAutopilotWhereItHelps) {
    inputs_.repair_delay = std::chrono::minutes(10);
    lose(kC);
    EXPECT_EQ(only_docs_finding().next, "The replica on peer 3 catches up when its peer is back.");
    inputs_.peers[PeerId(9)].responsive = true;
    EXPECT_EQ(only_docs_finding().next,
              "The replica on peer 3 catches up when its peer is back. The autopilot creates a "
              "replacement "
              "elsewhere if that takes longer than 600 s.");
    remove(kC);
    EXPECT_EQ(only_docs_finding().next, "The autopilot creates another replica.");
}

TEST_F(FindingsTest, ReportsMissingReplicasAfterFactorIsRaised) {
    record_.config.params.replication_factor = 5;
    EXPECT_EQ(only_docs_finding().message, "Shard 0 of `docs` has 3 of 5 replicas.");
}

TEST_F(FindingsTest, LastReplicaIsAtRisk) {
    record_.config.params.replication_factor = 2;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    set_replica(kB, false, ReplicaState::kCatchingUp);
    const auto finding = only_docs_finding();
    EXPECT_EQ(finding.kind, Kind::kLastReplica);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_EQ(finding.peer, kA);
    EXPECT_EQ(finding.message,
              "Shard 0 of `docs` has 1 of 2 replicas. If peer 1 also fails, the shard becomes "
              "unavailable.");
    EXPECT_EQ(finding.next, "The replica on peer 2 is being resynced.");
    EXPECT_EQ(finding.action, "");
}

TEST_F(FindingsTest, SingleReplicaIsHealthyAtFactorOne) {
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA})};
    EXPECT_TRUE(docs_findings().empty());
}

TEST_F(FindingsTest, ListenerIsNotAMissingReplica) {
    set_replica(kC, false, ReplicaState::kListener);
    EXPECT_TRUE(docs_findings().empty());
}

TEST_F(FindingsTest, LastReplicaBesideListenersIsAtRisk) {
    set_replica(kB, false, ReplicaState::kListener);
    set_replica(kC, false, ReplicaState::kListener);
    EXPECT_EQ(only_docs_finding().kind, Kind::kLastReplica);
}

TEST_F(FindingsTest, ShardWithoutInSyncReplicaIsLost) {
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    set_replica(kA, false, ReplicaState::kDead);
    remove(kB);
    stale(kA, 10);
    const auto finding = only_docs_finding();
    EXPECT_EQ(finding.kind, Kind::kShardLost);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_NE(finding.action.find("shard_id 0, peer_id 1"), std::string::npos) << finding.action;
}

TEST_F(FindingsTest, RecommendsMostRecentHealthyReplicaWhenLastIsCorrupt) {
    const auto expect_advice = [this](const std::string& text) {
        const auto findings = docs_findings();
        ASSERT_FALSE(findings.empty());
        for (const auto& finding : findings)
            EXPECT_NE(finding.action.find(text), std::string::npos) << finding.action;
    };
    add_problem(kA, ReplicaProblem::Kind::kCorrupt, false);
    stale(kB, 10);
    stale(kC, 11);
    expect_advice("`force_promote_replica`: shard_id 0, peer_id 3");
    add_problem(kC, ReplicaProblem::Kind::kCorrupt, true);
    expect_advice("`force_promote_replica`: shard_id 0, peer_id 2");
    lose(kB);
    expect_advice("Recover the shard from a snapshot");
}

TEST_F(FindingsTest, UnreachableReshardingTargetFailsNoRequests) {
    record_.shards.emplace_back(ShardId(1), std::vector{kC});
    record_.config.params.replication_factor = 1;
    record_.resharding.emplace().shard = ShardId(1);
    lose(kC);
    EXPECT_EQ(only_docs_finding().severity, Severity::kDegraded);
    EXPECT_NE(only_docs_finding().action.find("abort_resharding"), std::string::npos);
    record_.resharding->stage = meta::ReshardingStage::kReadCommitted;
    EXPECT_EQ(only_docs_finding().severity, Severity::kUnavailable);
}

TEST_F(FindingsTest, ShardWithUnreachableReplicasIsUnavailable) {
    record_.shards = {meta::ShardPlacement(ShardId(0), {kC})};
    lose(kC);
    EXPECT_EQ(only_docs_finding().kind, Kind::kShardUnavailable);
}

TEST_F(FindingsTest, ReportsDegradedPrimaryWithoutQuorum) {
    lose(kB);
    lose(kC);
    inputs_.has_leader = false;
    inputs_.degraded_primaries.supported_by_all = true;
    // The replica becomes degraded primary only when a write arrives.
    EXPECT_EQ(only_docs_finding().kind, Kind::kLastReplica);
    add_problem(kA, ReplicaProblem::Kind::kDegradedPrimary, true);
    const auto finding = only_docs_finding();
    EXPECT_EQ(finding.kind, Kind::kDegradedPrimary);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
    EXPECT_EQ(finding.peer, kA);
    EXPECT_NE(finding.message.find("7 operations exist on this replica only"), std::string::npos);
    // As many peers are unreachable as the shard has replicas.
    inputs_.peers.at(kA).diagnostics->problems.clear();
    record_.config.params.replication_factor = 2;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA, kB})};
    EXPECT_EQ(only_docs_finding().kind, Kind::kWritesStopped);
}

TEST_F(FindingsTest, WritesStopWithoutQuorumIfDegradedWritesAreDisabled) {
    lose(kB);
    lose(kC);
    inputs_.has_leader = false;
    inputs_.degraded_primaries.allowed = false;
    auto finding = only_docs_finding();
    EXPECT_EQ(finding.kind, Kind::kWritesStopped);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_EQ(kinds(evaluate_cluster_health(inputs_)),
              (Kinds{Kind::kNoMajority, Kind::kPeerUnreachable, Kind::kPeerUnreachable,
                     Kind::kWritesStopped}));
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kA})};
    EXPECT_TRUE(docs_findings().empty());
}

TEST_F(FindingsTest, MissingLeaderBecomesRiskOverTime) {
    inputs_.has_leader = false;
    inputs_.leaderless_for = std::chrono::seconds(2);
    EXPECT_EQ(only_cluster_finding().severity, Severity::kDegraded);
    inputs_.leaderless_for = std::chrono::seconds(20);
    const auto finding = only_cluster_finding();
    EXPECT_EQ(finding.kind, Kind::kNoLeader);
    EXPECT_EQ(finding.severity, Severity::kAtRisk);
}

TEST_F(FindingsTest, CorruptReplicaIsDegradedUnlessItIsTheLast) {
    add_problem(kB, ReplicaProblem::Kind::kCorrupt, false, "block 7 of /data/x/y differs");
    auto findings = docs_findings();
    EXPECT_EQ(kinds(findings), (Kinds{Kind::kReplicaCorrupt, Kind::kReplicasMissing}));
    const auto corrupt = std::find_if(findings.begin(), findings.end(), [](const auto& item) {
        return item.kind == Kind::kReplicaCorrupt;
    });
    EXPECT_EQ(corrupt->severity, Severity::kDegraded);
    EXPECT_EQ(corrupt->peer, kB);
    EXPECT_EQ(corrupt->message.find("/data"), std::string::npos) << corrupt->message;
    record_.config.params.replication_factor = 1;
    record_.shards = {meta::ShardPlacement(ShardId(0), {kB})};
    findings = docs_findings();
    EXPECT_EQ(kinds(findings), (Kinds{Kind::kReplicaCorrupt, Kind::kShardUnavailable}));
    EXPECT_EQ(findings.front().severity, Severity::kUnavailable);
}

TEST_F(FindingsTest, ReportsFailedIndexAndStalledTransfer) {
    add_problem(kB, ReplicaProblem::Kind::kIndex, true);
    EXPECT_EQ(only_docs_finding().kind, Kind::kIndexNotBuilt);
    inputs_.peers.at(kB).diagnostics->problems.clear();
    set_replica(kB, false, ReplicaState::kCatchingUp);
    add_problem(kB, ReplicaProblem::Kind::kTransferStalled, false, "");
    EXPECT_EQ(kinds(docs_findings()), (Kinds{Kind::kTransferStuck, Kind::kReplicasMissing}));
}

TEST_F(FindingsTest, ReportsProblemsOfStandaloneNode) {
    inputs_.clustered = false;
    inputs_.has_leader = false;
    inputs_.peers.erase(kB);
    inputs_.peers.erase(kC);
    EXPECT_TRUE(evaluate_cluster_health(inputs_).empty());
    add_problem(kA, ReplicaProblem::Kind::kNotOpened, false);
    const auto finding = only_cluster_finding();
    EXPECT_EQ(finding.kind, Kind::kShardNotOpened);
    EXPECT_EQ(finding.severity, Severity::kUnavailable);
    EXPECT_EQ(finding.message, "Shard 0 of `docs` cannot be opened: why.");
}

TEST_F(FindingsTest, ReportsLowAndFullDisks) {
    auto& diagnostics = *inputs_.peers.at(kB).diagnostics;
    diagnostics.disk_free = 5 * kGib;
    EXPECT_EQ(only_cluster_finding().kind, Kind::kDiskLow);
    diagnostics.disk_free = 10UL << 20;
    auto finding = only_cluster_finding();
    EXPECT_EQ(finding.kind, Kind::kDiskFull);
    EXPECT_EQ(finding.severity, Severity::kDegraded);
    EXPECT_EQ(finding.peer, kB);
    EXPECT_EQ(finding.message, "The disk of peer 2 is full: 10 MiB of 100.0 GiB are free.");
    for (auto& [peer, view] : inputs_.peers)
        view.diagnostics->disk_free = 0;
    EXPECT_EQ(evaluate_cluster_health(inputs_).front().severity, Severity::kUnavailable);
    // Ample free space is enough, however small a share of the disk it is.
    for (auto& [peer, view] : inputs_.peers) {
        view.diagnostics->disk_bytes = 10'000 * kGib;
        view.diagnostics->disk_free = 30 * kGib;
    }
    EXPECT_TRUE(evaluate_cluster_health(inputs_).empty());
}

TEST_F(FindingsTest, ReportsProblemsFromPeerDiagnostics) {
    auto& view = inputs_.peers.at(kB);
    view.diagnostics->memory_free = kGib / 10;
    EXPECT_EQ(only_cluster_finding().kind, Kind::kMemoryLow);
    view.diagnostics = healthy_diagnostics();
    view.diagnostics->opened = false;
    EXPECT_EQ(only_cluster_finding().kind, Kind::kPeerStarting);
    view.diagnostics->recovery_mode = "too much";
    EXPECT_EQ(only_cluster_finding().kind, Kind::kRecoveryMode);
    view.diagnostics = healthy_diagnostics();
    view.report.thread_state = "stopped_with_err";
    EXPECT_EQ(only_cluster_finding().kind, Kind::kConsensusStopped);
}

TEST_F(FindingsTest, RollingUpgradeIsOnlyInformational) {
    inputs_.peers.at(kB).report.feature_version = 1;
    inputs_.peers.at(kB).diagnostics.reset();
    const auto finding = only_cluster_finding();
    EXPECT_EQ(finding.kind, Kind::kOlderVersion);
    EXPECT_EQ(finding.severity, Severity::kInfo);
    EXPECT_EQ(finding.peer, kB);
}

TEST_F(FindingsTest, RemovedPeerReportsOnlyItsRemoval) {
    lose(kB);
    inputs_.removed = true;
    EXPECT_EQ(only_cluster_finding().kind, Kind::kPeerRemoved);
}

TEST(FindingTracker, KeepsStartTimeUntilFindingDisappears) {
    FindingTracker tracker;
    Finding first;
    first.shard = ShardId(1);
    Finding second;
    second.shard = ShardId(2);
    std::vector<Finding> findings{first};
    tracker.stamp(findings, 100);
    EXPECT_EQ(findings[0].since, 100);
    findings = {second, first};
    tracker.stamp(findings, 200);
    EXPECT_EQ(findings[0].since, 200);
    EXPECT_EQ(findings[1].since, 100);
    findings = {second};
    tracker.stamp(findings, 300);
    findings = {first};
    tracker.stamp(findings, 400);
    EXPECT_EQ(findings[0].since, 400);
}

TEST(FindingNames, AreDistinct) {
    std::set<std::string_view> names;
    for (std::size_t kind = 0; kind < kFindingKinds; ++kind)
        names.insert(finding_name(static_cast<FindingKind>(kind)));
    EXPECT_EQ(names.size(), kFindingKinds);
    EXPECT_FALSE(names.contains(""));
}

}  // namespace
}  // namespace qdrantd::cluster
