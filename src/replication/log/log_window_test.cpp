// SPDX-License-Identifier: Apache-2.0
#include "replication/log/log_window.hpp"

#include <gtest/gtest.h>

namespace qdrantd::replication {
namespace {

Entry entry(std::uint64_t epoch, std::uint64_t seq) {
    return {{Epoch(epoch), OpSeq(seq)}, {1, epoch * 100 + seq}, std::make_shared<std::string>("x")};
}

LogWindow empty() { return {OpSeq(1), {}, EpochHistory()}; }

TEST(LogWindow, IsDurableUpToWhatWasWritten) {
    auto log = empty();
    log.append(entry(1, 1));
    log.append(entry(1, 2));
    ASSERT_TRUE(log.needs_write());
    EXPECT_EQ(log.take_write().entries.size(), 2U);
    log.append(entry(1, 3));
    EXPECT_FALSE(log.needs_write());  // Only one write may be outstanding.
    EXPECT_EQ(log.durable(), OpSeq(0));
    log.written();
    EXPECT_EQ(log.durable(), OpSeq(2));
    EXPECT_TRUE(log.needs_write());
}

TEST(LogWindow, EntryTruncatedDuringWriteIsNotDurable) {
    auto log = empty();
    log.append(entry(1, 1));
    log.append(entry(1, 2));
    (void)log.take_write();
    log.truncate_after(OpSeq(1));
    log.append(entry(2, 2));
    log.written();
    EXPECT_EQ(log.durable(), OpSeq(1));
    const auto write = log.take_write();
    EXPECT_EQ(write.truncate_after, OpSeq(1));
    ASSERT_EQ(write.entries.size(), 1U);
    EXPECT_EQ(write.entries[0].position.epoch, Epoch(2));
    log.written();
    EXPECT_EQ(log.durable(), OpSeq(2));
}

TEST(LogWindow, RetriesFailedTruncation) {
    LogWindow log(OpSeq(1), {Epoch(1), OpSeq(5)}, EpochHistory({{Epoch(1), OpSeq(1)}}));
    log.truncate_after(OpSeq(2));
    EXPECT_EQ(log.take_write().truncate_after, OpSeq(2));
    log.append(entry(2, 3));
    log.on_write_failed();
    EXPECT_EQ(log.durable(), OpSeq(2));
    const auto write = log.take_write();
    EXPECT_EQ(write.truncate_after, OpSeq(2));
    EXPECT_EQ(write.entries.size(), 1U);
}

TEST(LogWindow, DropsIdsOfTruncatedEntries) {
    auto log = empty();
    log.append(entry(1, 1));
    EXPECT_EQ(log.find_id({1, 101}), OpSeq(1));
    log.truncate_after(OpSeq(0));
    EXPECT_EQ(log.find_id({1, 101}), std::nullopt);
    EXPECT_EQ(log.memory_bytes(), 0U);
}

TEST(LogWindow, FreesEntriesOnceDurableAndApplied) {
    auto log = empty();
    for (std::uint64_t seq = 1; seq <= 4; ++seq)
        log.append(entry(1, seq));
    log.release(OpSeq(4));
    EXPECT_EQ(log.memory_first(), OpSeq(1));
    (void)log.take_write();
    log.written();
    log.release(OpSeq(3));
    EXPECT_EQ(log.memory_first(), OpSeq(4));
    EXPECT_EQ(log.last().seq, OpSeq(4));
    EXPECT_EQ(log.history().epoch_at(OpSeq(2)), Epoch(1));
}

TEST(LogWindow, CopiesWithinItsLimitsButAtLeastOne) {
    auto log = empty();
    for (std::uint64_t seq = 1; seq <= 4; ++seq)
        log.append(entry(1, seq));
    EXPECT_EQ(log.copy(OpSeq(2), OpSeq(4), 1, 10).size(), 1U);
    EXPECT_EQ(log.copy(OpSeq(1), OpSeq(4), 1000, 3).size(), 3U);
}

}  // namespace
}  // namespace qdrantd::replication
