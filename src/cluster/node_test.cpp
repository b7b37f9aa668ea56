// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/node.hpp>

#include <thread>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

class NodeTest : public ::testing::Test {
  protected:
    NodeOptions options(bool in_cluster) {
        NodeOptions result;
        result.storage_path = directory_.sub("storage");
        result.durability = shard::Durability::kOs;
        if (!in_cluster) return result;
        result.cluster.emplace();
        result.cluster->version = "1.19.0";
        result.cluster->open_consensus =
            [this](std::unique_ptr<consensus::MetaStore> store,
                   consensus::MetaObserver& observer) -> Result<ClusterOptions::Opened> {
            consensus::Start start = consensus::Restart{};
            if (!store->has_raft_state()) start = consensus::Bootstrap{"http://self:6335"};
            consensus::ConsensusOptions consensus_options;
            consensus_options.tick = std::chrono::milliseconds(5);
            QD_ASSIGN(auto opened,
                      consensus::Consensus::open(std::move(store), start, consensus_options,
                                                 transport_, observer));
            return ClusterOptions::Opened{std::move(opened), &transport_};
        };
        return result;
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
        return sync_wait<bool>([&](auto reply) {
            node.collections().create(name, request, TestPeer::default_deadline(),
                                      std::move(reply));
        });
    }
    static Result<std::vector<std::string>> names(Node& node) {
        return sync_wait<std::vector<std::string>>(
            [&](auto reply) { node.collections().list(std::move(reply)); });
    }
    static Result<std::uint64_t> count(Node& node, const std::string& name) {
        return sync_wait<std::uint64_t>(
            [&](auto reply) { node.points().count(name, {}, {}, std::move(reply)); });
    }
    static bool becomes_ready(Node& node) {
        const auto deadline = TestPeer::default_deadline();
        while (!deadline.passed()) {
            const auto ready = sync_wait<bool>([&](auto reply) {
                node.cluster().ready(TestPeer::default_deadline(), std::move(reply));
            });
            if (ready.ok() && *ready) return true;
            std::this_thread::yield();
        }
        return false;
    }

    TestDirectory directory_;
    FakeTransport transport_;
};

TEST_F(NodeTest, KeepsStandaloneDataWhenConvertedToCluster) {
    PeerId peer;
    {
        const auto standalone = open(false);
        ASSERT_NE(standalone, nullptr);
        peer = standalone->peer();
        EXPECT_EQ(standalone->consensus(), nullptr);
        EXPECT_FALSE(standalone->cluster().info().enabled);
        ASSERT_TRUE(create(*standalone, "before").ok());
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
        const auto created = create(*member, name);
        ASSERT_TRUE(created.ok()) << describe(created.error());
        EXPECT_EQ(*count(*member, "before"), 0U);
        EXPECT_EQ(*count(*member, name), 0U);
        EXPECT_EQ(names(*member)->size(), 2U + static_cast<std::size_t>(start));
        EXPECT_EQ(create(*member, name).error().code, ErrorCode::kAlreadyExists);
    }
}

TEST_F(NodeTest, LocksItsDirectoryUntilDestroyed) {
    auto first = open(false);
    const auto second = Node::open(options(false));
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, ErrorCode::kIo);
    first.reset();
    EXPECT_TRUE(Node::open(options(false)).ok());
}

TEST_F(NodeTest, CleansUpIfConsensusFailsToOpen) {
    auto failing = options(true);
    failing.cluster->open_consensus = [](auto, auto&) -> Result<ClusterOptions::Opened> {
        return Error{ErrorCode::kTimeout, "cannot join"};
    };
    EXPECT_FALSE(Node::open(failing).ok());
    EXPECT_NE(open(true), nullptr);
}

TEST_F(NodeTest, RejectsLegacyStorage) {
    std::filesystem::create_directories(directory_.sub("storage") + "/catalog");
    const auto node = Node::open(options(false));
    ASSERT_FALSE(node.ok());
    EXPECT_EQ(node.error().code, ErrorCode::kFormat);
    EXPECT_NE(node.error().message.find("catalog"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::cluster
