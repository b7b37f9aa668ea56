// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "api/rest/codec/monitoring/encode_system_info.hpp"
#include "api/rest/codec/monitoring/encode_telemetry.hpp"

namespace qdrantd::rest {
namespace {

TelemetryData sample_telemetry() {
    TelemetryData data;
    data.process = {"550e8400-e29b-41d4-a716-446655440000", 1'700'000'000'000'000};
    CollectionTelemetry things{
        "things", cluster::CollectionInfo(), cluster::CollectionClusterInfo(), {}};
    things.info->config.params.vectors.by_name["title"].size = 4;
    things.info->config.metadata_json = R"({"owner":"ann"})";
    cluster::ShardReplicaInfo replica;
    replica.peer = PeerId(5);
    replica.state = "Active";
    replica.points = 1234;
    replica.vectors["title"] = {1234, 34};
    things.replicas->local = {replica};
    replica.peer = PeerId(9);
    replica.state = "Dead";
    things.replicas->remote = {replica};
    data.collections = {things};
    data.snapshots["things"] = {0, 0, 3};
    data.usage["things"].cpu = 7;
    const auto statistics = [](std::string method, std::string endpoint, int status) {
        return metrics::EndpointStatistics{std::move(method),
                                           std::move(endpoint),
                                           status,
                                           "",
                                           {2, 30, 10, 20, 15, 1'700'000'000'000'000, {}}};
    };
    data.rest = {statistics("GET", "/collections", 200), statistics("GET", "/collections", 403),
                 statistics("PUT", "/collections", 200)};
    data.grpc = {statistics("", "/qdrant.Points/Query", 0)};
    data.rest_by_collection = {statistics("GET", "/x", 200)};
    data.rest_by_collection.front().collection = "things";
    return data;
}

std::string telemetry_json(const TelemetryRequest& request,
                           const TelemetryData& data = sample_telemetry()) {
    JsonWriter out;
    append_telemetry(out, Options(), request, data);
    return out.take();
}

bool has_text(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

TEST(Telemetry, IsMinimalAtLevel0) {
    EXPECT_EQ(
        telemetry_json({}),
        R"({"id":"550e8400-e29b-41d4-a716-446655440000","app":{"name":"qdrant","version":"1.20.3",)"
        R"("startup":"2023-11-14T22:13:20.000000Z"},"collections":{"number_of_collections":1},)"
        R"("requests":{"rest":{"responses":{"GET /collections":{"200":{"count":2,"avg_duration_micros":15},)"
        R"("403":{"count":2,"avg_duration_micros":15}},"PUT /collections":{"200":{"count":2,"avg_duration_micros":15}}}},)"
        R"("grpc":{"responses":{"/qdrant.Points/Query":{"0":{"count":2,"avg_duration_micros":15}}}}},)"
        R"("cluster":{"enabled":false,"resharding_enabled":false}})");
}

TEST(Telemetry, AddsCollectionDetailsWithEachLevel) {
    const auto first = telemetry_json({.level = 1});
    EXPECT_TRUE(
        has_text(first, R"("collections":[{"vectors":1234,"optimizers_status":"ok","params":{)"));
    EXPECT_TRUE(has_text(first, R"("snapshots":[])"));
    EXPECT_TRUE(has_text(first, R"("collection_data":{"things":{"cpu":7,)"));
    EXPECT_TRUE(has_text(first, R"("last_responded":"2023-11-14T22:13:20.000000Z")"));
    const auto second = telemetry_json({.level = 2});
    EXPECT_TRUE(has_text(second, R"("collections":[{"id":"things","init_time_ms":0,"config":{)"));
    EXPECT_TRUE(has_text(second,
                         R"({"id":"things","running_snapshots":0,"running_snapshot_recovery":0,)"
                         R"("total_snapshot_creations":3})"));
    EXPECT_FALSE(has_text(second, R"("shards")"));
    const auto third = telemetry_json({.level = 3});
    EXPECT_TRUE(
        has_text(third, R"("total_optimized_points":1200,"num_points":1234,"num_vectors":1234)"));
    EXPECT_TRUE(has_text(third, R"("remote":[{"shard_id":0,"peer_id":9}])"));
    EXPECT_TRUE(has_text(third, R"("replicate_states":{"5":"Active","9":"Dead"})"));
    EXPECT_TRUE(
        has_text(telemetry_json({.level = 4}), R"("indexed_only_excluded_vectors":{"title":34})"));
}

TEST(Telemetry, ReportsPerCollectionStatisticsOnlyOnRequest) {
    EXPECT_FALSE(has_text(telemetry_json({}), "per_collection_responses"));
    EXPECT_TRUE(has_text(telemetry_json({.per_collection = true}),
                         R"("per_collection_responses":{"things":{"GET /x":{"200":{)"));
}

TEST(Telemetry, AnonymizesNamesAndCounts) {
    auto data = sample_telemetry();
    anonymize_telemetry(data);
    const auto text = telemetry_json({.level = 4, .anonymize = true, .per_collection = true}, data);
    for (const auto* name : {"things", "title", "ann", ":1234"})
        EXPECT_FALSE(has_text(text, name)) << name << " in " << text;
    EXPECT_TRUE(has_text(text, R"("num_points":1000)"));
}

TEST(Telemetry, HidesServerSectionsFromCollectionScopedCaller) {
    access::Caller caller;
    caller.global_access = access::GlobalAccess::kListed;
    const auto text = telemetry_json(
        {.level = 1, .caller = std::make_shared<const access::Caller>(std::move(caller))});
    EXPECT_FALSE(has_text(text, R"("cluster")"));
    EXPECT_FALSE(has_text(text, R"("requests")"));
}

TEST(SystemInfo, ParsesOsRelease) {
    const auto* text = "PRETTY_NAME=\"A B\"\nID=debian\nVERSION_ID='12'\nEMPTY=\n";
    EXPECT_EQ(os_release_value(text, "ID"), "debian");
    EXPECT_EQ(os_release_value(text, "VERSION_ID"), "12");
    EXPECT_EQ(os_release_value(text, "NAME"), "");
    EXPECT_EQ(os_release_value(text, "EMPTY"), "");
}

}  // namespace
}  // namespace qdrantd::rest
