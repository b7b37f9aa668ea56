// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::kLeaseDuration;
using replication::kLeaseRenewalInterval;

constexpr PeerId kLeaseHolder{7};

std::vector<ShardReport> make_reports(std::uint32_t count) {
    std::vector<ShardReport> result;
    for (std::uint32_t i = 0; i < count; ++i) {
        ShardReport report{{1, 2, ShardId(i)}, {}};
        report.report.appended = {Epoch(1), OpSeq(5)};
        result.push_back(report);
    }
    return result;
}

TimePoint time_at(Duration time) { return TimePoint(std::chrono::seconds(1000) + time); }

TEST(LeaseClient, SendsFullReportThenChangesThenFullReportAgain) {
    LeaseClient client(kLeaseHolder, replication::ProcessStart(3));
    auto shards = make_reports(10);
    const auto first = client.make_request(shards, 4, 100, time_at(Duration(0)));
    EXPECT_TRUE(first.is_full_report);
    EXPECT_EQ(first.shards, shards);
    EXPECT_EQ(first.start, replication::ProcessStart(3));
    EXPECT_EQ(first.lease.peer, kLeaseHolder);
    EXPECT_EQ(first.lease.applied, 100U);

    shards[6].report.appended.seq = OpSeq(6);
    const auto second = client.make_request(shards, 4, 100, time_at(kLeaseRenewalInterval));
    EXPECT_FALSE(second.is_full_report);
    EXPECT_EQ(second.shards, std::vector{shards[6]});
    EXPECT_TRUE(
        client.make_request(shards, 4, 100, time_at(kLeaseRenewalInterval * 2)).shards.empty());
    EXPECT_TRUE(client.make_request(shards, 4, 100, time_at(LeaseClient::kFullReportInterval))
                    .is_full_report);
}

TEST(LeaseClient, SendsFullReportToNewLeaderAndAfterLostResponse) {
    LeaseClient client(kLeaseHolder, replication::ProcessStart(3));
    const auto shards = make_reports(2);
    EXPECT_TRUE(client.make_request(shards, 4, 1, time_at(Duration(0))).is_full_report);
    EXPECT_TRUE(client.make_request(shards, 5, 1, time_at(kLeaseRenewalInterval)).is_full_report);
    client.on_report_lost();
    EXPECT_EQ(client.make_request(shards, 5, 1, time_at(kLeaseRenewalInterval * 2)).shards.size(),
              2U);
}

TEST(LeaseClient, SplitsTooManyReportsIntoBatches) {
    LeaseClient client(kLeaseHolder, replication::ProcessStart(3));
    const auto shards = make_reports(LeaseClient::kReportsMax * 2 + 10);
    std::set<GlobalShardId> reported;
    for (int tick = 0; tick < 3; ++tick) {
        const auto part = client.make_request(shards, 4, 1, time_at(kLeaseRenewalInterval * tick));
        EXPECT_FALSE(part.is_full_report);
        EXPECT_LE(part.shards.size(), LeaseClient::kReportsMax);
        for (const auto& shard : part.shards)
            EXPECT_TRUE(reported.insert(shard.shard).second);
    }
    EXPECT_EQ(reported.size(), shards.size());
}

TEST(LeaseClient, CountsLeaseFromTimeOfRequest) {
    LeaseClient client(kLeaseHolder, replication::ProcessStart(3));
    EXPECT_FALSE(client.may_serve(1000, time_at(Duration(0))));
    const auto request = client.make_request({}, 4, 100, time_at(Duration(0)));
    client.on_grant({request.lease.number, 120}, time_at(std::chrono::milliseconds(900)));
    EXPECT_FALSE(client.may_serve(119, time_at(std::chrono::milliseconds(950))));
    EXPECT_TRUE(client.may_serve(120, time_at(std::chrono::milliseconds(950))));
    EXPECT_FALSE(client.may_serve(120, time_at(kLeaseDuration)));
}

TEST(LeaseClient, CountsLapseOnlyWhenGrantArrivesAfterExpiry) {
    LeaseClient client(kLeaseHolder, replication::ProcessStart(3));
    const auto renew = [&](Duration time) {
        client.on_grant({client.make_request({}, 4, 100, time_at(time)).lease.number, 100},
                        time_at(time));
        return client.lapses();
    };
    const auto first = renew(Duration(0));
    EXPECT_EQ(renew(kLeaseRenewalInterval), first);
    EXPECT_EQ(renew(kLeaseRenewalInterval + kLeaseDuration), first + 1);
}

}  // namespace
}  // namespace qdrantd::cluster
