// SPDX-License-Identifier: Apache-2.0
// The rules for retention, the schedule, the choice of replicas and the history of jobs.
#include <gtest/gtest.h>

#include "cluster/backups/consistent_cut.hpp"
#include "cluster/backups/jobs/listing.hpp"
#include "cluster/backups/jobs/schedule_timer.hpp"
#include "cluster/backups/repository/retention.hpp"

namespace qdrantd::cluster {
namespace {

using Names = std::vector<std::string>;

CatalogEntry entry_named(std::string name, std::uint64_t sequence = 0) {
    CatalogEntry entry;
    entry.backup.name = std::move(name);
    entry.backup.complete = true;
    entry.backup.collection_count = 1;
    entry.sequence = sequence;
    return entry;
}

TEST(BackupRetentionTest, KeepsTheNewest) {
    const std::vector entries{entry_named("a"), entry_named("b"), entry_named("c")};
    EXPECT_EQ(expired_backups(entries, 1), (Names{"a", "b"}));
    EXPECT_EQ(expired_backups(entries, 2), Names{"a"});
    EXPECT_EQ(expired_backups(entries, 0), Names{});
}

TEST(BackupRetentionTest, ALesserBackupNeverDisplacesAFullOne) {
    auto empty = entry_named("lesser");
    empty.backup.collection_count = 0;
    auto without_quorum = entry_named("lesser");
    without_quorum.backup.without_quorum = true;
    auto partial = entry_named("lesser");
    partial.scope = scope_of({"a"});
    auto foreign = entry_named("lesser");
    foreign.backup.this_cluster = false;
    const auto full = entry_named("full");
    for (const auto& lesser : {empty, without_quorum, partial, foreign})
        EXPECT_EQ(expired_backups({full, lesser}, 1), Names{});
    for (const auto& lesser : {empty, without_quorum})
        EXPECT_EQ(expired_backups({lesser, full}, 1), Names{"lesser"});
    for (const auto& kept : {partial, foreign})
        EXPECT_EQ(expired_backups({kept, full}, 1), Names{});
    auto other_choice = entry_named("other");
    other_choice.scope = scope_of({"b"});
    EXPECT_EQ(expired_backups({other_choice, partial, partial}, 1), Names{"lesser"});
}

TEST(ScheduleTimerTest, PlansAgainWhenTheClockJumpsBack) {
    constexpr std::int64_t kAhead = 40'000'000;
    ScheduleTimer timer(parse_schedule("1h").value(), kAhead);
    EXPECT_FALSE(timer.is_due(kAhead + 1, [] { return kAhead; }));
    const auto none = [] { return std::int64_t{0}; };
    EXPECT_TRUE(timer.is_due(10'000, none));
    EXPECT_FALSE(timer.is_due(10'059, none));
    EXPECT_TRUE(timer.is_due(10'060, none)) << "a failed backup is tried again after a minute";
}

TEST(ScheduleTimerTest, ATimeOfDayComesAfterAStartWithAWrongClock) {
    ScheduleTimer timer(parse_schedule("01:00").value(), 40'000'000);
    const auto none = [] { return std::int64_t{0}; };
    EXPECT_FALSE(timer.is_due(100, none));
    EXPECT_TRUE(timer.is_due(3600, none));
}

class ChooseShardsTest : public ::testing::Test {
  protected:
    ChooseShardsTest() {
        meta::CreateCollection create;
        create.name = "c";
        create.shards.emplace_back(ShardId(0), std::vector{primary_, follower_});
        for (const auto peer : {primary_, follower_})
            EXPECT_TRUE(state_.apply({{}, meta::PutPeer{peer, "uri"}}).result.ok());
        EXPECT_TRUE(state_.apply({{}, create}).result.ok());
        scope_.reachable = {primary_, follower_};
    }
    /// 0 if there is none.
    [[nodiscard]] PeerId chosen() const {
        const auto shards = choose_shards(state_, scope_);
        return shards.ok() ? shards->begin()->first : PeerId();
    }

    const PeerId primary_{2}, follower_{1};
    meta::State state_;
    CutScope scope_;
};

TEST_F(ChooseShardsTest, AvoidsAnUnusablePrimaryWhileAnotherReplicaIsUsable) {
    EXPECT_EQ(chosen(), primary_);
    const auto shard = choose_shards(state_, scope_)->at(primary_);
    scope_.unusable[primary_] = shard;
    EXPECT_EQ(chosen(), follower_);
    scope_.unusable[follower_] = shard;
    EXPECT_EQ(chosen(), primary_);
}

TEST_F(ChooseShardsTest, WaitsForAFailoverOnlyIfThereIsAQuorum) {
    scope_.reachable = {follower_};
    EXPECT_EQ(chosen(), PeerId());
    scope_.has_quorum = false;
    EXPECT_EQ(chosen(), follower_);
}

JobRecord backup_job(std::string name, BackupJobStatus::State state, std::uint64_t scope = 0) {
    JobRecord job;
    job.name = std::move(name);
    job.work.state = state;
    job.scope = scope;
    return job;
}

TEST(BackupHistoryTest, OnlyABackupThatCoversAFailedOneMakesUpForIt) {
    using State = BackupJobStatus::State;
    std::vector jobs{backup_job("a", State::kFailed), backup_job("b", State::kFailed, 5)};
    EXPECT_EQ(outstanding_failures(jobs).size(), 2U);
    jobs.push_back(backup_job("c", State::kDone, 5));
    jobs.push_back(backup_job("d", State::kRunning));
    EXPECT_EQ(outstanding_failures(jobs).size(), 1U);
    EXPECT_EQ(find_failing_backups(jobs, false).value().kind, FindingKind::kBackupFailed);
    jobs.back().work.state = State::kDone;
    EXPECT_FALSE(find_failing_backups(jobs, false));
}

TEST(BackupHistoryTest, ListsFailedAndRunningBackupsInTheOrderInWhichTheyBegan) {
    using State = BackupJobStatus::State;
    Catalog catalog;
    catalog.entries = {entry_named("z", 1), entry_named("x", 2)};
    const auto listed =
        merge_listing(catalog, {backup_job("z", State::kDone), backup_job("y", State::kFailed),
                                backup_job("x", State::kFailed), backup_job("w", State::kRunning)});
    Names names;
    for (const auto& backup : listed)
        names.push_back(backup.name + (backup.complete ? " complete" : ""));
    EXPECT_EQ(names, (Names{"w", "x complete", "y", "z complete"}));
    EXPECT_EQ(listed.at(1).work->state, State::kDone) << "it was interrupted after its manifest";
}

TEST(BackupHistoryTest, RecordsSurviveEncoding) {
    auto job = backup_job("a", BackupJobStatus::State::kFailed, 5);
    job.work.error = "a path that is not UTF-8: \xff";
    const auto decoded = decode_job(encode(job));
    ASSERT_TRUE(decoded);
    EXPECT_EQ(encode(*decoded), encode(job));
    EXPECT_TRUE(decoded->work.error.starts_with("a path"));
    const RestoreRecord restore{7, PeerId(3), false, {{"c", 9}}};
    EXPECT_EQ(decode_restore_record(encode(restore)), restore);
}

}  // namespace
}  // namespace qdrantd::cluster
