// SPDX-License-Identifier: Apache-2.0
// Checks graph and quantized search over multivectors against exact search.
#include <algorithm>
#include <cmath>

#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::MultiVector;
using model::PointId;

constexpr std::uint32_t kInnerDimension = 40;  // enough for automatic quantization
constexpr std::uint64_t kDocuments = 4000;
constexpr std::size_t kMeanInnerVectors = 4;

/// The inner vectors of each document and query come from two of 40 topics.
class MultiVectorSearchTest : public ::testing::TestWithParam<Distance> {
  protected:
    MultiVectorSearchTest() : seed_(run_seed()), random_(seed_) {
        auto& rows = config_.params.vectors.by_name["rows"];
        rows.size = kInnerDimension;
        rows.distance = GetParam();
        rows.multivector = true;
        config_.optimizers.indexing_threshold = 1;
        config_.hnsw.full_scan_threshold = 10;
        config_.hnsw.ef_construct = 64;
    }

    MultiVector random_multivector(std::size_t count) {
        const std::array<std::uint64_t, 2> topics{random_.below(40), random_.below(40)};
        MultiVector out{kInnerDimension, {}};
        for (std::size_t row = 0; row < count; ++row) {
            Random centre(topics[random_.below(2)]);
            for (std::uint32_t i = 0; i < kInnerDimension; ++i) {
                out.values.push_back(
                    static_cast<float>(centre.unit() - 0.5 + 0.4 * (random_.unit() - 0.5)));
            }
        }
        return out;
    }
    void fill(SegmentFixture& s) {
        PutPoints put;
        for (std::uint64_t n = 0; n < kDocuments; ++n) {
            put.points.push_back(
                {PointId(n),
                 {{"rows", random_multivector(1 + n % (2 * kMeanInnerVectors - 1))}},
                 payload_of_json(n % 2 == 0 ? R"({"k":"even"})" : "{}")});
        }
        s.apply(put);
    }
    static std::vector<model::ScoredPoint> run_query(SegmentFixture& s, const MultiVector& query,
                                                     const model::SearchParams& params,
                                                     std::optional<model::Filter> filter = {}) {
        model::QueryRequest request;
        request.using_vector = "rows";
        request.nearest = model::NearestQuery{query};
        request.limit = 10;
        request.params = params;
        request.params.hnsw_ef = 16;  // small enough that the planner prefers the graph
        request.filter = std::move(filter);
        return s->query(request, Deadline::never()).value();
    }
    struct Comparison {
        double recall = 0;
        double score_error = 0;  // the maximum over the points that both searches found
    };
    Comparison compare(SegmentFixture& s, const model::SearchParams& params = {},
                       const std::optional<model::Filter>& filter = {}) {
        Comparison out;
        constexpr int kQueries = 20;
        for (int i = 0; i < kQueries; ++i) {
            const auto query = random_multivector(3);
            model::SearchParams exact;
            exact.exact = true;
            const auto expected = run_query(s, query, exact, filter);
            const auto found = run_query(s, query, params, filter);
            EXPECT_EQ(found.size(), expected.size());
            for (const auto& point : found) {
                const auto same = std::find_if(expected.begin(), expected.end(),
                                               [&](const auto& w) { return w.id == point.id; });
                if (same == expected.end()) continue;
                out.recall += 1.0 / (kQueries * static_cast<double>(expected.size()));
                const double error = std::fabs(double{same->score} - double{point.score});
                out.score_error = std::max(out.score_error, error);
            }
        }
        return out;
    }

    const std::uint64_t seed_;
    Random random_;
    model::CollectionConfig config_;
};

TEST_P(MultiVectorSearchTest, GraphOfInnerVectorsHasHighRecall) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    EXPECT_EQ(s->info().indexed_vectors, 0U);
    EXPECT_EQ(s->info().pending_vectors, kDocuments);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, kDocuments);
    EXPECT_EQ(s->info().pending_vectors, 0U);
    const auto expect_good = [&](const std::optional<model::Filter>& filter = {}) {
        const auto found = compare(s, {}, filter);
        EXPECT_GE(found.recall, 0.95);
        EXPECT_EQ(found.score_error, 0);
    };
    expect_good();
    expect_good(keyword_filter("k", "even"));
    ASSERT_TRUE(s->create_field_index(path_of("k"), {model::FieldType::kKeyword}).ok());
    expect_good(keyword_filter("k", "even"));
    // Add replaced, deleted and unindexed points.
    PutPoints put;
    RemovePoints remove;
    for (std::uint64_t n = 0; n < kDocuments; n += 7) {
        put.points.push_back({PointId(n), {{"rows", random_multivector(3)}}, {}});
        remove.ids.emplace_back(n + 1);
    }
    s.apply(put);
    s.apply(remove);
    expect_good();
    s.index_all();
    expect_good();
}

TEST_P(MultiVectorSearchTest, SavedGraphKeepsGrowingAfterReopening) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    s.index_all();
    s.apply(RemovePoints{{PointId(0), PointId(1000)}});
    s.checkpoint(true);
    ASSERT_FALSE(s.manifest().vectors.front().graph_file.empty());
    s.apply(PutPoints{{{PointId(1), {{"rows", random_multivector(5)}}, {}}}});
    ASSERT_TRUE(s.reopen().ok());
    // The loaded graph contains all points except the last.
    EXPECT_EQ(s->info().pending_vectors, 1U);
    EXPECT_GE(compare(s).recall, 0.95);
    fill(s);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, kDocuments);
    EXPECT_GE(compare(s).recall, 0.95);
}

TEST_P(MultiVectorSearchTest, HonoursQuantizationSettings) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    s.index_all();
    s.checkpoint();
    const auto before = s->info().memory_bytes;
    model::TurboQuantization turbo;
    turbo.bits = model::TurboQuantization::Bits::k4;
    config_.quantization.emplace().method = turbo;
    for (const std::uint64_t m : {16U, 0U}) {
        config_.hnsw.m = m;
        ASSERT_TRUE(s->set_config(config_).ok());
        s.index_all();
        s.checkpoint();
        // All chunks except the growing one are offloaded to their files.
        const auto encoded_bytes = s->info().vector_bytes;
        EXPECT_LT(s->info().memory_bytes + encoded_bytes / 2, before);

        const auto quantized = compare(s);
        EXPECT_GE(quantized.recall, 0.5);
        EXPECT_GT(quantized.score_error, 0);
        model::SearchParams params;
        params.rescore = true;
        const auto rescored = compare(s, params);
        EXPECT_GE(rescored.recall, 0.95);
        EXPECT_EQ(rescored.score_error, 0);
        params.oversampling = 8;
        EXPECT_GE(compare(s, params).recall, 0.95);
        model::SearchParams ignoring;
        ignoring.ignore_quantization = true;
        const auto unquantized = compare(s, ignoring);
        EXPECT_GE(unquantized.recall, 0.95);
        EXPECT_EQ(unquantized.score_error, 0);
    }
}

INSTANTIATE_TEST_SUITE_P(Distances, MultiVectorSearchTest,
                         ::testing::Values(Distance::kCosine, Distance::kEuclid),
                         [](const auto& tested) {
                             return tested.param == Distance::kCosine ? "Cosine" : "Euclid";
                         });

}  // namespace
}  // namespace qdrantd::segment
