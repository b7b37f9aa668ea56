// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_metrics.hpp"

#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/handlers/monitoring/replica_info_cache.hpp"
#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view kPostName = "POST";
constexpr std::string_view kQueryRoute = "/collections/{collection_name}/points/query";
constexpr std::string_view kCountMethod = "/qdrant.Points/Count";

/// Checks that the page contains the complete line.
testing::AssertionResult has_line(const MetricText& page, const std::string& line) {
    const auto text = "\n" + page.text();
    if (text.find("\n" + line + "\n") != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "no line " << line << " in " << text;
}

TEST(MetricsPageTest, ReportsRequestsByEndpointAndStatus) {
    metrics::ApiStatistics statistics;
    statistics.rest.record({kPostName, kQueryRoute, 200, true, "a", milliseconds(4)});
    statistics.rest.record({kPostName, kQueryRoute, 200, true, "b", milliseconds(30)});
    statistics.rest.record({kPostName, kQueryRoute, 400, false, "a", milliseconds(1)});
    statistics.rest.record({"GET", "/collections", 200, true, {}, milliseconds(1)});
    statistics.grpc.record({{}, kCountMethod, 5, false, "a", milliseconds(2)});
    MetricText page;
    append_request_metrics(page, statistics, false, CollectionLabels(false));
    const std::string labels =
        R"({method="POST",endpoint="/collections/{collection_name}/points/query",)"
        R"(status="200")";
    EXPECT_TRUE(has_line(page, "rest_responses_total" + labels + "} 2"));
    EXPECT_TRUE(has_line(page, "# TYPE rest_responses_duration_seconds histogram"));
    EXPECT_TRUE(
        has_line(page, "rest_responses_duration_seconds_bucket" + labels + R"(,le="0.001"} 0)"));
    EXPECT_TRUE(
        has_line(page, "rest_responses_duration_seconds_bucket" + labels + R"(,le="0.005"} 1)"));
    EXPECT_TRUE(
        has_line(page, "rest_responses_duration_seconds_bucket" + labels + R"(,le="+Inf"} 2)"));
    EXPECT_TRUE(has_line(page, "rest_responses_duration_seconds_sum" + labels + "} 0.034"));
    EXPECT_TRUE(has_line(page, "rest_responses_duration_seconds_count" + labels + "} 2"));
    EXPECT_TRUE(has_line(page, "rest_responses_min_duration_seconds" + labels + "} 0.004"));
    EXPECT_TRUE(has_line(page, "rest_responses_max_duration_seconds" + labels + "} 0.03"));
    EXPECT_TRUE(has_line(page, "rest_responses_avg_duration_seconds" + labels + "} 0.017"));
    EXPECT_TRUE(
        has_line(page, R"(grpc_responses_total{endpoint="/qdrant.Points/Count",status="5"} 1)"));
    // For REST, only successful requests are timed. Endpoints that are not about points are
    // omitted.
    const auto& text = page.text();
    EXPECT_EQ(text.find(R"(_count{method="POST",endpoint="/collections/{collection_name}/points/)"
                        R"(query",status="400")"),
              std::string::npos);
    EXPECT_EQ(text.find(R"(endpoint="/collections")"), std::string::npos);
}

TEST(MetricsPageTest, ReportsRequestsByCollection) {
    metrics::ApiStatistics statistics;
    statistics.rest.record({kPostName, kQueryRoute, 200, true, "a\"b", milliseconds(4)});
    statistics.rest.record({kPostName, kQueryRoute, 404, false, "none", milliseconds(4)});
    const std::string labels =
        R"({method="POST",endpoint="/collections/{collection_name}/points/query",)";
    MetricText page;
    append_request_metrics(page, statistics, true, CollectionLabels(false));
    EXPECT_TRUE(
        has_line(page, "rest_responses_total" + labels + R"(status="200",collection="a\"b"} 1)"));
    EXPECT_TRUE(
        has_line(page, "rest_responses_total" + labels + R"(status="404",collection="*"} 1)"));
    MetricText anonymous;
    append_request_metrics(anonymous, statistics, true, CollectionLabels(true));
    EXPECT_EQ(anonymous.text().find("a\\\"b"), std::string::npos);
    EXPECT_TRUE(has_line(anonymous, "rest_responses_total" + labels +
                                        R"(status="200",collection=")" +
                                        CollectionLabels(true).of("a\"b") + "\"} 1"));
}

TEST(MetricsPageTest, ReportsVectorsAndReplicationLag) {
    cluster::ShardReplicaInfo replica{ShardId(0), std::nullopt, PeerId(1), "Active", 3};
    replica.vectors = {{"", {3, 0}}, {"image", {2, 1}}};
    replica.disk_bytes = 500;
    replica.catching_up_replicas = {{PeerId(2), {}, 10, 70}, {PeerId(3), {}, 69, 70}};
    cluster::CollectionClusterInfo info;
    info.peer = PeerId(1);
    info.shard_count = 2;
    info.local = {replica, replica};
    info.local.back().shard = ShardId(1);
    MetricText page;
    append_replica_metrics(page, {{"a\tb", info}}, CollectionLabels(false));
    EXPECT_TRUE(has_line(page, "collections_vector_total 10"));
    EXPECT_TRUE(has_line(page, "collection_vectors{collection=\"a\tb\",vector=\"image\"} 4"));
    EXPECT_TRUE(
        has_line(page, "collection_indexed_only_excluded_points{id=\"a\tb\",vector=\"image\"} 2"));
    EXPECT_TRUE(has_line(page, "qdrantd_collection_pending_vectors{id=\"a\tb\"} 2"));
    EXPECT_TRUE(has_line(page, "qdrantd_collection_disk_bytes{id=\"a\tb\"} 1000"));
    EXPECT_TRUE(has_line(page, "qdrantd_collection_replication_lag_operations{id=\"a\tb\"} 60"));
}

TEST(MetricsPageTest, ReportsOnlyEnforcedQuotas) {
    cluster::QuotaReport quotas;
    quotas.config.max_disk_usage_percent = 80;
    quotas.here.verdict.disk = true;
    MetricText off;
    append_quota_metrics(off, quotas);
    EXPECT_EQ(off.text(), "");
    quotas.config.enabled = true;
    MetricText on;
    append_quota_metrics(on, quotas);
    EXPECT_TRUE(has_line(on, "quota_exceeded{resource=\"disk\"} 1"));
    EXPECT_EQ(on.text().find("memory"), std::string::npos);
}

TEST(MetricsPageTest, MetricsPortServesOnlyMetricsWithoutApiKey) {
    FakePoints points;
    FakeQueries queries;
    FakeCollections collections;
    FakeCluster cluster;
    Options options;
    options.host = "127.0.0.1";
    options.port = 0;
    options.metrics_only = true;
    options.metrics_prefix = "db_";
    Server server(options, points, queries, collections, cluster);
    ASSERT_TRUE(server.start().ok());
    RawClient client(server.port());
    const auto page = client.request("GET", "/metrics");
    EXPECT_EQ(page.status, 200);
    for (const auto* line : {"\ndb_app_info{", "\n# TYPE db_process_threads gauge\n",
                             "\ndb_collections_total 0\n", "\ndb_qdrantd_rest_answers_total "})
        EXPECT_NE(page.body.find(line), std::string::npos) << line << page.body;
    EXPECT_EQ(page.body.find("\napp_info"), std::string::npos);
    EXPECT_EQ(client.request("GET", "/metrics?per_collection=1").status, 400);
    EXPECT_EQ(client.request("GET", "/collections").status, 404);
    EXPECT_EQ(client.request("GET", "/").status, 404);
}

/// A clock that advances by 100 ms on every read.
class BusyClock final : public Clock {
  public:
    [[nodiscard]] TimePoint now() const override {
        clock_.advance(milliseconds(100));
        return clock_.now();
    }
    [[nodiscard]] std::int64_t wall_micros() const override { return clock_.wall_micros(); }

  private:
    mutable ManualClock clock_;
};

TEST(MetricsPageTest, CachesReplicaInfoThatIsSlowToCollect) {
    FakeCollections collections;
    collections.names = {"a"};
    const BusyClock clock{};
    const auto cache = std::make_shared<ReplicaInfoCache>(collections, clock);
    const auto count = [&] {
        std::size_t size = 0;
        cache->get(Deadline::never(), [&](const auto& replicas) { size = (*replicas)->size(); });
        return size;
    };
    EXPECT_EQ(count(), 1U);
    collections.names = {"a", "b"};
    EXPECT_EQ(count(), 1U);
    int polls = 0;
    while (count() == 1U && polls < 100)
        ++polls;
    EXPECT_NEAR(polls, 18, 2);
}

}  // namespace
}  // namespace qdrantd::rest
