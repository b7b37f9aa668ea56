// SPDX-License-Identifier: Apache-2.0
// Pins the bytes that peers of released versions send and expect.
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/replica_codec.hpp>

#include "cluster/replicas/migration/migration_calls.hpp"

namespace qdrantd::cluster::replica_calls {
namespace {

constexpr GlobalShardId kGoldenShard{7, 9, ShardId(3)};

/// Spaces in `hex` are ignored.
template <typename Message>
void expect_golden(const Message& message, std::string hex) {
    std::erase(hex, ' ');
    const auto bytes = to_wire(message);
    std::string actual;
    for (const char byte : bytes)
        actual += fmt::format("{:02x}", static_cast<unsigned>(static_cast<unsigned char>(byte)));
    EXPECT_EQ(actual, hex);
    const auto decoded = from_wire<Message>(bytes);
    ASSERT_TRUE(decoded.ok()) << hex;
    EXPECT_EQ(to_wire(*decoded), bytes);
    EXPECT_FALSE(from_wire<Message>(bytes.substr(0, bytes.size() - 1)).ok()) << hex;
}

ShardMessage golden_append() {
    ShardMessage append{kGoldenShard, {}, true};
    auto& message = append.message;
    message.kind = replication::MessageKind::kMismatch;
    message.from = PeerId(1);
    message.to = PeerId(2);
    message.epoch = Epoch(3);
    message.previous = {Epoch(4), OpSeq(300)};
    message.fill_through = OpSeq(5);
    message.committed = OpSeq(6);
    message.incarnation = replication::Incarnation(7);
    message.start = replication::ProcessStart(8);
    message.match = OpSeq(9);
    message.last = OpSeq(10);
    message.applied = OpSeq(11);
    message.history = {{Epoch(12), OpSeq(13)}};
    message.entries = {{{Epoch(14), OpSeq(15)},
                        {16, 17},
                        std::make_shared<const std::string>("ab"),
                        replication::WriteTime(18)}};
    return append;
}

TEST(ReplicaCalls, KeepsBytesOfReplicationMessages) {
    const std::string fields =
        "07 0900000000000000 03 02 0100000000000000 0200000000000000 03 04ac02 05 06 07 "
        "0800000000000000 09 0a 0b 01 0c0d 01 0e0f";
    const std::string entry_end = "1000000000000000 11 01 026162";
    auto message = golden_append();
    expect_golden(message, "02" + fields + "12" + entry_end);
    EXPECT_EQ(encode(message), to_wire(message));
    expect_golden(MergeRequest{{1, 2}, message},
                  "01 0100000000000000 02 02" + fields + "12" + entry_end);
    message.has_timestamps = false;
    expect_golden(message, "01" + fields + entry_end);
    expect_golden(MergeResponse{{1, 2, 3, {}}}, "01 01 02 03");
}

TEST(ReplicaCalls, KeepsBytesOfHeartbeats) {
    PeerHeartbeat heartbeat;
    heartbeat.has_timestamps = true;
    heartbeat.time = replication::WriteTime(1);
    heartbeat.lease = {PeerId(2), 3, 4};
    heartbeat.start = replication::ProcessStart(5);
    heartbeat.shutting_down = true;
    const replication::ReplicaReport plain{
        heartbeat.start, Epoch(6), {Epoch(7), OpSeq(8)}, OpSeq(9)};
    const auto expect_report = [&](const auto& change, const std::string& hex) {
        heartbeat.shards = {{kGoldenShard, plain}};
        change(heartbeat.shards.front().report);
        expect_golden(heartbeat,
                      "02 0100000000000000 0200000000000000 03 04 0500000000000000 02 01 "
                      "07 0900000000000000 03 06 07 08 09" +
                          hex);
    };
    expect_report([](auto& report) { report.fenced = true; }, "01");
    expect_report([](auto& report) { report.resigning = true; }, "02");
    expect_report([](auto& report) { report.start.value = 10; }, "04 0a00000000000000");
    expect_report([](auto& report) { report.resyncing = true; }, "08");
    expect_report([](auto& report) { report.is_listener = true; }, "10");
    expect_report([](auto& report) { report.full = true; }, "20");
    expect_report([](auto& report) { report.unindexed_vectors = 11; }, "40 0b");
    expect_report([](auto& report) { report.divergence = true; }, "80");

    expect_golden(LeaseResponse{replication::LeaseGrant{1, 2}, replication::WriteTime(3), true},
                  "02 0300000000000000 01 01 02");
    expect_golden(LeaseResponse(), "01 00");
    expect_golden(LeaseQuery{PeerId(1), 2}, "0100000000000000 02");
}

TEST(ReplicaCalls, EncodesSetChangesLikeTheMetadata) {
    replication::SetChange change{replication::ChangeKind::kPromote,
                                  Epoch(1),
                                  replication::SetVersion(2),
                                  PeerId(3),
                                  replication::Incarnation(4),
                                  replication::ProcessStart(5),
                                  PeerId(6)};
    change.lease_ms = 700;
    for (const auto floor : {Epoch(0), Epoch(8)}) {
        change.epoch_floor = floor;
        auto expected = "\x01\x01" + to_wire(kGoldenShard);
        ByteWriter out(expected);
        meta::write_set_change(out, change);
        EXPECT_EQ(to_wire(ShardChanges{{{kGoldenShard, change}}}), expected);
        EXPECT_EQ(from_wire<ShardChanges>(expected)->changes.front().change, change);
    }
}

TEST(ReplicaCalls, KeepsBytesOfSmallMessages) {
    const std::string address = "01 07 0900000000000000 03";
    expect_golden(ShardRequest{kGoldenShard}, address);
    expect_golden(ChangesQuery{{kGoldenShard}, OpSeq(4)}, address + "04");
    expect_golden(RoutingResponse{{2, 1}}, "01 02 01");
    expect_golden(UnmergedQuery{7, 9, 4}, "01 07 0900000000000000 04");
    expect_golden(UnmergedReport{true, {7, 8}}, "01 01 02 07 08");

    const std::string scrubbed = "01 0700000000000000 0900000000000000 03000000";
    expect_golden(DigestRequest{kGoldenShard, OpSeq(4)}, scrubbed + "0400000000000000");
    expect_golden(ScrubOutcome{kGoldenShard, replication::Incarnation(4), OpSeq(5), true},
                  scrubbed + "0400000000000000 0500000000000000 01");
    expect_golden(DigestResponse{{OpSeq(1), 2, {3, 4}, std::chrono::microseconds(5)}},
                  "0100000000000000 0200000000000000 0300000000000000 0400000000000000 "
                  "0500000000000000");
}

TEST(ReplicaCalls, SendsChangedPointsAsRetrieveRequest) {
    const std::vector ids{model::PointId(1), model::PointId(2)};
    std::string expected = "\x05";
    model::append_wire(model::RetrieveRequest{ids, {}, {}}, expected);
    EXPECT_EQ(to_wire(ChangesResponse{{ids, OpSeq(5)}}), expected);
    const auto decoded = from_wire<ChangesResponse>(expected);
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->changed.ids, ids);
    EXPECT_EQ(decoded->changed.until, OpSeq(5));
    EXPECT_FALSE(from_wire<ChangesResponse>("\x05").ok());
}

TEST(ReplicaCalls, BoundsTheReportedCostOfADigest) {
    const auto decoded = from_wire<DigestResponse>(std::string(40, '\xFF'));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->digest.took, kDigestTimeout);
}

}  // namespace
}  // namespace qdrantd::cluster::replica_calls
