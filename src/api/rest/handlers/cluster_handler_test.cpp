// SPDX-License-Identifier: Apache-2.0
// Tests the cluster endpoints against fake services.
#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

constexpr std::int64_t kInstant = 1'700'000'000'123;  // 2023-11-14T22:13:20.123Z

class ClusterHandlerTest : public testing::Test {
  protected:
    void SetUp() override {
        Options options;
        options.host = "127.0.0.1";
        options.port = 0;
        options.cluster.tick_period_ms = 50;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_, nullptr,
                        &health_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
    }

    /// Makes this peer a follower in a cluster.
    void enable() {
        cluster_.status.enabled = true;
        cluster_.status.peers = {{PeerId(5), "http://a:6335/"}, {PeerId(9), "http://b:6335/"}};
        auto& status = cluster_.status.consensus;
        status.identity = {PeerId(5), 77, "http://a:6335/"};
        status.term = 3;
        status.commit = 40;
        status.pending = 2;
        status.applied = 38;
        status.state_hash = 0xabc;
        status.leader = PeerId(9);
        status.role = raft::Role::kFollower;
        status.is_voter = true;
        status.thread_state = consensus::ConsensusStatus::ThreadState::kWorking;
        status.last_update_unix_ms = kInstant;
    }

    /// Places one shard on both peers, and another only on the remote peer.
    void add_replicas() {
        collections_.names = {"things"};
        auto& shards = collections_.shards;
        const PeerId local_peer(5);
        const PeerId remote_peer(9);
        shards.peer = local_peer;
        shards.shard_count = 2;
        shards.local = {{ShardId(1), model::ShardKey("a"), local_peer, "Active", 12}};
        shards.remote = {{ShardId(1), model::ShardKey("a"), remote_peer, "Partial"},
                         {ShardId(2), model::ShardKey(std::uint64_t{7}), remote_peer, "Active"}};
        shards.transfers = {{{ShardId(1), std::nullopt, local_peer, remote_peer},
                             true,
                             meta::TransferMethod::kSnapshot,
                             ""}};
    }

    RawResponse request(std::string_view method, std::string_view path,
                        std::string_view body = "") {
        return RawClient(server_->port()).request(method, path, body);
    }
    /// Sends a request and returns the JSON of the response's `result`.
    std::string result(std::string_view method, std::string_view path, std::string_view body = "") {
        const auto response = request(method, path, body);
        EXPECT_EQ(response.status, 200) << path << " " << response.body;
        const auto end = response.body.rfind(R"(,"status":"ok","time":)");
        constexpr std::string_view kResultPrefix = R"({"result":)";
        if (!response.body.starts_with(kResultPrefix) || end == std::string::npos)
            return response.body;
        return response.body.substr(kResultPrefix.size(), end - kResultPrefix.size());
    }

    FakePoints points_;
    FakeQueries queries_;
    FakeHealth health_;
    FakeCollections collections_;
    FakeCluster cluster_;
    std::optional<Server> server_;
};

TEST_F(ClusterHandlerTest, ShowsEveryFieldOfTheCluster) {
    EXPECT_EQ(result("GET", "/cluster"), R"({"status":"disabled"})");
    enable();
    EXPECT_EQ(
        result("GET", "/cluster"),
        R"({"status":"enabled","peer_id":5,"peers":{"5":{"uri":"http://a:6335/"},"9":{"uri":"http://b:6335/"}},)"
        R"("raft_info":{"term":3,"commit":40,"pending_operations":2,"leader":9,"role":"Follower","is_voter":true},)"
        R"("consensus_thread_status":{"consensus_thread_status":"working","last_update":"2023-11-14T22:13:20.123Z"},)"
        R"("message_send_failures":{}})");
}

TEST_F(ClusterHandlerTest, ReportsConsensusErrorsAndSendFailures) {
    enable();
    auto& status = cluster_.status.consensus;
    status.role.reset();
    status.thread_state = consensus::ConsensusStatus::ThreadState::kStoppedWithError;
    status.thread_error = "attempt 2: disk \"full\"";
    cluster_.status.send_failures["http://b:6335/"] = {4, "refused", kInstant};
    const auto body_json = result("GET", "/cluster");
    EXPECT_NE(body_json.find(R"("leader":null,"role":null)"), std::string::npos) << body_json;
    EXPECT_NE(
        body_json.find(
            R"({"consensus_thread_status":"stopped_with_err","err":"attempt 2: disk \"full\""})"),
        std::string::npos)
        << body_json;
    EXPECT_NE(
        body_json.find(R"("message_send_failures":{"http://b:6335/":{"count":4,"latest_error":)"
                       R"("refused","latest_error_timestamp":"2023-11-14T22:13:20.123Z"}})"),
        std::string::npos)
        << body_json;
    status.thread_state = consensus::ConsensusStatus::ThreadState::kStopped;
    EXPECT_NE(result("GET", "/cluster").find(R"({"consensus_thread_status":"stopped"})"),
              std::string::npos);
}

TEST_F(ClusterHandlerTest, RemovesPeers) {
    EXPECT_EQ(result("DELETE", "/cluster/peer/18446744073709551615"), "true");
    EXPECT_EQ(cluster_.removed, PeerId(UINT64_MAX));
    EXPECT_FALSE(cluster_.forced);
    EXPECT_GT(cluster_.time_left, std::chrono::seconds(9));
    EXPECT_LE(cluster_.time_left, std::chrono::seconds(10));
    EXPECT_EQ(result("DELETE", "/cluster/peer/7?force=true&timeout=3"), "true");
    EXPECT_EQ(cluster_.removed, PeerId(7));
    EXPECT_TRUE(cluster_.forced);
    EXPECT_LE(cluster_.time_left, std::chrono::seconds(3));

    EXPECT_EQ(request("DELETE", "/cluster/peer/7?timeout=0").status, 422);
    EXPECT_EQ(request("DELETE", "/cluster/peer/7?force=yes").status, 400);
    EXPECT_EQ(request("DELETE", "/cluster/peer/-7").status, 400);
    EXPECT_EQ(request("DELETE", "/cluster/peer/18446744073709551616").status, 400);
    cluster_.failure =
        Error{ErrorCode::kBadRequest, "Cannot remove peer 7 as there are shards on it"};
    const auto rejected = request("DELETE", "/cluster/peer/7");
    EXPECT_EQ(rejected.status, 400);
    EXPECT_NE(rejected.body.find("Cannot remove peer 7 as there are shards on it"),
              std::string::npos);
}

TEST_F(ClusterHandlerTest, StoresMetadataKeys) {
    EXPECT_EQ(result("PUT", "/cluster/metadata/keys/a%20b", R"({ "x" : [1, null] })"), "true");
    EXPECT_FALSE(cluster_.waited);
    EXPECT_EQ(cluster_.keys["a b"], R"({"x":[1,null]})");
    EXPECT_EQ(result("PUT", "/cluster/metadata/keys/c?wait=true&timeout=2", "7"), "true");
    EXPECT_TRUE(cluster_.waited);
    EXPECT_LE(cluster_.time_left, std::chrono::seconds(2));
    EXPECT_EQ(result("GET", "/cluster/metadata/keys"), R"(["a b","c"])");
    EXPECT_EQ(result("GET", "/cluster/metadata/keys/a%20b"), R"({"x":[1,null]})");
    EXPECT_EQ(result("GET", "/cluster/metadata/keys/none"), "null");
    EXPECT_EQ(result("PUT", "/cluster/metadata/keys/c", "null"), "true");
    EXPECT_EQ(result("DELETE", "/cluster/metadata/keys/a%20b?wait=true"), "true");
    EXPECT_EQ(result("GET", "/cluster/metadata/keys"), "[]");

    EXPECT_EQ(request("PUT", "/cluster/metadata/keys/c?wait=maybe", "1").status, 400);
    EXPECT_EQ(request("PUT", "/cluster/metadata/keys/c", "{").status, 400);
    const auto large = request("PUT", "/cluster/metadata/keys/c",
                               "\"" + std::string(std::size_t{2} * 1024 * 1024, 'x') + "\"");
    EXPECT_EQ(large.status, 413);
    EXPECT_TRUE(cluster_.keys.empty());
}

TEST_F(ClusterHandlerTest, LinearizableReadsPassABarrierFirst) {
    collections_.names = {"things"};
    collections_.flag = true;
    const std::array<std::string_view, 7> reads{"/collections",
                                                "/collections/things",
                                                "/collections/things/exists",
                                                "/aliases",
                                                "/collections/things/aliases",
                                                "/cluster/metadata/keys",
                                                "/cluster/metadata/keys/a"};
    for (const auto read : reads) {
        cluster_.barriers = 0;
        result("GET", read);
        result("GET", std::string(read) + "?linearizable=false");
        EXPECT_EQ(cluster_.barriers, 0U) << read;
        result("GET", std::string(read) + "?linearizable=true&timeout=4");
        EXPECT_EQ(cluster_.barriers, 1U) << read;
        EXPECT_LE(cluster_.time_left, std::chrono::seconds(4)) << read;
        EXPECT_EQ(request("GET", std::string(read) + "?linearizable=1").status, 400) << read;
        EXPECT_EQ(request("GET", std::string(read) + "?linearizable=true&timeout=0").status, 422)
            << read;
    }
    cluster_.failure = Error{ErrorCode::kTimeout, "no leader"};
    EXPECT_EQ(request("GET", "/collections?linearizable=true").status, 408);
}

TEST_F(ClusterHandlerTest, Returns405InStandaloneMode) {
    cluster_.failure = Error{ErrorCode::kStandalone, ""};
    for (const auto& [method, path] :
         std::vector<std::pair<std::string, std::string>>{{"POST", "/cluster/recover"},
                                                          {"DELETE", "/cluster/peer/1"},
                                                          {"GET", "/cluster/metadata/keys"},
                                                          {"GET", "/cluster/metadata/keys/a"},
                                                          {"PUT", "/cluster/metadata/keys/a"},
                                                          {"DELETE", "/cluster/metadata/keys/a"}}) {
        const auto response = request(method, path, method == "PUT" ? "1" : "");
        EXPECT_EQ(response.status, 405) << method << path;
        EXPECT_NE(response.body.find("Qdrant is running in standalone mode"), std::string::npos);
    }
    EXPECT_EQ(request("GET", "/cluster/telemetry").status, 500);
}

TEST_F(ClusterHandlerTest, RecoverReturnsImmediately) {
    EXPECT_EQ(result("POST", "/cluster/recover"), "true");
}

TEST_F(ClusterHandlerTest, TelemetryGrowsWithItsLevel) {
    const auto cluster_part = [this](std::string_view query) {
        const auto all = result("GET", "/telemetry" + std::string(query));
        const auto at = all.find(R"("cluster":)");
        return at == std::string::npos ? all : all.substr(at);
    };
    EXPECT_EQ(cluster_part("?details_level=9"),
              R"("cluster":{"enabled":false,"resharding_enabled":false}})");
    enable();
    cluster_.health[PeerId(5)] = {"http://a:6335/", true, {}};
    cluster_.health[PeerId(5)].report.version = "1.19.0";
    cluster_.health[PeerId(9)] = {"http://b:6335/", false, {}};
    EXPECT_EQ(cluster_part(""), R"("cluster":{"enabled":true,"resharding_enabled":false}})");
    const auto first = cluster_part("?details_level=1");
    EXPECT_NE(
        first.find(R"("status":{"number_of_peers":2,"term":3,"commit":40,"pending_operations":2,)"
                   R"("role":"Follower","is_voter":true,"peer_id":5,)"),
        std::string::npos)
        << first;
    EXPECT_NE(first.find(R"("metadata_state":{"index":38,"hash":"0000000000000abc"})"),
              std::string::npos)
        << first;
    EXPECT_EQ(first.find(R"("config")"), std::string::npos);
    const auto second = cluster_part("?details_level=2");
    EXPECT_NE(second.find(R"("tick_period_ms":50)"), std::string::npos) << second;
    EXPECT_NE(second.find(R"("peers":{"5":{"uri":"http://a:6335/"})"), std::string::npos);
    EXPECT_EQ(second.find(R"("peer_metadata")"), std::string::npos);
    EXPECT_NE(
        cluster_part("?details_level=3").find(R"("peer_metadata":{"5":{"version":"1.19.0"}})"),
        std::string::npos);
    EXPECT_EQ(request("GET", "/telemetry?details_level=x").status, 400);
}

TEST_F(ClusterHandlerTest, ClusterTelemetryCoversEveryPeer) {
    enable();
    collections_.names = {"things"};
    cluster_.health[PeerId(9)] = {"http://b:6335/", false, {}};
    EXPECT_NE(
        request("GET", "/cluster/telemetry").body.find("Could not get telemetry from cluster"),
        std::string::npos);
    consensus::PeerReport report;
    report.id = PeerId(5);
    report.version = "1.19.0";
    report.term = 3;
    report.commit = 40;
    report.applied = 38;
    report.role = "Leader";
    report.is_voter = true;
    report.last_update_unix_ms = kInstant;
    cluster_.health[PeerId(5)] = {"http://a:6335/", true, report};
    add_replicas();
    collections_.shards.remote.back().stats = {20, 21, 22, 23, 24, "green"};
    EXPECT_EQ(
        result("GET", "/cluster/telemetry?details_level=0&timeout=5"),
        R"({"collections":{"things":{"id":"things","shards":[{"id":1,"key":"a","replicas":[)"
        R"({"peer_id":5,"state":"Active","num_points":12},{"peer_id":9,"state":"Partial"}]},)"
        R"({"id":2,"key":7,"replicas":[{"peer_id":9,"state":"Active","status":"green","total_optimized_points":22,)"
        R"("vectors_size_bytes":23,"payloads_size_bytes":24,"num_points":20,"num_vectors":21}]}],"shard_transfers":[)"
        R"({"shard_id":1,"from":5,"to":9,"sync":true,"method":"snapshot"}],"reshardings":[]}},)"
        R"("cluster":{"enabled":true,"number_of_peers":2,"peers":{)"
        R"("5":{"uri":"http://a:6335/","responsive":true,"details":{"version":"1.19.0","role":"Leader","is_voter":true,)"
        R"("term":3,"commit":40,"num_pending_operations":2,"consensus_thread_status":{"consensus_thread_status":"working",)"
        R"("last_update":"2023-11-14T22:13:20.123Z"},"metadata_state":{"index":38,"hash":"0000000000000000"}}},)"
        R"("9":{"uri":"http://b:6335/","responsive":false}}}})");
}

TEST_F(ClusterHandlerTest, MetricsReportReplicas) {
    enable();
    add_replicas();
    auto text = request("GET", "/metrics").body;
    for (const auto* line :
         {"\ncollection_active_replicas_min 1\n", "\ncollection_active_replicas_max 1\n",
          "\ncollection_dead_replicas 1\n",
          "\ncollection_shard_transfer_incoming{id=\"things\"} 0\n",
          "\ncollection_shard_transfer_outgoing{id=\"things\"} 1\n"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << text;
    }
    collections_.shards.remote.pop_back();  // shard 2 now has no replica
    text = request("GET", "/metrics").body;
    EXPECT_NE(text.find("\ncollection_active_replicas_min 0\n"), std::string::npos) << text;
    EXPECT_NE(text.find("\ncollection_dead_replicas 2\n"), std::string::npos) << text;
    collections_.failure = Error{ErrorCode::kNotFound, "gone meanwhile"};
    text = request("GET", "/metrics").body;
    EXPECT_NE(text.find("\ncollection_active_replicas_min 0\n"), std::string::npos) << text;
    EXPECT_EQ(text.find("things"), std::string::npos) << text;
}

TEST_F(ClusterHandlerTest, MetricsShowTheCluster) {
    auto text = request("GET", "/metrics").body;
    EXPECT_NE(text.find("\ncluster_enabled 0\n"), std::string::npos) << text;
    EXPECT_EQ(text.find("cluster_term"), std::string::npos);
    enable();
    text = request("GET", "/metrics").body;
    for (const auto* line :
         {"\ncluster_enabled 1\n", "\ncluster_peers_total 2\n", "\n# TYPE cluster_term counter\n",
          "\ncluster_term 3\n", "\ncluster_commit{peer_id=\"5\"} 40\n",
          "\ncluster_pending_operations_total 2\n", "\ncluster_voter 1\n",
          "\ncluster_last_update_timestamp_seconds 1700000000\n",
          "\ncluster_working_state{state=\"working\"} 1\n",
          "\ncluster_working_state{state=\"stopped\"} 0\n"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << text;
    }
    cluster_.status.consensus.thread_state = consensus::ConsensusStatus::ThreadState::kStopped;
    text = request("GET", "/metrics").body;
    EXPECT_NE(text.find("\ncluster_working_state{state=\"stopped\"} 1\n"), std::string::npos);
    EXPECT_EQ(text.find("cluster_last_update"), std::string::npos);
}

/// Returns a finding for a collection whose name needs JSON escaping.
cluster::ClusterHealth degraded() {
    cluster::Finding finding;
    finding.kind = cluster::FindingKind::kReplicasMissing;
    finding.severity = cluster::Severity::kDegraded;
    finding.message = "Shard 3 of `a\nb` has 2 of 3 replicas.";
    finding.action = "Make one.";
    finding.collection = "a\nb";
    finding.shard = ShardId(3);
    finding.replicas = cluster::Finding::ReplicaCounts{2, 3};
    finding.since = kInstant * 1000;
    cluster::ClusterHealth health;
    health.verdict = finding.severity;
    health.summary = "Look.";
    health.peer = PeerId(5);
    health.checked = kInstant * 1000;
    health.peers = 3;
    health.unresponsive = {PeerId(9)};
    health.counts[static_cast<std::size_t>(finding.kind)] = 1;
    health.findings = {std::move(finding)};
    return health;
}

TEST_F(ClusterHandlerTest, HealthHasMessagesAndStructuredFields) {
    health_.health = degraded();
    EXPECT_EQ(
        result("GET", "/cluster/health"),
        R"({"verdict":"degraded","summary":"Look.","peer_id":5,)"
        R"("checked_at":"2023-11-14T22:13:20.123000Z","number_of_peers":3,"silent_peers":[9],)"
        R"("number_of_findings":1,"findings":[{"kind":"copies_missing","severity":"degraded",)"
        R"("since":"2023-11-14T22:13:20.123000Z","message":"Shard 3 of `a\nb` has 2 of 3 replicas.",)"
        R"("next":null,"action":"Make one.","collection":"a\nb","shard_id":3,"copies":2,)"
        R"("copies_wanted":3}]})");
}

TEST_F(ClusterHandlerTest, HealthReturns503OnlyWithFailOn) {
    health_.health = degraded();
    EXPECT_EQ(request("GET", "/cluster/health?fail_on=unavailable").status, 200);
    EXPECT_EQ(request("GET", "/cluster/health?fail_on=at_risk").status, 200);
    EXPECT_EQ(request("GET", "/cluster/health?fail_on=degraded").status, 503);
    EXPECT_EQ(request("GET", "/cluster/health?fail_on=ok").status, 400);
}

TEST_F(ClusterHandlerTest, ReadinessAndMetricsAgreeWithHealth) {
    health_.health = degraded();
    auto ready = request("GET", "/readyz");
    EXPECT_EQ(ready.body, "all shards are ready");
    auto text = request("GET", "/metrics").body;
    for (const auto* line : {"\nqdrantd_cluster_health{verdict=\"ok\"} 0\n",
                             "\nqdrantd_cluster_health{verdict=\"degraded\"} 1\n",
                             "\nqdrantd_cluster_findings{kind=\"copies_missing\"} 1\n",
                             "\nqdrantd_cluster_findings{kind=\"shard_lost\"} 0\n"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << text;
    }
    // The peer still accepts requests, although some of them will fail.
    health_.health.verdict = cluster::Severity::kUnavailable;
    ready = request("GET", "/readyz");
    EXPECT_EQ(ready.status, 200);
    EXPECT_EQ(ready.body, "some shards are not ready");
}

}  // namespace
}  // namespace qdrantd::rest
