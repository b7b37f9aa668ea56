// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/replica_stats_report.hpp"

#include <algorithm>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

constexpr PeerId kSourcePeer(1);
constexpr PeerId kTargetPeer(2);

TEST(ReplicaStatsReport, RoundTripsAndRejectsTruncatedInput) {
    ReplicaStatsReport report;
    report.replicas = {{ShardId(3), {1, 2, 3, 4, 5, "green"}}};
    report.comments = {
        {{ShardId(3), ShardId(4), kSourcePeer, kTargetPeer}, "transferring (1.00s)"}};
    const auto bytes = to_wire(report);
    const auto decoded = from_wire<ReplicaStatsReport>(bytes);
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->comments, report.comments);
    ASSERT_EQ(decoded->replicas.size(), 1U);
    EXPECT_EQ(decoded->replicas.front().second.payload_bytes, 5U);
    EXPECT_EQ(decoded->replicas.front().second.status, "green");
    for (std::size_t length = 0; length < bytes.size(); ++length)
        EXPECT_FALSE(from_wire<ReplicaStatsReport>(std::string_view(bytes).substr(0, length)).ok());
    EXPECT_EQ(from_wire<CollectionIncarnation>(to_wire(CollectionIncarnation{7, 8}))->incarnation,
              8U);
    EXPECT_FALSE(from_wire<CollectionIncarnation>("").ok());
}

TEST(ReplicaStatsReport, SourceAndTargetOfATransferAreJoined) {
    CollectionClusterInfo info;
    info.local = {{ShardId(0), {}, kSourcePeer, "Active", 5}};
    info.remote = {{ShardId(0), {}, kTargetPeer, "Recovery"}};
    const meta::TransferKey key{ShardId(0), {}, kSourcePeer, kTargetPeer};
    info.transfers = {{key, true, meta::TransferMethod::kSnapshot, ""}};
    merge_replica_stats(info, kTargetPeer,
                        {{{ShardId(0), {9, 9, 0, 0, 0, "green"}}}, {{key, "downloading (2.00s)"}}});
    merge_replica_stats(info, kSourcePeer, {{}, {{key, "transferring (2.10s)"}}});
    EXPECT_EQ(info.comments,
              std::vector<std::string>{"transferring (2.10s) | downloading (2.00s)"});
    EXPECT_FALSE(info.local.front().stats);
    EXPECT_EQ(info.remote.front().stats->points, 9U);
}

TEST(ReplicaStatsReport, ThePrimaryReplacesTheCommentOfASourceThatSendsNothing) {
    const meta::TransferKey key{ShardId(0), {}, kSourcePeer, kTargetPeer};
    const std::string sending = "transferring (2.10s) | Transferring records (3/12)";
    const std::vector<std::pair<PeerId, std::string>> reports{{kSourcePeer, "transferring (0.40s)"},
                                                              {kTargetPeer, "downloading (2.00s)"},
                                                              {PeerId(3), sending}};
    std::vector<std::size_t> order{0, 1, 2};
    do {
        CollectionClusterInfo info;
        info.transfers = {{key, true, meta::TransferMethod::kSnapshot, ""}};
        for (const auto index : order)
            merge_replica_stats(info, reports[index].first, {{}, {{key, reports[index].second}}});
        EXPECT_EQ(info.comments, std::vector<std::string>{sending + " | downloading (2.00s)"});
    } while (std::next_permutation(order.begin(), order.end()));
}

TEST(ReplicaStatsReport, KeepsItsWireFormat) {
    using namespace std::string_literals;
    EXPECT_EQ(to_wire(CollectionIncarnation{7, 8}), "\1\7\10\0\0\0\0\0\0\0"s);
    const ReplicaStatsReport report{{{ShardId(3), {1, 2, 3, 4, 5, "red"}}},
                                    {{{ShardId(3), ShardId(4), kSourcePeer, kTargetPeer}, "x"}}};
    EXPECT_EQ(to_wire(report), "\1\1\3\1\2\3\4\5\3red\1\3\1\4\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\1x"s);
}

}  // namespace
}  // namespace qdrantd::cluster
