// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/node.hpp>

#include <thread>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

class NodeTest : public ::testing::Test {
  protected:
    NodeOptions options(bool in_cluster) {
        NodeOptions made;
        made.storage_path = directory_.sub("storage");
        made.durability = shard::Durability::kOs;
        if (!in_cluster) return made;
        made.cluster.emplace();
        made.cluster->version = "1.19.0";
        made.cluster->open_consensus =
            [this](std::unique_ptr<consensus::MetaStore> store,
                   consensus::MetaObserver& observer) -> Result<ClusterOptions::Opened> {
            consensus::Start start = consensus::Restart{};
            if (!store->has_raft_state()) start = consensus::Bootstrap{"http://self:6335"};
            consensus::ConsensusOptions lane;
            lane.tick = std::chrono::milliseconds(5);
            QD_ASSIGN(auto opened, consensus::Consensus::open(std::move(store), start, lane,
                                                              transport_, observer));
            return ClusterOptions::Opened{std::move(opened), &transport_};
        };
        return made;
    }
    std::unique_ptr<Node> open(bool in_cluster) {
        auto node = Node::open(options(in_cluster));
        if (!node.ok()) {
            ADD_FAILURE() << describe(node.error());
            return nullptr;
        }
        (*node)->start();
        return std::move(*node);
    }
    static Result<bool> create(Node& node, const std::string& name) {
        model::CreateCollection request;
        request.vectors.single = true;
        request.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        return await_reply<bool>([&](auto reply) {
            node.collections().create(name, request, TestPeer::patience(), std::move(reply));
        });
    }
    static Result<std::vector<std::string>> names(Node& node) {
        return await_reply<std::vector<std::string>>(
            [&](auto reply) { node.collections().list(std::move(reply)); });
    }
    static Result<std::uint64_t> count(Node& node, const std::string& name) {
        return await_reply<std::uint64_t>(
            [&](auto reply) { node.points().count(name, {}, {}, std::move(reply)); });
    }
    static bool becomes_ready(Node& node) {
        const auto deadline = TestPeer::patience();
        while (!deadline.passed()) {
            const auto ready = await_reply<bool>(
                [&](auto reply) { node.cluster().ready(TestPeer::patience(), std::move(reply)); });
            if (ready.ok() && *ready) return true;
            std::this_thread::yield();
        }
        return false;
    }

    TestDirectory directory_;
    FakeTransport transport_;
};

TEST_F(NodeTest, DataOfAProcessAloneBecomesTheClustersAndStays) {
    PeerId peer;
    {
        const auto alone = open(false);
        ASSERT_NE(alone, nullptr);
        peer = alone->peer();
        EXPECT_EQ(alone->consensus(), nullptr);
        EXPECT_FALSE(alone->cluster().info().enabled);
        ASSERT_TRUE(create(*alone, "before").ok());
    }
    for (int start = 0; start < 2; ++start) {
        const auto member = open(true);
        ASSERT_NE(member, nullptr);
        EXPECT_EQ(member->peer(), peer);
        EXPECT_TRUE(becomes_ready(*member));
        const auto info = member->cluster().info();
        EXPECT_TRUE(info.enabled);
        EXPECT_EQ(info.peers, (std::map<PeerId, std::string>{{peer, "http://self:6335/"}}));
        const auto name = "in-cluster-" + std::to_string(start);
        const auto made = create(*member, name);
        ASSERT_TRUE(made.ok()) << describe(made.error());
        EXPECT_EQ(*count(*member, "before"), 0U);
        EXPECT_EQ(*count(*member, name), 0U);
        EXPECT_EQ(names(*member)->size(), 2U + static_cast<std::size_t>(start));
        EXPECT_EQ(create(*member, name).error().code, ErrorCode::kAlreadyExists);
    }
}

TEST_F(NodeTest, StorageOfEarlierVersionsIsRefused) {
    std::filesystem::create_directories(directory_.sub("storage") + "/catalog");
    const auto node = Node::open(options(false));
    ASSERT_FALSE(node.ok());
    EXPECT_EQ(node.error().code, ErrorCode::kFormat);
    EXPECT_NE(node.error().message.find("catalog"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::cluster
