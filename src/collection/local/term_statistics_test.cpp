// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <future>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/collection/collection.hpp>

namespace qdrantd::collection {
namespace {

/// One shard with a sparse IDF vector and a limit of one read per minute.
class TermStatisticsTest : public ::testing::Test {
  protected:
    TermStatisticsTest()
        : directory_(std::filesystem::path(::testing::TempDir()) /
                     fmt::format("qdrantd_term_statistics_{:016x}", Random::entropy())),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          searchers_({.name = "search", .threads = 1}),
          writers_({.name = "write", .threads = 1}),
          background_({.name = "background", .threads = 1}) {
        std::filesystem::create_directories(directory_);
        CollectionOptions options;
        options.name = "c";
        options.directory = (directory_ / "c").string();
        options.config.params.sparse_vectors["words"].modifier = model::SparseModifier::kIdf;
        options.config.strict_mode_json = R"({"enabled":true,"read_rate_limit":1})";
        options.layout.local = {ShardId(0)};
        options.searchers = &searchers_;
        options.shard.durability = shard::Durability::kOs;
        options.shard.writers = &writers_;
        options.shard.background = &background_;
        options.shard.shared = &shared_;
        collection_ = Collection::make(std::move(options));
    }
    ~TermStatisticsTest() override {
        collection_->stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
        collection_.reset();
        std::filesystem::remove_all(directory_);
    }

    Result<model::TermStatistics> term_statistics(std::optional<model::Filter> corpus) {
        model::QueryRequest request;
        request.using_vector = "words";
        request.nearest = model::NearestQuery{model::VectorValue(model::SparseVector{{1}, {1.0F}})};
        request.params.idf_corpus = std::move(corpus);
        const auto promise = std::make_shared<std::promise<Result<model::TermStatistics>>>();
        auto future = promise->get_future();
        const auto replica = collection_->here(ShardId(0));
        replica->read(share_request(TermStatisticsRequest{std::move(request)}), {},
                      typed_reply<model::TermStatistics>(
                          [promise](auto result) { promise->set_value(std::move(result)); }));
        return future.get();
    }

    const std::filesystem::path directory_;
    storage::SharedResources shared_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;
    std::shared_ptr<Collection> collection_;
};

TEST_F(TermStatisticsTest, ChargesOnlyCorpusFilterAgainstReadRateLimit) {
    model::Filter corpus;
    corpus.must.emplace_back(model::FieldCondition{
        *model::JsonPath::parse("k"), model::Match(model::MatchValue{std::int64_t{1}})});
    EXPECT_TRUE(term_statistics(std::nullopt).ok());
    const auto first = term_statistics(corpus);
    ASSERT_TRUE(first.ok()) << describe(first.error());
    const auto second = term_statistics(corpus);
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, ErrorCode::kRateLimited);
    EXPECT_TRUE(term_statistics(std::nullopt).ok()) << "a read without a corpus filter is free";
}

}  // namespace
}  // namespace qdrantd::collection
