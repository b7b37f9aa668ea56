// SPDX-License-Identifier: Apache-2.0
// Tests replicas on real stores: acknowledged writes survive, and the replicas stay equal.
#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

#include "shard/log/log_record.hpp"
#include "shard/shard_data.hpp"
#include "shard/testing/replicated_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::PointId;
using replication::ReplicaState;

model::UpdateOperation put(std::uint64_t first, std::uint64_t last, float value = 1) {
    std::vector<model::Point> points;
    for (auto id = first; id <= last; ++id)
        points.push_back(test_point(id, value, R"({"a":1})"));
    return upsert(std::move(points));
}

model::UpdateOperation patch_all(const std::string& payload) {
    model::SetPayload patch;
    patch.selector = model::Filter{};
    patch.payload = model::Payload::trusted(payload);
    return patch;
}

std::string payload_of(const Shard& shard, std::uint64_t id) {
    model::RetrieveRequest request;
    request.ids = {PointId(id)};
    request.with_payload = model::PayloadSelector::all();
    const auto found = shard.retrieve(request, Deadline::never());
    return found.ok() && found->size() == 1 ? *found->front().payload_json : "none";
}

void start_all(ReplicaGroup& replicas) {
    for (std::size_t i = 1; i <= 3; ++i)
        replicas.start(i);
}

bool is_primary(ReplicaGroup& replicas, std::size_t i) {
    const auto report = replicas.shard(i).report();
    return replicas.set().primary == PeerId(i) && report &&
           replicas.set().primary_start == report->start;
}

TEST(ReplicatedShard, SingleReplicaLogsAndAppliesTogether) {
    ReplicaGroup replicas(1, 1);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(1, 10)).ok());
    ASSERT_TRUE(replicas.write(patch_all(R"({"b":2})")).ok());
    EXPECT_EQ(replicas.count(1), 10U);
    EXPECT_EQ(payload_of(replicas.shard(1), 3), R"({"a":1,"b":2})");
    EXPECT_TRUE(replicas.can_serve_reads(1));
    const auto missing = replicas.write(model::ClearPayload{std::vector{PointId(77)}});
    EXPECT_EQ(missing.error().code, ErrorCode::kNotFound);
    // The error was returned after a no-op entry had proved that the replica is the primary.
    EXPECT_EQ(replicas.applied(1), OpSeq(4));
    replicas.stop(1, false);
    replicas.start(1);
    // A new process does not resume the term, so the controller promotes it again.
    ASSERT_TRUE(replicas.write(put(11, 12)).ok());
    EXPECT_GT(replicas.set().epoch, Epoch(1));
    EXPECT_EQ(replicas.count(1), 12U);
}

TEST(ReplicatedShard, ReplicasConvergeOverAnUnreliableNetwork) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    replicas.set_unreliable(0.05, 0.2);
    std::vector<std::future<Result<model::UpdateResult>>> responses;
    ASSERT_TRUE(replicas.write(put(1, 5)).ok());
    for (std::uint64_t i = 0; i < 40; ++i)
        responses.push_back(
            replicas.send_to(1, put(i, i + 3, static_cast<float>(i)), {9, i + 1}, i % 2 == 0));
    for (auto& response : responses) {
        const auto result = response.get();
        ASSERT_TRUE(result.ok()) << describe(result.error());
    }
    ASSERT_TRUE(replicas.write(patch_all(R"({"c":3})")).ok());
    ASSERT_TRUE(replicas.write(model::DeletePoints{std::vector{PointId(3), PointId(400)}}).ok());
    replicas.set_unreliable(0, 0);
    replicas.expect_equal({1, 2, 3});
    EXPECT_EQ(replicas.count(2), 42U);
    EXPECT_EQ(payload_of(replicas.shard(3), 9), R"({"a":1,"c":3})");
}

TEST(ReplicatedShard, FollowerRejectsWriteAndNamesThePrimary) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 1)).ok());
    const auto rejected = replicas.try_write(2, put(2, 2), {});
    ASSERT_FALSE(rejected.ok());
    const auto failure = WriteFailure::of(rejected.error());
    ASSERT_TRUE(failure);
    EXPECT_EQ(failure->kind, WriteFailure::Kind::kRejected);
    EXPECT_EQ(failure->primary, PeerId(1));
}

TEST(ReplicatedShard, FailoverKeepsAcknowledgedWritesAndTruncatesTheRest) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 20)).ok());
    replicas.set_partitioned(1, true);
    const auto appended = replicas.shard(1).report()->appended.seq;
    auto partitioned_write = replicas.send_to(1, put(500, 500), {9, 1});
    EXPECT_TRUE(wait_until([&] { return replicas.shard(1).report()->appended.seq > appended; }));
    EXPECT_TRUE(replicas.drive_until([&] { return replicas.set().primary != PeerId(1); }));
    EXPECT_FALSE(replicas.set().in_sync(PeerId(1)));
    ASSERT_TRUE(replicas.write(put(21, 30)).ok());
    replicas.set_partitioned(1, false);
    EXPECT_EQ(WriteFailure::of(partitioned_write.get().error())->kind,
              WriteFailure::Kind::kUnknown);
    ASSERT_TRUE(replicas.set_state(1, ReplicaState::kCatchingUp));
    replicas.expect_equal({1, 2, 3});
    EXPECT_EQ(replicas.count(1), 30U);
    EXPECT_EQ(payload_of(replicas.shard(1), 500), "none");
    // No replica knows the id any more, so the retry is executed as a new write.
    ASSERT_TRUE(replicas.write(put(500, 500), {9, 1}).ok());
    EXPECT_TRUE(replicas.can_serve_reads(2));
    EXPECT_EQ(replicas.count(2), 31U);
}

TEST(ReplicatedShard, DeduplicatesRetryAcrossFailover) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    const auto first = replicas.write(patch_all(R"({"k":1})"), {9, 1});
    ASSERT_TRUE(first.ok());
    ASSERT_TRUE(replicas.write(patch_all(R"({"k":2})"), {9, 2}).ok());
    replicas.stop(1, true);
    EXPECT_TRUE(replicas.drive_until([&] { return replicas.set().primary != PeerId(1); }));
    const auto again = replicas.write(patch_all(R"({"k":1})"), {9, 1});
    ASSERT_TRUE(again.ok()) << describe(again.error());
    EXPECT_EQ(again->operation_id, first->operation_id);
    replicas.expect_equal({2, 3});
    EXPECT_EQ(payload_of(replicas.shard(2), 1), R"({"a":1,"k":2})");
}

TEST(ReplicatedShard, ReplicaCatchesUpFromTheLog) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    replicas.stop(3, true);
    for (std::uint64_t i = 0; i < 30; ++i)
        ASSERT_TRUE(replicas.write(put(10 + i, 10 + i)).ok());
    EXPECT_FALSE(replicas.set().in_sync(PeerId(3)));
    replicas.start(3);
    ASSERT_TRUE(replicas.set_state(3, ReplicaState::kCatchingUp));
    replicas.expect_equal({1, 2, 3});
    EXPECT_EQ(replicas.peer(1).port.transfers.load(), 0);
}

TEST(ReplicatedShard, ReportsCorruptRecordWhenAReplicaNeedsIt) {
    ReplicaGroup replicas(2, 2);
    replicas.start(1);
    replicas.start(2);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    const auto last = replicas.applied(1);
    replicas.stop(2, true);
    for (std::uint64_t i = 0; i < 10; ++i)
        ASSERT_TRUE(replicas.write(put(10 + i, 10 + i)).ok());
    replicas.stop(1, false);
    storage::SharedResources shared({});
    corrupt_record(replicas.peer(1).directory, shared, OpSeq(last.value + 3));
    // The checkpoint covers the record, so the replica opens and serves.
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(30, 30)).ok());
    EXPECT_EQ(replicas.count(1), 14U);
    EXPECT_FALSE(replicas.shard(1).corruption().has_value());
    replicas.start(2);
    ASSERT_TRUE(replicas.set_state(2, ReplicaState::kCatchingUp));
    EXPECT_TRUE(replicas.drive_until([&] { return replicas.shard(1).corruption().has_value(); }));
    EXPECT_EQ(replicas.count(1), 14U);
}

TEST(ReplicatedShard, OperationWithSeveralMutationsIsDeduplicatedAsOne) {
    ReplicaGroup replicas(2, 2);
    for (std::size_t i = 1; i <= 2; ++i) {
        replicas.peer(i).change = [](ShardOptions& options) {
            options.mutation_points_max = 4;
            options.mutation_bytes_max = 600;
        };
        replicas.start(i);
    }
    ASSERT_TRUE(replicas.write(put(1, 30)).ok());
    const auto before = replicas.applied(1);
    EXPECT_GT(before, OpSeq(3));
    const auto patched = replicas.write(patch_all(R"({"z":1})"), {9, 1});
    ASSERT_TRUE(patched.ok());
    EXPECT_GE(*patched->operation_id, before.value + 8);
    const auto again = replicas.write(patch_all(R"({"z":1})"), {9, 1});
    EXPECT_EQ(again->operation_id, patched->operation_id);
    EXPECT_EQ(payload_of(replicas.shard(1), 30), R"({"a":1,"z":1})");
    replicas.expect_equal({1, 2});
}

TEST(ReplicatedShard, EvaluatesConditionOnce) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    std::vector<std::future<Result<model::UpdateResult>>> responses;
    ASSERT_TRUE(replicas.write(put(1, 1)).ok());
    for (std::uint64_t i = 1; i <= 8; ++i) {
        model::UpsertPoints insert = upsert({test_point(50, 1, fmt::format(R"({{"n":{}}})", i))});
        insert.mode = model::UpdateMode::kInsertOnly;
        responses.push_back(replicas.send_to(1, insert, {9, i}));
    }
    for (auto& response : responses)
        ASSERT_TRUE(response.get().ok());
    EXPECT_EQ(payload_of(replicas.shard(1), 50), R"({"n":1})");
    replicas.expect_equal({1, 2, 3});
}

TEST(ReplicatedShard, ReadsRequireLeaseAndInSyncMembership) {
    ReplicaGroup replicas(3, 2);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    EXPECT_TRUE(replicas.can_serve_reads(1));
    EXPECT_TRUE(replicas.can_serve_reads(2));
    EXPECT_EQ(replicas.count(2), 3U);
    replicas.peer(2).port.leased = false;
    EXPECT_FALSE(replicas.can_serve_reads(2));
    replicas.expect_equal({1, 3});
    EXPECT_TRUE(replicas.can_serve_reads(3));
    replicas.stop(2, true);
    EXPECT_TRUE(replicas.drive_until([&] { return !replicas.set().in_sync(PeerId(2)); }));
    replicas.peer(2).port.leased = true;
    replicas.start(2);
    EXPECT_FALSE(replicas.can_serve_reads(2));
}

TEST(ReplicatedShard, WriteFailsPromptlyWithoutQuorum) {
    ReplicaGroup replicas(2, 2);
    replicas.start(1);
    replicas.start(2);
    ASSERT_TRUE(replicas.write(put(1, 1)).ok());
    replicas.stop(2, true);
    replicas.shard(1).set_quorum_available(false);
    replicas.commits = false;
    const auto result = replicas.send_to(1, put(2, 2)).get();
    ASSERT_FALSE(result.ok());
    ASSERT_TRUE(WriteFailure::of(result.error())) << describe(result.error());
    EXPECT_EQ(WriteFailure::of(result.error())->kind, WriteFailure::Kind::kNoMajority);
    replicas.commits = true;
    ASSERT_TRUE(replicas.write(put(3, 3)).ok());
    // The write that was uncommitted earlier has now committed too.
    EXPECT_EQ(replicas.count(1), 3U);
}

TEST(ReplicatedShard, ReplicaWithFullDiskLeavesTheSet) {
    storage::FaultInjectionDisk disk(fast_test_directory("replicated_3"));
    {
        ReplicaGroup replicas(3, 3);
        replicas.peer(3).env = std::make_unique<ShardTestEnv>(disk.env());
        start_all(replicas);
        ASSERT_TRUE(replicas.write(put(1, 3)).ok());
        disk.set_full(true);
        ASSERT_TRUE(replicas.write(put(4, 6)).ok());
        EXPECT_FALSE(replicas.set().in_sync(PeerId(3)));
        EXPECT_TRUE(replicas.can_serve_reads(1));
        EXPECT_FALSE(replicas.can_serve_reads(3));
        disk.set_full(false);
        ASSERT_TRUE(replicas.set_state(3, ReplicaState::kCatchingUp));
        replicas.expect_equal({1, 2, 3});
    }
}

/// Cuts the power of one replica at the given disk step.
void lose_power_once(std::size_t victim, std::uint64_t step) {
    SCOPED_TRACE(fmt::format("replica {} loses power at step {}", victim, step));
    constexpr std::uint64_t kWrites = 25;
    const auto directory = fast_test_directory(fmt::format("replicated_{}", victim));
    auto disk = std::make_unique<storage::FaultInjectionDisk>(directory);
    ReplicaGroup replicas(3, 3);
    Random random(step);
    replicas.peer(victim).env = std::make_unique<ShardTestEnv>(disk->env());
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 1)).ok());
    disk->power_off_at(step);
    for (std::uint64_t id = 2; id <= kWrites; ++id) {
        const auto written =
            replicas.write(id % 5 == 0 ? patch_all(fmt::format(R"({{"p":{}}})", id)) : put(id, id));
        ASSERT_TRUE(written.ok()) << describe(written.error());
    }
    disk->power_off();
    replicas.stop(victim, true);
    EXPECT_TRUE(replicas.drive_until([&] { return replicas.set().primary != PeerId(victim); }));
    replicas.peer(victim).env.reset();
    disk->write_image(directory + ".image", random);
    disk.reset();
    std::filesystem::remove_all(directory);
    std::filesystem::rename(directory + ".image", directory);
    replicas.peer(victim).env = std::make_unique<ShardTestEnv>();
    replicas.start(victim);
    EXPECT_EQ(replicas.shard(victim).info().failure, "");
    replicas.expect_equal({1, 2, 3});
    EXPECT_EQ(replicas.count(victim), kWrites - kWrites / 5);
    EXPECT_EQ(payload_of(replicas.shard(victim), 24), R"({"a":1,"p":25})");
}

TEST(ReplicatedShard, PowerLossAtAnyStepLosesNothing) {
    const auto seed = test_seed();
    Random random(seed);
    for (std::size_t victim = 1; victim <= 3 && !HasFailure(); ++victim)
        lose_power_once(victim, random.below(150));
    if (HasFailure()) printf("%s\n", replay_command(seed).c_str());
}

TEST(ReplicatedShard, FencesAfterUncleanStopAndReboot) {
    ReplicaGroup replicas(3, 3);
    for (std::size_t i = 1; i <= 3; ++i) {
        replicas.peer(i).change = [](ShardOptions& options) {
            options.durability = Durability::kInterval;
        };
        replicas.start(i);
    }
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    // After a clean stop, a reboot does not fence the replica.
    replicas.stop(3, false);
    replicas.peer(3).boot_id = "another";
    replicas.set_partitioned(3, true);
    replicas.start(3);
    EXPECT_TRUE(wait_until([&] { return replicas.shard(3).report().has_value(); }));
    EXPECT_FALSE(replicas.shard(3).report()->fenced);
    replicas.stop(3, true);
    replicas.peer(3).boot_id = "a third";
    const auto before = replicas.set().find(PeerId(3))->incarnation;
    replicas.start(3);
    replicas.set_partitioned(3, false);
    EXPECT_TRUE(replicas.drive_until([&] {
        const auto set = replicas.set();
        const auto report = replicas.shard(3).report();
        return set.find(PeerId(3))->incarnation > before && report && !report->fenced;
    }));
    replicas.set_state(3, ReplicaState::kCatchingUp);
    replicas.expect_equal({1, 2, 3});
}

TEST(ReplicatedShard, FencesReplacementOfLostFiles) {
    ReplicaGroup replicas(3, 2);
    start_all(replicas);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    // The replica has acknowledged entries, and its admission to the set is pending.
    replicas.commits = false;
    EXPECT_TRUE(wait_until([&] {
        const auto report = replicas.shard(3).report();
        return report && report->appended == replicas.shard(1).report()->appended;
    }));
    replicas.stop(3, true);
    std::filesystem::remove_all(replicas.peer(3).directory);
    replicas.peer(3).change = [](ShardOptions& options) {
        options.replication->replaces_lost_files = true;
    };
    const auto before = replicas.set().find(PeerId(3))->incarnation;
    replicas.start(3);
    EXPECT_TRUE(wait_until([&] { return replicas.shard(3).report().has_value(); }));
    EXPECT_TRUE(replicas.shard(3).report()->fenced);
    replicas.commits = true;
    EXPECT_TRUE(replicas.drive_until([&] {
        const auto report = replicas.shard(3).report();
        return replicas.set().find(PeerId(3))->incarnation > before && !report->fenced;
    }));
    replicas.set_state(3, ReplicaState::kCatchingUp);
    replicas.expect_equal({1, 2, 3});
}

TEST(ReplicatedShard, ReopenedPrimaryStartsANewTerm) {
    ReplicaGroup replicas(1, 1);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    const auto start = replicas.shard(1).report()->start;
    std::atomic<int> faults{1};
    install_fault_handler([&](std::string_view name) {
        return name == "shard.batch.after" && faults.fetch_sub(1) > 0;
    });
    // The write is on disk when the shard reopens, so the retry is deduplicated.
    const auto written = replicas.write(patch_all(R"({"k":1})"), {9, 1});
    install_fault_handler({});
    ASSERT_TRUE(written.ok()) << describe(written.error());
    EXPECT_GT(replicas.set().epoch, Epoch(1));
    const auto report = replicas.shard(1).report();
    ASSERT_TRUE(report);
    EXPECT_NE(report->start, start);
    EXPECT_EQ(written->operation_id, 3U);
    EXPECT_EQ(payload_of(replicas.shard(1), 3), R"({"a":1,"k":1})");
}

TEST(ReplicatedShard, IdleSingleReplicaResumesItsTerm) {
    ReplicaGroup replicas(2, 1);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    for (std::uint64_t round = 1; round <= 5; ++round) {
        ASSERT_TRUE(wait_until([&] { return replicas.shard(1).can_close_idle(); }));
        const auto before = replicas.shard(1).report();
        ASSERT_TRUE(before);
        replicas.shard(1).close_idle();
        replicas.stop(1, false);
        replicas.peer(1).change = [start = before->start](ShardOptions& options) {
            options.replication->start = start;
            options.replication->resumes_term = true;
        };
        replicas.start(1);
        // It serves immediately, without consensus.
        EXPECT_TRUE(replicas.can_serve_reads(1));
        const auto written = replicas.try_write(1, put(10 * round, 10 * round + 2), {9, round});
        ASSERT_TRUE(written.ok()) << describe(written.error());
        EXPECT_EQ(replicas.shard(1).report()->start, before->start);
        EXPECT_EQ(replicas.set().epoch, Epoch(1));
        // It still deduplicates retries.
        const auto again = replicas.try_write(1, put(10 * round, 10 * round + 2), {9, round});
        ASSERT_TRUE(again.ok()) << describe(again.error());
        EXPECT_EQ(again->operation_id, written->operation_id);
    }
    replicas.start(2);
    replicas.expect_equal({1, 2});
    EXPECT_EQ(replicas.count(2), 18U);
}

TEST(ReplicatedShard, TransfersLeadershipWithoutErrors) {
    ReplicaGroup replicas(2, 2);
    replicas.start(1);
    replicas.start(2);
    ASSERT_TRUE(replicas.write(put(1, 3)).ok());
    std::promise<bool> begun;
    replicas.shard(1).transfer_leadership(
        PeerId(2), [&](const Status& status) { begun.set_value(status.ok()); });
    EXPECT_TRUE(begun.get_future().get());
    EXPECT_TRUE(wait_until([&] { return is_primary(replicas, 2); }));
    EXPECT_EQ(replicas.set().in_sync_count(), 2U);
    ASSERT_TRUE(replicas.write(put(4, 5)).ok());
    replicas.expect_equal({1, 2});
}

TEST(ReplicatedShard, InstallsSnapshotOnlyIfTheReplicaIsBehind) {
    ReplicaGroup replicas(2, 1);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(1, 20)).ok());
    ASSERT_TRUE(replicas.write(patch_all(R"({"q":1})")).ok());
    replicas.start(2);
    const auto call = [](const std::function<void(Reply<void>)>& request) {
        std::promise<Status> promise;
        request([&](Status status) { promise.set_value(std::move(status)); });
        return promise.get_future().get();
    };
    std::promise<Result<replication::SnapshotPosition>> pinned;
    replicas.shard(1).pin(PeerId(2), [&](Result<replication::SnapshotPosition> position) {
        pinned.set_value(std::move(position));
    });
    auto position = pinned.get_future().get();
    ASSERT_TRUE(position.ok()) << describe(position.error());
    // The replica has caught up from the log, so the snapshot is rejected.
    replicas.expect_equal({1, 2});
    auto begun = call(
        [&](Reply<void> reply) { replicas.shard(2).begin_install(*position, std::move(reply)); });
    EXPECT_EQ(begun.error().code, ErrorCode::kPreconditionFailed);
    EXPECT_EQ(
        call([&](Reply<void> reply) { replicas.shard(2).end_install(false, std::move(reply)); })
            .error()
            .code,
        ErrorCode::kPreconditionFailed);

    // Now the replica is empty and partitioned from the primary.
    replicas.stop(2, true);
    EXPECT_TRUE(replicas.drive_until([&] { return !replicas.set().in_sync(PeerId(2)); }));
    std::filesystem::remove_all(replicas.peer(2).directory);
    replicas.set_partitioned(2, true);
    replicas.start(2);
    const auto staged = replicas.peer(2).directory + ".staged";
    std::filesystem::remove_all(staged);
    ASSERT_TRUE(replicas.shard(1).snapshot(staged).ok());
    begun = call(
        [&](Reply<void> reply) { replicas.shard(2).begin_install(*position, std::move(reply)); });
    ASSERT_TRUE(begun.ok()) << describe(begun.error());
    SnapshotTarget target;
    target.directory = replicas.peer(2).directory;
    target.config = test_config();
    target.shared = &replicas.peer(2).env->shared;
    target.new_incarnation = false;
    const auto prepared = prepare_snapshot(staged, target);
    ASSERT_TRUE(prepared.ok()) << describe(prepared.error());
    ASSERT_TRUE(install_snapshot(staged, target).ok());
    const auto ended =
        call([&](Reply<void> reply) { replicas.shard(2).end_install(true, std::move(reply)); });
    ASSERT_TRUE(ended.ok()) << describe(ended.error());
    EXPECT_EQ(replicas.count(2), 20U);
    ASSERT_TRUE(replicas.write(put(30, 30)).ok());
    replicas.set_partitioned(2, false);
    replicas.shard(1).unpin(PeerId(2));
    replicas.set_state(2, ReplicaState::kCatchingUp);
    replicas.expect_equal({1, 2});
    std::filesystem::remove_all(staged);
}

TEST(ReplicatedShard, DigestsAtOnePositionMatchDuringWrites) {
    ReplicaGroup replicas(3, 3);
    start_all(replicas);
    std::atomic<bool> stop{false};
    std::thread writer([&] {
        // Payloads change in place.
        for (std::uint64_t n = 0; !stop; ++n)
            EXPECT_TRUE(replicas.write(put(n % 50 + 1, n % 50 + 1, static_cast<float>(n))).ok());
    });
    int compared = 0;
    std::uint64_t ahead = 20;
    EXPECT_TRUE(wait_until([&] {
        const auto at = OpSeq(replicas.applied(1).value + ahead);
        std::array<std::promise<Result<StateDigest>>, 3> promise;
        for (std::size_t i = 0; i < 3; ++i)
            replicas.shard(i + 1).digest_at(at, [&promise, i](Result<StateDigest> digest) {
                promise.at(i).set_value(std::move(digest));
            });
        const auto first = promise[0].get_future().get();
        const auto second = promise[1].get_future().get();
        const auto third = promise[2].get_future().get();
        if (!first.ok() || !second.ok() || !third.ok()) {
            // The writer passed the position before all replicas had received the request.
            ahead = std::min<std::uint64_t>(ahead * 2, 10'000);
            return false;
        }
        EXPECT_EQ(first->applied, at);
        EXPECT_EQ(*first, *second);
        EXPECT_EQ(*first, *third);
        return ++compared == 5;
    }));
    stop = true;
    writer.join();
    const auto passed = sync_wait<StateDigest>(
        [&](auto reply) { replicas.shard(1).digest_at(OpSeq(1), std::move(reply)); });
    EXPECT_EQ(passed.error().code, ErrorCode::kUnavailable);
}

TEST(ReplicatedShard, CorruptReplicaRunsUntilRemovedAndNeedsASnapshot) {
    ReplicaGroup replicas(2, 2);
    replicas.start(1);
    replicas.start(2);
    ASSERT_TRUE(replicas.write(put(1, 20)).ok());
    replicas.expect_equal({1, 2});
    auto& corrupt = replicas.shard(2);
    corrupt.report_corruption({ErrorCode::kChecksum, "for a test"});
    ASSERT_TRUE(wait_until([&] { return corrupt.corruption().has_value(); }));
    EXPECT_TRUE(corrupt.corruption()->open);
    EXPECT_FALSE(replicas.can_serve_reads(2));  // the other replica serves reads
    ASSERT_TRUE(replicas.write(put(21, 25)).ok());
    EXPECT_NE(corrupt.info().failure, "");

    const auto remove = [&](replication::ProcessStart start) {
        const auto set = replicas.set();
        replication::SetChange change;
        change.kind = replication::ChangeKind::kRemove;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = PeerId(2);
        change.start = start;
        return replicas.change(change);
    };
    // Removed for another reason, it closes, but its acknowledgements still count.
    ASSERT_TRUE(remove({}));
    ASSERT_TRUE(wait_until([&] { return !corrupt.corruption()->open; }));
    EXPECT_FALSE(corrupt.report().has_value());
    const auto position = sync_wait<replication::SnapshotPosition>(
        [&](auto reply) { replicas.shard(1).pin(PeerId(2), std::move(reply)); });
    ASSERT_TRUE(position.ok());
    EXPECT_FALSE(sync_wait<void>([&](auto reply) {
                     corrupt.begin_install(*position, std::move(reply));
                 }).ok());
    // The corruption is remembered across a restart.
    replicas.stop(2, false);
    replicas.start(2);
    auto& again = replicas.shard(2);
    ASSERT_TRUE(again.corruption().has_value());
    EXPECT_FALSE(again.sizes().ok());

    ASSERT_TRUE(remove(again.corruption()->start));
    ASSERT_TRUE(again.report().has_value());
    EXPECT_EQ(again.report()->start, again.corruption()->start);
    const auto staged = replicas.peer(2).directory + ".staged";
    std::filesystem::remove_all(staged);
    ASSERT_TRUE(replicas.shard(1).snapshot(staged).ok());
    SnapshotTarget target;
    target.directory = replicas.peer(2).directory;
    target.config = test_config();
    target.shared = &replicas.peer(2).env->shared;
    target.new_incarnation = false;
    ASSERT_TRUE(prepare_snapshot(staged, target).ok());
    // An aborted installation changes nothing.
    ASSERT_TRUE(sync_wait<void>([&](auto reply) {
                    again.begin_install(*position, std::move(reply));
                }).ok());
    EXPECT_FALSE(
        sync_wait<void>([&](auto reply) { again.end_install(false, std::move(reply)); }).ok());
    EXPECT_TRUE(again.corruption().has_value());
    ASSERT_TRUE(sync_wait<void>([&](auto reply) {
                    again.begin_install(*position, std::move(reply));
                }).ok());
    ASSERT_TRUE(install_snapshot(staged, target).ok());
    const auto ended =
        sync_wait<void>([&](auto reply) { again.end_install(true, std::move(reply)); });
    ASSERT_TRUE(ended.ok()) << describe(ended.error());
    EXPECT_FALSE(again.corruption().has_value());
    replicas.shard(1).unpin(PeerId(2));
    replicas.expect_equal({1, 2});
    std::filesystem::remove_all(staged);
}

TEST(ReplicatedShard, LastReplicaKeepsServingWhenCorrupt) {
    ReplicaGroup replicas(2, 1);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put(1, 20)).ok());
    replicas.shard(1).report_corruption({ErrorCode::kChecksum, "for a test"});
    ASSERT_TRUE(wait_until([&] { return replicas.shard(1).corruption().has_value(); }));
    EXPECT_TRUE(replicas.can_serve_reads(1));
    EXPECT_TRUE(replicas.write(put(21, 21)).ok());
    replicas.stop(1, false);
    replicas.start(1);
    EXPECT_TRUE(replicas.shard(1).corruption().has_value());
    EXPECT_EQ(replicas.count(1), 21U);
}

}  // namespace
}  // namespace qdrantd::shard
