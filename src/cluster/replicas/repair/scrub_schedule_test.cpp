// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = ScrubVerdict::Kind;

constexpr GlobalShardId kScrubbedShard{1, 1, ShardId(0)};

class ScrubScheduleTest : public ::testing::Test {
  protected:
    /// Advances in steps of one second until a check is due, and returns the elapsed time.
    Duration until_next(std::uint64_t written_per_second = 0, seconds limit = seconds(5000)) {
        const auto begin = now_;
        for (; now_ - begin <= limit; now_ += seconds(1)) {
            applied_ += written_per_second;
            schedule_.poll(shards(), now_);
            chosen_ = schedule_.next(now_);
            if (chosen_) return now_ - begin;
        }
        return Duration::max();
    }
    void finish(Kind kind, Duration duration = milliseconds(5)) {
        schedule_.on_finished(chosen_.value(), kind, duration, now_);
    }
    std::map<GlobalShardId, ScrubSchedule::State> shards() {
        std::map<GlobalShardId, ScrubSchedule::State> states;
        for (std::uint32_t i = 0; i < count_; ++i)
            states[{1, 1, ShardId(i)}] = {version_, OpSeq(applied_)};
        return states;
    }

    ScrubSchedule schedule_;
    TimePoint now_{seconds(100)};
    std::uint32_t count_ = 1;
    replication::SetVersion version_{1};
    std::uint64_t applied_ = 10;
    std::optional<ScrubSchedule::ScrubTarget> chosen_;
};

TEST_F(ScrubScheduleTest, ChecksIdleShardRarelyAndChangedShardSooner) {
    EXPECT_EQ(until_next(), seconds(15));
    EXPECT_EQ(chosen_->shard, kScrubbedShard);
    EXPECT_EQ(chosen_->at.applied, OpSeq(10));
    finish(Kind::kEqual);
    EXPECT_EQ(until_next(), seconds(30));
    finish(Kind::kEqual);
    ++applied_;
    EXPECT_EQ(until_next(), seconds(10));
    finish(Kind::kEqual);
    version_ = replication::SetVersion(2);
    EXPECT_EQ(until_next(), seconds(10));
}

TEST_F(ScrubScheduleTest, LimitsScansToFixedShareOfTime) {
    until_next();
    finish(Kind::kEqual, milliseconds(35));
    EXPECT_EQ(until_next(), seconds(35));
    finish(Kind::kEqual, milliseconds(500));
    EXPECT_EQ(until_next(), seconds(40)) << "a difference is found within a minute";
    finish(Kind::kEqual, seconds(2));
    EXPECT_EQ(until_next(), seconds(100));
    finish(Kind::kEqual, seconds(2));
    ++applied_;
    EXPECT_EQ(until_next(), seconds(100));
    finish(Kind::kEqual, seconds(2));
    // With more shards, each one is checked less often.
    count_ = 3;
    ++applied_;
    until_next();
    EXPECT_NE(chosen_->shard, kScrubbedShard);
    finish(Kind::kEqual, seconds(0));
    until_next();
    finish(Kind::kEqual, seconds(0));
    const auto began = now_;
    while (chosen_->shard != kScrubbedShard) {
        ASSERT_NE(until_next(), Duration::max());
        if (chosen_->shard != kScrubbedShard) finish(Kind::kEqual, seconds(0));
    }
    EXPECT_GT(now_ - began, seconds(250));
}

TEST_F(ScrubScheduleTest, RechecksMismatchPromptly) {
    until_next();
    finish(Kind::kDifferent, seconds(100));
    EXPECT_EQ(until_next(), seconds(2));
}

TEST_F(ScrubScheduleTest, BacksOffAfterInconclusiveChecks) {
    until_next();
    for (const auto delay_sec : {2, 4, 8, 16, 32, 60, 60}) {
        finish(Kind::kNone);
        EXPECT_EQ(until_next(), seconds(delay_sec));
    }
    finish(Kind::kEqual);
    ++applied_;
    until_next();
    finish(Kind::kNone);
    EXPECT_EQ(until_next(), seconds(2));
}

TEST_F(ScrubScheduleTest, TargetsFutureOperationUnderWrites) {
    until_next(1000);
    EXPECT_EQ(chosen_->at.applied, OpSeq(applied_ + 500));
    finish(Kind::kEqual);
    EXPECT_EQ(until_next(1000), seconds(10));
}

TEST_F(ScrubScheduleTest, ForgetsShardWhosePrimaryMoved) {
    until_next();
    count_ = 0;
    schedule_.poll(shards(), now_);
    finish(Kind::kEqual);
    EXPECT_EQ(until_next(0, seconds(100)), Duration::max());
}

}  // namespace
}  // namespace qdrantd::cluster
