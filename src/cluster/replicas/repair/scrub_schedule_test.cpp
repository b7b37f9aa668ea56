// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = ScrubVerdict::Kind;

constexpr GlobalShardId kShard{1, 1, ShardId(0)};

class ComparisonPlanTest : public ::testing::Test {
  protected:
    /// Goes on in steps of a second until something is to be compared; how long that took.
    Duration until_next(std::uint64_t written_per_second = 0, seconds most = seconds(5000)) {
        const auto begin = now_;
        for (; now_ - begin <= most; now_ += seconds(1)) {
            applied_ += written_per_second;
            plan_.poll(shards(), now_);
            chosen_ = plan_.next(now_);
            if (chosen_) return now_ - begin;
        }
        return Duration::max();
    }
    void end(Kind kind, Duration duration = milliseconds(5)) {
        plan_.on_finished(chosen_.value(), kind, duration, now_);
    }
    std::map<GlobalShardId, ScrubSchedule::State> shards() {
        std::map<GlobalShardId, ScrubSchedule::State> all;
        for (std::uint32_t i = 0; i < count_; ++i)
            all[{1, 1, ShardId(i)}] = {version_, OpSeq(applied_)};
        return all;
    }

    ScrubSchedule plan_;
    TimePoint now_{seconds(100)};
    std::uint32_t count_ = 1;
    replication::SetVersion version_{1};
    std::uint64_t applied_ = 10;
    std::optional<ScrubSchedule::ScrubTarget> chosen_;
};

TEST_F(ComparisonPlanTest, AQuietShardIsComparedSeldomAndAChangedOneSooner) {
    EXPECT_EQ(until_next(), seconds(15));
    EXPECT_EQ(chosen_->shard, kShard);
    EXPECT_EQ(chosen_->at.applied, OpSeq(10));
    end(Kind::kEqual);
    EXPECT_EQ(until_next(), seconds(30));
    end(Kind::kEqual);
    ++applied_;
    EXPECT_EQ(until_next(), seconds(10));
    end(Kind::kEqual);
    version_ = replication::SetVersion(2);
    EXPECT_EQ(until_next(), seconds(10));
}

TEST_F(ComparisonPlanTest, AllWalksTakeAFixedShareOfTheTime) {
    until_next();
    end(Kind::kEqual, milliseconds(35));
    EXPECT_EQ(until_next(), seconds(35));
    end(Kind::kEqual, milliseconds(500));
    EXPECT_EQ(until_next(), seconds(40)) << "a difference is found within a minute";
    end(Kind::kEqual, seconds(2));
    EXPECT_EQ(until_next(), seconds(100));
    end(Kind::kEqual, seconds(2));
    ++applied_;
    EXPECT_EQ(until_next(), seconds(100));
    end(Kind::kEqual, seconds(2));
    // With more shards each one's turn comes later.
    count_ = 3;
    ++applied_;
    until_next();
    EXPECT_NE(chosen_->shard, kShard);
    end(Kind::kEqual, seconds(0));
    until_next();
    end(Kind::kEqual, seconds(0));
    const auto began = now_;
    while (chosen_->shard != kShard) {
        ASSERT_NE(until_next(), Duration::max());
        if (chosen_->shard != kShard) end(Kind::kEqual, seconds(0));
    }
    EXPECT_GT(now_ - began, seconds(250));
}

TEST_F(ComparisonPlanTest, ADifferenceIsLookedAtAgainAtOnce) {
    until_next();
    end(Kind::kDifferent, seconds(100));
    EXPECT_EQ(until_next(), seconds(2));
}

TEST_F(ComparisonPlanTest, WithoutAVerdictItIsTriedAgainLessAndLessOften) {
    until_next();
    for (const auto rest : {2, 4, 8, 16, 32, 60, 60}) {
        end(Kind::kNone);
        EXPECT_EQ(until_next(), seconds(rest));
    }
    end(Kind::kEqual);
    ++applied_;
    until_next();
    end(Kind::kNone);
    EXPECT_EQ(until_next(), seconds(2));
}

TEST_F(ComparisonPlanTest, UnderWritesAnOperationToComeIsNamed) {
    until_next(1000);
    EXPECT_EQ(chosen_->at.applied, OpSeq(applied_ + 500));
    end(Kind::kEqual);
    EXPECT_EQ(until_next(1000), seconds(10));
}

TEST_F(ComparisonPlanTest, WhatReignsElsewhereIsForgotten) {
    until_next();
    count_ = 0;
    plan_.poll(shards(), now_);
    end(Kind::kEqual);
    EXPECT_EQ(until_next(0, seconds(100)), Duration::max());
}

}  // namespace
}  // namespace qdrantd::cluster
