// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/shard_call.hpp>

#include <gtest/gtest.h>

#include <qdrantd/cluster/calls/wait_reconciled.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::cluster {
namespace {

using collection::ShardRequest;
using collection::ShardResponse;
using namespace std::string_literals;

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

TEST(ShardCall, ShardInfoKeepsItsBytes) {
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
    const auto plain = "\1\1\2\3\4\5\6\7\x08\x09\1\3why\1\1a\x0a\1\1b\7because"s;
    EXPECT_EQ(encode_read_response(info, nullptr), plain);
    info.deferred_points = 400;
    const auto extended = plain + "\1\x90\3";
    EXPECT_EQ(encode_read_response(info, nullptr), extended);
    for (const auto& bytes : {plain, extended})
        EXPECT_EQ(encode_read_response(decode_read_response(CallKind::kShardInfo, bytes).value(),
                                       nullptr),
                  bytes);
}

TEST(ShardCall, SmallMessagesKeepTheirBytes) {
    const ShardAddress address{70, 2, ShardId(3)};
    const auto prefix = "\1\x46\2\0\0\0\0\0\0\0\3"s;
    EXPECT_EQ(encode_read_response(std::uint64_t{5}, nullptr), "\1\5\0\0\0\0\0\0\0"s);
    EXPECT_EQ(to_wire(WritesDrainedRequest{address, 300, 4}), prefix + "\xac\2\4");
    EXPECT_EQ(to_wire(WaitReconciledRequest{70, 300}), "\1\x46\xac\2");
    const model::FieldSchema schema{model::FieldType::kFloat, true};
    auto expected = prefix + "\xac\2\1k";
    ByteWriter(expected).str(model::encode_field_schema(schema));
    EXPECT_EQ(to_wire(WaitIndexedRequest{address, 300, model::JsonPath::key("k"), schema}),
              expected);
    const auto decoded = from_wire<WaitIndexedRequest>(expected).value();
    EXPECT_EQ(decoded.address, address);
    EXPECT_EQ(decoded.applied, 300U);
    EXPECT_EQ(decoded.schema, schema);
}

TEST(ShardCall, EveryReadKeepsItsKindAndTypes) {
    model::QueryRequest with_statistics;
    with_statistics.statistics.emplace();
    const std::vector<std::tuple<CallKind, ShardRequest, ShardResponse>> reads{
        {CallKind::kQuery, model::QueryRequest(), std::vector<model::ScoredPoint>()},
        {CallKind::kQueryWithStatistics, with_statistics, std::vector<model::ScoredPoint>()},
        {CallKind::kTermStatistics, collection::TermStatisticsRequest(), model::TermStatistics()},
        {CallKind::kRetrieve, model::RetrieveRequest(), std::vector<model::Record>()},
        {CallKind::kScroll, model::ScrollRequest(), model::ScrollPage()},
        {CallKind::kCount, model::CountRequest(), std::uint64_t{7}},
        {CallKind::kFacet, model::FacetRequest{.key = model::JsonPath::key("k")},
         std::vector<model::FacetHit>()},
        {CallKind::kShardInfo, collection::InfoRequest(), shard::ShardInfo()},
        {CallKind::kSizes, collection::SizesRequest(), model::StoredSizes()}};
    for (const auto& [kind, request, response] : reads) {
        EXPECT_EQ(read_kind_of(request), kind);
        std::string bytes;
        append_read_request(request, bytes);
        EXPECT_EQ(decode_read_request(kind, bytes).value().index(), request.index());
        bytes = encode_read_response(response, nullptr);
        EXPECT_EQ(decode_read_response(kind, bytes).value().index(), request.index());
    }
}

TEST(ShardCall, RejectsTruncatedInput) {
    const auto info = encode_read_response(shard::ShardInfo(), nullptr);
    for (std::size_t size = 0; size < info.size(); ++size)
        EXPECT_FALSE(decode_read_response(CallKind::kShardInfo, info.substr(0, size)).ok());
    EXPECT_FALSE(decode_read_response(CallKind::kShardInfo, info + "x").ok());
    EXPECT_FALSE(decode_read_response(CallKind::kCount, "").ok());
    std::string_view none;
    EXPECT_FALSE(consume_address(none).ok());
    EXPECT_FALSE(consume_write_options(none, Deadline::never()).ok());
    EXPECT_FALSE(consume_read_options(none, Deadline::never()).ok());
    EXPECT_FALSE(from_wire<WaitIndexedRequest>("").ok());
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
    const auto encoded = encode_read_response(std::uint64_t{7}, &report);
    std::string_view response = encoded;
    const auto consumed = consume_read_report(response);
    ASSERT_TRUE(consumed.ok());
    ASSERT_TRUE(consumed->has_value());
    EXPECT_EQ((*consumed)->payloads_read, 5U);
    EXPECT_EQ(response, to_wire(NumberResponse{7}));
}

TEST(ShardCall, AcceptsResponseWithoutReportFromOlderPeer) {
    std::string_view response("\x01 a response");
    const auto consumed = consume_read_report(response);
    ASSERT_TRUE(consumed.ok());
    EXPECT_FALSE(consumed->has_value());
    EXPECT_EQ(response, "\x01 a response");
    std::string_view truncated("\x02\x7f", 2);
    EXPECT_FALSE(consume_read_report(truncated).ok());
}

}  // namespace
}  // namespace qdrantd::cluster
