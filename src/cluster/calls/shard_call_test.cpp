// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/shard_call.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

TEST(ShardCall, RoundTripsHeadersAndLeavesTheRequest) {
    const ShardAddress address{70, UINT64_MAX, ShardId(3)};
    std::string body;
    append_address(address, body);
    append_write_options({false, Deadline::after(std::chrono::seconds(60)), {9, 300}, 70}, body);
    append_write_options({}, body);
    append_read_options({Deadline::never(), false}, body);
    body += "request";
    std::string_view rest = body;
    EXPECT_EQ(*consume_address(rest), address);
    const auto write = consume_write_options(rest, Deadline::never());
    ASSERT_TRUE(write.ok());
    EXPECT_FALSE(write->wait);
    EXPECT_EQ(write->id, (OperationId{9, 300}));
    EXPECT_EQ(write->routing_version, 70U);
    EXPECT_LE(write->deadline.left(), std::chrono::seconds(61));
    EXPECT_GT(write->deadline.left(), std::chrono::seconds(30));
    const auto plain = consume_write_options(rest, Deadline::never());
    ASSERT_TRUE(plain.ok());
    EXPECT_TRUE(plain->wait);
    EXPECT_TRUE(plain->deadline.is_never());
    const auto read = consume_read_options(rest, Deadline::never());
    ASSERT_TRUE(read.ok());
    EXPECT_FALSE(read->stale_allowed);
    EXPECT_EQ(rest, "request");
}

TEST(ShardCall, WriteDeadlineDoesNotExceedCallDeadline) {
    std::string body;
    append_write_options({true, Deadline::after(std::chrono::seconds(60)), {}}, body);
    const auto call = Deadline::after(std::chrono::seconds(20));
    std::string_view rest = body;
    EXPECT_EQ(consume_write_options(rest, call)->deadline.when(), call.when() - kWriteGrace);
    rest = body;
    const auto later = Deadline::after(std::chrono::seconds(3600));
    EXPECT_LE(consume_write_options(rest, later)->deadline.left(), std::chrono::seconds(60));
}

TEST(ShardCall, RoundTripsResponses) {
    shard::ShardInfo info;
    info.points = 1;
    info.slots = 2;
    info.indexed_vectors = 3;
    info.pending_vectors = 4;
    info.segments = 5;
    info.queue_length = 6;
    info.applied = OpSeq(7);
    info.disk_bytes = 8;
    info.memory_bytes = 9;
    info.optimizing = true;
    info.failure = "why";
    info.indexed_payloads[model::JsonPath::key("a")] = 10;
    info.failed_indexes[model::JsonPath::key("b")] = "because";
    const auto plain = encode_shard_info(info);
    info.deferred_points = 400;
    EXPECT_TRUE(encode_shard_info(info).starts_with(plain));
    const auto decoded = decode_shard_info(encode_shard_info(info));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->deferred_points, 400U);
    EXPECT_EQ(encode_shard_info(*decoded), encode_shard_info(info));
    EXPECT_EQ(decoded->applied, OpSeq(7));
    EXPECT_EQ(decoded->indexed_payloads, info.indexed_payloads);
    EXPECT_EQ(decoded->failed_indexes, info.failed_indexes);
    EXPECT_EQ(*decode_number_response(encode_number_response(UINT64_MAX)), UINT64_MAX);
    std::string index;
    const model::FieldSchema schema{model::FieldType::kFloat, true};
    append_wait_indexed_request({300, model::JsonPath::key("k"), schema}, index);
    EXPECT_EQ(decode_wait_indexed_request(index)->schema, schema);
    EXPECT_EQ(decode_wait_indexed_request(index)->applied, 300U);
}

TEST(ShardCall, RejectsTruncatedInput) {
    const auto info = encode_shard_info({});
    for (std::size_t size = 0; size < info.size(); ++size)
        EXPECT_FALSE(decode_shard_info(std::string_view(info).substr(0, size)).ok());
    EXPECT_FALSE(decode_shard_info(info + "x").ok());
    EXPECT_FALSE(decode_number_response("").ok());
    std::string_view none;
    EXPECT_FALSE(consume_address(none).ok());
    EXPECT_FALSE(consume_write_options(none, Deadline::never()).ok());
    EXPECT_FALSE(consume_read_options(none, Deadline::never()).ok());
    EXPECT_FALSE(decode_wait_indexed_request("").ok());
}

TEST(ShardCall, RoundTripsReshardingResponses) {
    const shard::ChangedPoints changed{{model::PointId(3), model::PointId(7)}, OpSeq(900)};
    const auto read = decode_changed_points(encode_changed_points(changed)).value();
    EXPECT_EQ(read.ids, changed.ids);
    EXPECT_EQ(read.until, changed.until);
    EXPECT_FALSE(decode_changed_points("").ok());
    const auto keys = decode_routing_versions(encode_routing_versions({300, 4})).value();
    EXPECT_EQ(keys.newest, 300U);
    EXPECT_EQ(keys.oldest, 4U);
    EXPECT_FALSE(decode_routing_versions("x").ok());
}

TEST(ShardCall, RequestsAndPrependsReadReports) {
    collection::ReadOptions options;
    std::string plain;
    append_read_options(options, plain);
    options.report = std::make_shared<model::StageReport>("query", 0, true);
    std::string body;
    append_read_options(options, body);
    EXPECT_EQ(plain.size(), body.size());  // older peers can still decode it
    std::string_view bytes = body;
    const auto decoded = consume_read_options(bytes, Deadline::never());
    ASSERT_TRUE(decoded.ok());
    ASSERT_NE(decoded->report, nullptr);
    EXPECT_TRUE(decoded->report->detailed());
    model::ReadReport report;
    report.payloads_read = 5;
    auto response = prepend_read_report(report, "\x01the answer");
    const auto consumed = consume_read_report(response);
    ASSERT_TRUE(consumed.ok());
    ASSERT_TRUE(consumed->has_value());
    EXPECT_EQ((*consumed)->payloads_read, 5U);
    EXPECT_EQ(response, "\x01the answer");
}

TEST(ShardCall, AcceptsResponseWithoutReportFromOlderPeer) {
    std::string response("\x01 an answer");
    const auto consumed = consume_read_report(response);
    ASSERT_TRUE(consumed.ok());
    EXPECT_FALSE(consumed->has_value());
    EXPECT_EQ(response, "\x01 an answer");
    std::string truncated("\x02\x7f", 2);
    EXPECT_FALSE(consume_read_report(truncated).ok());
}

}  // namespace
}  // namespace qdrantd::cluster
