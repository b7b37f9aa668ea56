// SPDX-License-Identifier: Apache-2.0
// Tests the memory and optimization reports against fake services.
#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

class ReportsTest : public testing::Test {
  protected:
    void SetUp() override {
        Options options;
        options.host = "127.0.0.1";
        options.port = 0;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
    }
    RawResponse get(const std::string& path) {
        return RawClient(server_->port()).request("GET", path);
    }

    FakePoints points_;
    FakeQueries queries_;
    FakeCollections collections_;
    FakeCluster cluster_;
    std::optional<Server> server_;
};

model::Optimization ended_at(std::int64_t second, model::Optimization::End end) {
    model::Optimization optimization;
    optimization.id = model::PointId::uuid({1});
    optimization.end = end;
    optimization.reason = "the shard is stopping";
    optimization.started_micros = second * 1'000'000 - 1'500'000;
    optimization.ended_micros = second * 1'000'000;
    optimization.points = 7;
    optimization.indexed_vectors = 6;
    return optimization;
}

TEST_F(ReportsTest, ReportsMemoryByComponent) {
    auto& report = collections_.memory_report;
    report.vectors[""].storage = {10, 20, 5, 3};
    report.vectors[""].index.ram_bytes = 7;
    report.sparse_vectors["words"].storage.disk_bytes = 1;
    report.payload.disk_bytes = 100;
    report.payload_index[*model::JsonPath::parse("a.b")].ram_bytes = 9;
    report.id_tracker.ram_bytes = 50;
    const auto response = get("/collections/c/memory");
    EXPECT_EQ(response.status, 200);
    const std::string_view zeros =
        R"("disk_bytes":0,"ram_bytes":0,"cached_bytes":0,"expected_cache_bytes":0)";
    for (const auto& part : {
             std::string(R"("total":{"disk_bytes":111,"ram_bytes":86,"cached_bytes":5,)") +
                 R"("expected_cache_bytes":3},"vectors":[{"name":"","storage":{"disk_bytes":10,)",
             std::string(R"("sparse_vectors":[{"name":"words","storage":{"disk_bytes":1,)"),
             fmt::format(R"("index":{{{}}}}}],"payload":{{"disk_bytes":100,)", zeros),
             std::string(R"("payload_index":[{"name":"a.b","disk_bytes":0,"ram_bytes":9,)"),
             std::string(R"("other":{"id_tracker":{"disk_bytes":0,"ram_bytes":50,)"),
         })
        EXPECT_NE(response.body.find(part), std::string::npos) << part << "\n" << response.body;
    collections_.failure = Error{ErrorCode::kNotFound, "Collection `c` doesn't exist!"};
    EXPECT_EQ(get("/collections/c/memory").status, 404);
}

TEST_F(ReportsTest, ListsCompletedOptimizationsNewestFirst) {
    using End = model::Optimization::End;
    collections_.optimization_info.resize(2);
    collections_.optimization_info[0].id = model::PointId::uuid({2});
    collections_.optimization_info[1].id = model::PointId::uuid({3});
    collections_.optimization_info[0].info.optimizations = {ended_at(30, End::kFailed),
                                                            ended_at(10, End::kDone)};
    collections_.optimization_info[1].info.optimizations = {ended_at(20, End::kCancelled)};
    const std::string path = "/collections/c/optimizations";
    EXPECT_EQ(get(path).body.find("completed"), std::string::npos);
    const auto all = get(path + "?with=completed").body;
    const auto failed = all.find(R"("status":{"error":"the shard is stopping"})");
    const auto cancelled = all.find(R"("status":{"cancelled":"the shard is stopping"})");
    const auto done = all.find(R"("status":"done")");
    EXPECT_LT(failed, cancelled) << all;
    EXPECT_LT(cancelled, done) << all;
    EXPECT_NE(all.find(R"("segments":[{"uuid":"03000000-0000-0000-0000-000000000000",)"
                       R"("points_count":7}],"progress":{"name":"vectors in graphs",)"
                       R"("started_at":"1970-01-01T00:00:18.500000Z",)"
                       R"("finished_at":"1970-01-01T00:00:20.000000Z","duration_sec":1.5,)"
                       R"("done":6,"total":6}})"),
              std::string::npos)
        << all;
    const auto limited = get(path + "?with=completed&completed_limit=1").body;
    EXPECT_NE(limited.find(R"("error":)"), std::string::npos);
    EXPECT_EQ(limited.find(R"("cancelled":)"), std::string::npos) << limited;
    EXPECT_NE(get(path + "?with=completed&completed_limit=0").body.find(R"("completed":[])"),
              std::string::npos);
    EXPECT_EQ(get(path + "?with=completed&completed_limit=x").status, 400);
}

}  // namespace
}  // namespace qdrantd::rest
