// SPDX-License-Identifier: Apache-2.0
#include "shard/log/operation_log.hpp"

#include <cstdlib>

#include <gtest/gtest.h>

#include <qdrantd/segment/segment.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/memory_store.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {
namespace {

constexpr std::uint64_t kIdentity = 0x1122334455667788;

class OperationLogTest : public ::testing::Test {
  protected:
    void SetUp() override { open(0); }

    void open(std::uint64_t applied) {
        auto opened = OperationLog::open(store_, kIdentity, OpSeq(applied), clock_);
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        log_ = std::move(opened).value();
    }
    Status append(std::uint64_t epoch, std::uint64_t seq, std::string_view mutation = "change") {
        storage::WriteBatch batch;
        log_->append({Epoch(epoch), OpSeq(seq)}, {9, seq}, mutation, batch);
        auto status = store_.write(batch, storage::Sync::kNoSync);
        if (status.ok()) {
            log_->publish();
        } else {
            log_->discard();
        }
        return status;
    }
    void fill(std::uint64_t count) {
        for (std::uint64_t seq = 1; seq <= count; ++seq) {
            ASSERT_TRUE(append(1, seq, "change " + std::to_string(seq)).ok());
        }
    }
    std::vector<std::uint64_t> seqs_from(std::uint64_t from, std::size_t bytes = 1 << 20) {
        std::vector<std::uint64_t> out;
        const auto records = log_->read_from(OpSeq(from), bytes);
        for (const auto& record : records.value()) {
            out.push_back(record.position.seq.value);
        }
        return out;
    }

    ManualClock clock_;
    storage::MemoryStore store_{5};
    std::unique_ptr<OperationLog> log_;
};

TEST_F(OperationLogTest, EmptyLogStartsAtOne) {
    EXPECT_EQ(log_->last(), LogPosition{});
    EXPECT_EQ(log_->first(), OpSeq(1));
    EXPECT_TRUE(seqs_from(1).empty());
    EXPECT_TRUE(log_->epoch_history().empty());
}

TEST_F(OperationLogTest, ReadsAppendedRecordsAfterReopening) {
    fill(5);
    open(5);
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(1), OpSeq(5)}));
    const auto records = log_->read_from(OpSeq(4), 1 << 20).value();
    ASSERT_EQ(records.size(), 2U);
    EXPECT_EQ(records[0].mutation, "change 4");
    EXPECT_EQ(records[1].id, (OperationId{9, 5}));
}

TEST_F(OperationLogTest, ReadsAtLeastOneRecordUpToTheLimit) {
    fill(5);
    EXPECT_EQ(seqs_from(2, 1), (std::vector<std::uint64_t>{2}));
    EXPECT_EQ(seqs_from(2, 60), (std::vector<std::uint64_t>{2, 3}));
    EXPECT_EQ(seqs_from(6), (std::vector<std::uint64_t>{}));
}

TEST_F(OperationLogTest, FailedBatchLeavesNoTrace) {
    fill(2);
    store_.fail_writes(1, Error{ErrorCode::kInsufficientStorage, "full"});
    EXPECT_FALSE(append(2, 3).ok());
    EXPECT_EQ(log_->last().seq, OpSeq(2));
    EXPECT_EQ(log_->epoch_history().size(), 1U);
    ASSERT_TRUE(append(1, 3, "again").ok());
    EXPECT_EQ(log_->read_from(OpSeq(3), 100).value()[0].mutation, "again");
}

TEST_F(OperationLogTest, SeveralRecordsShareABatch) {
    storage::WriteBatch batch;
    for (std::uint64_t seq = 1; seq <= 3; ++seq) {
        log_->append({Epoch(seq), OpSeq(seq)}, {9, seq}, "e", batch);
    }
    ASSERT_TRUE(store_.write(batch, storage::Sync::kSync).ok());
    EXPECT_EQ(log_->last(), LogPosition{});
    log_->publish();
    const std::vector<EpochStart> expected{
        {Epoch(1), OpSeq(1)}, {Epoch(2), OpSeq(2)}, {Epoch(3), OpSeq(3)}};
    EXPECT_EQ(log_->epoch_history(), expected);
    open(3);
    EXPECT_EQ(log_->epoch_history(), expected);
}

TEST_F(OperationLogTest, TruncatesUnappliedSuffix) {
    fill(3);
    ASSERT_TRUE(append(2, 4).ok());
    ASSERT_TRUE(append(3, 5).ok());
    log_->set_applied(OpSeq(3));
    ASSERT_TRUE(log_->truncate_after(OpSeq(4)).ok());
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(2), OpSeq(4)}));
    EXPECT_EQ(log_->find({9, 5}), std::nullopt);
    EXPECT_EQ(log_->find({9, 4}), OpSeq(4));
    ASSERT_TRUE(log_->truncate_after(OpSeq(3)).ok());
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(1), OpSeq(3)}));
    EXPECT_EQ(log_->epoch_history().size(), 1U);
    ASSERT_TRUE(append(4, 4, "other").ok());
    open(3);
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(4), OpSeq(4)}));
    EXPECT_EQ(log_->read_from(OpSeq(4), 100).value()[0].mutation, "other");
    const std::vector<EpochStart> expected{{Epoch(1), OpSeq(1)}, {Epoch(4), OpSeq(4)}};
    EXPECT_EQ(log_->epoch_history(), expected);
}

TEST_F(OperationLogTest, TruncatesAndAppendsInOneBatch) {
    fill(3);
    log_->set_applied(OpSeq(1));
    const auto stage = [&](storage::WriteBatch& batch) {
        log_->truncate_after(OpSeq(1), batch);
        log_->append({Epoch(5), OpSeq(2)}, {8, 1}, "new", batch);
    };
    storage::WriteBatch failed;
    stage(failed);
    log_->discard();
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(1), OpSeq(3)}));
    storage::WriteBatch batch;
    stage(batch);
    ASSERT_TRUE(store_.write(batch, storage::Sync::kSync).ok());
    log_->publish();
    const auto check = [&] {
        EXPECT_EQ(log_->last(), (LogPosition{Epoch(5), OpSeq(2)}));
        EXPECT_EQ(log_->find({9, 3}), std::nullopt);
        EXPECT_EQ(log_->find({8, 1}), OpSeq(2));
        const std::vector<EpochStart> expected{{Epoch(1), OpSeq(1)}, {Epoch(5), OpSeq(2)}};
        EXPECT_EQ(log_->epoch_history(), expected);
    };
    check();
    open(1);
    check();
}

TEST_F(OperationLogTest, TruncatesWholeLogIfNothingIsApplied) {
    fill(2);
    ASSERT_TRUE(log_->truncate_after(OpSeq(0)).ok());
    EXPECT_EQ(log_->last(), LogPosition{});
    ASSERT_TRUE(append(2, 1).ok());
    open(0);
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(2), OpSeq(1)}));
}

TEST_F(OperationLogTest, NeverTruncatesAppliedRecords) {
    fill(3);
    log_->set_applied(OpSeq(2));
    EXPECT_DEATH(ignore_result(log_->truncate_after(OpSeq(1)), "the call aborts"), "applied");
}

TEST_F(OperationLogTest, CompactionKeepsAppliedRecordEpochsAndIds) {
    fill(3);
    ASSERT_TRUE(append(2, 4).ok());
    log_->set_applied(OpSeq(4));
    ASSERT_TRUE(log_->trim_before(OpSeq(3)).ok());
    EXPECT_EQ(log_->first(), OpSeq(3));
    EXPECT_EQ(log_->read_from(OpSeq(2), 100).error().code, ErrorCode::kNotFound);
    ASSERT_TRUE(log_->trim_before(OpSeq(100)).ok());
    EXPECT_EQ(log_->first(), OpSeq(4));
    open(4);
    EXPECT_EQ(log_->first(), OpSeq(4));
    EXPECT_EQ(log_->last(), (LogPosition{Epoch(2), OpSeq(4)}));
    const std::vector<EpochStart> expected{{Epoch(1), OpSeq(1)}, {Epoch(2), OpSeq(4)}};
    EXPECT_EQ(log_->epoch_history(), expected);
    EXPECT_EQ(log_->find({9, 1}), OpSeq(1));
    EXPECT_EQ(log_->find({9, 4}), OpSeq(4));
    EXPECT_EQ(log_->find({9, 7}), std::nullopt);
}

TEST_F(OperationLogTest, RemembersTheLastIdsAndTenMinutes) {
    RecentOperations recent(clock_);
    const auto kept = RecentOperations::kRetainedMin;
    for (std::uint64_t i = 1; i <= kept + 10; ++i)
        recent.add(OpSeq(i), {1, i});
    EXPECT_EQ(recent.size(), kept + 10);
    clock_.advance(std::chrono::minutes(11));
    recent.add(OpSeq(kept + 11), {1, kept + 11});
    EXPECT_EQ(recent.size(), kept);
    EXPECT_EQ(recent.find({1, 11}), std::nullopt);
    EXPECT_EQ(recent.find({1, 12}), OpSeq(12));
}

TEST_F(OperationLogTest, MeasuresTheTail) {
    const std::string large(100'000, 'x');
    for (std::uint64_t seq = 1; seq <= 30; ++seq)
        ASSERT_TRUE(append(1, seq, large).ok());
    const auto slack = 512U << 10;
    EXPECT_NEAR(static_cast<double>(log_->bytes_after(OpSeq(10))), 2e6, slack);
    const auto start = log_->start_of_tail(1'000'000);
    EXPECT_GE(start.value, 21U);
    EXPECT_LE(start.value, 27U);
    EXPECT_EQ(log_->start_of_tail(1 << 30), OpSeq(1));
    log_->set_applied(OpSeq(30));
    ASSERT_TRUE(log_->trim_before(start).ok());
    EXPECT_NEAR(static_cast<double>(log_->bytes_after(OpSeq(0))), 1e6, slack);
    EXPECT_EQ(log_->start_of_tail(1 << 30), start);
}

TEST_F(OperationLogTest, SkipsSummarizedRecordsOnOpen) {
    const std::string large(100'000, 'x');
    for (std::uint64_t seq = 1; seq <= 30; ++seq)
        ASSERT_TRUE(append(seq < 20 ? 1 : 2, seq, large).ok());
    log_->set_applied(OpSeq(30));
    storage::WriteBatch batch;
    log_->summarize(OpSeq(25), batch);
    ASSERT_TRUE(store_.write(batch, storage::Sync::kNoSync).ok());
    log_->summarized(OpSeq(25));
    ASSERT_TRUE(log_->trim_before(OpSeq(10)).ok());
    const auto bytes_before = log_->bytes_after(OpSeq(0));
    storage::WriteBatch corruption;
    corruption.put(segment::kLogFamily, log_key(OpSeq(15)), "not a record");
    ASSERT_TRUE(store_.write(corruption, storage::Sync::kNoSync).ok());
    EXPECT_FALSE(OperationLog::open(store_, kIdentity, OpSeq(30), clock_).ok());

    for (const std::uint64_t covered : {25U, 20U}) {
        std::vector<std::uint64_t> seen;
        auto opened =
            OperationLog::open(store_, kIdentity, OpSeq(30), clock_,
                               {.covered = OpSeq(covered), .visit = [&](const auto& record) {
                                    seen.push_back(record.position.seq.value);
                                    return Status();
                                }});
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        log_ = std::move(opened).value();
        ASSERT_EQ(seen.size(), 30 - covered);
        EXPECT_EQ(seen.front(), covered + 1);
        EXPECT_EQ(log_->first(), OpSeq(10));
        EXPECT_EQ(log_->last(), (LogPosition{Epoch(2), OpSeq(30)}));
        EXPECT_NEAR(static_cast<double>(log_->bytes_after(OpSeq(0))),
                    static_cast<double>(bytes_before), 512U << 10);
        for (const std::uint64_t seq : {1U, 9U, 15U, 25U, 30U})
            EXPECT_EQ(log_->find({9, seq}), OpSeq(seq));
        EXPECT_EQ(log_->find({9, 31}), std::nullopt);
    }
}

TEST_F(OperationLogTest, DetectsCorruption) {
    fill(3);
    const auto value = store_.get(segment::kLogFamily, log_key(OpSeq(2))).value().value();
    const auto put = [&](const std::string& changed) {
        storage::WriteBatch batch;
        batch.put(segment::kLogFamily, log_key(OpSeq(2)), changed);
        ASSERT_TRUE(store_.write(batch, storage::Sync::kNoSync).ok());
    };
    for (std::size_t i = 0; i < value.size(); ++i) {
        auto changed = value;
        changed[i] = static_cast<char>(changed[i] ^ 0x40);
        put(changed);
        const auto opened = OperationLog::open(store_, kIdentity, OpSeq(3), clock_);
        ASSERT_FALSE(opened.ok()) << "byte " << i;
        EXPECT_EQ(opened.error().code, i == 0 ? ErrorCode::kFormat : ErrorCode::kChecksum);
        EXPECT_FALSE(log_->read_from(OpSeq(2), 1).ok());
    }
    put(value.substr(0, value.size() - 1));
    EXPECT_FALSE(OperationLog::open(store_, kIdentity, OpSeq(3), clock_).ok());
    put(value);
    EXPECT_TRUE(OperationLog::open(store_, kIdentity, OpSeq(3), clock_).ok());
    EXPECT_FALSE(OperationLog::open(store_, kIdentity + 1, OpSeq(3), clock_).ok());
    EXPECT_FALSE(OperationLog::open(store_, kIdentity, OpSeq(4), clock_).ok());

    storage::WriteBatch gap;
    gap.erase(segment::kLogFamily, log_key(OpSeq(2)));
    ASSERT_TRUE(store_.write(gap, storage::Sync::kNoSync).ok());
    EXPECT_FALSE(OperationLog::open(store_, kIdentity, OpSeq(3), clock_).ok());
}

std::string hex_line(std::string_view name, std::string_view bytes) {
    std::string line(name);
    for (const char c : bytes)
        line += fmt::format(" {:02x}", static_cast<unsigned char>(c));
    return line + "\n";
}

/// Guards the on-disk format against accidental changes. QDRANTD_REWRITE=1 regenerates the file.
void expect_golden(const std::string& name, const std::string& hex) {
    const std::string path = std::string(QD_GOLDEN_DIR) + "/" + name;
    if (std::getenv("QDRANTD_REWRITE") != nullptr) {
        ASSERT_TRUE(storage::write_file_durably(path, hex).ok());
    }
    EXPECT_EQ(storage::read_file(path).value(), hex);
}

TEST(LogRecordTest, BytesMatchTheGoldenFile) {
    std::string value;
    encode_log_record(kIdentity, {Epoch(2), OpSeq(258)}, {0xA1A2A3A4, 7}, "an effect", value);
    expect_golden("operation_log_record.txt",
                  hex_line("key  ", log_key(OpSeq(258))) + hex_line("value", value));
}

TEST(ShardMetaTest, TheReplicaRowMatchesTheGoldenFile) {
    expect_golden("shard_replica_row.txt",
                  hex_line("replica", encode_replica_row({{Epoch(258), true}, "a boot"})));
}

TEST(ShardMetaTest, UnknownFormatNamesBothVersions) {
    EXPECT_EQ(decode_format(encode_format({2, 5})).value().identity, 5U);
    const auto later = decode_format(encode_format({7, 5}));
    ASSERT_FALSE(later.ok());
    EXPECT_EQ(later.error().code, ErrorCode::kFormat);
    EXPECT_EQ(later.error().message,
              "shard has format version 7, this build reads versions 2 to 4");
    auto corrupt = encode_format({2, 5});
    corrupt[6] = 'x';
    EXPECT_EQ(decode_format(corrupt).error().code, ErrorCode::kChecksum);
}

TEST(ShardMetaTest, RowsRoundTripAndDetectCorruption) {
    const LogPosition applied{Epoch(2), OpSeq(9)};
    const auto applied_row = encode_applied(applied, kIdentity);
    EXPECT_EQ(decode_applied(applied_row, kIdentity).value(), applied);
    EXPECT_EQ(decode_applied(applied_row.substr(0, 16), kIdentity).value(),
              applied);  // the old format
    EXPECT_FALSE(decode_applied(applied_row, kIdentity + 1).ok());
    EXPECT_FALSE(decode_applied("short", kIdentity).ok());
    const std::vector<EpochStart> epochs{{Epoch(1), OpSeq(1)}, {Epoch(9), OpSeq(100)}};
    const auto row = encode_epochs(epochs);
    EXPECT_EQ(decode_epochs(row).value(), epochs);
    for (std::size_t i = 0; i < row.size(); ++i) {
        auto corrupt = row;
        corrupt[i] = static_cast<char>(corrupt[i] ^ 1);
        EXPECT_FALSE(decode_epochs(corrupt).ok());
        EXPECT_FALSE(decode_epochs(row.substr(0, i)).ok());
    }
    const LogSummary summary{kIdentity, OpSeq(9), {{OpSeq(3), 300'000}, {OpSeq(8), 700'000}}};
    const auto summary_row = encode_summary(summary);
    EXPECT_EQ(decode_summary(summary_row).value(), summary);
    EXPECT_FALSE(decode_summary(summary_row.substr(0, summary_row.size() - 1)).ok());
    const ReplicaRow replica{{Epoch(7), true}, "boot"};
    const auto sealed = encode_replica_row(replica);
    EXPECT_EQ(decode_replica_row(sealed).value(), replica);
    EXPECT_FALSE(decode_replica_row(sealed.substr(0, sealed.size() - 1)).ok());
    const OperationId id{3, 4};
    EXPECT_EQ(decode_id(encode_id(id)).value(), id);
}

}  // namespace
}  // namespace qdrantd::shard
