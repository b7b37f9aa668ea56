// SPDX-License-Identifier: Apache-2.0
// Tests which requests can run while an opened shard loads its payload indexes. The tests control
// when the loading proceeds.
#include <qdrantd/collection/collection.hpp>

#include <filesystem>
#include <future>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

namespace qdrantd::collection {
namespace {

constexpr std::uint64_t kLoadedPoints = 9000;  // more than a shard loads while opening
constexpr Duration kLoadTimeout = std::chrono::seconds(60);

class IndexLoadingTest : public ::testing::Test {
  protected:
    IndexLoadingTest()
        : directory_(std::filesystem::path(::testing::TempDir()) /
                     fmt::format("qdrantd_loading_{:016x}", Random::entropy())),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          searchers_({.name = "search", .threads = 1}),
          writers_({.name = "write", .threads = 1}),
          background_({.name = "background", .threads = 1}) {
        std::filesystem::create_directories(directory_);
        const auto created = make(writers_);
        for (std::uint64_t id = 0; id < kLoadedPoints;) {
            model::UpsertPoints upsert;
            for (int i = 0; i < 1000; ++i, ++id) {
                upsert.points.push_back(
                    {model::PointId(id),
                     {{"", model::DenseVector{1, 2}}},
                     model::Payload::trusted(fmt::format(R"({{"k":{}}})", id % 3))});
            }
            auto put = call_async<model::UpdateResult>([&](auto reply) {
                created->update(std::move(upsert), {true, Deadline::never(), {}}, std::move(reply));
            });
            EXPECT_TRUE(put.get().ok());
        }
        created->stop();
        opened_ = make(held_);
    }
    ~IndexLoadingTest() override {
        opened_->stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
        opened_.reset();
        std::filesystem::remove_all(directory_);
    }

    std::shared_ptr<Collection> make(Executor& writers) {
        CollectionOptions options;
        options.name = "c";
        options.directory = (directory_ / "c").string();
        options.config.params.vectors.single = true;
        options.config.params.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        options.schema[*model::JsonPath::parse("k")].type = model::FieldType::kInteger;
        options.layout.local = {ShardId(0)};
        options.searchers = &searchers_;
        options.shard.durability = shard::Durability::kOs;
        options.shard.writers = &writers;
        options.shard.background = &background_;
        options.shard.shared = &shared_;
        return Collection::make(std::move(options));
    }

    template <typename T, typename Call>
    static std::future<Result<T>> call_async(Call call) {
        auto promise = std::make_shared<std::promise<Result<T>>>();
        auto future = promise->get_future();
        call(Reply<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
        return future;
    }
    std::future<Result<std::uint64_t>> count(const char* field, ReadOptions options = {}) {
        model::CountRequest request;
        if (field != nullptr) {
            request.filter.emplace().must.emplace_back(model::FieldCondition{
                *model::JsonPath::parse(field), model::Match(model::MatchValue{std::int64_t{1}})});
        }
        return call_async<std::uint64_t>([&](auto reply) {
            opened_->count(std::move(request), std::move(options), std::move(reply));
        });
    }
    shard::ShardInfo info() {
        return call_async<shard::ShardInfo>(
                   [&](auto reply) { opened_->info(Deadline::never(), std::move(reply)); })
            .get()
            .value();
    }

    const std::filesystem::path directory_;
    storage::SharedResources shared_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;
    ManualExecutor held_;  // runs the index loading
    std::shared_ptr<Collection> opened_;
};

TEST_F(IndexLoadingTest, OnlyRequestsThatNeedTheIndexWait) {
    auto indexed_count = count("k");
    // The single search thread is free to serve later requests.
    EXPECT_EQ(count(nullptr).get().value(), kLoadedPoints);
    EXPECT_EQ(count("other").get().value(), 0U);
    EXPECT_TRUE(info().optimizing);
    EXPECT_EQ(indexed_count.wait_for(Duration::zero()), std::future_status::timeout);
    const auto late = count("k", {.deadline = Deadline::after(std::chrono::milliseconds(1))}).get();
    ASSERT_FALSE(late.ok());
    EXPECT_EQ(late.error().code, ErrorCode::kTimeout);

    EXPECT_GT(held_.run_all(), 0U);
    ASSERT_EQ(indexed_count.wait_for(kLoadTimeout), std::future_status::ready);
    EXPECT_EQ(indexed_count.get().value(), kLoadedPoints / 3);
    EXPECT_EQ(count("k").get().value(), kLoadedPoints / 3);
    const auto loaded = info();
    EXPECT_FALSE(loaded.optimizing);
    EXPECT_EQ(loaded.indexed_payloads.begin()->second, kLoadedPoints);
}

TEST_F(IndexLoadingTest, ClosingEndsTheWait) {
    auto indexed_count = count("k");
    EXPECT_EQ(count(nullptr).get().value(), kLoadedPoints);
    auto closing = std::async(std::launch::async, [this] { opened_->stop(); });
    ASSERT_EQ(indexed_count.wait_for(kLoadTimeout), std::future_status::ready);
    EXPECT_EQ(indexed_count.get().error().code, ErrorCode::kUnavailable);
    // The queued loading tasks return without doing their work.
    while (closing.wait_for(Duration::zero()) != std::future_status::ready)
        held_.run_all();
}

}  // namespace
}  // namespace qdrantd::collection
