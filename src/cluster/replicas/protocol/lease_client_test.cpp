// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::kLeaseRenewalInterval;
using replication::kLeaseDuration;

constexpr PeerId kSelf{7};

std::vector<ShardReport> reports(std::uint32_t count) {
    std::vector<ShardReport> made;
    for (std::uint32_t i = 0; i < count; ++i) {
        ShardReport report{{1, 2, ShardId(i)}, {}};
        report.report.appended = {Epoch(1), OpSeq(5)};
        made.push_back(report);
    }
    return made;
}

TimePoint at(Duration time) { return TimePoint(std::chrono::seconds(1000) + time); }

TEST(LeaseClient, TellsAllThenWhatChangedThenAllAgain) {
    LeaseClient keeper(kSelf, replication::ProcessStart(3));
    auto shards = reports(10);
    const auto first = keeper.make_request(shards, 4, 100, at(Duration(0)));
    EXPECT_TRUE(first.is_full_report);
    EXPECT_EQ(first.shards, shards);
    EXPECT_EQ(first.start, replication::ProcessStart(3));
    EXPECT_EQ(first.lease.peer, kSelf);
    EXPECT_EQ(first.lease.applied, 100U);

    shards[6].report.appended.seq = OpSeq(6);
    const auto second = keeper.make_request(shards, 4, 100, at(kLeaseRenewalInterval));
    EXPECT_FALSE(second.is_full_report);
    EXPECT_EQ(second.shards, std::vector{shards[6]});
    EXPECT_TRUE(keeper.make_request(shards, 4, 100, at(kLeaseRenewalInterval * 2)).shards.empty());
    EXPECT_TRUE(keeper.make_request(shards, 4, 100, at(LeaseClient::kFullReportInterval)).is_full_report);
}

TEST(LeaseClient, ANewLeaderAndALostAnswerNeedAll) {
    LeaseClient keeper(kSelf, replication::ProcessStart(3));
    const auto shards = reports(2);
    EXPECT_TRUE(keeper.make_request(shards, 4, 1, at(Duration(0))).is_full_report);
    EXPECT_TRUE(keeper.make_request(shards, 5, 1, at(kLeaseRenewalInterval)).is_full_report);
    keeper.on_report_lost();
    EXPECT_EQ(keeper.make_request(shards, 5, 1, at(kLeaseRenewalInterval * 2)).shards.size(), 2U);
}

TEST(LeaseClient, TooManyReportsComeInParts) {
    LeaseClient keeper(kSelf, replication::ProcessStart(3));
    const auto shards = reports(LeaseClient::kReportsMax * 2 + 10);
    std::set<GlobalShardId> told;
    for (int tick = 0; tick < 3; ++tick) {
        const auto part = keeper.make_request(shards, 4, 1, at(kLeaseRenewalInterval * tick));
        EXPECT_FALSE(part.is_full_report);
        EXPECT_LE(part.shards.size(), LeaseClient::kReportsMax);
        for (const auto& shard : part.shards)
            EXPECT_TRUE(told.insert(shard.shard).second);
    }
    EXPECT_EQ(told.size(), shards.size());
}

TEST(LeaseClient, ServesFromTheTimeOfAsking) {
    LeaseClient keeper(kSelf, replication::ProcessStart(3));
    EXPECT_FALSE(keeper.may_serve(1000, at(Duration(0))));
    const auto asked = keeper.make_request({}, 4, 100, at(Duration(0)));
    keeper.on_grant({asked.lease.number, 120}, at(std::chrono::milliseconds(900)));
    EXPECT_FALSE(keeper.may_serve(119, at(std::chrono::milliseconds(950))));
    EXPECT_TRUE(keeper.may_serve(120, at(std::chrono::milliseconds(950))));
    EXPECT_FALSE(keeper.may_serve(120, at(kLeaseDuration)));
}

TEST(LeaseClient, CountsALapseOnlyWhenAGrantComesAfterTheLeaseExpired) {
    LeaseClient keeper(kSelf, replication::ProcessStart(3));
    const auto recopy_points = [&](Duration time) {
        keeper.on_grant({keeper.make_request({}, 4, 100, at(time)).lease.number, 100}, at(time));
        return keeper.lapses();
    };
    const auto first = recopy_points(Duration(0));
    EXPECT_EQ(recopy_points(kLeaseRenewalInterval), first);
    EXPECT_EQ(recopy_points(kLeaseRenewalInterval + kLeaseDuration), first + 1);
}

}  // namespace
}  // namespace qdrantd::cluster
