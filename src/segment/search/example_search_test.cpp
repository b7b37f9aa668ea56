// SPDX-License-Identifier: Apache-2.0
// `best_score` recommendations and discovery through the graph, against exact search.
#include "segment/search/example_search.hpp"

#include <algorithm>
#include <cfloat>
#include <functional>
#include <stop_token>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint32_t kExampleDimensions = 16;
constexpr std::uint64_t kExamplePoints = 20'000;
constexpr int kExampleQueries = 20;

class ExampleQueries {
  public:
    ExampleQueries() : segment_(config()), random_(run_seed()) {
        for (int i = 0; i < 30; ++i)
            centres_.push_back(noise(2));
        add_points(0, kExamplePoints);
        segment_.index_all();
        add_points(kExamplePoints, kExamplePoints + 200);  // these are not indexed
    }

    model::VectorValue example() { return draw(); }
    std::vector<model::VectorValue> examples(std::size_t count) {
        std::vector<model::VectorValue> all;
        while (all.size() < count)
            all.push_back(example());
        return all;
    }

    /// Runs queries with rankings from `make`, and returns the mean number of points scored.
    std::uint64_t expect_recall(const std::function<model::Ranking()>& make,
                                const std::optional<model::Filter>& filter = std::nullopt) {
        std::size_t correct = 0;
        std::uint64_t scored = 0;
        for (int i = 0; i < kExampleQueries; ++i) {
            model::QueryRequest request;
            request.ranking = make();
            request.filter = filter;
            request.params.hnsw_ef = 32;
            model::ReadReport report;
            const auto found =
                segment_->query(request, Deadline::never(), nullptr, &report).value();
            scored += report.points_scored;
            request.params.exact = true;
            const auto exact = segment_->query(request, Deadline::never()).value();
            EXPECT_EQ(found.size(), exact.size());
            for (const auto& point : found) {
                correct += static_cast<std::size_t>(
                    std::count_if(exact.begin(), exact.end(), [&](const auto& other) {
                        return other.id == point.id && other.score == point.score;
                    }));
            }
        }
        EXPECT_GE(correct, kExampleQueries * 10 * 95 / 100U);
        return scored / kExampleQueries;
    }

  private:
    static model::CollectionConfig config() {
        auto result = config_of(kExampleDimensions, model::Distance::kEuclid);
        result.optimizers.indexing_threshold = 1;
        result.hnsw.full_scan_threshold = 10;
        result.hnsw.ef_construct = 48;
        return result;
    }
    model::DenseVector noise(double range) {
        model::DenseVector vector(kExampleDimensions);
        for (float& value : vector)
            value = static_cast<float>(range * (2 * random_.unit() - 1));
        return vector;
    }
    model::DenseVector draw() {
        auto vector = noise(1.5);
        const auto& centre = centres_[random_.below(centres_.size())];
        for (std::size_t i = 0; i < vector.size(); ++i)
            vector[i] += centre[i];
        return vector;
    }
    void add_points(std::uint64_t from, std::uint64_t until) {
        PutPoints put;
        for (auto id = from; id < until; ++id) {
            put.points.push_back({model::PointId(id),
                                  {{"", draw()}},
                                  payload_of_json(id % 4 == 0 ? "{}" : R"({"k":"a"})")});
        }
        segment_.apply(std::move(put));
    }

    SegmentFixture segment_;
    Random random_;
    std::vector<model::DenseVector> centres_;
};

TEST(ExampleSearch, MatchesExactSearchAndScoresFewPoints) {
    SCOPED_TRACE(replay_command(run_seed()));
    ExampleQueries queries;
    const auto best_score = [&]() -> model::Ranking {
        return model::ExampleScore{queries.examples(3), queries.examples(2), false};
    };
    const auto discovery = [&](std::size_t pairs) {
        return [&queries, pairs]() -> model::Ranking {
            model::ContextScore context{queries.example(), {}};
            while (context.pairs.size() < pairs)
                context.pairs.push_back({queries.example(), queries.example()});
            return context;
        };
    };
    EXPECT_LT(queries.expect_recall(best_score), kExamplePoints / 3);
    EXPECT_LT(queries.expect_recall(discovery(1)), kExamplePoints / 3);
    EXPECT_LT(queries.expect_recall(discovery(3)), kExamplePoints / 2);
    queries.expect_recall(best_score, keyword_filter("k", "a"));
    queries.expect_recall(discovery(2), keyword_filter("k", "a"));
    // No point is on the positive side of a pair whose sides are equal, so these queries scan.
    const auto contradiction = [&]() -> model::Ranking {
        const auto both = queries.example();
        return model::ContextScore{queries.example(), {{both, both}}};
    };
    EXPECT_GE(queries.expect_recall(contradiction), kExamplePoints);
}

/// As expensive as a recommendation with a few thousand examples.
class ExpensiveScore final : public RankingScore {
  public:
    [[nodiscard]] float of(Slot /*slot*/) const noexcept override {
        ++calls;
        return 1;
    }
    [[nodiscard]] std::size_t cost() const noexcept override { return 2000; }

    mutable std::size_t calls = 0;
};

TEST(ExampleSearch, GuideStopsScoringOnceTheDeadlineHasPassed) {
    std::stop_source client;
    DeadlineCheck deadline(Deadline::never().cancelled_by(client.get_token()), "Query");
    const ExpensiveScore score;
    const auto guide = make_guide(score, deadline);
    EXPECT_EQ(guide.score(0), 1.0F);
    client.request_stop();
    for (Slot slot = 0; slot < 100; ++slot)
        EXPECT_EQ(guide.score(slot), -FLT_MAX);
    EXPECT_EQ(score.calls, 1U);
}

}  // namespace
}  // namespace qdrantd::segment
