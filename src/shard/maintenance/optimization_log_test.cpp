// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/optimization_log.hpp"

#include <gtest/gtest.h>

namespace qdrantd::shard {
namespace {

using WorkKind = model::Optimization::Kind;
using WorkEnd = model::Optimization::End;

TEST(OptimizationLogTest, ListsOutcomesNewestFirst) {
    ManualClock clock;
    OptimizationLog log(clock);
    const auto begin = log.now();
    clock.advance(std::chrono::seconds(3));
    log.add(WorkKind::kIndexing, begin, {}, {10, 10});
    log.add(WorkKind::kVacuum, begin, Error{ErrorCode::kCancelled, "the shard is stopping"},
            {10, 10});
    log.add(WorkKind::kVacuum, begin, Error{ErrorCode::kIo, "no disk"}, {10, 10});
    const auto list = log.list();
    ASSERT_EQ(list.size(), 3U);
    EXPECT_EQ(list[0].end, WorkEnd::kFailed);
    EXPECT_EQ(list[0].reason, "no disk");
    EXPECT_EQ(list[1].end, WorkEnd::kCancelled);
    EXPECT_EQ(list[2].end, WorkEnd::kDone);
    EXPECT_EQ(list[2].ended_micros - list[2].started_micros, 3'000'000);
    EXPECT_TRUE(list[2].id.is_uuid());
    EXPECT_NE(list[1].id, list[2].id);
}

TEST(OptimizationLogTest, CoalescesIndexingRunsWithShortPauses) {
    ManualClock clock;
    OptimizationLog log(clock);
    const auto begin = log.now();
    log.add(WorkKind::kIndexing, begin, {}, {10, 10});
    clock.advance(std::chrono::milliseconds(900));
    log.add(WorkKind::kIndexing, log.now(), {}, {20, 20});
    clock.advance(std::chrono::seconds(2));
    log.add(WorkKind::kIndexing, log.now(), {}, {30, 30});
    const auto list = log.list();
    ASSERT_EQ(list.size(), 2U);
    EXPECT_EQ(list[0].indexed_vectors, 30U);
    EXPECT_EQ(list[1].started_micros, begin);
    EXPECT_EQ(list[1].indexed_vectors, 20U);
}

TEST(OptimizationLogTest, ForgetsTheOldest) {
    OptimizationLog log;
    for (std::uint64_t i = 0; i < 2 * OptimizationLog::kEntriesMax; ++i)
        log.add(WorkKind::kVacuum, log.now(), {}, {i, 0});
    const auto list = log.list();
    ASSERT_EQ(list.size(), OptimizationLog::kEntriesMax);
    EXPECT_EQ(list.front().points, 2 * OptimizationLog::kEntriesMax - 1);
}

}  // namespace
}  // namespace qdrantd::shard
