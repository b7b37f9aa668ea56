// SPDX-License-Identifier: Apache-2.0
// Tests `prevent_unoptimized`, which defers points until they are indexed.
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint32_t kDeferralDimension = 16;   // 64 bytes per vector
constexpr std::uint64_t kUnindexedAllowance = 16;  // the vectors in an indexing threshold of 1 KiB

model::CollectionConfig deferring_config() {
    auto config = config_of(kDeferralDimension, model::Distance::kDot);
    config.optimizers.indexing_threshold = 1;
    config.optimizers.prevent_unoptimized = true;
    return config;
}

model::DenseVector deferral_vector(std::uint64_t id) {
    model::DenseVector vector(kDeferralDimension, 1);
    vector[id % kDeferralDimension] = static_cast<float>(id);
    return vector;
}

class SegmentDeferral : public ::testing::Test {
  protected:
    void put(std::uint64_t from, std::uint64_t until, const std::string& json = "{}") {
        for (auto id = from; id < until; ++id)
            segment.put(model::PointId(id), deferral_vector(id), json);
    }
    std::uint64_t count(bool include_deferred = false) {
        return segment->count({}, Deadline::never(), include_deferred).value();
    }
    std::string payload_of(std::uint64_t id, bool include_deferred = false) {
        const auto found = segment->retrieve(
            {{model::PointId(id)}, model::PayloadSelector::all(), {}}, nullptr, include_deferred);
        return found.ok() && !found->empty() ? *found->front().payload_json : "none";
    }

    void disable_optimizers() {
        auto config = deferring_config();
        config.optimizers.max_optimization_threads = 0;
        ASSERT_TRUE(segment->set_config(config).ok());
    }

    SegmentFixture segment{deferring_config()};
};

TEST_F(SegmentDeferral, DefersPointsBeyondTheIndexingThreshold) {
    put(0, kUnindexedAllowance);
    EXPECT_EQ(count(), kUnindexedAllowance);
    EXPECT_EQ(segment->info().deferred_points, 0U);
    put(kUnindexedAllowance, 100);
    EXPECT_EQ(count(), kUnindexedAllowance);
    EXPECT_EQ(count(true), 100U);
    const auto info = segment->info();
    EXPECT_EQ(info.points, kUnindexedAllowance);
    EXPECT_EQ(info.deferred_points, 100 - kUnindexedAllowance);
    EXPECT_EQ(segment->query(nearest(deferral_vector(99), 100), Deadline::never())->size(),
              kUnindexedAllowance);
    model::ScrollRequest page;
    page.limit = 100;
    EXPECT_EQ(segment->scroll(page, Deadline::never())->points.size(), kUnindexedAllowance);
    EXPECT_EQ(segment->scroll(page, Deadline::never(), nullptr, true)->points.size(), 100U);

    segment->index_some(32);
    EXPECT_EQ(count(), 32 + kUnindexedAllowance);
    segment.index_all();
    EXPECT_EQ(count(), 100U);
    EXPECT_EQ(segment->visible_until(), segment.applied());
    EXPECT_EQ(segment->query(nearest(deferral_vector(99), 1), Deadline::never())->front().id,
              model::PointId(99));
}

TEST_F(SegmentDeferral, KeepsTheOldVersionOfADeferredPointVisible) {
    put(0, 50, R"({"now":1})");
    segment.index_all();
    put(100, 100 + kUnindexedAllowance + 1);  // one more than the allowance
    put(7, 8, R"({"now":2})");
    segment.apply(RemovePoints{{model::PointId(8)}});
    EXPECT_EQ(payload_of(7), R"({"now":1})");
    EXPECT_EQ(payload_of(7, true), R"({"now":2})");
    EXPECT_EQ(payload_of(8), R"({"now":1})") << "the deletion queues behind the deferred points";
    // The writer sees everything.
    EXPECT_FALSE(segment->exists(model::PointId(8)));
    EXPECT_EQ(ids_matching(*segment, below_filter("now", 3)).size(), 49U);
    segment.index_all();
    EXPECT_EQ(payload_of(7), R"({"now":2})");
    EXPECT_EQ(payload_of(8), "none");
    // With nothing deferred, a deletion is visible at once.
    segment.apply(RemovePoints{{model::PointId(9)}});
    EXPECT_EQ(payload_of(9), "none");
}

TEST_F(SegmentDeferral, DefersNothingWithoutIndexingOrTheOption) {
    put(0, 100);
    EXPECT_EQ(count(), kUnindexedAllowance);
    auto config = deferring_config();
    config.optimizers.indexing_threshold = 0;
    ASSERT_TRUE(segment->set_config(config).ok());
    EXPECT_EQ(count(), 100U);
    config = deferring_config();
    config.optimizers.prevent_unoptimized = false;
    ASSERT_TRUE(segment->set_config(config).ok());
    put(100, 200);
    EXPECT_EQ(count(), 200U);
}

TEST_F(SegmentDeferral, PointsStayDeferredWhileOptimizersAreSwitchedOff) {
    disable_optimizers();
    put(0, 100);
    segment.index_all();
    EXPECT_EQ(count(), kUnindexedAllowance);
    ASSERT_TRUE(segment->set_config(deferring_config()).ok());
    segment.index_all();
    EXPECT_EQ(count(), 100U);
}

TEST_F(SegmentDeferral, LargeBatchIsVisibleUpToTheThreshold) {
    const auto put_batch = [&](std::uint64_t from, std::uint64_t until) {
        PutPoints batch;
        for (auto id = from; id < until; ++id)
            batch.points.push_back({model::PointId(id), {{"", deferral_vector(id)}}, {}});
        segment.apply(std::move(batch));
    };
    put_batch(0, 100);
    EXPECT_EQ(count(), kUnindexedAllowance);
    EXPECT_EQ(segment->info().deferred_points, 100 - kUnindexedAllowance);
    EXPECT_NE(payload_of(kUnindexedAllowance - 1), "none");
    EXPECT_EQ(payload_of(kUnindexedAllowance), "none");
    EXPECT_LT(segment->visible_until(), segment.applied());
    segment.index_all();
    put_batch(0, 100);
    EXPECT_EQ(count(), 100U) << "a replaced point must not appear twice";
}

TEST_F(SegmentDeferral, ReopeningMakesAllPointsVisible) {
    put(0, 100);
    segment.checkpoint();
    ASSERT_TRUE(segment.reopen().ok());
    EXPECT_EQ(count(), 100U);
    put(100, 101);
    EXPECT_EQ(count(), 100U);
    segment.index_all();
    EXPECT_EQ(count(), 101U);
}

TEST_F(SegmentDeferral, DeletionOfAVisiblePointDoesNotWaitForDisabledOptimizers) {
    disable_optimizers();
    put(0, 100);
    segment.apply(RemovePoints{{model::PointId(99)}});
    EXPECT_EQ(count(), kUnindexedAllowance) << "the deleted point was never visible";

    segment.apply(RemovePoints{{model::PointId(1)}});
    EXPECT_EQ(payload_of(1), "none");
    EXPECT_EQ(count(), 98U);
    EXPECT_EQ(segment->visible_until(), segment.applied());

    put(100, 110);
    EXPECT_EQ(count(), 98U) << "later points are deferred again";
    put(2, 3, R"({"now":2})");
    EXPECT_EQ(payload_of(2), R"({"now":2})");
}

TEST_F(SegmentDeferral, DisablingOptimizersAppliesQueuedDeletions) {
    put(0, 100);
    segment.apply(RemovePoints{{model::PointId(1)}});
    EXPECT_EQ(payload_of(1), "{}");
    disable_optimizers();
    EXPECT_EQ(payload_of(1), "none");
}

}  // namespace
}  // namespace qdrantd::segment
