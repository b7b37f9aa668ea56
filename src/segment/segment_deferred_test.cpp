// SPDX-License-Identifier: Apache-2.0
// Points that wait for their index, where the configuration hides them.
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint32_t kHiddenNumbers = 16;  // of a vector: 64 bytes
constexpr std::uint64_t kShownPoints = 16;    // vectors in a KiB, which are compared one by one

model::CollectionConfig hiding_config() {
    auto config = config_of(kHiddenNumbers, model::Distance::kDot);
    config.optimizers.indexing_threshold = 1;
    config.optimizers.prevent_unoptimized = true;
    return config;
}

model::DenseVector hidden_vector(std::uint64_t id) {
    model::DenseVector vector(kHiddenNumbers, 1);
    vector[id % kHiddenNumbers] = static_cast<float>(id);
    return vector;
}

class SegmentHidden : public ::testing::Test {
  protected:
    void put(std::uint64_t from, std::uint64_t until, const std::string& json = "{}") {
        for (auto id = from; id < until; ++id)
            segment.put(model::PointId(id), hidden_vector(id), json);
    }
    std::uint64_t count(bool include_deferred = false) {
        return segment->count({}, Deadline::never(), include_deferred).value();
    }
    std::string payload_of(std::uint64_t id, bool include_deferred = false) {
        const auto found = segment->retrieve(
            {{model::PointId(id)}, model::PayloadSelector::all(), {}}, nullptr, include_deferred);
        return found.ok() && !found->empty() ? *found->front().payload_json : "none";
    }

    SegmentFixture segment{hiding_config()};
};

TEST_F(SegmentHidden, PointsShowOnceTheyAreIndexedOrFew) {
    put(0, kShownPoints);
    EXPECT_EQ(count(), kShownPoints);
    EXPECT_EQ(segment->info().deferred_points, 0U);
    put(kShownPoints, 100);
    EXPECT_EQ(count(), kShownPoints);
    EXPECT_EQ(count(true), 100U);
    const auto info = segment->info();
    EXPECT_EQ(info.points, kShownPoints);
    EXPECT_EQ(info.deferred_points, 100 - kShownPoints);
    EXPECT_EQ(segment->query(nearest(hidden_vector(99), 100), Deadline::never())->size(),
              kShownPoints);
    model::ScrollRequest page;
    page.limit = 100;
    EXPECT_EQ(segment->scroll(page, Deadline::never())->points.size(), kShownPoints);
    EXPECT_EQ(segment->scroll(page, Deadline::never(), nullptr, true)->points.size(), 100U);

    segment->index_some(32);
    EXPECT_EQ(count(), 32 + kShownPoints);
    segment.index_all();
    EXPECT_EQ(count(), 100U);
    EXPECT_EQ(segment->visible_until(), segment.applied());
    EXPECT_EQ(segment->query(nearest(hidden_vector(99), 1), Deadline::never())->front().id,
              model::PointId(99));
}

TEST_F(SegmentHidden, AChangedPointIsSeenAsItWas) {
    put(0, 50, R"({"now":1})");
    segment.index_all();
    put(100, 100 + kShownPoints + 1);  // as many as may wait, and one more
    put(7, 8, R"({"now":2})");
    segment.apply(RemovePoints{{model::PointId(8)}});
    EXPECT_EQ(payload_of(7), R"({"now":1})");
    EXPECT_EQ(payload_of(7, true), R"({"now":2})");
    EXPECT_EQ(payload_of(8), R"({"now":1})") << "it goes with what was changed before it";
    // Writers see all.
    EXPECT_FALSE(segment->exists(model::PointId(8)));
    EXPECT_EQ(ids_matching(*segment, below_filter("now", 3)).size(), 49U);
    segment.index_all();
    EXPECT_EQ(payload_of(7), R"({"now":2})");
    EXPECT_EQ(payload_of(8), "none");
    // What hides nothing is seen at once.
    segment.apply(RemovePoints{{model::PointId(9)}});
    EXPECT_EQ(payload_of(9), "none");
}

TEST_F(SegmentHidden, AllShowWhereNothingIsToBeIndexed) {
    put(0, 100);
    EXPECT_EQ(count(), kShownPoints);
    auto config = hiding_config();
    config.optimizers.indexing_threshold = 0;
    ASSERT_TRUE(segment->set_config(config).ok());
    EXPECT_EQ(count(), 100U);
    config = hiding_config();
    config.optimizers.prevent_unoptimized = false;
    ASSERT_TRUE(segment->set_config(config).ok());
    put(100, 200);
    EXPECT_EQ(count(), 200U);
}

TEST_F(SegmentHidden, PointsStayDeferredWhileOptimizersAreSwitchedOff) {
    auto config = hiding_config();
    config.optimizers.max_optimization_threads = 0;
    ASSERT_TRUE(segment->set_config(config).ok());
    put(0, 100);
    segment.index_all();
    EXPECT_EQ(count(), kShownPoints);
    ASSERT_TRUE(segment->set_config(hiding_config()).ok());
    segment.index_all();
    EXPECT_EQ(count(), 100U);
}

TEST_F(SegmentHidden, ALargeBatchShowsItsNewPointsUpToTheThreshold) {
    const auto put_batch = [&](std::uint64_t from, std::uint64_t until) {
        PutPoints batch;
        for (auto id = from; id < until; ++id)
            batch.points.push_back({model::PointId(id), {{"", hidden_vector(id)}}, {}});
        segment.apply(std::move(batch));
    };
    put_batch(0, 100);
    EXPECT_EQ(count(), kShownPoints);
    EXPECT_EQ(segment->info().deferred_points, 100 - kShownPoints);
    EXPECT_NE(payload_of(kShownPoints - 1), "none");
    EXPECT_EQ(payload_of(kShownPoints), "none");
    EXPECT_LT(segment->visible_until(), segment.applied());
    segment.index_all();
    put_batch(0, 100);
    EXPECT_EQ(count(), 100U) << "a replaced point must not appear twice";
}

TEST_F(SegmentHidden, WhatWasWrittenShowsAfterAnOpening) {
    put(0, 100);
    segment.checkpoint();
    ASSERT_TRUE(segment.reopen().ok());
    EXPECT_EQ(count(), 100U);
    put(100, 101);
    EXPECT_EQ(count(), 100U);
    segment.index_all();
    EXPECT_EQ(count(), 101U);
}

}  // namespace
}  // namespace qdrantd::segment
