// SPDX-License-Identifier: Apache-2.0
// Recall and exactness against brute force, for every metric and at every selectivity.
#include <algorithm>

#include <gtest/gtest.h>

#include <qdrantd/model/filter/filter_eval.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::PointId;

constexpr std::uint32_t kSearchDimension = 32;
constexpr std::uint64_t kSearchPoints = 4000;

/// Returns a vector from one of a few clusters, as in real embeddings.
model::DenseVector clustered(Random& random) {
    Random centre(random.below(40));
    model::DenseVector vector(kSearchDimension);
    for (auto& value : vector) {
        value = static_cast<float>(centre.unit() - 0.5 + 0.4 * (random.unit() - 0.5));
    }
    return vector;
}

struct FilterCase {
    std::string name;
    model::Filter filter;
    std::uint64_t matching;
};

class SearchTest : public ::testing::TestWithParam<Distance> {
  protected:
    void SetUp() override {
        seed_ = run_seed();
        auto config = config_of(kSearchDimension, GetParam());
        config.optimizers.indexing_threshold = 1;
        config.hnsw.full_scan_threshold = 10;
        fixture_ = std::make_unique<SegmentFixture>(config);
        Random random(seed_);
        PutPoints put;
        for (std::uint64_t n = 0; n < kSearchPoints; ++n) {
            auto vector = clustered(random);
            if (GetParam() == Distance::kCosine) model::normalize(vector);
            vectors_.push_back(vector);
            put.points.push_back({PointId(n), {{"", std::move(vector)}}, payload_of(n)});
        }
        fixture_->apply(put);
    }

    static model::Payload payload_of(std::uint64_t n) {
        return payload_of_json(R"({"n":)" + std::to_string(n * 7919 % kSearchPoints) +
                               R"(,"parity":")" + (n % 2 == 0 ? "even" : "odd") + R"("})");
    }

    static std::vector<FilterCase> filters() {
        return {{"none", below_filter("n", 0), 0},
                {"one in a hundred", below_filter("n", kSearchPoints / 100.0), kSearchPoints / 100},
                {"half", keyword_filter("parity", "odd"), kSearchPoints / 2},
                {"all", below_filter("n", kSearchPoints), kSearchPoints},
                {"no such key", keyword_filter("other", "x"), 0}};
    }

    [[nodiscard]] float raw(std::uint64_t n, const model::DenseVector& query) const {
        const auto& v = vectors_[n];
        switch (GetParam()) {
            case Distance::kEuclid:
                return -vec::reference_squared_euclid(v.data(), query.data(), kSearchDimension);
            case Distance::kManhattan:
                return -vec::reference_manhattan(v.data(), query.data(), kSearchDimension);
            default:
                return vec::reference_dot(v.data(), query.data(), kSearchDimension);
        }
    }

    /// Returns the exact result, by brute force over the matching points.
    [[nodiscard]] std::vector<std::uint64_t> expected(const model::DenseVector& raw_query,
                                                      const model::Filter* filter,
                                                      std::size_t limit) const {
        auto query = raw_query;
        if (GetParam() == Distance::kCosine) model::normalize(query);
        std::vector<std::pair<float, std::uint64_t>> scored;
        const std::function<bool(std::string_view)> none = [](std::string_view) { return true; };
        for (std::uint64_t n = 0; n < kSearchPoints; ++n) {
            if (filter != nullptr) {
                model::FilterEvaluator evaluator(*filter);
                const auto payload = payload_of(n);
                if (!evaluator.matches({PointId(n), payload.json(), &none})) continue;
            }
            scored.emplace_back(-raw(n, query), n);
        }
        std::sort(scored.begin(), scored.end());
        std::vector<std::uint64_t> ids;
        for (std::size_t i = 0; i < std::min(limit, scored.size()); ++i) {
            ids.push_back(scored[i].second);
        }
        return ids;
    }

    /// Returns the recall over several queries. Fails if a query returns fewer than `limit` points
    /// although more match.
    double recall(const FilterCase* filter_case, bool exact, std::size_t limit = 10) {
        Random random(seed_ + 1);
        std::size_t correct = 0;
        std::size_t total = 0;
        for (int i = 0; i < 12; ++i) {
            const auto query = clustered(random);
            auto request = nearest(query, limit);
            request.params.exact = exact;
            if (filter_case != nullptr) request.filter = filter_case->filter;
            const auto found = numeric_ids((*fixture_)->query(request, Deadline::never()).value());
            const auto best =
                expected(query, filter_case == nullptr ? nullptr : &filter_case->filter, limit);
            EXPECT_EQ(found.size(), best.size())
                << (filter_case == nullptr ? "" : filter_case->name);
            for (const auto id : found)
                correct += std::count(best.begin(), best.end(), id) > 0;
            total += best.size();
        }
        return total == 0 ? 1.0 : static_cast<double>(correct) / static_cast<double>(total);
    }

    void check(double floor) {
        EXPECT_GE(recall(nullptr, true), 0.99);
        EXPECT_GE(recall(nullptr, false), floor);
        for (const auto& filter_case : filters()) {
            EXPECT_GE(recall(&filter_case, true), 0.99) << filter_case.name;
            EXPECT_GE(recall(&filter_case, false), floor) << filter_case.name;
        }
    }

    std::uint64_t seed_ = 0;
    std::unique_ptr<SegmentFixture> fixture_;
    std::vector<model::DenseVector> vectors_;
};

TEST_P(SearchTest, ScanHasFullRecall) {
    SCOPED_TRACE(replay_command(seed_));
    check(0.99);
}

TEST_P(SearchTest, GraphHasHighRecallWithAndWithoutPayloadIndexes) {
    SCOPED_TRACE(replay_command(seed_));
    auto& s = *fixture_;
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, kSearchPoints);
    check(0.95);
    ASSERT_TRUE(s->create_field_index(path_of("n"), {model::FieldType::kInteger}).ok());
    check(0.95);
    ASSERT_TRUE(s->create_field_index(path_of("parity"), {model::FieldType::kKeyword}).ok());
    check(0.95);
}

TEST_P(SearchTest, IncludesUnindexedPoints) {
    SCOPED_TRACE(replay_command(seed_));
    auto& s = *fixture_;
    s->index_some(kSearchPoints / 2);
    EXPECT_EQ(s->info().pending_vectors, kSearchPoints / 2);
    check(0.95);
}

TEST_P(SearchTest, SkipsDeletedPointsAndStillFillsTheLimit) {
    SCOPED_TRACE(replay_command(seed_));
    auto& s = *fixture_;
    s.index_all();
    RemovePoints remove;
    for (std::uint64_t n = 0; n < kSearchPoints; ++n) {
        if (n % 10 != 3) remove.ids.emplace_back(n);
    }
    s.apply(remove);
    Random random(seed_ + 2);
    for (int i = 0; i < 10; ++i) {
        const auto found = s->query(nearest(clustered(random), 50), Deadline::never()).value();
        EXPECT_EQ(found.size(), 50U);
        for (const auto& point : found)
            EXPECT_EQ(point.id.number() % 10, 3U);
    }
    auto all = nearest(clustered(random), kSearchPoints);
    EXPECT_EQ(s->query(all, Deadline::never()).value().size(), kSearchPoints / 10);
}

TEST_P(SearchTest, AppliesTheThresholdEquallyInEveryPlan) {
    SCOPED_TRACE(replay_command(seed_));
    auto& s = *fixture_;
    s.index_all();
    Random random(seed_ + 3);
    const auto odd = keyword_filter("parity", "odd");
    for (int i = 0; i < 10; ++i) {
        auto request = nearest(clustered(random), 40);
        request.params.exact = true;
        request.filter = odd;
        const auto all = s->query(request, Deadline::never()).value();
        ASSERT_EQ(all.size(), 40U);
        request.score_threshold = all[15].score;
        const auto exact = numeric_ids(s->query(request, Deadline::never()).value());
        EXPECT_LE(exact.size(), 15U);
        request.params.exact = false;
        request.params.hnsw_ef = 400;
        const auto approximate = numeric_ids(s->query(request, Deadline::never()).value());
        EXPECT_LE(approximate.size(), exact.size());
        EXPECT_GE(approximate.size() + 1, exact.size());
    }
}

std::string metric_name(const ::testing::TestParamInfo<Distance>& tested) {
    const std::vector<std::string> names{"Cosine", "Euclid", "Dot", "Manhattan"};
    return names.at(static_cast<std::size_t>(tested.param));
}

INSTANTIATE_TEST_SUITE_P(Metrics, SearchTest,
                         ::testing::Values(Distance::kCosine, Distance::kEuclid, Distance::kDot,
                                           Distance::kManhattan),
                         metric_name);

TEST(SegmentIndexing, FollowsTheThresholds) {
    auto config = config_of(64, Distance::kDot);
    config.optimizers.indexing_threshold = 100;  // 400 vectors
    config.hnsw.full_scan_threshold = 10;
    SegmentFixture s(config);
    PutPoints put;
    for (std::uint64_t n = 0; n < 400; ++n) {
        put.points.push_back(
            {PointId(n), {{"", model::DenseVector(64, static_cast<float>(n))}}, {}});
    }
    s.apply(put);
    EXPECT_EQ(s->index_some(1000), 0U);
    EXPECT_EQ(s->info().indexed_vectors, 0U);
    auto request = nearest(model::DenseVector(64, 1), 5);
    request.params.indexed_only = true;
    EXPECT_EQ(s->query(request, Deadline::never()).value().size(), 5U);

    s.put(PointId(400), model::DenseVector(64, 400));
    EXPECT_EQ(s->info().pending_vectors, 401U);
    EXPECT_TRUE(s->query(request, Deadline::never()).value().empty());
    EXPECT_EQ(s->index_some(100), 301U);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, 401U);
    EXPECT_EQ(s->query(request, Deadline::never()).value().size(), 5U);

    // Changing m rebuilds the graph, and the old one serves in the meantime.
    config.hnsw.m = 8;
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_EQ(s->info().indexed_vectors, 401U);
    EXPECT_EQ(s->info().pending_vectors, 401U);
    s->index_some(64);
    EXPECT_EQ(s->query(request, Deadline::never()).value().size(), 5U);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, 401U);
    EXPECT_EQ(s->info().pending_vectors, 0U);

    config.hnsw.m = 0;
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_EQ(s->info().indexed_vectors, 0U);
    EXPECT_EQ(s->index_some(1000), 0U);
    config.hnsw.m = 16;
    config.optimizers.indexing_threshold = 0;
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_EQ(s->index_some(1000), 0U);
}

/// Mixes indexed points with later, unindexed ones. Queries score only the first dimension and
/// filter for points whose "k" is "wanted".
class UnindexedPointsTest : public ::testing::Test {
  protected:
    static model::CollectionConfig config() {
        auto config = config_of(16, Distance::kDot);
        config.optimizers.indexing_threshold = 1;
        config.hnsw.full_scan_threshold = 10;
        config.hnsw.m = 32;  // a dense graph, so that searches reach all close points
        return config;
    }
    void put(std::uint64_t first, std::uint64_t count, float score, const char* json) {
        PutPoints points;
        for (std::uint64_t n = first; n < first + count; ++n) {
            model::DenseVector vector(16);
            for (auto& value : vector)
                value = static_cast<float>(random_.unit());
            vector[0] = score;
            points.points.push_back({PointId(n), {{"", std::move(vector)}}, payload_of_json(json)});
        }
        s_.apply(points);
    }
    static model::QueryRequest best_ten() {
        model::DenseVector query(16);
        query[0] = 1;
        auto request = nearest(query, 10);
        request.params.hnsw_ef = 10;  // otherwise the planner prefers a scan
        request.filter = keyword_filter("k", "wanted");
        return request;
    }

    SegmentFixture s_{config()};

  private:
    Random random_{5};
};

TEST_F(UnindexedPointsTest, AreFoundAboveTheThreshold) {
    put(0, 3000, 0.1F, R"({"k":"indexed"})");
    s_.index_all();
    put(3000, 500, 0.9F, R"({"k":"near"})");
    put(4000, 10, 0.7F, R"({"k":"wanted"})");
    auto request = best_ten();
    request.score_threshold = 0.5F;
    EXPECT_EQ(s_->query(request, Deadline::never()).value().size(), 10U);
}

TEST_F(UnindexedPointsTest, DoNotDisplaceCloserIndexedPoints) {
    ASSERT_TRUE(s_->create_field_index(path_of("k"), {model::FieldType::kKeyword}).ok());
    put(0, 3000, 0.9F, R"({"k":"other","all":"x"})");
    put(3000, 3000, 0.5F, R"({"k":"wanted","all":"x"})");
    s_.index_all();
    put(6000, 50, 0.1F, R"({"k":"wanted","all":"x"})");
    auto request = best_ten();
    request.filter->must.push_back(keyword_filter("all", "x").must.front());  // has no index
    const auto found = s_->query(request, Deadline::never());
    ASSERT_TRUE(found.ok());
    for (const auto& point : *found)
        EXPECT_LT(point.id.number(), 6000U);
}

TEST_F(UnindexedPointsTest, DoNotMaskAnAbandonedGraphSearch) {
    ASSERT_TRUE(s_->create_field_index(path_of("k"), {model::FieldType::kKeyword}).ok());
    put(0, 7700, 0.9F, R"({"k":"other"})");
    put(7700, 4300, 0.5F, R"({"k":"wanted"})");
    s_.index_all();
    put(12'000, 50, 0.1F, R"({"k":"wanted"})");
    const auto found = s_->query(best_ten(), Deadline::never());
    ASSERT_TRUE(found.ok());
    EXPECT_EQ(found->size(), 10U);
    for (const auto& point : *found)
        EXPECT_LT(point.id.number(), 12'000U);
}

TEST(SegmentIndexing, ZeroOptimizationThreadsDisableIndexing) {
    auto config = config_of(64, Distance::kDot);
    config.optimizers.indexing_threshold = 1;
    config.optimizers.max_optimization_threads = 0;
    SegmentFixture s(config);
    PutPoints put;
    for (std::uint64_t n = 0; n < 100; ++n)
        put.points.push_back({PointId(n), {{"", model::DenseVector(64, 1)}}, {}});
    s.apply(put);
    EXPECT_EQ(s->info().pending_vectors, 0U);
    EXPECT_EQ(s->index_some(1000), 0U);
    EXPECT_EQ(s->info().indexed_vectors, 0U);
    config.optimizers.max_optimization_threads = 1;
    ASSERT_TRUE(s->set_config(config).ok());
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, 100U);
    // The existing graph keeps serving.
    config.optimizers.max_optimization_threads = 0;
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_EQ(s->info().indexed_vectors, 100U);
}

}  // namespace
}  // namespace qdrantd::segment
