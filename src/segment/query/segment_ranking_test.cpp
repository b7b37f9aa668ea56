// SPDX-License-Identifier: Apache-2.0
// Checks example-based rankings against reference implementations of their formulas, and sampling.
#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/model/validate.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::DenseVector;
using model::Distance;
using model::VectorValue;

float raw(Distance distance, DenseVector a, DenseVector b) {
    switch (distance) {
        case Distance::kCosine:
            model::normalize(a);
            model::normalize(b);
            return vec::reference_dot(a.data(), b.data(), a.size());
        case Distance::kDot:
            return vec::reference_dot(a.data(), b.data(), a.size());
        case Distance::kEuclid:
            return -vec::reference_squared_euclid(a.data(), b.data(), a.size());
        case Distance::kManhattan:
            return -vec::reference_manhattan(a.data(), b.data(), a.size());
    }
    return 0;
}

float reference_sigmoid(float x) { return x / (1 + std::fabs(x)); }
float reference_scaled_sigmoid(float x) { return 0.5F * (reference_sigmoid(x) + 1); }

class RankingTest : public ::testing::TestWithParam<Distance> {
  protected:
    RankingTest() : fixture_(config_of(3, GetParam())), random_(run_seed()) {
        for (std::uint64_t id = 0; id < 60; ++id) {
            auto vector = some_vector();
            vectors_[id] = vector;
            if (GetParam() == Distance::kCosine) model::normalize(vector);
            fixture_.put(model::PointId(id), vector, id % 3 == 0 ? R"({"k":"a"})" : "{}");
        }
        PutPoints without;
        without.points.push_back({model::PointId(1000), {}, {}});
        fixture_.apply(without);
    }
    DenseVector some_vector() {
        DenseVector vector(3);
        for (auto& value : vector)
            value = static_cast<float>(random_.below(1000)) / 250.0F - 2.0F;
        return vector;
    }
    std::vector<model::ScoredPoint> run_query(model::Ranking ranking, std::uint64_t limit = 100,
                                              std::optional<model::Filter> filter = {},
                                              std::optional<float> threshold = {}) {
        model::QueryRequest request;
        request.ranking = std::move(ranking);
        request.limit = limit;
        request.filter = std::move(filter);
        request.score_threshold = threshold;
        auto found = fixture_->query(request, Deadline::never());
        EXPECT_TRUE(found.ok()) << (found.ok() ? "" : describe(found.error()));
        return found.ok() ? *std::move(found) : std::vector<model::ScoredPoint>();
    }
    /// Checks all scores against `score(vector)`, then the limit, the filter and the threshold.
    template <typename Score>
    void expect_scores(const model::Ranking& ranking, const Score& score) {
        const auto all = run_query(ranking);
        ASSERT_EQ(all.size(), vectors_.size());
        for (std::size_t i = 0; i < all.size(); ++i) {
            const auto& vector = vectors_.at(all[i].id.number());
            const float expected = score(vector);
            EXPECT_NEAR(all[i].score, expected, 1e-4F * (1 + std::fabs(expected)));
            EXPECT_EQ(all[i].version, all[i].id.number() + 1);
            if (i > 0) {
                EXPECT_LE(all[i].score, all[i - 1].score);
            }
        }
        const auto few = numeric_ids(run_query(ranking, 7));
        auto first = numeric_ids(all);
        first.resize(7);
        EXPECT_EQ(few, first);
        auto matching = numeric_ids(all);
        std::erase_if(matching, [](std::uint64_t id) { return id % 3 != 0; });
        matching.resize(5);
        EXPECT_EQ(numeric_ids(run_query(ranking, 5, keyword_filter("k", "a"))), matching);
        const auto above = run_query(ranking, 100, {}, all[10].score);
        EXPECT_LE(above.size(), 10U);
        for (const auto& point : above)
            EXPECT_GT(point.score, all[10].score);
    }
    float raw_to(const DenseVector& a, const DenseVector& b) { return raw(GetParam(), a, b); }

    SegmentFixture fixture_;
    Random random_;
    std::map<std::uint64_t, DenseVector> vectors_;
};

TEST_P(RankingTest, BestAndSummedExamples) {
    const std::vector<DenseVector> positives{some_vector(), some_vector()};
    const std::vector<DenseVector> negatives{some_vector(), some_vector(), some_vector()};
    const auto best = [&](const auto& examples, const DenseVector& x) {
        float maximum = -std::numeric_limits<float>::infinity();
        for (const auto& example : examples)
            maximum = std::max(maximum, raw_to(example, x));
        return maximum;
    };
    model::ExampleScore examples;
    examples.positive.assign(positives.begin(), positives.end());
    examples.negative.assign(negatives.begin(), negatives.end());
    expect_scores(examples, [&](const DenseVector& x) {
        const float p = best(positives, x);
        const float n = best(negatives, x);
        return p > n ? reference_scaled_sigmoid(p) : -reference_scaled_sigmoid(n);
    });
    examples.sum = true;
    expect_scores(examples, [&](const DenseVector& x) {
        float sum = 0;
        for (const auto& example : positives)
            sum += raw_to(example, x);
        for (const auto& example : negatives)
            sum -= raw_to(example, x);
        return sum;
    });
    examples.sum = false;
    examples.positive.clear();
    expect_scores(examples, [&](const DenseVector& x) {
        return -reference_scaled_sigmoid(best(negatives, x));
    });
}

TEST_P(RankingTest, DiscoveryAndContext) {
    const auto target = some_vector();
    std::vector<std::pair<DenseVector, DenseVector>> pairs;
    model::ContextScore context;
    for (int i = 0; i < 3; ++i) {
        pairs.emplace_back(some_vector(), some_vector());
        context.pairs.push_back({pairs.back().first, pairs.back().second});
    }
    const auto all = run_query(context);
    ASSERT_EQ(all.size(), vectors_.size());
    for (const auto& point : all) {
        float sum = 0;
        for (const auto& [positive, negative] : pairs) {
            const auto& x = vectors_.at(point.id.number());
            sum += reference_sigmoid(
                std::min(raw_to(positive, x) - raw_to(negative, x) - 1.1920929e-7F, 0.0F));
        }
        EXPECT_NEAR(point.score, sum, 1e-4F);
    }
    context.target = target;
    expect_scores(context, [&](const DenseVector& x) {
        float rank = 0;
        for (const auto& [positive, negative] : pairs)
            rank += raw_to(positive, x) > raw_to(negative, x) ? 1.0F : -1.0F;
        return rank + reference_scaled_sigmoid(raw_to(target, x));
    });
    context.pairs.clear();
    expect_scores(
        context, [&](const DenseVector& x) { return reference_scaled_sigmoid(raw_to(target, x)); });
}

TEST_P(RankingTest, RelevanceFeedback) {
    model::FeedbackScore feedback;
    feedback.a = 0.5F;
    feedback.b = 2.0F;
    feedback.c = 1.5F;
    const auto target = some_vector();
    feedback.target = target;
    std::vector<std::pair<DenseVector, float>> items;
    for (const float score : {0.9F, 0.1F, 0.4F}) {
        items.emplace_back(some_vector(), score);
        feedback.items.push_back({items.back().first, score});
    }
    expect_scores(feedback, [&](const DenseVector& x) {
        float sum = feedback.a * raw_to(target, x);
        for (const auto& [better, high] : items) {
            for (const auto& [worse, low] : items) {
                if (high <= low) continue;
                sum += std::pow(high - low, feedback.b) * feedback.c *
                       (raw_to(better, x) - raw_to(worse, x));
            }
        }
        return sum;
    });
}

INSTANTIATE_TEST_SUITE_P(Distances, RankingTest,
                         ::testing::Values(Distance::kCosine, Distance::kDot, Distance::kEuclid,
                                           Distance::kManhattan));

TEST(SegmentSample, DependsOnlyOnSeedAndIds) {
    SegmentFixture forward(config_of(2, Distance::kDot), "_one");
    SegmentFixture reversed(config_of(2, Distance::kDot), "_other");
    for (std::uint64_t id = 0; id < 200; ++id) {
        const auto* json = id % 2 == 0 ? R"({"k":"a"})" : "{}";
        forward.put(model::PointId(id), {1, 2}, json);
        reversed.put(model::PointId(199 - id), {1, 2}, (199 - id) % 2 == 0 ? R"({"k":"a"})" : "{}");
    }
    model::QueryRequest request;
    request.limit = 20;
    std::set<std::vector<std::uint64_t>> samples;
    for (std::uint64_t seed = 0; seed < 5; ++seed) {
        request.ranking = model::SampleOrder{seed};
        const auto drawn = forward->query(request, Deadline::never()).value();
        ASSERT_EQ(drawn.size(), 20U);
        EXPECT_EQ(drawn.front().score, 1.0F);
        EXPECT_EQ(drawn.front().version, 0U);
        EXPECT_EQ(numeric_ids(drawn),
                  numeric_ids(reversed->query(request, Deadline::never()).value()));
        samples.insert(numeric_ids(drawn));
        request.filter = keyword_filter("k", "a");
        const auto matching = numeric_ids(forward->query(request, Deadline::never()).value());
        ASSERT_EQ(matching.size(), 20U);
        EXPECT_TRUE(std::all_of(matching.begin(), matching.end(),
                                [](std::uint64_t id) { return id % 2 == 0; }));
        request.filter.reset();
    }
    EXPECT_EQ(samples.size(), 5U);
}

}  // namespace
}  // namespace qdrantd::segment
