// SPDX-License-Identifier: Apache-2.0
// Tests degraded primaries on real stores. Every write that either side acknowledged survives the
// merge, unless a later write to the same point wins.
#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/replication/merge.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/degraded/divergent_log_merge.hpp"
#include "shard/degraded/divergent_log_reader.hpp"
#include "shard/shard_meta.hpp"
#include "shard/snapshot/directory_exchange.hpp"
#include "shard/testing/replicated_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::PointId;

constexpr Epoch kFirstDegradedEpoch{1ULL << 33};
constexpr Epoch kSecondDegradedEpoch{1ULL << 34};

model::UpdateOperation put_with_payload(std::uint64_t first, std::uint64_t last,
                                        const std::string& payload) {
    std::vector<model::Point> points;
    for (auto id = first; id <= last; ++id)
        points.push_back(test_point(id, 1, payload));
    return upsert(std::move(points));
}

model::UpdateOperation patch(std::uint64_t id, const std::string& payload) {
    model::SetPayload patch;
    patch.selector = std::vector{PointId(id)};
    patch.payload = model::Payload::trusted(payload);
    return patch;
}

model::UpdateOperation remove(std::uint64_t id) {
    return model::DeletePoints{std::vector{PointId(id)}};
}

model::UpdateOperation change_vector(std::uint64_t id, float value) {
    model::UpdateVectors update;
    update.points.push_back({PointId(id), {{"", model::DenseVector{value, value, value, value}}}});
    return update;
}

struct DegradedWritesTest : testing::Test {
    DegradedWritesTest() {
        replicas.start(1);
        replicas.start(2);
        EXPECT_TRUE(replicas.write(put_with_payload(1, 10, R"({"a":1})")).ok());
    }

    std::string payload_of(std::size_t i, std::uint64_t id) {
        model::RetrieveRequest request;
        request.ids = {PointId(id)};
        request.with_payload = model::PayloadSelector::all();
        const auto found = replicas.shard(i).retrieve(request, Deadline::never());
        return found.ok() && found->size() == 1 ? *found->front().payload_json : "none";
    }
    /// The payload and the vectors, without the id.
    std::string content_of(std::size_t i, const PointId& id) {
        const auto found = replicas.shard(i).retrieve(
            {{id}, model::PayloadSelector::all(), model::VectorSelector::all()}, Deadline::never());
        if (found.value().empty()) return "none";
        auto text = *found->front().payload_json;
        for (const auto& vector : found->front().vectors.value_or(model::NamedVectors()))
            text += fmt::format(" {}", std::get<model::DenseVector>(vector.value).front());
        return text;
    }
    /// Both replicas accept writes without quorum.
    void split() {
        replicas.set_partitioned(2, true);
        lose_quorum();
        ASSERT_TRUE(become_degraded_primary(1, kFirstDegradedEpoch).ok());
        ASSERT_TRUE(become_degraded_primary(2, kSecondDegradedEpoch).ok());
    }
    bool has_marker(std::size_t i) { return has_unmerged_marker(replicas.peer(i).directory); }
    void lose_quorum() {
        replicas.commits = false;
        replicas.peer(1).port.leased = false;
        replicas.peer(2).port.leased = false;
    }
    Status become_degraded_primary(std::size_t i, Epoch epoch) {
        return sync_wait<void>([&](Reply<void> reply) {
            replicas.shard(i).become_degraded_primary(epoch, std::move(reply));
        });
    }
    void write(std::size_t i, const model::UpdateOperation& operation) {
        const auto done = replicas.try_write(i, operation, {30 + i, ++operations});
        ASSERT_TRUE(done.ok()) << describe(done.error());
    }
    /// Restores quorum and adopts the log of replica `i`.
    void adopt(std::size_t i) {
        replicas.commits = true;
        replicas.peer(1).port.leased = true;
        replicas.peer(2).port.leased = true;
        const auto report = replicas.shard(i).report();
        ASSERT_TRUE(report);
        const auto set = replicas.set();
        replication::SetChange change;
        change.kind = replication::ChangeKind::kForcePromote;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = PeerId(i);
        change.start = report->start;
        change.epoch_floor = kSecondDegradedEpoch;
        ASSERT_TRUE(replicas.change(change));
    }
    Result<MergeOutcome> merge(std::size_t to, std::vector<replication::Entry> entries) {
        return sync_wait<MergeOutcome>([&](Reply<MergeOutcome> reply) {
            replicas.shard(to).merge(std::move(entries), {50, ++operations},
                                     Deadline::after(std::chrono::seconds(20)), std::move(reply));
        });
    }
    /// Merges the divergent log in small pages.
    MergeOutcome merge_divergence(std::size_t from, std::size_t to) {
        MergeOutcome sum;
        std::optional<replication::DivergentRange> divergence;
        EXPECT_TRUE(wait_until([&] {
            divergence = replicas.shard(from).divergence();
            return divergence.has_value();
        }));
        if (!divergence) return sum;
        EXPECT_EQ(divergence->primary, PeerId(to));
        for (DivergentLogCursor cursor{divergence->after, 0}; cursor.after < divergence->last;) {
            auto page = replicas.shard(from).read_divergent_log(cursor, 200).value();
            cursor = page.next;
            const auto outcome = merge(to, std::move(page.entries));
            EXPECT_TRUE(outcome.ok()) << describe(outcome.error());
            if (!outcome.ok()) return sum;
            sum.merged += outcome->merged;
            sum.lost_conflicts += outcome->lost_conflicts;
            sum.lost_conflict_sample.insert(sum.lost_conflict_sample.end(),
                                            outcome->lost_conflict_sample.begin(),
                                            outcome->lost_conflict_sample.end());
        }
        std::sort(sum.lost_conflict_sample.begin(), sum.lost_conflict_sample.end());
        return sum;
    }
    /// Replaces the files of replica 2 with a snapshot of replica 1.
    void resync_second() {
        replicas.set_state(2, replication::ReplicaState::kCatchingUp);
        EXPECT_TRUE(wait_until([&] {
            const auto position = sync_wait<replication::SnapshotPosition>(
                [&](auto reply) { replicas.shard(1).pin(PeerId(2), std::move(reply)); });
            return position.ok() &&
                   sync_wait<void>([&](Reply<void> reply) {
                       replicas.shard(2).begin_install(*position, std::move(reply));
                   }).ok();
        }));
        const auto staged = replicas.peer(2).directory + ".staged";
        std::filesystem::remove_all(staged);
        ASSERT_TRUE(replicas.shard(1).snapshot(staged).ok());
        SnapshotTarget target;
        target.directory = replicas.peer(2).directory;
        target.config = test_config();
        target.shared = &replicas.peer(2).env->shared;
        target.new_incarnation = false;
        const auto prepared = prepare_snapshot(staged, target);
        ASSERT_TRUE(prepared.ok()) << describe(prepared.error());
        ASSERT_TRUE(install_snapshot(staged, target).ok());
        const auto ended = sync_wait<void>(
            [&](Reply<void> reply) { replicas.shard(2).end_install(true, std::move(reply)); });
        EXPECT_TRUE(ended.ok()) << describe(ended.error());
        std::filesystem::remove_all(staged);
    }

    ReplicaGroup replicas{2, 2};
    std::uint64_t operations = 0;
};

TEST_F(DegradedWritesTest, SurvivorAcceptsWritesAcrossRestartAndIsAdopted) {
    replicas.stop(1, true);
    lose_quorum();
    EXPECT_FALSE(replicas.can_serve_reads(2));
    EXPECT_EQ(become_degraded_primary(2, Epoch(1)).error().code, ErrorCode::kPreconditionFailed);
    ASSERT_TRUE(become_degraded_primary(2, kFirstDegradedEpoch).ok());
    write(2, put_with_payload(11, 12, "{}"));
    EXPECT_TRUE(replicas.can_serve_reads(2));
    EXPECT_EQ(replicas.count(2), 12U);
    std::optional<DegradedStatus> before;
    EXPECT_TRUE(
        wait_until([&] { return (before = replicas.shard(2).degraded_mode()).has_value(); }));
    EXPECT_GE(before->operations, 2U);
    EXPECT_GE(before->since, replication::WriteTime(1'700'000'000'000'000));

    replicas.stop(2, true);
    replicas.start(2);
    EXPECT_TRUE(wait_until([&] {
        const auto report = replicas.shard(2).report();
        return report && report->divergence;
    }));
    EXPECT_FALSE(replicas.shard(2).degraded_mode());
    EXPECT_FALSE(replicas.can_serve_reads(2));
    ASSERT_TRUE(become_degraded_primary(2, kSecondDegradedEpoch).ok());
    write(2, remove(1));
    std::optional<DegradedStatus> after;
    EXPECT_TRUE(
        wait_until([&] { return (after = replicas.shard(2).degraded_mode()).has_value(); }));
    EXPECT_EQ(after->since, before->since);
    EXPECT_GT(after->operations, before->operations);

    adopt(2);
    replicas.start(1);
    replicas.expect_equal({2, 1});
    EXPECT_EQ(replicas.count(1), 11U);
    EXPECT_FALSE(replicas.shard(2).report()->divergence);
    EXPECT_FALSE(replicas.shard(2).degraded_mode());
    EXPECT_FALSE(replicas.shard(1).divergence());
}

TEST_F(DegradedWritesTest, LastWriteWinsAcrossAPartition) {
    replicas.set_partitioned(2, true);
    lose_quorum();
    ASSERT_TRUE(become_degraded_primary(1, kFirstDegradedEpoch).ok());
    ASSERT_TRUE(become_degraded_primary(2, kSecondDegradedEpoch).ok());
    write(1, put_with_payload(1, 2, R"({"of":1})"));
    write(2, put_with_payload(1, 1, R"({"of":2})"));
    write(2, remove(2));
    write(1, patch(2, R"({"later":1})"));  // the point exists here, so this beats the delete
    write(2, patch(3, R"({"of":2})"));
    write(1, put_with_payload(3, 3, R"({"of":1})"));
    write(1, remove(4));
    write(2, patch(4, R"({"of":2})"));  // later, so it brings the whole point back
    write(1, remove(5));
    write(2, put_with_payload(5, 5, R"({"of":2})"));
    write(2, put_with_payload(6, 6, R"({"of":2})"));
    write(1, remove(6));
    write(1, patch(7, R"({"of":1})"));
    write(2, remove(7));
    write(2, change_vector(8, 9));
    write(2, put_with_payload(20, 22, R"({"of":2})"));
    write(2, patch(21, R"({"again":2})"));

    adopt(1);
    replicas.set_partitioned(2, false);
    const auto outcome = merge_divergence(2, 1);
    EXPECT_EQ(outcome.merged, 8U);
    EXPECT_EQ(outcome.lost_conflict_sample, (std::vector{PointId(2), PointId(3), PointId(6)}));
    const auto check = [&](std::size_t i) {
        EXPECT_EQ(payload_of(i, 1), R"({"of":2})");
        EXPECT_EQ(payload_of(i, 2), R"({"of":1,"later":1})");
        EXPECT_EQ(payload_of(i, 3), R"({"of":1})");
        EXPECT_EQ(payload_of(i, 4), R"({"a":1,"of":2})");
        EXPECT_EQ(payload_of(i, 5), R"({"of":2})");
        EXPECT_EQ(payload_of(i, 6), "none");
        EXPECT_EQ(payload_of(i, 7), "none");
        EXPECT_EQ(payload_of(i, 21), R"({"of":2,"again":2})");
        EXPECT_EQ(replicas.count(i), 11U);
    };
    check(1);
    // The former degraded primary crashed before it received the last response.
    replicas.stop(2, true);
    replicas.start(2);
    EXPECT_EQ(merge_divergence(2, 1).merged, 0U);
    check(1);

    EXPECT_FALSE(has_marker(1)) << "its log was adopted";
    EXPECT_TRUE(has_marker(2));
    replicas.shard(2).divergence_merged();
    EXPECT_TRUE(wait_until([&] { return !has_marker(2); }));
    EXPECT_TRUE(wait_until([&] { return !replicas.shard(2).report()->divergence; }));
    resync_second();
    replicas.expect_equal({1, 2});
    check(2);
}

/// One operation of every kind on `ids`, with values that identify the `round`.
std::vector<model::UpdateOperation> every_operation(const std::vector<PointId>& ids, int round) {
    const auto payload = model::Payload::trusted(fmt::format(R"({{"round{}":true}})", round));
    const model::NamedVectors vectors{
        {"", model::DenseVector{static_cast<float>(10 + round), 0, 0, 0}}};
    const auto key = model::JsonPath::parse("a").value();
    model::UpsertPoints upserts;
    model::UpdateVectors updates;
    for (const auto& id : ids) {
        upserts.points.push_back({id, vectors, payload});
        updates.points.push_back({id, vectors});
    }
    model::Filter filter;
    filter.must.emplace_back(model::HasIdCondition{ids});
    return {upserts,
            updates,
            model::DeletePoints{ids},
            model::DeletePoints{filter},
            model::DeleteVectors{{""}, ids, std::nullopt},
            model::SetPayload{payload, ids, std::nullopt},
            model::SetPayload{payload, filter, key},
            model::OverwritePayload{payload, ids},
            model::DeletePayload{{key}, ids},
            model::ClearPayload{ids}};
}

TEST_F(DegradedWritesTest, LaterSideWinsForEveryPairOfOperations) {
    const auto kinds = every_operation({}, 0).size();
    // Each pair gets two points: on one the adopted side writes first, on the other second.
    const auto id_of = [](std::size_t first_side, std::size_t earlier, std::size_t later) {
        return PointId(first_side * 1000 + earlier * 20 + later);
    };
    std::vector<model::Point> points;
    for (const std::size_t side : {1U, 2U}) {
        for (std::size_t pair = 0; pair < kinds * kinds; ++pair) {
            points.push_back(test_point(0, 1, R"({"a":{"b":1},"c":2})"));
            points.back().id = id_of(side, pair / kinds, pair % kinds);
        }
    }
    ASSERT_TRUE(replicas.write(upsert(points)).ok());
    split();
    for (const int round : {0, 1}) {
        for (const std::size_t first_side : {1U, 2U}) {
            for (std::size_t kind = 0; kind < kinds; ++kind) {
                std::vector<PointId> ids;
                for (std::size_t other = 0; other < kinds; ++other)
                    ids.push_back(round == 0 ? id_of(first_side, kind, other)
                                             : id_of(first_side, other, kind));
                write(round == 0 ? first_side : 3 - first_side, every_operation(ids, round)[kind]);
            }
        }
    }
    std::map<PointId, std::string> expected;
    for (std::size_t i = 0; i < points.size(); ++i)
        expected[points[i].id] = content_of(i < kinds * kinds ? 2 : 1, points[i].id);

    adopt(1);
    replicas.set_partitioned(2, false);
    merge_divergence(2, 1);
    for (std::size_t pair = 0; pair < kinds * kinds; ++pair) {
        const auto original = id_of(1, pair / kinds, pair % kinds);
        const auto mirrored = id_of(2, pair / kinds, pair % kinds);
        SCOPED_TRACE(fmt::format("operation {}, then operation {}", pair / kinds, pair % kinds));
        EXPECT_EQ(content_of(1, original), expected[original]);
        EXPECT_EQ(content_of(1, mirrored), expected[mirrored]);
        EXPECT_EQ(content_of(1, original), content_of(1, mirrored));
    }
    EXPECT_EQ(merge_divergence(2, 1).merged, 0U) << "a repeated merge changes nothing";
}

TEST(DivergentLogMerge, BreaksTiesWithExactlyOneWinner) {
    using State = std::optional<model::Point>;
    struct OnePoint final : LastWrites {
        Result<std::optional<LastWrite>> of(const PointId& /*id*/) override {
            return std::optional(LastWrite{WriteTime(5), !state});
        }
        Result<model::Point> point(const PointId& /*id*/) override { return *state; }
        State state;
    };
    const auto last_write_wins = [](const State& incoming, const State& stored) {
        OnePoint local;
        local.state = stored;
        segment::Mutation mutation = segment::RemovePoints{{PointId(1)}};
        if (incoming) mutation = segment::PutPoints{{*incoming}};
        const replication::Entry entry{{}, {}, encode_shared(mutation), WriteTime(5)};
        return !decide_merge({entry}, {}, local).value().entries.empty();
    };
    const std::vector<State> states{std::nullopt, test_point(1, 1), test_point(1, 2),
                                    test_point(1, 1, R"({"a":1})")};
    for (std::size_t a = 0; a < states.size(); ++a) {
        EXPECT_FALSE(last_write_wins(states[a], states[a]));
        for (std::size_t b = 0; b < a; ++b)
            EXPECT_NE(last_write_wins(states[a], states[b]), last_write_wins(states[b], states[a]))
                << a << " " << b;
    }
}

TEST_F(DegradedWritesTest, MigrationNeverOverridesAClientWrite) {
    split();
    write(2, put_with_payload(1, 2, R"({"of":2})"));
    ASSERT_TRUE(
        replicas.try_write(1, put_with_payload(1, 1, "{}"), {replication::kMigrationOrigin, 1})
            .ok());
    ASSERT_TRUE(replicas.try_write(1, remove(2), {replication::kMigrationOrigin, 2}).ok());
    adopt(1);
    replicas.set_partitioned(2, false);
    EXPECT_EQ(merge_divergence(2, 1).lost_conflicts, 0U);
    EXPECT_EQ(payload_of(1, 1), R"({"of":2})");
    EXPECT_EQ(payload_of(1, 2), R"({"of":2})");
}

TEST_F(DegradedWritesTest, QuarantinedReplicaYieldsItsUnappliedWrites) {
    split();
    write(2, patch(1, R"({"applied":2})"));
    replicas.stop(2, false);
    const auto root = fast_test_directory("quarantine");
    const auto collection = root + "/7-70";
    ASSERT_TRUE(storage::create_directories_durably(collection + "/staged").ok());
    std::filesystem::copy(replicas.peer(2).directory, collection + "/0",
                          std::filesystem::copy_options::recursive);
    auto& shared = replicas.peer(2).env->shared;
    {
        // A crash can leave an acknowledged entry in the log only.
        ShardData::Options options;
        options.directory = collection + "/0";
        options.shared = &shared;
        options.schema = {test_config(), {}};
        options.replicated = options.relocated = true;
        const auto data = ShardData::open(std::move(options)).value();
        const segment::PatchPayload logged{segment::PatchPayload::Kind::kMerge,
                                           {PointId(1)},
                                           model::Payload::trusted(R"({"logged":2})"),
                                           {}};
        const auto last = data->log().last();
        storage::WriteBatch batch;
        data->log().append({last.epoch, replication::next(last.seq)}, {}, *encode_shared(logged),
                           batch, WriteTime(data->log().latest().value + 1));
        ASSERT_TRUE(data->store().write(batch, storage::Sync::kSync).ok());
    }
    ASSERT_TRUE(exchange_directories(collection, {{"0", collection + "/staged"}}, {}).status.ok());
    EXPECT_FALSE(has_unmerged_marker(collection + "/0"));

    const auto quarantined =
        std::filesystem::directory_iterator(quarantine_directory(root))->path();
    EXPECT_TRUE(quarantined.filename().string().starts_with("7-70-0-")) << quarantined;
    {
        const auto replica =
            DetachedReplica::open(quarantined.string(), test_config(), shared).value();
        const auto page =
            replica->read({replica->divergence().value().applied, 0}, 1 << 20).value();
        EXPECT_EQ(page.next.after, replica->last());
        const auto mutation = segment::decode_mutation(*page.entries.back().mutation).value();
        const auto& point = std::get<segment::PutPoints>(mutation).points.at(0);
        EXPECT_EQ(point.payload.json(), R"({"a":1,"applied":2,"logged":2})");
        EXPECT_EQ(point.vectors, test_point(1, 1).vectors);
    }
    std::filesystem::remove_all(root);
}

TEST_F(DegradedWritesTest, WriteTimesSurviveLogCompaction) {
    replicas.stop(1, false);
    replicas.peer(1).change = [](ShardOptions& options) { options.log_tail_bytes = 0; };
    replicas.start(1);
    replicas.expect_equal({1, 2});
    replicas.set_partitioned(2, true);
    lose_quorum();
    ASSERT_TRUE(become_degraded_primary(1, kFirstDegradedEpoch).ok());
    ASSERT_TRUE(become_degraded_primary(2, kSecondDegradedEpoch).ok());
    write(2, put_with_payload(1, 4, R"({"of":2})"));
    write(1, put_with_payload(1, 1, R"({"of":1})"));
    write(1, remove(2));
    for (std::uint64_t i = 100; i < 140; ++i)
        write(1, put_with_payload(i, i, "{}"));
    const auto last_written = replicas.applied(1);
    adopt(1);
    // During the adopted term, the log is retained for returning replicas, so start a new term.
    replicas.stop(1, true);
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put_with_payload(200, 200, "{}")).ok());
    // A snapshot checkpoints, which compacts the log.
    const auto directory = replicas.peer(1).directory + ".snapshot";
    EXPECT_TRUE(wait_until([&] {
        std::filesystem::remove_all(directory);
        EXPECT_TRUE(replicas.shard(1).snapshot(directory).ok());
        return !replicas.shard(1).changed_since(OpSeq(last_written.value - 30)).ok();
    }));
    std::filesystem::remove_all(directory);
    replicas.set_partitioned(2, false);
    const auto outcome = merge_divergence(2, 1);
    EXPECT_EQ(outcome.merged, 2U);
    EXPECT_EQ(outcome.lost_conflicts, 2U);
    EXPECT_EQ(payload_of(1, 1), R"({"of":1})");
    EXPECT_EQ(payload_of(1, 2), "none");
    EXPECT_EQ(payload_of(1, 3), R"({"of":2})");
}

TEST_F(DegradedWritesTest, NewIncarnationDropsWriteTimes) {
    ASSERT_TRUE(replicas.write(remove(3)).ok());
    const auto staged = replicas.peer(1).directory + ".restored";
    std::filesystem::remove_all(staged);
    ASSERT_TRUE(replicas.shard(1).snapshot(staged).ok());
    SnapshotTarget target;
    target.directory = replicas.peer(1).directory + ".target";
    target.config = test_config();
    target.shared = &replicas.peer(1).env->shared;
    const auto prepared = prepare_snapshot(staged, target);
    ASSERT_TRUE(prepared.ok()) << describe(prepared.error());
    ShardData::Options options;
    options.directory = staged;
    options.must_exist = true;
    options.shared = target.shared;
    options.schema = {target.config, {}};
    const auto opened = ShardData::open(std::move(options));
    ASSERT_TRUE(opened.ok()) << describe(opened.error());
    EXPECT_EQ((*opened)->log().latest(), replication::WriteTime());
    EXPECT_FALSE((*opened)->times().of_removal(PointId(3)).value());
    std::filesystem::remove_all(staged);
}

TEST(ShardFormat, IsUpgradedOnlyWithAClusterTime) {
    ReplicaGroup replicas(1, 1);
    const auto format = [&] {
        const auto store =
            storage::open_rocksdb(replicas.peer(1).directory + "/store", store_families(),
                                  replicas.peer(1).env->shared, storage::OpenMode::kReadOnly);
        return decode_format((*store)->get(segment::kMetaFamily, kFormatKey).value().value())
            .value()
            .version;
    };
    replicas.timed = false;
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put_with_payload(1, 1, "{}")).ok());
    replicas.stop(1, false);
    EXPECT_EQ(format(), kReplicatedFormatVersion);
    replicas.timed = true;
    replicas.start(1);
    ASSERT_TRUE(replicas.write(put_with_payload(2, 2, "{}")).ok());
    EXPECT_EQ(replicas.count(1), 2U);
    replicas.stop(1, false);
    EXPECT_EQ(format(), kTimedFormatVersion);
}

}  // namespace
}  // namespace qdrantd::shard
