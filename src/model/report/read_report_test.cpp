// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/read_report.hpp>

#include <gtest/gtest.h>

#include <qdrantd/model/report/request_report.hpp>

namespace qdrantd::model {
namespace {

ReadReport example_report() {
    ReadReport report;
    report.strategy = ReadStrategy::kFilteredGraph;
    report.points_scored = 300;
    report.vectors_read = 20;
    report.payloads_read = 7;
    report.vector_bytes = 4000;
    report.payload_bytes = 70;
    report.compared_bytes = 5000;
    report.index_bytes = 90;
    report.estimated = 12;
    report.matched = 10;
    report.hnsw_ef = 100;
    report.matched_all = true;
    report.add_index({"city", "keyword"});
    report.add_missing("price");
    return report;
}

TEST(ReadReport, SurvivesEncodingAndDecoding) {
    const auto report = example_report();
    std::string bytes;
    append_report(report, bytes);
    const auto read = read_report(bytes);
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, report);
}

TEST(ReadReport, IgnoresAppendedFields) {
    std::string bytes;
    append_report(example_report(), bytes);
    EXPECT_TRUE(read_report(bytes + "fields of a later version").ok());
}

TEST(ReadReport, RejectsTruncatedInput) {
    std::string bytes;
    append_report(example_report(), bytes);
    // Without its last byte, `hnsw_ef`, this is the report of an older peer.
    bytes.pop_back();
    EXPECT_EQ(read_report(bytes).value().hnsw_ef, 0U);
    for (std::size_t size = 0; size < bytes.size(); ++size)
        EXPECT_FALSE(read_report(bytes.substr(0, size)).ok()) << size;
}

TEST(ReadReport, NamesEachFieldOnce) {
    auto report = example_report();
    report.add_index({"city", "keyword"});
    report.add_missing("price");
    EXPECT_EQ(report.indexes.size(), 1U);
    EXPECT_EQ(report.missing.size(), 1U);
}

TEST(RequestReport, SumsTheWorkOfAllShards) {
    RequestReport request(false);
    const auto first = request.stage("prefetch");
    first->add({{}, ShardId(0), example_report()});
    first->add({PeerId(2), ShardId(1), std::nullopt});  // This peer sends no report.
    request.stage("query")->add({{}, ShardId(0), example_report()});
    HardwareUsage written;
    written.payload_io_write = 5;
    request.add(written);
    const auto usage = request.usage();
    EXPECT_EQ(usage.vector_io_read, 8000U);
    EXPECT_EQ(usage.payload_io_read, 140U);
    EXPECT_EQ(usage.payload_io_write, 5U);
    EXPECT_EQ(usage.cpu, 10000U);
}

TEST(RequestReport, StaysSmallHoweverManyQueriesThereAre) {
    RequestReport sums(false);
    RequestReport details(true);
    for (std::size_t query = 0; query < 5000; ++query) {
        for (auto* request : {&sums, &details})
            request->stage("query", query)->add({{}, ShardId(0), example_report()});
    }
    EXPECT_EQ(sums.stages().size(), 1U);
    EXPECT_EQ(sums.stages().front()->shards().size(), 1U);
    EXPECT_EQ(details.stages().size(), 1000U);
    EXPECT_EQ(sums.usage().vector_io_read, 5000U * 4000U);
    EXPECT_EQ(details.usage(), sums.usage());
}

}  // namespace
}  // namespace qdrantd::model
