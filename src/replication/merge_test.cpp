// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/replication/merge.hpp>

namespace qdrantd::replication {
namespace {

LogPosition position_of(std::uint64_t epoch, std::uint64_t seq) {
    return {Epoch(epoch), OpSeq(seq)};
}

TEST(MergeDecision, IdentifiesEntryByPosition) {
    const std::vector<EpochStart> history = {{Epoch(1), OpSeq(1)}, {Epoch(4), OpSeq(10)}};
    EXPECT_TRUE(log_contains(history, position_of(1, 1)));
    EXPECT_TRUE(log_contains(history, position_of(1, 9)));
    EXPECT_TRUE(log_contains(history, position_of(4, 10)));
    EXPECT_FALSE(log_contains(history, position_of(1, 10)));  // Appended only on the other replica.
    EXPECT_FALSE(log_contains(history, position_of(2, 10)));
    EXPECT_FALSE(log_contains(history, position_of(9, 12)));
    EXPECT_FALSE(log_contains({}, position_of(1, 1)));
}

TEST(MergeDecision, OnlyStrictlyLaterWriteWins) {
    EXPECT_TRUE(last_write_wins(WriteTime(6), WriteTime(5)));
    EXPECT_FALSE(last_write_wins(WriteTime(5), WriteTime(5)));
    EXPECT_FALSE(last_write_wins(WriteTime(4), WriteTime(5)));
    // A write without a time, to a point that does not exist locally.
    EXPECT_TRUE(last_write_wins(WriteTime(0), std::nullopt));
    EXPECT_FALSE(last_write_wins(WriteTime(0), WriteTime(0)));
}

}  // namespace
}  // namespace qdrantd::replication
