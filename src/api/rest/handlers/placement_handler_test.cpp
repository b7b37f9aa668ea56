// SPDX-License-Identifier: Apache-2.0
// Drains and the autopilot over a facade that keeps what it was asked.
#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

class FakePlacement final : public cluster::PlacementService {
  public:
    cluster::PlacementReport told;
    std::vector<std::string> asked;

    void drain(PeerId peer, Deadline, Reply<bool> reply) override {
        asked.push_back("drain " + std::to_string(peer.value));
        reply(true);
    }
    void cancel_drain(PeerId peer, Deadline, Reply<bool> reply) override {
        asked.push_back("end " + std::to_string(peer.value));
        reply(false);
    }
    void pause_autopilot(bool paused, Deadline, Reply<bool> reply) override {
        asked.emplace_back(paused ? "pause" : "go on");
        reply(true);
    }
    void report(Deadline, Reply<cluster::PlacementReport> reply) override { reply(told); }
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
        cluster_.places = &placement_;
        auto& told = placement_.told;
        told.grace_sec = 600;
        told.transfers_max = 2;
        told.peers.push_back({PeerId(5), "a", 0, 2, 4096, 1000});
        told.peers.push_back(
            {PeerId(9), "", 1500, 1, 0, std::nullopt, std::int64_t{1'700'000'000'123}, 4});
        cluster::PlacementStep move;
        move.kind = cluster::StepKind::kMove;
        move.collection = "c";
        move.from = move.leaving = PeerId(9);
        move.to = PeerId(5);
        move.ready = true;
        move.explanation = "so";
        told.steps.push_back(move);
        auto even = move;
        even.reason = cluster::StepReason::kBalance;
        even.from = even.leaving = PeerId(5);
        told.steps.push_back(even);
        told.obstacles.push_back({"c", ShardId(1), PeerId(9), "no room"});
    }
    RawResponse ask(std::string_view method, std::string_view path, std::string_view body = "") {
        return RawClient(server_->port()).ask(method, path, body);
    }
    std::string result(std::string_view method, std::string_view path, std::string_view body = "") {
        const auto answer = ask(method, path, body);
        EXPECT_EQ(answer.status, 200) << path << " " << answer.body;
        constexpr std::string_view kResultFirst = R"({"result":)";
        const auto end = answer.body.rfind(R"(,"status":"ok","time":)");
        if (!answer.body.starts_with(kResultFirst) || end == std::string::npos) return answer.body;
        return answer.body.substr(kResultFirst.size(), end - kResultFirst.size());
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
    R"({"collection":"c","shard_id":1,"peer_id":9,"why":"no room"})";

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

TEST_F(PlacementHandlerTest, ShowsHowFarAPeerIsDrained) {
    EXPECT_EQ(result("GET", "/cluster/peer/9/drain"),
              R"({"peer_id":9,"status":"draining","since":"2023-11-14T22:13:20.123000Z",)"
              R"("replicas_at_start":4,"replicas_left":1,"plan":[)" +
                  std::string(kMove) + R"(],"obstacles":[)" + std::string(kObstacle) + "]}");
    placement_.told.peers[1].replicas = 0;
    EXPECT_NE(result("GET", "/cluster/peer/9/drain").find(R"("status":"empty")"),
              std::string::npos);
    EXPECT_EQ(result("GET", "/cluster/peer/5/drain"),
              R"({"peer_id":5,"status":"not_draining","since":null,"replicas_at_start":2,)"
              R"("replicas_left":2,"plan":[],"obstacles":[]})");
    const auto unknown = ask("GET", "/cluster/peer/7/drain");
    EXPECT_EQ(unknown.status, 404);
    EXPECT_NE(unknown.body.find("Peer 7 does not exist"), std::string::npos) << unknown.body;
}

TEST_F(PlacementHandlerTest, PassesWishesOn) {
    EXPECT_EQ(result("POST", "/cluster/peer/9/drain"), "true");
    EXPECT_EQ(result("DELETE", "/cluster/peer/9/drain"), "false");
    EXPECT_EQ(result("POST", "/cluster/autopilot", R"({"paused":true})"), "true");
    EXPECT_EQ(result("POST", "/cluster/autopilot", R"({"paused":false})"), "true");
    EXPECT_EQ(placement_.asked, (std::vector<std::string>{"drain 9", "end 9", "pause", "go on"}));
}

TEST_F(PlacementHandlerTest, RefusesWhatDoesNotRead) {
    EXPECT_EQ(ask("POST", "/cluster/autopilot", "{}").status, 400);
    EXPECT_EQ(ask("POST", "/cluster/autopilot", R"({"paused":1})").status, 400);
    EXPECT_EQ(ask("POST", "/cluster/peer/x/drain").status, 400);
    EXPECT_EQ(ask("POST", "/cluster/peer/9/drain?timeout=0").status, 422);
    EXPECT_TRUE(placement_.asked.empty());
    cluster_.places = nullptr;
    EXPECT_EQ(ask("GET", "/cluster/autopilot").status, 405);
    EXPECT_EQ(ask("POST", "/cluster/peer/9/drain").status, 405);
}

}  // namespace
}  // namespace qdrantd::rest
