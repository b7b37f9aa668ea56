// SPDX-License-Identifier: Apache-2.0
// Tests the drain and autopilot endpoints against a fake placement service.
#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

class FakePlacement final : public cluster::PlacementService {
  public:
    cluster::PlacementReport plan;
    std::vector<std::string> calls;

    void drain(PeerId peer, Deadline, Reply<bool> reply) override {
        calls.push_back("drain " + std::to_string(peer.value));
        reply(true);
    }
    void cancel_drain(PeerId peer, Deadline, Reply<bool> reply) override {
        calls.push_back("end " + std::to_string(peer.value));
        reply(false);
    }
    void pause_autopilot(bool paused, Deadline, Reply<bool> reply) override {
        calls.emplace_back(paused ? "pause" : "resume");
        reply(true);
    }
    void report(Deadline, Reply<cluster::PlacementReport> reply) override { reply(plan); }
};

class PlacementHandlerTest : public testing::Test {
  protected:
    void SetUp() override {
        Options options;
        options.host = "127.0.0.1";
        options.port = 0;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
        cluster_.placement_service = &placement_;
        auto& plan = placement_.plan;
        plan.grace_sec = 600;
        plan.transfers_max = 2;
        plan.peers.push_back({PeerId(5), "a", 0, 2, 4096, 1000});
        plan.peers.push_back(
            {PeerId(9), "", 1500, 1, 0, std::nullopt, std::int64_t{1'700'000'000'123}, 4});
        cluster::PlacementStep move;
        move.kind = cluster::StepKind::kMove;
        move.collection = "c";
        move.from = move.leaving = PeerId(9);
        move.to = PeerId(5);
        move.ready = true;
        move.explanation = "so";
        plan.steps.push_back(move);
        auto rebalance = move;
        rebalance.reason = cluster::StepReason::kBalance;
        rebalance.from = rebalance.leaving = PeerId(5);
        plan.steps.push_back(rebalance);
        plan.obstacles.push_back({"c", ShardId(1), PeerId(9), "no space"});
    }
    RawResponse request(std::string_view method, std::string_view path,
                        std::string_view body = "") {
        return RawClient(server_->port()).request(method, path, body);
    }
    std::string result(std::string_view method, std::string_view path, std::string_view body = "") {
        const auto response = request(method, path, body);
        EXPECT_EQ(response.status, 200) << path << " " << response.body;
        constexpr std::string_view kResultPrefix = R"({"result":)";
        const auto end = response.body.rfind(R"(,"status":"ok","time":)");
        if (!response.body.starts_with(kResultPrefix) || end == std::string::npos)
            return response.body;
        return response.body.substr(kResultPrefix.size(), end - kResultPrefix.size());
    }

    FakePoints points_;
    FakeQueries queries_;
    FakeCollections collections_;
    FakeCluster cluster_;
    FakePlacement placement_;
    std::optional<Server> server_;
};

constexpr std::string_view kMove =
    R"({"action":"move_shard","collection":"c","shard_id":0,"from_peer_id":9,"to_peer_id":5,)"
    R"("status":"next","wait_sec":0,"reason":"drain","why":"so"})";
constexpr std::string_view kObstacle =
    R"({"collection":"c","shard_id":1,"peer_id":9,"why":"no space"})";

TEST_F(PlacementHandlerTest, ShowsThePlan) {
    EXPECT_EQ(
        result("GET", "/cluster/autopilot"),
        std::string(
            R"({"enabled":false,"paused":false,"grace_sec":600,"max_transfers":2,"copy_bytes_per_sec":0,)"
            R"("peers":{"5":{"zone":"a","draining":false,"silent_sec":0,"replicas":2,)"
            R"("replica_bytes":4096,"free_disk_bytes":1000},)"
            R"("9":{"zone":null,"draining":true,"silent_sec":2,"replicas":1,"replica_bytes":0,)"
            R"("free_disk_bytes":null}},"plan":[)") +
            std::string(kMove) +
            R"(,{"action":"move_shard","collection":"c","shard_id":0,"from_peer_id":5,"to_peer_id":5,)"
            R"("status":"suggested","wait_sec":0,"reason":"balance","why":"so"}],"obstacles":[)" +
            std::string(kObstacle) + "]}");
}

TEST_F(PlacementHandlerTest, ReportsDrainProgress) {
    EXPECT_EQ(result("GET", "/cluster/peer/9/drain"),
              R"({"peer_id":9,"status":"draining","since":"2023-11-14T22:13:20.123000Z",)"
              R"("replicas_at_start":4,"replicas_left":1,"plan":[)" +
                  std::string(kMove) + R"(],"obstacles":[)" + std::string(kObstacle) + "]}");
    placement_.plan.peers[1].replicas = 0;
    EXPECT_NE(result("GET", "/cluster/peer/9/drain").find(R"("status":"empty")"),
              std::string::npos);
    EXPECT_EQ(result("GET", "/cluster/peer/5/drain"),
              R"({"peer_id":5,"status":"not_draining","since":null,"replicas_at_start":2,)"
              R"("replicas_left":2,"plan":[],"obstacles":[]})");
    const auto unknown = request("GET", "/cluster/peer/7/drain");
    EXPECT_EQ(unknown.status, 404);
    EXPECT_NE(unknown.body.find("Peer 7 does not exist"), std::string::npos) << unknown.body;
}

TEST_F(PlacementHandlerTest, ForwardsCommandsToTheService) {
    EXPECT_EQ(result("POST", "/cluster/peer/9/drain"), "true");
    EXPECT_EQ(result("DELETE", "/cluster/peer/9/drain"), "false");
    EXPECT_EQ(result("POST", "/cluster/autopilot", R"({"paused":true})"), "true");
    EXPECT_EQ(result("POST", "/cluster/autopilot", R"({"paused":false})"), "true");
    EXPECT_EQ(placement_.calls, (std::vector<std::string>{"drain 9", "end 9", "pause", "resume"}));
}

TEST_F(PlacementHandlerTest, RejectsMalformedAndStandaloneRequests) {
    EXPECT_EQ(request("POST", "/cluster/autopilot", "{}").status, 400);
    EXPECT_EQ(request("POST", "/cluster/autopilot", R"({"paused":1})").status, 400);
    EXPECT_EQ(request("POST", "/cluster/peer/x/drain").status, 400);
    EXPECT_EQ(request("POST", "/cluster/peer/9/drain?timeout=0").status, 422);
    EXPECT_TRUE(placement_.calls.empty());
    cluster_.placement_service = nullptr;
    EXPECT_EQ(request("GET", "/cluster/autopilot").status, 405);
    EXPECT_EQ(request("POST", "/cluster/peer/9/drain").status, 405);
}

}  // namespace
}  // namespace qdrantd::rest
