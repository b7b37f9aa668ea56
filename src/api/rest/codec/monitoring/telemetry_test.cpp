// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "api/rest/codec/monitoring/encode_telemetry.hpp"
#include "api/rest/codec/monitoring/encode_system_info.hpp"

namespace qdrantd::rest {
namespace {

TelemetryData told_of_things() {
    TelemetryData told;
    told.process = {"550e8400-e29b-41d4-a716-446655440000", 1'700'000'000'000'000};
    CollectionTelemetry things{
        "things", cluster::CollectionInfo(), cluster::CollectionClusterInfo(), {}};
    things.info->config.params.vectors.by_name["title"].size = 4;
    things.info->config.metadata_json = R"({"owner":"ann"})";
    cluster::ShardReplicaInfo copy;
    copy.peer = PeerId(5);
    copy.state = "Active";
    copy.points = 1234;
    copy.vectors["title"] = {1234, 34};
    things.replicas->local = {copy};
    copy.peer = PeerId(9);
    copy.state = "Dead";
    things.replicas->remote = {copy};
    told.collections = {things};
    told.snapshots["things"] = {0, 0, 3};
    told.usage["things"].cpu = 7;
    const auto answers = [](std::string method, std::string endpoint, int status) {
        return metrics::EndpointStatistics{std::move(method),
                                std::move(endpoint),
                                status,
                                "",
                                {2, 30, 10, 20, 15, 1'700'000'000'000'000, {}}};
    };
    told.rest = {answers("GET", "/collections", 200), answers("GET", "/collections", 403),
                 answers("PUT", "/collections", 200)};
    told.grpc = {answers("", "/qdrant.Points/Query", 0)};
    told.rest_by_collection = {answers("GET", "/x", 200)};
    told.rest_by_collection.front().collection = "things";
    return told;
}

std::string shown(const TelemetryRequest& wish, const TelemetryData& told = told_of_things()) {
    std::string out;
    append_telemetry(out, Options(), wish, told);
    return out;
}

bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

TEST(Telemetry, TellsTheLeastAtLevel0) {
    EXPECT_EQ(
        shown({}),
        R"({"id":"550e8400-e29b-41d4-a716-446655440000","app":{"name":"qdrant","version":"1.20.3",)"
        R"("startup":"2023-11-14T22:13:20.000000Z"},"collections":{"number_of_collections":1},)"
        R"("requests":{"rest":{"responses":{"GET /collections":{"200":{"count":2,"avg_duration_micros":15},)"
        R"("403":{"count":2,"avg_duration_micros":15}},"PUT /collections":{"200":{"count":2,"avg_duration_micros":15}}}},)"
        R"("grpc":{"responses":{"/qdrant.Points/Query":{"0":{"count":2,"avg_duration_micros":15}}}}},)"
        R"("cluster":{"enabled":false,"resharding_enabled":false}})");
}

TEST(Telemetry, TellsMoreOfCollectionsWithEachLevel) {
    const auto first = shown({.level = 1});
    EXPECT_TRUE(
        has(first, R"("collections":[{"vectors":1234,"optimizers_status":"ok","params":{)"));
    EXPECT_TRUE(has(first, R"("snapshots":[])"));
    EXPECT_TRUE(has(first, R"("collection_data":{"things":{"cpu":7,)"));
    EXPECT_TRUE(has(first, R"("last_responded":"2023-11-14T22:13:20.000000Z")"));
    const auto second = shown({.level = 2});
    EXPECT_TRUE(has(second, R"("collections":[{"id":"things","init_time_ms":0,"config":{)"));
    EXPECT_TRUE(has(second, R"({"id":"things","running_snapshots":0,"running_snapshot_recovery":0,)"
                            R"("total_snapshot_creations":3})"));
    EXPECT_FALSE(has(second, R"("shards")"));
    const auto third = shown({.level = 3});
    EXPECT_TRUE(
        has(third, R"("total_optimized_points":1200,"num_points":1234,"num_vectors":1234)"));
    EXPECT_TRUE(has(third, R"("remote":[{"shard_id":0,"peer_id":9}])"));
    EXPECT_TRUE(has(third, R"("replicate_states":{"5":"Active","9":"Dead"})"));
    EXPECT_TRUE(has(shown({.level = 4}), R"("indexed_only_excluded_vectors":{"title":34})"));
}

TEST(Telemetry, OfRequestsByCollectionOnlyWhereItIsAskedFor) {
    EXPECT_FALSE(has(shown({}), "per_collection_responses"));
    EXPECT_TRUE(has(shown({.per_collection = true}),
                    R"("per_collection_responses":{"things":{"GET /x":{"200":{)"));
}

TEST(Telemetry, AnonymousOneHasNoNamesAndNoExactCounts) {
    auto told = told_of_things();
    anonymize_telemetry(told);
    const auto text = shown({.level = 4, .anonymize = true, .per_collection = true}, told);
    for (const auto* name : {"things", "title", "ann", ":1234"})
        EXPECT_FALSE(has(text, name)) << name << " in " << text;
    EXPECT_TRUE(has(text, R"("num_points":1000)"));
}

TEST(Telemetry, TellsACallerOfSomeCollectionsNothingOfTheServer) {
    access::Caller caller;
    caller.global_access = access::GlobalAccess::kListed;
    const auto text =
        shown({.level = 1, .caller = std::make_shared<const access::Caller>(std::move(caller))});
    EXPECT_FALSE(has(text, R"("cluster")"));
    EXPECT_FALSE(has(text, R"("requests")"));
}

TEST(MachineTold, ReadsTheNameOfTheSystem) {
    const auto* text = "PRETTY_NAME=\"A B\"\nID=debian\nVERSION_ID='12'\nEMPTY=\n";
    EXPECT_EQ(os_release_value(text, "ID"), "debian");
    EXPECT_EQ(os_release_value(text, "VERSION_ID"), "12");
    EXPECT_EQ(os_release_value(text, "NAME"), "");
    EXPECT_EQ(os_release_value(text, "EMPTY"), "");
}

}  // namespace
}  // namespace qdrantd::rest
