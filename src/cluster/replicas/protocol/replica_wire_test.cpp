// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include <gtest/gtest.h>

#include <qdrantd/replication/describe.hpp>

namespace qdrantd::cluster {
namespace {

using replication::EpochStart;
using replication::LogPosition;
using replication::ReplicaState;

ShardMessage full_message() {
    ShardMessage shard_message;
    shard_message.shard = {7, 0xFEDCBA9876543210ULL, ShardId(3)};
    auto& message = shard_message.message;
    message.kind = replication::MessageKind::kAppend;
    message.from = PeerId(11);
    message.to = PeerId(UINT64_MAX);
    message.epoch = Epoch(5);
    message.previous = {Epoch(4), OpSeq(300)};
    message.entries.push_back({{Epoch(4), OpSeq(301)},
                               {0xABCDEF0123456789ULL, 42},
                               std::make_shared<const std::string>("effect\0of bytes", 15)});
    message.entries.push_back({{Epoch(5), OpSeq(302)}, {}, nullptr});
    message.fill_through = OpSeq(9);
    message.committed = OpSeq(299);
    message.incarnation = replication::Incarnation(6);
    message.start = replication::ProcessStart(0x1122334455667788ULL);
    message.match = OpSeq(1);
    message.last = OpSeq(2);
    message.applied = OpSeq(3);
    message.history = {{Epoch(1), OpSeq(1)}, {Epoch(4), OpSeq(250)}};
    return shard_message;
}

PeerHeartbeat full_report() {
    PeerHeartbeat report;
    report.lease = {PeerId(8), 900, 1234};
    report.start = replication::ProcessStart(77);
    report.is_full_report = true;
    for (std::uint32_t i = 0; i < 3; ++i) {
        ShardReport shard{{2, 5, ShardId(i)}, {}};
        // One shard was reopened after the process started.
        shard.report.start = i == 1 ? replication::ProcessStart(78) : report.start;
        shard.report.epoch = Epoch(i + 1);
        shard.report.appended = {Epoch(i), OpSeq(100 + i)};
        shard.report.applied = OpSeq(90 + i);
        shard.report.fenced = i == 1;
        shard.report.resigning = i == 2;
        shard.report.resyncing = i == 0;
        report.shards.push_back(shard);
    }
    return report;
}

std::vector<ShardChange> full_changes() {
    ShardChange item{{1, 2, ShardId(3)}, {}};
    item.change.kind = replication::ChangeKind::kSetState;
    item.change.epoch = Epoch(4);
    item.change.version = replication::SetVersion(500);
    item.change.peer = PeerId(6);
    item.change.incarnation = replication::Incarnation(7);
    item.change.start = replication::ProcessStart(8);
    item.change.removed = PeerId(9);
    item.change.lease_ms = 1999;
    item.change.state = ReplicaState::kDropped;
    return {item, item};
}

template <typename Message>
std::string encode_as(Message message, bool has_timestamps) {
    message.has_timestamps = has_timestamps;
    return to_wire(message);
}

/// Expects that every truncation, a trailing byte and an unknown version are rejected.
template <typename Decode>
void expect_bounded(const std::string& bytes, Decode decode) {
    for (std::size_t size = 0; size < bytes.size(); ++size)
        EXPECT_FALSE(decode(std::string_view(bytes).substr(0, size)).ok()) << size;
    EXPECT_FALSE(decode(bytes + "x").ok());
    auto other = bytes;
    other[0] = 9;
    EXPECT_EQ(decode(other).error().code, ErrorCode::kFormat);
}

TEST(ReplicaWire, RoundTripsMessage) {
    const auto sent = full_message();
    const auto bytes = to_wire(sent);
    const auto decoded = from_wire<ShardMessage>(bytes);
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(decoded->shard, sent.shard);
    EXPECT_EQ(to_wire(*decoded), bytes);
    EXPECT_EQ(replication::describe(decoded->message), replication::describe(sent.message));
    ASSERT_EQ(decoded->message.entries.size(), 2U);
    EXPECT_EQ(*decoded->message.entries[0].mutation, *sent.message.entries[0].mutation);
    EXPECT_EQ(decoded->message.entries[0].id, sent.message.entries[0].id);
    EXPECT_EQ(decoded->message.entries[1].mutation, nullptr);
    EXPECT_EQ(decoded->message.history, sent.message.history);
    EXPECT_EQ(decoded->message.start, sent.message.start);
    expect_bounded(bytes, from_wire<ShardMessage>);
}

TEST(ReplicaWire, RoundTripsHeartbeat) {
    const auto sent = full_report();
    const auto decoded = from_wire<PeerHeartbeat>(to_wire(sent));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->lease.peer, sent.lease.peer);
    EXPECT_EQ(decoded->lease.number, sent.lease.number);
    EXPECT_EQ(decoded->lease.applied, sent.lease.applied);
    EXPECT_EQ(decoded->start, sent.start);
    EXPECT_TRUE(decoded->is_full_report);
    EXPECT_EQ(decoded->shards, sent.shards);
    expect_bounded(to_wire(sent), from_wire<PeerHeartbeat>);
}

TEST(ReplicaWire, EncodesTimestampsOnlyOnRequest) {
    auto sent = full_message();
    sent.message.entries[0].time = replication::WriteTime(1'792'000'000'000'001);
    const auto with_times = from_wire<ShardMessage>(encode_as(sent, true));
    ASSERT_TRUE(with_times.ok()) << describe(with_times.error());
    EXPECT_EQ(with_times->message.entries[0].time, sent.message.entries[0].time);
    EXPECT_EQ(encode_as(*with_times, true), encode_as(sent, true));
    expect_bounded(encode_as(sent, true), from_wire<ShardMessage>);
    EXPECT_EQ(from_wire<ShardMessage>(to_wire(sent))->message.entries[0].time.value, 0U);
    EXPECT_EQ(to_wire(sent)[0], 1) << "versions without timestamps can decode it";

    auto heartbeat = full_report();
    heartbeat.time = replication::WriteTime(7);
    heartbeat.shards[2].report.divergence = true;
    const auto report = from_wire<PeerHeartbeat>(encode_as(heartbeat, true));
    ASSERT_TRUE(report.ok());
    EXPECT_TRUE(report->has_timestamps);
    EXPECT_EQ(report->time.value, 7U);
    EXPECT_EQ(report->shards, heartbeat.shards);
    EXPECT_FALSE(from_wire<PeerHeartbeat>(to_wire(heartbeat))->has_timestamps);
    EXPECT_EQ(from_wire<PeerHeartbeat>(to_wire(heartbeat))->time.value, 0U);
}

TEST(ReplicaWire, HeartbeatCarriesShutdownFlag) {
    auto sent = full_report();
    EXPECT_FALSE(from_wire<PeerHeartbeat>(to_wire(sent))->shutting_down);
    const auto usual = to_wire(sent);
    sent.shutting_down = true;
    const auto decoded = from_wire<PeerHeartbeat>(to_wire(sent));
    ASSERT_TRUE(decoded.ok());
    EXPECT_TRUE(decoded->shutting_down && decoded->is_full_report);
    EXPECT_EQ(to_wire(sent).size(), usual.size()) << "older peers can still decode the rest";
}

TEST(ReplicaWire, RoundTripsGrantAndChanges) {
    for (const bool has_timestamps : {false, true}) {
        const LeaseResponse response{replication::LeaseGrant{12, 345}, replication::WriteTime(99)};
        const auto decoded = from_wire<LeaseResponse>(encode_as(response, has_timestamps));
        ASSERT_TRUE(decoded.ok());
        ASSERT_TRUE(decoded->grant.has_value());
        EXPECT_EQ(decoded->grant->number, 12U);
        EXPECT_EQ(decoded->grant->commit, 345U);
        EXPECT_EQ(decoded->time.value, has_timestamps ? 99U : 0U);
        EXPECT_FALSE(from_wire<LeaseResponse>(encode_as(LeaseResponse(), has_timestamps))->grant);
        expect_bounded(encode_as(response, has_timestamps), from_wire<LeaseResponse>);
    }

    const auto changes = full_changes();
    EXPECT_EQ(from_wire<ShardChanges>(to_wire(ShardChanges{changes}))->changes, changes);
    expect_bounded(to_wire(ShardChanges{changes}), from_wire<ShardChanges>);
}

TEST(ReplicaWire, RejectsUnknownKinds) {
    auto bytes = to_wire(ShardChanges{full_changes()});
    // Skip the version, the count, and the uid, incarnation and shard of the first change.
    bytes[1 + 1 + 1 + 8 + 1] = 9;
    EXPECT_EQ(from_wire<ShardChanges>(bytes).error().code, ErrorCode::kFormat);
    auto message = to_wire(full_message());
    message[1 + 1 + 8 + 1] = 9;
    EXPECT_EQ(from_wire<ShardMessage>(message).error().code, ErrorCode::kFormat);
}

TEST(ReplicaWire, RejectsForgedCountWithoutAllocating) {
    PeerHeartbeat empty;
    auto bytes = to_wire(empty);
    bytes.pop_back();
    bytes += std::string("\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x7F", 9);
    EXPECT_EQ(from_wire<PeerHeartbeat>(bytes).error().code, ErrorCode::kFormat);
}

}  // namespace
}  // namespace qdrantd::cluster
