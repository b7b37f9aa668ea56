// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/explain_json.hpp>

#include <algorithm>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

using Advice = std::vector<std::string>;

ReadReport unindexed_read(std::uint64_t payloads) {
    ReadReport read;
    read.strategy = ReadStrategy::kPayloadScan;
    read.payloads_read = read.payloads_checked = payloads;
    read.add_missing("city");
    return read;
}

TEST(ExplainJson, ReportsAMissingIndexAndItsCost) {
    RequestReport report(true);
    const auto stage = report.stage("scroll");
    stage->add({std::nullopt, ShardId(0), unindexed_read(60'000)});
    stage->add({std::nullopt, ShardId(1), unindexed_read(3'666)});
    EXPECT_EQ(explain_advice(report), Advice{"no index on `city`: 63,666 payloads were read"});
}

TEST(ExplainJson, ReportsLargeScans) {
    RequestReport report(true);
    ReadReport read;
    read.strategy = ReadStrategy::kScan;
    read.vectors_read = 9'999;
    report.stage("query")->add({std::nullopt, ShardId(0), read});
    EXPECT_EQ(explain_advice(report), Advice{});
    read.vectors_read = 1'000'000;
    report.stage("query")->add({std::nullopt, ShardId(0), read});
    EXPECT_EQ(explain_advice(report),
              Advice{"no graph was used: 1,000,000 vectors were compared one by one"});
}

TEST(ExplainJson, NamesPeersThatSendNoReport) {
    RequestReport report(true);
    report.stage("count")->add({PeerId(7), ShardId(0), std::nullopt});
    EXPECT_EQ(explain_advice(report),
              Advice{"peer 7 runs an older version, which does not report query profiles"});
    const auto json = explain_json(report);
    EXPECT_NE(json.find(R"({"peer_id":7,"shard_id":0,"strategy":null})"), std::string::npos)
        << json;
}

TEST(ExplainJson, ShowsWhatAShardDid) {
    RequestReport report(true);
    ReadReport read;
    read.strategy = ReadStrategy::kPayloadIndex;
    read.points = 100;
    read.estimated = 11;
    read.matched = 12;
    read.matched_all = true;
    read.microseconds = 250;
    read.add_index({"city", "keyword"});
    report.stage("count")->add({std::nullopt, ShardId(0), read});
    const auto json = explain_json(report);
    EXPECT_NE(json.find(R"("shards":[{"shard_id":0,"strategy":"payload_index","points":100,)"
                        R"("matches":{"estimated":11,"found":12,"complete":true},)"
                        R"("indexes":[{"field":"city","type":"keyword"}],"without_index":[],)"
                        R"("points_scored":0,"vectors_read":0,"payloads_read":0,"time":0.00025}])"),
              std::string::npos)
        << json;
}

TEST(ExplainJson, OmitsItemsBeyondTheSizeLimit) {
    RequestReport report(true);
    for (std::uint32_t shard = 0; shard < 100; ++shard)
        report.stage("query", shard)->add({std::nullopt, ShardId(shard), unindexed_read(1)});
    const auto complete = explain_json(report);
    EXPECT_EQ(complete.find("left_out"), std::string::npos);
    EXPECT_EQ(explain_json(report, complete.size() + 1000), complete);
    for (const std::size_t bytes_max : {100U, 1000U, 6000U}) {
        const auto json = explain_json(report, bytes_max);
        EXPECT_LE(json.size(), bytes_max);
        EXPECT_NE(json.find(R"(],"left_out":)"), std::string::npos) << json;
        EXPECT_EQ(std::count(json.begin(), json.end(), '{'),
                  std::count(json.begin(), json.end(), '}'));
    }
}

}  // namespace
}  // namespace qdrantd::model
