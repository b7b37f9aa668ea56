// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/serving_lease.hpp>

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

using std::chrono::milliseconds;

TimePoint time_at(std::int64_t ms) { return TimePoint(milliseconds(10'000 + ms)); }

TEST(ServingLease, RunsFromTimeOfRequest) {
    LeaseHolder holder;
    const auto request = holder.make_request(PeerId(1), time_at(0), 5);
    EXPECT_FALSE(holder.valid(time_at(0), 5));
    holder.on_grant({request.number, 5}, time_at(600));
    EXPECT_TRUE(holder.valid(time_at(999), 5));
    EXPECT_FALSE(holder.valid(time_at(1000), 5));
}

TEST(ServingLease, CountsOnlyOnceItsIndexIsApplied) {
    LeaseHolder holder;
    const auto request = holder.make_request(PeerId(1), time_at(0), 5);
    holder.on_grant({request.number, 7}, time_at(10));
    EXPECT_FALSE(holder.valid(time_at(20), 6));
    EXPECT_TRUE(holder.valid(time_at(20), 7));
}

TEST(ServingLease, AnOlderGrantHoldsUntilTheNewerOneIsApplied) {
    LeaseHolder holder;
    const auto first = holder.make_request(PeerId(1), time_at(0), 5);
    holder.on_grant({first.number, 5}, time_at(10));
    const auto second = holder.make_request(PeerId(1), time_at(250), 5);
    holder.on_grant({second.number, 9}, time_at(260));
    EXPECT_TRUE(holder.valid(time_at(999), 5));
    EXPECT_FALSE(holder.valid(time_at(1000), 5));
    EXPECT_TRUE(holder.valid(time_at(1249), 9));
    EXPECT_FALSE(holder.valid(time_at(1250), 9));
}

TEST(ServingLease, IgnoresUnrequestedGrant) {
    LeaseHolder holder;
    holder.on_grant({9, 1}, time_at(0));
    EXPECT_FALSE(holder.valid(time_at(0), 1));
}

// Safety: a new leader grants nothing before it has applied an entry of its own term.
TEST(ServingLease, NewLeaderGrantsNothingBeforeItsOwnEntry) {
    LeaseGrantor grantor(time_at(0), 8);
    EXPECT_FALSE(grantor.on_request({PeerId(2), 1, 9}, time_at(10), 9, 7));
    EXPECT_TRUE(grantor.on_request({PeerId(2), 2, 9}, time_at(10), 9, 8));
}

TEST(ServingLease, RemovalReturnsRemainingLeaseTime) {
    LeaseGrantor grantor(time_at(0), 1);
    EXPECT_EQ(grantor.on_removal(PeerId(3), time_at(500)), 700U);  // Counted from the election.
    ASSERT_TRUE(grantor.on_request({PeerId(2), 1, 9}, time_at(600), 9, 9));
    EXPECT_EQ(grantor.on_removal(PeerId(2), time_at(1000)), 800U);
    EXPECT_EQ(grantor.on_removal(PeerId(4), time_at(1200)), 0U);
}

TEST(ServingLease, NothingIsGrantedUntilTheRemovalIsApplied) {
    LeaseGrantor grantor(time_at(0), 1);
    EXPECT_GT(grantor.on_removal(PeerId(2), time_at(100)), 0U);
    EXPECT_FALSE(grantor.on_request({PeerId(2), 1, 50}, time_at(200), 50, 50));
    grantor.on_removal_resolved(PeerId(2), 60);
    EXPECT_FALSE(grantor.on_request({PeerId(2), 2, 59}, time_at(300), 60, 60));
    EXPECT_TRUE(grantor.on_request({PeerId(2), 3, 60}, time_at(400), 60, 60));
}

TEST(ServingLease, VoidRemovalFreesThePeer) {
    LeaseGrantor grantor(time_at(0), 1);
    static_cast<void>(grantor.on_removal(PeerId(2), time_at(100)));
    grantor.on_removal_resolved(PeerId(2), std::nullopt);
    EXPECT_TRUE(grantor.on_request({PeerId(2), 1, 5}, time_at(200), 5, 5));
}

}  // namespace
}  // namespace qdrantd::replication
