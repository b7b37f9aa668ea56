// SPDX-License-Identifier: Apache-2.0
#include "segment/search/ef_calibration.hpp"

#include <qdrantd/vector/distance.hpp>

#include "segment/query/query_plan.hpp"
#include "segment/search/recall_measurement.hpp"
#include "segment/search/search_settings.hpp"
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

class EfCalibrationTest : public ::testing::Test {
  protected:
    static constexpr std::uint32_t kComponents = 32;
    static constexpr Slot kNodes = 3000;

    /// Only the first `directions` components vary. More of them make a search harder.
    std::vector<float> draw(std::uint32_t directions) {
        std::vector<float> vector(kComponents);
        for (std::uint32_t i = 0; i < directions; ++i)
            vector[i] = static_cast<float>(random_.unit());
        return vector;
    }
    void grow(Slot end, std::uint32_t directions) {
        for (Slot node = graph_->indexed_end(); node < end; ++node) {
            ASSERT_TRUE(rows_.reserve(node).ok());
            rows_.write(node, draw(directions).data());
        }
        while (graph_->index_pending(end, end, is_live_) > 0) {
        }
    }
    [[nodiscard]] std::optional<std::size_t> ef() const {
        return calibration_.ef(graph_.get(), graph_->indexed_end());
    }
    /// Also checks that the result does not change before the measurement has ended.
    std::optional<std::size_t> calibrate() {
        for (const auto before = ef(); calibration_.is_due(graph_.get());) {
            EXPECT_EQ(ef(), before);
            calibration_.advance(graph_, 128, is_live_);
        }
        return ef();
    }
    /// The recall@10 of fresh queries against brute force.
    double recall(std::size_t ef, std::uint32_t directions) {
        constexpr int kQueries = 200;
        std::ptrdiff_t correct = 0;
        for (int i = 0; i < kQueries; ++i) {
            const auto query = draw(directions);
            const auto distance = [&](Slot node) {
                return vec::reference_squared_euclid(rows_.row(node), query.data(), kComponents);
            };
            index::BoundedHeap<float> best(10);
            for (Slot node = 0; node < graph_->indexed_end(); ++node)
                best.insert(distance(node));
            for (const auto& hit : graph_->index().search(query.data(), 10, ef, {}))
                correct += distance(hit.slot) <= best.worst() ? 1 : 0;
        }
        return static_cast<double>(correct) / (10 * kQueries);
    }

    Random random_{run_seed()};
    std::function<bool(Slot)> is_live_ = [](Slot) { return true; };
    vec::VectorStorage rows_{{kComponents, model::Distance::kEuclid}, vec::make_anonymous_chunks()};
    index::HnswOptions options_{.m = 8, .ef_construct = 50, .distance = model::Distance::kEuclid};
    std::shared_ptr<VectorGraph> graph_ = std::make_shared<VectorGraph>(options_, rows_);
    EfCalibration calibration_{rows_, kNodes};
};

TEST_F(EfCalibrationTest, LowersEfForEasyData) {
    grow(kNodes - 1, 3);
    EXPECT_EQ(calibrate(), std::nullopt);
    grow(kNodes, 3);
    EXPECT_EQ(calibrate(), RecallMeasurement::kEfMin);
    EXPECT_GE(recall(RecallMeasurement::kEfMin, 3), 0.98) << replay_command(run_seed());
}

TEST_F(EfCalibrationTest, ReachesTheRecallOnHardDataAndIsRepeatable) {
    SCOPED_TRACE(replay_command(run_seed()));
    grow(kNodes, kComponents);
    const auto calibrated = calibrate().value_or(0);
    EXPECT_LT(recall(RecallMeasurement::kEfMin, kComponents), 0.98);
    EXPECT_GE(recall(calibrated, kComponents), 0.98);
    EXPECT_LE(calibrated, effective_ef(options_.ef_construct, kNodes));
    calibration_.expire();
    EXPECT_TRUE(calibration_.is_due(graph_.get()));
    EXPECT_EQ(calibrate(), calibrated);
}

TEST_F(EfCalibrationTest, RecalibratesOnlyAfterTheGraphHasGrownByHalf) {
    grow(kNodes, 3);
    const auto easy = calibrate();
    grow(kNodes + kNodes / 2, kComponents);
    EXPECT_FALSE(calibration_.is_due(graph_.get()));
    EXPECT_EQ(ef(), easy);
    grow(2 * kNodes, kComponents);
    EXPECT_GT(calibrate(), easy) << replay_command(run_seed());
}

TEST_F(EfCalibrationTest, DoesNotApplyToAnotherGraph) {
    grow(kNodes, 3);
    ASSERT_TRUE(calibrate().has_value());
    graph_ = std::make_shared<VectorGraph>(options_, rows_);
    grow(kNodes, 3);
    EXPECT_EQ(ef(), std::nullopt);
    EXPECT_TRUE(calibrate().has_value());
}

TEST_F(EfCalibrationTest, EndsWithoutAResultIfAllPointsAreDeletedMeanwhile) {
    grow(kNodes, 3);
    calibration_.advance(graph_, 128, is_live_);
    is_live_ = [](Slot) { return false; };
    EXPECT_EQ(calibrate(), std::nullopt);
    calibration_.expire();
    EXPECT_EQ(calibrate(), std::nullopt);
}

TEST(SearchEf, UsesTheCalibrationOnlyWithoutHnswEf) {
    model::SearchParams params;
    EXPECT_EQ(search_ef(params, {}, 10, 50'000), 325U);
    EXPECT_EQ(search_ef(params, {}, 10, 50'000, 80), 80U);
    EXPECT_EQ(search_ef(params, {}, 100, 50'000, 80), 325U);
    params.hnsw_ef = 16;
    EXPECT_EQ(search_ef(params, {}, 10, 50'000, 80), 52U);
}

}  // namespace
}  // namespace qdrantd::segment
