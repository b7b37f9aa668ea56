// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/lease_keeper.hpp>

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using replication::kAskEvery;
using replication::kLease;

constexpr PeerId kSelf{7};

std::vector<ShardReport> reports(std::uint32_t count) {
    std::vector<ShardReport> made;
    for (std::uint32_t i = 0; i < count; ++i) {
        ShardReport report{{1, 2, ShardId(i)}, {}};
        report.report.logged = {Epoch(1), OpSeq(5)};
        made.push_back(report);
    }
    return made;
}

TimePoint at(Duration time) { return TimePoint(std::chrono::seconds(1000) + time); }

TEST(LeaseKeeper, TellsAllThenWhatChangedThenAllAgain) {
    LeaseKeeper keeper(kSelf, replication::ProcessStart(3));
    auto shards = reports(10);
    const auto first = keeper.ask(shards, 4, 100, at(Duration(0)));
    EXPECT_TRUE(first.whole);
    EXPECT_EQ(first.shards, shards);
    EXPECT_EQ(first.start, replication::ProcessStart(3));
    EXPECT_EQ(first.lease.peer, kSelf);
    EXPECT_EQ(first.lease.applied, 100U);

    shards[6].report.logged.seq = OpSeq(6);
    const auto second = keeper.ask(shards, 4, 100, at(kAskEvery));
    EXPECT_FALSE(second.whole);
    EXPECT_EQ(second.shards, std::vector{shards[6]});
    EXPECT_TRUE(keeper.ask(shards, 4, 100, at(kAskEvery * 2)).shards.empty());
    EXPECT_TRUE(keeper.ask(shards, 4, 100, at(LeaseKeeper::kAllEvery)).whole);
}

TEST(LeaseKeeper, ANewLeaderAndALostAnswerNeedAll) {
    LeaseKeeper keeper(kSelf, replication::ProcessStart(3));
    const auto shards = reports(2);
    EXPECT_TRUE(keeper.ask(shards, 4, 1, at(Duration(0))).whole);
    EXPECT_TRUE(keeper.ask(shards, 5, 1, at(kAskEvery)).whole);
    keeper.lost();
    EXPECT_EQ(keeper.ask(shards, 5, 1, at(kAskEvery * 2)).shards.size(), 2U);
}

TEST(LeaseKeeper, TooManyReportsComeInParts) {
    LeaseKeeper keeper(kSelf, replication::ProcessStart(3));
    const auto shards = reports(LeaseKeeper::kReportsMax * 2 + 10);
    std::set<ShardName> told;
    for (int turn = 0; turn < 3; ++turn) {
        const auto part = keeper.ask(shards, 4, 1, at(kAskEvery * turn));
        EXPECT_FALSE(part.whole);
        EXPECT_LE(part.shards.size(), LeaseKeeper::kReportsMax);
        for (const auto& shard : part.shards)
            EXPECT_TRUE(told.insert(shard.shard).second);
    }
    EXPECT_EQ(told.size(), shards.size());
}

TEST(LeaseKeeper, ServesFromTheTimeOfAsking) {
    LeaseKeeper keeper(kSelf, replication::ProcessStart(3));
    EXPECT_FALSE(keeper.may_serve(1000, at(Duration(0))));
    const auto asked = keeper.ask({}, 4, 100, at(Duration(0)));
    keeper.on_grant({asked.lease.number, 120}, at(std::chrono::milliseconds(900)));
    EXPECT_FALSE(keeper.may_serve(119, at(std::chrono::milliseconds(950))));
    EXPECT_TRUE(keeper.may_serve(120, at(std::chrono::milliseconds(950))));
    EXPECT_FALSE(keeper.may_serve(120, at(kLease)));
}

TEST(LeaseKeeper, CountsALapseOnlyWhenAGrantComesAfterTheLeaseExpired) {
    LeaseKeeper keeper(kSelf, replication::ProcessStart(3));
    const auto renew = [&](Duration time) {
        keeper.on_grant({keeper.ask({}, 4, 100, at(time)).lease.number, 100}, at(time));
        return keeper.lapses();
    };
    const auto first = renew(Duration(0));
    EXPECT_EQ(renew(kAskEvery), first);
    EXPECT_EQ(renew(kAskEvery + kLease), first + 1);
}

}  // namespace
}  // namespace qdrantd::cluster
