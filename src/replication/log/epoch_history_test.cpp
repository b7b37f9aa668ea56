// SPDX-License-Identifier: Apache-2.0
#include "replication/log/epoch_history.hpp"

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

EpochHistory make_history(const std::vector<std::pair<std::uint64_t, std::uint64_t>>& starts) {
    std::vector<EpochStart> list;
    for (const auto& [epoch, first] : starts)
        list.push_back({Epoch(epoch), OpSeq(first)});
    return EpochHistory(list);
}

TEST(EpochHistory, KnowsTheEpochOfEveryEntry) {
    const auto history = make_history({{1, 1}, {3, 5}, {4, 6}});
    EXPECT_EQ(history.epoch_at(OpSeq(0)), Epoch(0));
    EXPECT_EQ(history.epoch_at(OpSeq(4)), Epoch(1));
    EXPECT_EQ(history.epoch_at(OpSeq(5)), Epoch(3));
    EXPECT_EQ(history.epoch_at(OpSeq(99)), Epoch(4));
    EXPECT_EQ(history.start_of(OpSeq(5)), OpSeq(5));
}

TEST(EpochHistory, EpochBeforeKnownHistoryIsUnknown) {
    const auto history = make_history({{7, 100}});
    EXPECT_EQ(history.epoch_at(OpSeq(99)), std::nullopt);
}

TEST(EpochHistory, TruncationDropsLaterEpochs) {
    auto history = make_history({{1, 1}, {3, 5}, {4, 6}});
    history.truncate_after(OpSeq(5));
    EXPECT_EQ(history.starts().size(), 2U);
    history.truncate_after(OpSeq(0));
    EXPECT_TRUE(history.starts().empty());
}

TEST(EpochHistory, DropsOutOfOrderElements) {
    EXPECT_EQ(make_history({{2, 1}, {1, 5}, {3, 1}, {3, 4}, {4, 9}}).starts().size(), 3U);
}

TEST(LastCommonSeq, IsWhereLogsDiverge) {
    // The logs have the epochs 1 1 1 2 2 and 1 1 1 1 3.
    const auto left = make_history({{1, 1}, {2, 4}});
    const auto right = make_history({{1, 1}, {3, 5}});
    EXPECT_EQ(last_common_seq(left, OpSeq(5), right, OpSeq(5)), OpSeq(3));
    EXPECT_EQ(last_common_seq(right, OpSeq(5), left, OpSeq(5)), OpSeq(3));
}

TEST(LastCommonSeq, IsEndOfShorterLog) {
    const auto history = make_history({{1, 1}, {2, 4}});
    EXPECT_EQ(last_common_seq(history, OpSeq(9), make_history({{1, 1}}), OpSeq(2)), OpSeq(2));
    EXPECT_EQ(last_common_seq(history, OpSeq(9), EpochHistory(), OpSeq(0)), OpSeq(0));
}

TEST(LastCommonSeq, IsUnknownIfHistoryIsIncomplete) {
    const auto left = make_history({{1, 1}, {2, 4}});
    const auto partial = make_history({{9, 8}});
    EXPECT_EQ(last_common_seq(left, OpSeq(9), partial, OpSeq(9)), std::nullopt);
}

}  // namespace
}  // namespace qdrantd::replication
