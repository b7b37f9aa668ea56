// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

TEST(CheapQuery, FollowsTheSearchPlan) {
    constexpr std::uint64_t kPoints = 20'000;
    SegmentFixture s(config_of(4, model::Distance::kDot));
    PutPoints put;
    for (std::uint64_t n = 0; n < kPoints; ++n) {
        const auto x = static_cast<float>(n);
        put.points.push_back({model::PointId(n),
                              {{"", model::DenseVector{x, 1, 2, 3}}},
                              payload_of_json(R"({"n":)" + std::to_string(n) + "}")});
    }
    s.apply(put);
    auto request = nearest({1, 2, 3, 4}, 10);
    EXPECT_TRUE(s->is_cheap(request));
    request.with_payload.kind = model::PayloadSelector::Kind::kAll;
    EXPECT_TRUE(s->is_cheap(request));
    request.limit = 1000;
    EXPECT_FALSE(s->is_cheap(request));
    request.limit = 10;

    // Every payload would have to be read.
    request.filter = below_filter("n", 50);
    EXPECT_FALSE(s->is_cheap(request));
    ASSERT_TRUE(s->create_field_index(path_of("n"), {model::FieldType::kInteger}).ok());
    EXPECT_TRUE(s->is_cheap(request));
    request.filter = below_filter("n", kPoints);
    EXPECT_FALSE(s->is_cheap(request));
    request.filter.reset();

    request.limit = kPoints / 10;
    EXPECT_FALSE(s->is_cheap(request));
    EXPECT_FALSE(s->is_cheap(model::QueryRequest()));
}

TEST(CheapQuery, CountsThePayloadsThatAFilterReads) {
    SegmentFixture s(config_of(4, model::Distance::kDot));
    PutPoints put;
    for (std::uint64_t n = 0; n < 5000; ++n)
        put.points.push_back({model::PointId(n), {{"", model::DenseVector{1, 2, 3, 4}}}, {}});
    s.apply(put);
    auto request = nearest({1, 2, 3, 4}, 10);
    EXPECT_TRUE(s->is_cheap(request));
    request.filter = keyword_filter("k", "rare");
    EXPECT_FALSE(s->is_cheap(request));
    ASSERT_TRUE(s->create_field_index(path_of("k"), {}).ok());
    EXPECT_TRUE(s->is_cheap(request));
    // All values would have to be compared.
    request.filter->must = {model::FieldCondition{
        path_of("k"), model::Match(model::MatchText{model::MatchText::Kind::kSubstring, "rare"})}};
    EXPECT_FALSE(s->is_cheap(request));
}

TEST(CheapQuery, CountsTheEntriesOfInvertedLists) {
    model::CollectionConfig config;
    config.params.sparse_vectors["s"] = {};
    SegmentFixture s(config);
    model::SparseVector all;
    for (std::uint32_t dimension = 0; dimension < 80; ++dimension) {
        all.indices.push_back(dimension);
        all.values.push_back(1);
    }
    PutPoints put;
    for (std::uint64_t n = 0; n < 5000; ++n)
        put.points.push_back({model::PointId(n), {{"s", all}}, {}});
    s.apply(put);
    model::QueryRequest request;
    request.limit = 10;
    request.using_vector = "s";
    // Right after a restart, there is no inverted index yet and points are scanned.
    request.nearest = model::NearestQuery{model::SparseVector{{7}, {1}}};
    EXPECT_FALSE(s->is_cheap(request));
    s.index_all();
    request.nearest = model::NearestQuery{all};
    EXPECT_FALSE(s->is_cheap(request));
    request.nearest = model::NearestQuery{model::SparseVector{{7}, {1}}};
    EXPECT_TRUE(s->is_cheap(request));
    request.params.idf_corpus = below_filter("n", 50);
    EXPECT_FALSE(s->is_cheap(request));
    request.params.idf_corpus.reset();
    request.filter = below_filter("n", 50);
    EXPECT_FALSE(s->is_cheap(request));
}

}  // namespace
}  // namespace qdrantd::segment
