// SPDX-License-Identifier: Apache-2.0
// Tests the shard and replica endpoints against fake services.
#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

class CollectionClusterRestTest : public testing::Test {
  protected:
    void SetUp() override {
        Options options;
        options.host = "127.0.0.1";
        options.port = 0;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
    }
    RawResponse request(std::string_view method, std::string_view path,
                        std::string_view body = "") {
        return RawClient(server_->port()).request(method, path, body);
    }
    template <typename T>
    const T& proposed(std::string_view body) {
        const auto response = request("POST", "/collections/c/cluster?timeout=3", body);
        EXPECT_EQ(response.status, 200) << response.body;
        return std::get<T>(collections_.operation.value());
    }
    int status(std::string_view body) {
        return request("POST", "/collections/c/cluster", body).status;
    }

    FakePoints points_;
    FakeQueries queries_;
    FakeCollections collections_;
    FakeCluster cluster_;
    std::optional<Server> server_;
};

TEST_F(CollectionClusterRestTest, ReportsReplicasAndTransfers) {
    auto& shards = collections_.shards;
    shards.peer = PeerId(5);
    shards.shard_count = 2;
    shards.local = {{ShardId(1), model::ShardKey("a"), PeerId(5), "Active", 12}};
    shards.remote = {{ShardId(2), model::ShardKey(std::uint64_t{7}), PeerId(9), "Partial"}};
    shards.transfers = {{{ShardId(2), std::nullopt, PeerId(5), PeerId(9)},
                         true,
                         meta::TransferMethod::kWalDelta,
                         ""}};
    const auto response = request("GET", "/collections/c/cluster");
    EXPECT_NE(
        response.body.find(
            R"({"peer_id":5,"shard_count":2,"local_shards":[{"shard_id":1,"shard_key":"a",)"
            R"("points_count":12,"state":"Active"}],"remote_shards":[{"shard_id":2,"shard_key":7,)"
            R"("peer_id":9,"state":"Partial"}],"shard_transfers":[{"shard_id":2,"from":5,"to":9,)"
            R"("sync":true,"method":"wal_delta"}]})"),
        std::string::npos)
        << response.body;
    shards.comments = {"transferring (1.50s) | Transferring records (3/12), ETA: 4.50s"};
    EXPECT_NE(request("GET", "/collections/c/cluster")
                  .body.find(R"("method":"wal_delta","comment":"transferring (1.50s) | )"
                             R"(Transferring records (3/12), ETA: 4.50s"}])"),
              std::string::npos);
    EXPECT_FALSE(collections_.digests_requested);
    shards.local[0].digest = shard::StateDigest{OpSeq(40), 12, {0xab, 0xcd}};
    const auto with_digests = request("GET", "/collections/c/cluster?digests=true");
    EXPECT_TRUE(collections_.digests_requested);
    EXPECT_NE(
        with_digests.body.find(
            R"("state":"Active","digest":{"sequence":40,"points":12,"sum":"00000000000000ab00000000000000cd"}})"),
        std::string::npos)
        << with_digests.body;
    EXPECT_EQ(request("GET", "/collections/c/cluster?digests=1").status, 400);
    collections_.failure = Error{ErrorCode::kNotFound, "Collection `c` doesn't exist!"};
    EXPECT_EQ(request("GET", "/collections/c/cluster").status, 404);
}

TEST_F(CollectionClusterRestTest, ShardRoutesReadTheLocalReplica) {
    points_.points = 3;
    EXPECT_NE(
        request("POST", "/collections/c/shards/4/points/count", "{}").body.find(R"({"count":3})"),
        std::string::npos);
    EXPECT_EQ(points_.read_context.local_replica, ShardId(4));
    EXPECT_EQ(request("POST", "/collections/c/points/count", "{}").status, 200);
    EXPECT_FALSE(points_.read_context.local_replica);
    EXPECT_EQ(request("POST", "/collections/c/shards/4/points", R"({"ids":[1]})").status, 200);
    EXPECT_EQ(request("POST", "/collections/c/shards/4/points/scroll", "{}").status, 200);
    EXPECT_EQ(request("POST", "/collections/c/shards/x/points/scroll", "{}").status, 400);
    EXPECT_NE(
        request("POST", "/collections/c/shards/4/cleanup?wait=true").body.find(R"("completed")"),
        std::string::npos);
    EXPECT_EQ(points_.cleaned, ShardId(4));
    EXPECT_TRUE(points_.write_context.wait);
}

TEST_F(CollectionClusterRestTest, ListsShardKeys) {
    EXPECT_NE(request("GET", "/collections/c/shards").body.find(R"({"shard_keys":null})"),
              std::string::npos);
    collections_.keys = {std::uint64_t{1}, "1"};
    EXPECT_NE(request("GET", "/collections/c/shards")
                  .body.find(R"({"shard_keys":[{"key":1},{"key":"1"}]})"),
              std::string::npos);
}

TEST_F(CollectionClusterRestTest, DecodesTransfers) {
    const auto& move = proposed<cluster::TransferShard>(
        R"({"move_shard":{"shard_id":3,"from_peer_id":5,"to_peer_id":18446744073709551615}})");
    EXPECT_EQ(move.key.shard, ShardId(3));
    EXPECT_EQ(move.key.to, PeerId(UINT64_MAX));
    EXPECT_FALSE(move.keep_source);
    EXPECT_FALSE(move.method);
    const auto& replicate = proposed<cluster::TransferShard>(
        R"({"replicate_shard":{"shard_id":3,"from_peer_id":5,"to_peer_id":6,"method":"snapshot"}})");
    EXPECT_TRUE(replicate.keep_source);
    EXPECT_EQ(replicate.method, meta::TransferMethod::kSnapshot);
    EXPECT_EQ(proposed<cluster::AbortShardTransfer>(
                  R"({"abort_transfer":{"shard_id":3,"from_peer_id":5,"to_peer_id":6}})")
                  .key.from,
              PeerId(5));
    EXPECT_EQ(proposed<cluster::RestartShardTransfer>(
                  R"({"restart_transfer":{"shard_id":3,"from_peer_id":5,"to_peer_id":6,)"
                  R"("method":"wal_delta"}})")
                  .method,
              meta::TransferMethod::kWalDelta);
    EXPECT_EQ(
        proposed<cluster::DropShardReplica>(R"({"drop_replica":{"shard_id":3,"peer_id":5}})").peer,
        PeerId(5));
    EXPECT_TRUE(
        proposed<cluster::ReshardCollection>(R"({"start_resharding":{"direction":"up"}})").up);
    const auto& down = proposed<cluster::ReshardCollection>(
        R"({"start_resharding":{"direction":"down","peer_id":5,"shard_key":"a",)"
        R"("uuid":"9AC0C2A4-7B6E-4B8E-9F0E-2F5A3B1C0D1E"}})");
    EXPECT_FALSE(down.up);
    EXPECT_EQ(down.peer, PeerId(5));
    EXPECT_EQ(down.key, model::ShardKey("a"));
    EXPECT_EQ(down.uuid, "9ac0c2a4-7b6e-4b8e-9f0e-2f5a3b1c0d1e");
    EXPECT_EQ(proposed<cluster::ReshardingStep>(R"({"finish_resharding":{}})"),
              cluster::ReshardingStep::kFinish);
    EXPECT_EQ(proposed<cluster::ReshardingStep>(R"({"finish_migrating_points":{"shard_id":1}})"),
              cluster::ReshardingStep::kFinishMigratingPoints);
    const auto forced = proposed<cluster::ForcePromoteReplica>(
        R"({"force_promote_replica":{"shard_id":3,"peer_id":5,"accept_data_loss":true}})");
    EXPECT_EQ(forced.shard, ShardId(3));
    EXPECT_EQ(forced.peer, PeerId(5));
    EXPECT_TRUE(forced.accept_data_loss);
    EXPECT_FALSE(proposed<cluster::ForcePromoteReplica>(
                     R"({"force_promote_replica":{"shard_id":3,"peer_id":5}})")
                     .accept_data_loss);
}

TEST_F(CollectionClusterRestTest, DecodesShardKeys) {
    const auto& create = proposed<cluster::CreateShardingKey>(
        R"({"create_sharding_key":{"shard_key":"a","shard_number":2,"replication_factor":3,)"
        R"("placement":[5,6],"initial_state":"Active"}})");
    EXPECT_EQ(create.key, model::ShardKey("a"));
    EXPECT_EQ(create.shards_number, 2U);
    EXPECT_EQ(create.replication_factor, 3U);
    EXPECT_EQ(create.placement, (std::vector{PeerId(5), PeerId(6)}));
    EXPECT_EQ(create.initial_state, "Active");
    EXPECT_EQ(request("PUT", "/collections/c/shards", R"({"shard_key":7})").status, 200);
    EXPECT_EQ(std::get<cluster::CreateShardingKey>(*collections_.operation).key,
              model::ShardKey(std::uint64_t{7}));
    EXPECT_EQ(request("POST", "/collections/c/shards/delete", R"({"shard_key":7})").status, 200);
    EXPECT_EQ(std::get<cluster::DropShardingKey>(*collections_.operation).key,
              model::ShardKey(std::uint64_t{7}));
    EXPECT_EQ(request("PUT", "/collections/c/shards", R"({"shard_key":-7})").status, 400);
    EXPECT_EQ(request("PUT", "/collections/c/shards", R"({})").status, 400);
}

TEST_F(CollectionClusterRestTest, RejectsInvalidOperations) {
    EXPECT_EQ(status(R"({"move_shard":{"shard_id":3,"from_peer_id":5,"to_peer_id":5}})"), 422);
    EXPECT_EQ(status(R"({"replicate_shard":{"shard_id":3,"from_peer_id":5,"to_peer_id":5}})"), 422);
    EXPECT_EQ(status(R"({"replicate_points":{"from_shard_key":1,"to_shard_key":1}})"), 422);
    EXPECT_EQ(status(R"({"move_shard":{"shard_id":3,"from_peer_id":5}})"), 400);
    EXPECT_EQ(status(R"({"move_shard":{"shard_id":3,"from_peer_id":5,"to_peer_id":6,)"
                     R"("method":"by_hand"}})"),
              400);
    EXPECT_EQ(status(R"({"restart_transfer":{"shard_id":3,"from_peer_id":5,"to_peer_id":6}})"),
              400);
    EXPECT_EQ(status(R"({"nothing":{}})"), 400);
    EXPECT_FALSE(collections_.operation);
}

}  // namespace
}  // namespace qdrantd::rest
