// SPDX-License-Identifier: Apache-2.0
#include "shard/degraded/write_times.hpp"

#include <gtest/gtest.h>

#include <qdrantd/segment/segment.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/memory_store.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {
namespace {

using model::PointId;

constexpr std::uint64_t kShardIdentity = 0x1122334455667788;
constexpr std::uint64_t kStart = 1'700'000'000'000'000;

struct WriteTimesTest : testing::Test {
    void SetUp() override { open(0); }
    void open(std::uint64_t applied) {
        times.reset();
        log = OperationLog::open(store, kShardIdentity, OpSeq(applied)).value();
        times = WriteTimes::open(store, *log).value();
    }
    void append(std::uint64_t time) {
        storage::WriteBatch batch;
        const OpSeq seq(log->last().seq.value + 1);
        log->append({Epoch(1), seq}, {9, seq.value}, "change", batch, WriteTime(time));
        ASSERT_TRUE(store.write(batch, storage::Sync::kNoSync).ok());
        log->publish();
        log->set_applied(seq);
    }
    void remove(std::uint64_t id, std::uint64_t time) {
        storage::WriteBatch batch;
        times->record_removal({PointId(id)}, WriteTime(time), batch);
        ASSERT_TRUE(store.write(batch, storage::Sync::kNoSync).ok());
    }
    void trim_before(std::uint64_t seq) {
        ASSERT_TRUE(times->preserve_before(OpSeq(seq)).ok());
        ASSERT_TRUE(log->trim_before(OpSeq(seq)).ok());
    }
    std::uint64_t of(std::uint64_t seq) { return times->of(OpSeq(seq)).value().value; }
    std::uint64_t of_removal(std::uint64_t id) {
        return times->of_removal(PointId(id)).value().value_or(WriteTime()).value;
    }

    storage::MemoryStore store{5};
    std::unique_ptr<OperationLog> log;
    std::unique_ptr<WriteTimes> times;
};

TEST_F(WriteTimesTest, PreservesTimesOfCompactedRecords) {
    for (std::uint64_t i = 1; i <= 5000; ++i)
        append(kStart + i * 7 - (i == 40 ? 1000U : 0U));
    EXPECT_EQ(of(40), kStart + 280 - 1000);
    trim_before(30);
    trim_before(4900);
    EXPECT_EQ(log->first(), OpSeq(4900));
    open(5000);
    EXPECT_EQ(log->latest(), WriteTime(kStart + 35000));
    for (const auto seq : std::vector<std::uint64_t>{1, 29, 30, 4096, 4097, 4899, 4900, 5000})
        EXPECT_EQ(of(seq), kStart + seq * 7) << seq;
    EXPECT_EQ(of(40), kStart + 280 - 1000);
}

TEST_F(WriteTimesTest, ForgetsReplicatedTimesOneRotationLater) {
    append(kStart);
    append(kStart + 1);
    remove(7, kStart + 1);
    EXPECT_FALSE(times->is_up_to_date(OpSeq(2)));
    ASSERT_TRUE(times->rotate(OpSeq(2)).ok());
    EXPECT_EQ(of(2), kStart + 1);
    EXPECT_EQ(of_removal(7), kStart + 1);
    append(kStart + 2);
    remove(8, kStart + 2);
    remove(7, kStart + 2);
    EXPECT_EQ(of_removal(7), kStart + 2);
    ASSERT_TRUE(times->rotate(OpSeq(3)).ok());
    open(3);
    EXPECT_EQ(of(2), 0U);
    EXPECT_EQ(of(3), kStart + 2);
    EXPECT_EQ(of_removal(7), kStart + 2);
    EXPECT_EQ(of_removal(8), kStart + 2);
    ASSERT_TRUE(times->rotate(OpSeq(3)).ok());
    EXPECT_TRUE(times->is_up_to_date(OpSeq(3)));
    EXPECT_EQ(of(3), 0U);
    EXPECT_EQ(of_removal(8), 0U);
}

TEST_F(WriteTimesTest, ForgetDropsAllTimesImmediately) {
    append(kStart);
    remove(7, kStart);
    trim_before(1);
    ASSERT_TRUE(times->forget(OpSeq(1)).ok());
    EXPECT_EQ(of(1), 0U);
    EXPECT_EQ(of_removal(7), 0U);
    append(kStart + 1);
    EXPECT_EQ(of(2), kStart + 1);
}

TEST_F(WriteTimesTest, StoresNothingForOperationsWithoutTimes) {
    for (int i = 0; i < 10; ++i)
        append(0);
    remove(7, 0);
    trim_before(9);
    EXPECT_EQ(of(3), 0U);
    EXPECT_FALSE(store.iterate(segment::kMetaFamily, "gone/", "gone0")->valid());
    EXPECT_FALSE(store.iterate(segment::kMetaFamily, "time", "timf")->valid());
}

/// Checks the bytes of format 4. QDRANTD_REWRITE=1 regenerates the file.
TEST_F(WriteTimesTest, RowsMatchTheGoldenFile) {
    std::string text;
    const auto line = [&](std::string_view name, std::string_view bytes) {
        text += name;
        for (const char c : bytes)
            text += fmt::format(" {:02x}", static_cast<unsigned char>(c));
        text += "\n";
    };
    line("format", encode_format({kTimedFormatVersion, kShardIdentity}));
    std::string record;
    encode_log_record(kShardIdentity, {Epoch(2), OpSeq(258)}, {0xA1A2A3A4, 7}, "an effect", record,
                      WriteTime(kStart));
    line("record", record);
    ReplicaRow replica;
    replica.hard = {Epoch(258), false, replication::DivergenceMarker{OpSeq(77), 3}};
    line("replica", encode_replica_row(replica));
    EXPECT_EQ(decode_replica_row(encode_replica_row(replica)).value(), replica);
    const LogSummary summary{kShardIdentity, OpSeq(9), {}, WriteTime(kStart)};
    line("summary", encode_summary(summary));
    EXPECT_EQ(decode_summary(encode_summary(summary)).value(), summary);
    for (const auto time : {kStart, kStart + 5, kStart + 2})
        append(time);
    ASSERT_TRUE(times->forget(OpSeq(0)).ok());
    remove(7, kStart + 2);
    ASSERT_TRUE(times->preserve_before(OpSeq(4)).ok());
    const auto rows = store.iterate(segment::kMetaFamily, "gone/", "timf");
    for (; rows->valid(); rows->next()) {
        const auto name = rows->key().substr(0, 5);
        line(fmt::format("{}.key", name), rows->key());
        line(fmt::format("{}.value", name), rows->value());
    }
    const std::string golden = std::string(QD_GOLDEN_DIR) + "/shard_times.txt";
    if (std::getenv("QDRANTD_REWRITE") != nullptr) {
        ASSERT_TRUE(storage::write_file_durably(golden, text).ok());
    }
    EXPECT_EQ(storage::read_file(golden).value(), text);
}

}  // namespace
}  // namespace qdrantd::shard
