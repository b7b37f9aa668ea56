// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/replication/merge.hpp>

namespace qdrantd::replication {
namespace {

LogPosition place(std::uint64_t epoch, std::uint64_t seq) { return {Epoch(epoch), OpSeq(seq)}; }

TEST(MergeDecision, AnEntryIsKnownByItsPlace) {
    const std::vector<EpochStart> history = {{Epoch(1), OpSeq(1)}, {Epoch(4), OpSeq(10)}};
    EXPECT_TRUE(log_contains(history, place(1, 1)));
    EXPECT_TRUE(log_contains(history, place(1, 9)));
    EXPECT_TRUE(log_contains(history, place(4, 10)));
    EXPECT_FALSE(log_contains(history, place(1, 10)));  // logged there, and never here
    EXPECT_FALSE(log_contains(history, place(2, 10)));
    EXPECT_FALSE(log_contains(history, place(9, 12)));
    EXPECT_FALSE(log_contains({}, place(1, 1)));
}

TEST(MergeDecision, TheLaterWriteWinsAndAnEqualOneIsTheSame) {
    EXPECT_TRUE(last_write_wins(WriteTime(6), WriteTime(5)));
    EXPECT_FALSE(last_write_wins(WriteTime(5), WriteTime(5)));
    EXPECT_FALSE(last_write_wins(WriteTime(4), WriteTime(5)));
    // Written before there were times, to a point that is not here.
    EXPECT_TRUE(last_write_wins(WriteTime(0), std::nullopt));
    EXPECT_FALSE(last_write_wins(WriteTime(0), WriteTime(0)));
}

}  // namespace
}  // namespace qdrantd::replication
