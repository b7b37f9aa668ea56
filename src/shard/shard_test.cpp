// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/shard.hpp>

#include <atomic>
#include <cerrno>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/shard_data.hpp"
#include "shard/shard_meta.hpp"
#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::PointId;

class ShardTest : public ::testing::Test {
  protected:
    void SetUp() override {
        directory_ = ::testing::TempDir() + "/shard_test_" +
                     ::testing::UnitTest::GetInstance()->current_test_info()->name();
        ASSERT_TRUE(Shard::destroy(directory_).ok());
    }
    void TearDown() override {
        shard_.reset();
        ASSERT_TRUE(Shard::destroy(directory_).ok());
    }
    void open(const std::function<void(ShardOptions&)>& change = {}) {
        shard_.reset();
        auto options = env_.options(directory_);
        if (change) change(options);
        auto opened = Shard::open(std::move(options));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        shard_ = std::move(opened).value();
    }
    [[nodiscard]] std::uint64_t count() const {
        return shard_->count({}, Deadline::never()).value();
    }
    [[nodiscard]] std::string payload_of(std::uint64_t id) const {
        model::RetrieveRequest request;
        request.ids = {PointId(id)};
        request.with_payload = model::PayloadSelector::all();
        const auto found = shard_->retrieve(request, Deadline::never());
        return found.ok() && found->size() == 1 ? *found->front().payload_json : "none";
    }
    void put(std::uint64_t first, std::uint64_t last, float value = 0) {
        std::vector<model::Point> points;
        for (auto id = first; id <= last; ++id)
            points.push_back(test_point(id, value));
        const auto result = apply(*shard_, upsert(std::move(points)));
        ASSERT_TRUE(result.ok()) << describe(result.error());
    }

    ShardTestEnv env_;
    std::string directory_;
    std::unique_ptr<Shard> shard_;
};

TEST_F(ShardTest, AcknowledgedWritesAreVisibleAndNumbered) {
    open();
    auto result = apply(*shard_, upsert({test_point(1, 2, R"({"a":1})"), test_point(2, 3)}));
    ASSERT_TRUE(result.ok()) << describe(result.error());
    EXPECT_EQ(result->operation_id, 1U);
    EXPECT_EQ(result->status, model::UpdateStatus::kCompleted);
    EXPECT_EQ(count(), 2U);
    EXPECT_EQ(payload_of(1), R"({"a":1})");
    result = send(*shard_, model::DeletePoints{std::vector{PointId(2)}}, false).get();
    EXPECT_EQ(result->status, model::UpdateStatus::kAcknowledged);
    EXPECT_EQ(result->operation_id, 2U);
    EXPECT_EQ(count(), 1U);
    EXPECT_EQ(shard_->info().applied, OpSeq(2));
}

TEST_F(ShardTest, KeepsPointsAcrossReopening) {
    open();
    put(1, 500, 1);
    put(400, 600, 2);
    ASSERT_TRUE(apply(*shard_, model::DeletePoints{std::vector{PointId(7), PointId(450)}}).ok());
    const auto before = all_points(*shard_).value();
    for (int round = 0; round < 3; ++round) {
        open();
        EXPECT_EQ(shard_->info().failure, "");
        const auto after = all_points(*shard_).value();
        ASSERT_EQ(after.size(), before.size());
        for (const auto& [id, record] : before) {
            EXPECT_EQ(after.at(id).vectors, record.vectors) << id.to_string();
        }
        put(1000, 1000 + static_cast<std::uint64_t>(round), 3);
        ASSERT_TRUE(apply(*shard_, model::DeletePoints{std::vector{PointId(1000), PointId(1001),
                                                                   PointId(1002)}})
                        .ok());
    }
}

TEST_F(ShardTest, SearchFindsTheNearest) {
    open();
    for (std::uint64_t id = 1; id <= 50; ++id)
        put(id, id, static_cast<float>(id));
    model::QueryRequest request;
    request.nearest = model::NearestQuery{model::VectorValue(model::DenseVector{1, 0, 0, 0})};
    request.limit = 3;
    const auto hits = shard_->query(request, Deadline::never());
    ASSERT_TRUE(hits.ok()) << describe(hits.error());
    ASSERT_EQ(hits->size(), 3U);
    EXPECT_EQ(hits->at(0).id, PointId(50));
    EXPECT_EQ(hits->at(0).version, 50U);
}

TEST_F(ShardTest, ReportsMissingIdsAfterChangingTheOthers) {
    open();
    put(1, 1);
    const model::SetPayload set{model::Payload::trusted(R"({"k":1})"),
                                std::vector{PointId(1), PointId(7)}, std::nullopt};
    const auto result = apply(*shard_, set);
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kNotFound);
    EXPECT_EQ(result.error().message, "No point with id 7 found");
    EXPECT_EQ(payload_of(1), R"({"k":1})");
    const auto unwaited = send(*shard_, set, false).get();
    ASSERT_TRUE(unwaited.ok());
    EXPECT_EQ(unwaited->status, model::UpdateStatus::kAcknowledged);
    const auto nothing = apply(*shard_, model::ClearPayload{std::vector{PointId(9)}});
    EXPECT_EQ(nothing.error().code, ErrorCode::kNotFound);
    EXPECT_EQ(shard_->info().applied, OpSeq(3));
}

TEST_F(ShardTest, ReportsMissingIdOnlyOnceItsDeletionIsVisible) {
    open();
    for (int i = 0; i < 50; ++i) {
        put(1, 1);
        std::vector<std::future<Result<model::UpdateResult>>> before;
        // The first update keeps the writer busy, so that the next ones form one group.
        before.push_back(send(*shard_, upsert({test_point(2, 1)})));
        before.push_back(send(*shard_, model::DeletePoints{std::vector{PointId(1)}}));
        std::promise<std::string> seen;
        shard_->update(model::ClearPayload{std::vector{PointId(1)}}, {true, Deadline::never(), {}},
                       [&](const Result<model::UpdateResult>& result) {
                           seen.set_value(result.ok() ? "it was there" : payload_of(1));
                       });
        EXPECT_EQ(seen.get_future().get(), "none");
        for (auto& response : before)
            EXPECT_TRUE(response.get().ok());
    }
}

TEST_F(ShardTest, ConditionsSeeEveryEarlierOperation) {
    open();
    std::vector<std::future<Result<model::UpdateResult>>> responses;
    responses.push_back(send(*shard_, upsert({test_point(1, 1, R"({"v":0})")})));
    const auto version_is = [](std::int64_t expected) {
        model::Filter filter;
        filter.must.emplace_back(model::FieldCondition{model::JsonPath::key("v"),
                                                       model::Match(model::MatchValue{expected})});
        return filter;
    };
    for (std::int64_t version = 0; version < 20; ++version) {
        auto operation = upsert({test_point(1, static_cast<float>(version),
                                            fmt::format(R"({{"v":{}}})", version + 1))});
        operation.update_filter = version_is(version);
        responses.push_back(send(*shard_, operation));
        operation.update_filter = version_is(-1);
        responses.push_back(send(*shard_, operation));
    }
    responses.push_back(send(*shard_, model::SetPayload{model::Payload::trusted(R"({"done":true})"),
                                                        version_is(20), std::nullopt}));
    for (auto& response : responses) {
        const auto result = response.get();
        ASSERT_TRUE(result.ok()) << describe(result.error());
    }
    EXPECT_EQ(payload_of(1), R"({"v":20,"done":true})");
}

namespace {

/// Counts the passes through a fault point, and fails one of them.
struct Faults {
    explicit Faults(std::string_view name, int fail_at = -1) {
        install_fault_handler([this, name, fail_at](std::string_view passed) {
            return passed == name && count++ == fail_at;
        });
    }
    ~Faults() { install_fault_handler({}); }
    std::atomic<int> count = 0;
};

}  // namespace

TEST_F(ShardTest, AppliesLargeFilterInBoundedRecords) {
    open([](ShardOptions& options) { options.mutation_points_max = 100; });
    const auto operation = [](std::int64_t from, std::int64_t to) {
        model::Filter filter;
        filter.must.emplace_back(model::FieldCondition{model::JsonPath::key("v"),
                                                       model::Match(model::MatchValue{from})});
        auto payload = model::Payload::trusted(fmt::format(R"({{"v":{}}})", to));
        return model::SetPayload{std::move(payload), std::move(filter), std::nullopt};
    };
    model::UpsertPoints many;
    for (std::uint64_t n = 1; n <= 1050; ++n)
        many.points.push_back(test_point(n, 1, R"({"v":1})"));
    ASSERT_TRUE(apply(*shard_, many).ok());
    const auto before = shard_->info().applied.value;
    {
        const Faults batches("shard.batch.before");
        ASSERT_TRUE(apply(*shard_, operation(1, 2)).ok());
        EXPECT_EQ(batches.count, 1);
    }
    EXPECT_EQ(shard_->info().applied.value, before + 11);
    // Above the atomic limit it is applied in parts, but the filter is evaluated only once.
    open([](ShardOptions& options) {
        options.mutation_points_max = 100;
        options.atomic_bytes = 1;
    });
    EXPECT_EQ(payload_of(1050), R"({"v":2})");
    {
        const Faults batches("shard.batch.before");
        ASSERT_TRUE(apply(*shard_, operation(2, 3)).ok());
        EXPECT_EQ(batches.count, 11);
    }
    EXPECT_EQ(payload_of(1), R"({"v":3})");
    EXPECT_EQ(payload_of(1050), R"({"v":3})");
    ASSERT_TRUE(apply(*shard_, model::DeletePoints{model::Filter{}}).ok());
    EXPECT_EQ(count(), 0U);
}

TEST_F(ShardTest, OperationIsOneBatchUpToTheAtomicLimit) {
    const auto large = [] {
        model::UpsertPoints operation;
        const auto payload = "{\"a\":\"" + std::string(4096, 'x') + "\"}";
        for (std::uint64_t n = 1; n <= 3000; ++n)  // about 24 MiB with the log
            operation.points.push_back(test_point(n, 1, payload));
        return operation;
    };
    open();
    {
        const Faults batches("shard.batch.before");
        ASSERT_TRUE(apply(*shard_, large()).ok());
        EXPECT_EQ(batches.count, 1);
    }
    open([](ShardOptions& options) {
        options.atomic_bytes = 8UL << 20;
        options.mutation_bytes_max = 1UL << 20;
    });
    const Faults batches("shard.batch.before");
    ASSERT_TRUE(apply(*shard_, large()).ok());
    EXPECT_GE(batches.count, 3);
    EXPECT_LE(batches.count, 4);
    EXPECT_EQ(count(), 3000U);
}

TEST_F(ShardTest, FailedMutationDiscardsItsWholeOperation) {
    ManualExecutor writers;
    const auto small = [&](ShardOptions& options) {
        options.mutation_points_max = 2;
        options.writers = &writers;
    };
    open(small);
    auto created = send(*shard_, upsert({test_point(1, 1), test_point(2, 1), test_point(3, 1)}));
    writers.run_all();
    ASSERT_TRUE(created.get().ok());
    auto ahead = send(*shard_, upsert({test_point(4, 1)}));
    auto failing = send(*shard_, model::OverwritePayload{
                                     model::Payload::trusted(R"({"v":1})"),
                                     std::vector{PointId(1), PointId(2), PointId(3), PointId(4)}});
    auto behind = send(*shard_, upsert({test_point(5, 1)}));
    {
        const Faults mutations("shard.effect", 2);  // the second mutation of `failing`
        writers.run_all();
    }
    EXPECT_TRUE(ahead.get().ok());
    EXPECT_FALSE(failing.get().ok());
    EXPECT_TRUE(behind.get().ok());
    EXPECT_EQ(count(), 5U);
    for (std::uint64_t n = 1; n <= 4; ++n)
        EXPECT_EQ(payload_of(n), "{}") << n;
    shard_.reset();
    open(small);
    EXPECT_EQ(payload_of(1), "{}");
    EXPECT_EQ(count(), 5U);
    shard_.reset();
}

TEST_F(ShardTest, WritesWaitWhileTheQueueIsFull) {
    ManualExecutor writers;
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.queue_operations_max = 2;
        options.queue_waiting_max = 3;
    });
    std::vector<std::future<Result<model::UpdateResult>>> responses;
    for (std::uint64_t id = 1; id <= 5; ++id)
        responses.push_back(send(*shard_, upsert({test_point(id, 1)}), id % 2 == 0));
    EXPECT_EQ(shard_->info().queue_length, 2U);
    const auto rejected = send(*shard_, upsert({test_point(9, 1)})).get();
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(rejected.error().message, "the update queue of shard 0 is full");
    writers.run_all();
    std::uint64_t last = 0;
    for (auto& response : responses) {
        const auto result = response.get();
        ASSERT_TRUE(result.ok()) << describe(result.error());
        EXPECT_GT(*result->operation_id, last) << "permits are granted in FIFO order";
        last = *result->operation_id;
    }
    EXPECT_EQ(count(), 5U);
    shard_.reset();
}

TEST_F(ShardTest, QueueTimeoutWritesNothing) {
    ManualExecutor writers;
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.queue_operations_max = 1;
        options.queue_waiting_max = 2;
    });
    auto first = send(*shard_, upsert({test_point(1, 1)}));
    const auto soon = Deadline::after(std::chrono::milliseconds(5));
    for (const bool wait : {true, false}) {
        const auto late = send(*shard_, upsert({test_point(2, 1)}), wait, soon).get();
        ASSERT_FALSE(late.ok());
        EXPECT_EQ(late.error().code, ErrorCode::kTimeout);
    }
    // The expired requests no longer count against the limit.
    auto third = send(*shard_, upsert({test_point(3, 1)}));
    auto fourth = send(*shard_, upsert({test_point(4, 1)}));
    writers.run_all();
    EXPECT_TRUE(first.get().ok());
    EXPECT_TRUE(third.get().ok());
    EXPECT_TRUE(fourth.get().ok());
    EXPECT_EQ(count(), 3U);
    EXPECT_EQ(payload_of(2), "none");
    shard_.reset();
}

TEST_F(ShardTest, UnusedPermitGoesToTheNextWaiter) {
    ManualExecutor writers;
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.queue_operations_max = 1;
    });
    std::unique_ptr<UpdatePermit> permit;
    const auto take = [&](Result<std::unique_ptr<UpdatePermit>> granted) {
        ASSERT_TRUE(granted.ok());
        permit = std::move(*granted);
    };
    shard_->reserve(100, Deadline::never(), take);
    ASSERT_NE(permit, nullptr);
    auto waiting = send(*shard_, upsert({test_point(1, 1)}));
    EXPECT_EQ(shard_->info().queue_length, 0U);
    permit.reset();
    EXPECT_EQ(shard_->info().queue_length, 1U);
    writers.run_all();
    EXPECT_TRUE(waiting.get().ok());
    shard_->reserve(100, Deadline::never(), take);
    auto behind = send(*shard_, upsert({test_point(3, 1)}));
    std::promise<Result<model::UpdateResult>> used;
    permit->update(upsert({test_point(2, 1)}), {},
                   [&](Result<model::UpdateResult> result) { used.set_value(std::move(result)); });
    permit.reset();
    writers.run_all();
    EXPECT_TRUE(used.get_future().get().ok());
    EXPECT_TRUE(behind.get().ok());
    EXPECT_EQ(count(), 3U);
    shard_.reset();
}

TEST_F(ShardTest, StopFailsWritesThatWaitForTheQueue) {
    ManualExecutor writers;
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.queue_operations_max = 1;
    });
    std::unique_ptr<UpdatePermit> permit;
    shard_->reserve(100, Deadline::never(), [&](Result<std::unique_ptr<UpdatePermit>> granted) {
        ASSERT_TRUE(granted.ok());
        permit = std::move(*granted);
    });
    auto waiting = send(*shard_, upsert({test_point(1, 1)}));
    shard_->stop();
    EXPECT_EQ(waiting.get().error().code, ErrorCode::kUnavailable);
    std::promise<Result<model::UpdateResult>> used;
    permit->update(upsert({test_point(2, 1)}), {},
                   [&](Result<model::UpdateResult> result) { used.set_value(std::move(result)); });
    EXPECT_EQ(used.get_future().get().error().code, ErrorCode::kUnavailable);
    permit.reset();
    shard_.reset();
}

TEST_F(ShardTest, TheQueueIsBoundedByBytes) {
    ManualExecutor writers;
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.queue_bytes_max = 1000;
        options.queue_waiting_max = 1;
    });
    const auto large = upsert({test_point(1, 1, "{\"a\":\"" + std::string(2000, 'x') + "\"}")});
    auto first = send(*shard_, large);  // one oversized update is admitted
    auto second = send(*shard_, large);
    EXPECT_EQ(shard_->info().queue_length, 1U);
    EXPECT_EQ(send(*shard_, large).get().error().code, ErrorCode::kUnavailable);
    writers.run_all();
    EXPECT_TRUE(first.get().ok());
    EXPECT_TRUE(second.get().ok());
    shard_.reset();
}

TEST_F(ShardTest, WaitingUpdatesOfAllShardsShareABudget) {
    ManualExecutor writers;
    const auto budget = ByteBudget::make(6000);
    open([&](ShardOptions& options) {
        options.writers = &writers;
        options.update_budget = budget;
    });
    auto neighbour_options = env_.options(directory_ + "_neighbour");
    neighbour_options.writers = &writers;
    neighbour_options.update_budget = budget;
    auto neighbour = std::move(Shard::open(std::move(neighbour_options))).value();
    const auto large = upsert({test_point(1, 1, "{\"a\":\"" + std::string(4000, 'x') + "\"}")});
    auto first = send(*shard_, large, false);
    const auto rejected = send(*neighbour, large).get();
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    EXPECT_GT(budget->used(), 4000U);
    writers.run_all();
    EXPECT_TRUE(first.get().ok());
    EXPECT_EQ(budget->used(), 0U);
    auto second = send(*neighbour, large);
    writers.run_all();
    EXPECT_TRUE(second.get().ok());
    neighbour.reset();
    shard_.reset();
    EXPECT_EQ(budget->used(), 0U);
    ASSERT_TRUE(Shard::destroy(directory_ + "_neighbour").ok());
}

TEST_F(ShardTest, OutOfMemoryFailsTheStagedBatchAndContinues) {
    ManualExecutor writers;
    open([&](ShardOptions& options) { options.writers = &writers; });
    auto ahead = send(*shard_, upsert({test_point(1, 1)}));
    auto failing = send(*shard_, upsert({test_point(2, 1)}));
    auto behind = send(*shard_, upsert({test_point(3, 1)}));
    {
        const Faults memory("shard.effect.memory", 1);
        writers.run_all();
    }
    for (auto* response : {&ahead, &failing}) {
        const auto result = response->get();
        ASSERT_FALSE(result.ok());
        EXPECT_EQ(result.error(), out_of_memory());
    }
    EXPECT_TRUE(behind.get().ok());
    EXPECT_EQ(count(), 1U);
    EXPECT_EQ(payload_of(3), "{}");
    shard_.reset();
}

TEST_F(ShardTest, OutOfMemoryAfterTheWriteReopensTheShard) {
    open();
    put(1, 1);
    {
        const Faults memory("shard.batch.memory", 0);
        const auto rejected = apply(*shard_, upsert({test_point(2, 1)}));
        ASSERT_FALSE(rejected.ok());
        EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    }
    ASSERT_TRUE(wait_until([&] { return shard_->info().failure.empty(); }));
    EXPECT_EQ(count(), 2U);
    put(3, 3);
    EXPECT_EQ(count(), 3U);
}

TEST_F(ShardTest, WaitingEndsAtTheDeadlineAndTheOperationStaysQueued) {
    ManualExecutor writers;
    open([&](ShardOptions& options) { options.writers = &writers; });
    auto response = send(*shard_, upsert({test_point(1, 1)}), true,
                         Deadline::after(std::chrono::milliseconds(5)));
    const auto result = response.get();
    ASSERT_TRUE(result.ok());
    EXPECT_EQ(result->status, model::UpdateStatus::kWaitTimeout);
    EXPECT_EQ(count(), 0U);
    writers.run_all();
    EXPECT_EQ(count(), 1U);
    shard_.reset();
}

TEST_F(ShardTest, StopRespondsToEveryWriteOnce) {
    open();
    std::vector<std::future<Result<model::UpdateResult>>> responses;
    for (std::uint64_t id = 1; id <= 150; ++id) {
        responses.push_back(send(*shard_, upsert({test_point(id, 1)}), id % 2 == 0));
    }
    shard_->stop();
    shard_->stop();
    std::uint64_t done = 0;
    for (auto& response : responses)
        done += response.get().ok() ? 1U : 0U;
    EXPECT_EQ(send(*shard_, upsert({test_point(1, 1)})).get().error().code,
              ErrorCode::kUnavailable);
    EXPECT_FALSE(shard_->count({}, Deadline::never()).ok());
    open();
    EXPECT_EQ(count(), done);
    EXPECT_EQ(done, 150U);
}

TEST_F(ShardTest, FieldIndexesAreBuiltAndDropped) {
    open();
    const auto path = model::JsonPath::key("k");
    const auto create = [&] {
        std::promise<Result<OpSeq>> promise;
        shard_->set_field_indexes({{path, {}}});
        shard_->when_indexed(path, {}, [&](Result<OpSeq> r) { promise.set_value(std::move(r)); });
        return promise.get_future().get();
    };
    ASSERT_TRUE(apply(*shard_, upsert({test_point(1, 1, R"({"k":"a"})")})).ok());
    const auto created = create();
    ASSERT_TRUE(created.ok()) << describe(created.error());
    EXPECT_EQ(shard_->info().indexed_payloads.size(), 1U);
    shard_->set_field_indexes({});
    EXPECT_TRUE(wait_until([&] { return shard_->info().indexed_payloads.empty(); }));
    shard_->stop();
    EXPECT_EQ(create().error().code, ErrorCode::kUnavailable);
}

TEST_F(ShardTest, LatestIndexSchemaWinsAndEveryWaiterCompletes) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    open();
    std::vector<model::Point> points;
    for (std::uint64_t id = 1; id <= 2000; ++id)
        points.push_back(test_point(id, 1, R"({"a":1,"b":2,"c":3})"));
    ASSERT_TRUE(apply(*shard_, upsert(std::move(points))).ok());
    std::map<model::JsonPath, model::FieldSchema> fields;
    std::vector<std::future<Result<OpSeq>>> responses;
    for (int round = 0; round < 200; ++round) {
        const auto path = model::JsonPath::key(std::string(1, "abc"[random.below(3)]));
        if (random.chance(0.5)) {
            fields.erase(path);
            shard_->set_field_indexes(fields);
            continue;
        }
        fields[path].type =
            random.chance(0.5) ? model::FieldType::kInteger : model::FieldType::kKeyword;
        shard_->set_field_indexes(fields);
        auto promise = std::make_shared<std::promise<Result<OpSeq>>>();
        responses.push_back(promise->get_future());
        shard_->when_indexed(path, fields[path],
                             [promise](Result<OpSeq> r) { promise->set_value(std::move(r)); });
    }
    for (auto& response : responses) {
        const auto result = response.get();
        EXPECT_TRUE(result.ok()) << describe(result.error());
    }
    EXPECT_TRUE(wait_until([&] {
        const auto info = shard_->info();
        return info.failed_indexes.empty() && info.indexed_payloads.size() == fields.size();
    }));
    for (const auto& [path, schema] : fields) {
        const auto indexed = shard_->info().indexed_payloads.at(path);
        EXPECT_EQ(indexed, schema.type == model::FieldType::kInteger ? 2000U : 0U);
    }
}

TEST_F(ShardTest, IndexBuildEndsWithTheShard) {
    open();
    std::vector<model::Point> points;
    for (std::uint64_t id = 1; id <= 2000; ++id)
        points.push_back(test_point(id, 1, R"({"a":1})"));
    ASSERT_TRUE(apply(*shard_, upsert(std::move(points))).ok());
    const auto path = model::JsonPath::key("a");
    std::promise<Result<OpSeq>> promise;
    shard_->set_field_indexes({{path, {}}});
    shard_->when_indexed(path, {}, [&](Result<OpSeq> r) { promise.set_value(std::move(r)); });
    shard_->abandon();
    const auto response = promise.get_future().get();
    EXPECT_TRUE(response.ok() || response.error().code == ErrorCode::kUnavailable);
    open();
    EXPECT_EQ(count(), 2000U);
}

TEST_F(ShardTest, CheckpointsCompactTheLog) {
    open([](ShardOptions& options) {
        options.checkpoint_log_bytes = 256 << 10;
        options.log_tail_bytes = 0;
    });
    for (int round = 0; round < 40; ++round) {
        put(1, 300, static_cast<float>(round));
    }
    shard_->stop();
    shard_.reset();
    auto store = storage::open_rocksdb(directory_ + "/store", store_families(), env_.shared);
    ASSERT_TRUE(store.ok()) << describe(store.error());
    std::size_t records = 0;
    for (auto i = store.value()->iterate(0); i->valid(); i->next())
        ++records;
    EXPECT_EQ(records, 1U);
    store.value().reset();
    open();
    EXPECT_EQ(shard_->info().failure, "");
    EXPECT_EQ(count(), 300U);
    EXPECT_EQ(shard_->info().applied, OpSeq(40));
}

TEST_F(ShardTest, VacuumRemovesTombstonedSlots) {
    const auto frequent = [](ShardOptions& options) {
        options.config.optimizers.vacuum_min_vector_number = 100;
        options.checkpoint_log_bytes = 64 << 10;
        options.log_tail_bytes = 0;
    };
    open(frequent);
    std::map<PointId, float> expected;
    ASSERT_TRUE(wait_until([&] {
        // Continuous writes could outrun the vacuum on a slow machine.
        if (const auto now = shard_->info(); now.applied.value > 200 && now.optimizing)
            return now.slots < 300;
        for (std::uint64_t id = 1; id <= 200; id += 10) {
            put(id, id + 9, static_cast<float>(id));
            for (auto k = id; k < id + 10; ++k)
                expected[PointId(k)] = static_cast<float>(id);
        }
        const auto info = shard_->info();
        return info.applied.value > 200 && info.slots < 300;
    }));
    for (int round = 0; round < 2; ++round) {
        const auto points = all_points(*shard_).value();
        ASSERT_EQ(points.size(), expected.size());
        for (const auto& [id, value] : expected) {
            const auto* vector = model::find_vector(*points.at(id).vectors, "");
            EXPECT_EQ(std::get<model::DenseVector>(*vector)[0], value);
        }
        open(frequent);
        EXPECT_EQ(shard_->info().failure, "");
        EXPECT_LT(shard_->info().slots, 3000U);
    }
}

TEST_F(ShardTest, CorruptionFailsTheShardAndNamesTheReason) {
    open();
    put(1, 100);
    shard_.reset();
    ASSERT_TRUE(storage::write_file_durably(directory_ + "/durable-mark", "not a mark").ok());
    open();
    EXPECT_NE(shard_->info().failure, "");
    const auto read = shard_->count({}, Deadline::never());
    ASSERT_FALSE(read.ok());
    EXPECT_EQ(read.error().code, ErrorCode::kInternal);
    EXPECT_NE(read.error().message.find("durable-mark"), std::string::npos);
    const auto written = send(*shard_, upsert({test_point(1, 1)})).get();
    EXPECT_EQ(written.error().code, ErrorCode::kInternal);
}

TEST_F(ShardTest, CorruptRecordBeforeCheckpointOnlyDiscardsThePointTable) {
    open();
    const std::string large(1UL << 20, 'x');
    for (std::uint64_t id = 1; id <= 5; ++id)
        ASSERT_TRUE(apply(*shard_, upsert({test_point(id, 0, R"({"t":")" + large + "\"}")})).ok());
    const auto saved = shard_->info().applied;
    open();
    put(3, 20, 1);
    put(21, 30);
    ASSERT_TRUE(apply(*shard_, model::DeletePoints{std::vector{PointId(1)}}).ok());
    const auto before = all_points(*shard_).value();
    shard_.reset();
    ASSERT_TRUE(storage::file_exists(directory_ + "/segments/1/points-1"));
    corrupt_record(directory_, env_.shared, OpSeq(saved.value + 1));
    open();
    EXPECT_EQ(shard_->info().failure, "");
    const auto now = all_points(*shard_).value();
    ASSERT_EQ(now.size(), 29U);
    for (const auto& [id, point] : before)
        EXPECT_EQ(now.at(id).vectors, point.vectors) << id.to_string();
    put(31, 40);
    EXPECT_EQ(count(), 39U);
}

TEST_F(ShardTest, RejectsStoreBelowTheDurableWatermark) {
    open();
    put(1, 10);
    put(11, 20);
    shard_.reset();
    {
        auto watermark = DurableWatermark::open(directory_ + "/durable-mark");
        ASSERT_TRUE(watermark.ok());
        ASSERT_TRUE(watermark.value()->advance({Epoch(1), OpSeq(3)}).ok());
    }
    open();
    EXPECT_NE(shard_->info().failure.find("ends at operation 2, but 3 was durable"),
              std::string::npos)
        << shard_->info().failure;
}

TEST_F(ShardTest, RejectsUnknownFormatVersion) {
    open();
    put(1, 10);
    shard_.reset();
    {
        auto store = storage::open_rocksdb(directory_ + "/store", store_families(), env_.shared);
        ASSERT_TRUE(store.ok());
        storage::WriteBatch batch;
        batch.put(segment::kMetaFamily, kFormatKey, encode_format({9, 1}));
        ASSERT_TRUE(store.value()->write(batch, storage::Sync::kSync).ok());
    }
    open();
    EXPECT_NE(
        shard_->info().failure.find("shard has format version 9, this build reads versions 2 to 4"),
        std::string::npos)
        << shard_->info().failure;
}

/// While `reject` is set, fails the directory sync of every checkpoint with EMFILE.
class NoDescriptors final : public storage::FileObserver {
  public:
    int before(storage::FileStep step, const std::string& path) override {
        if (step != storage::FileStep::kSyncDirectory ||
            path.find("/segments/") == std::string::npos)
            return 0;
        ++seen;
        return reject ? EMFILE : 0;
    }
    void after(storage::FileStep /*step*/, const std::string& /*path*/) override {}

    std::atomic<bool> reject{false};
    std::atomic<int> seen{0};
};

TEST_F(ShardTest, RetriesCheckpointWhenOutOfDescriptors) {
    NoDescriptors disk;
    storage::install_file_observer(&disk);
    open([](ShardOptions& options) { options.config.optimizers.flush_interval_sec = 1; });
    put(1, 10);
    disk.reject = true;
    disk.seen = 0;
    EXPECT_TRUE(wait_until([&] { return disk.seen >= 2; }));
    EXPECT_EQ(shard_->info().failure, "");
    EXPECT_EQ(count(), 10U);
    put(11, 20);
    disk.reject = false;
    const int before = disk.seen;
    EXPECT_TRUE(wait_until([&] { return disk.seen > before; }));
    EXPECT_EQ(count(), 20U);
    EXPECT_EQ(shard_->info().failure, "");
    shard_.reset();
    storage::install_file_observer(nullptr);
}

TEST_F(ShardTest, FailsToOpenUnusableDirectory) {
    ASSERT_TRUE(storage::write_file_durably(directory_, "a file").ok());
    const auto opened = Shard::open(env_.options(directory_ + "/x"));
    ASSERT_FALSE(opened.ok());
    EXPECT_EQ(opened.error().code, ErrorCode::kIo);
    ASSERT_TRUE(storage::remove_file(directory_).ok());
}

TEST_F(ShardTest, DigestIsIndependentOfSlots) {
    const auto digest = [&] {
        std::promise<Result<StateDigest>> promise;
        shard_->digest([&](Result<StateDigest> result) { promise.set_value(std::move(result)); });
        return promise.get_future().get().value();
    };
    open();
    put(1, 3, 1);
    const auto before = digest();
    EXPECT_EQ(before.applied, OpSeq(1));
    EXPECT_EQ(before.points, 3U);
    put(2, 2, 5);
    EXPECT_NE(digest().sum, before.sum);
    put(2, 2, 1);  // the same again, in another slot
    EXPECT_EQ(digest(), (StateDigest{OpSeq(3), 3, before.sum}));
    model::SetPayload patch;
    patch.selector = std::vector{PointId(1)};
    patch.payload = model::Payload::trusted(R"({"a":1})");
    ASSERT_TRUE(apply(*shard_, patch).ok());
    EXPECT_NE(digest().sum, before.sum);
    shard_->stop();
    shard_->digest([](Result<StateDigest> result) {
        EXPECT_EQ(result.error().code, ErrorCode::kUnavailable);
    });
}

TEST_F(ShardTest, IndexesVectorsInTheBackground) {
    open([](ShardOptions& options) { options.config.optimizers.indexing_threshold = 1; });
    for (std::uint64_t id = 1; id <= 1000; id += 100)
        put(id, id + 99, static_cast<float>(id));
    EXPECT_TRUE(wait_until([&] {
        const auto info = shard_->info();
        return info.pending_vectors == 0 && info.indexed_vectors == 1000 && !info.optimizing;
    }));
}

}  // namespace
}  // namespace qdrantd::shard
