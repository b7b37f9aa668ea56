// SPDX-License-Identifier: Apache-2.0
// A repeated filter must reflect the writes since its previous evaluation.
#include "segment/points/filter_cache.hpp"

#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint64_t kCachedFilterPoints = 4000;

TEST(FilterCache, ReflectsEveryWrite) {
    SegmentFixture segment(config_of(4, model::Distance::kDot));
    ASSERT_TRUE(segment->create_field_index(path_of("n"), {model::FieldType::kInteger}).ok());
    PutPoints put;
    for (std::uint64_t n = 0; n < kCachedFilterPoints; ++n) {
        put.points.push_back({model::PointId(n),
                              {{"", model::DenseVector{1, 0, 0, static_cast<float>(n)}}},
                              payload_of_json(R"({"n":)" + std::to_string(n) + "}")});
    }
    segment.apply(put);
    auto request = nearest({0, 0, 0, 1}, kCachedFilterPoints);
    request.filter = below_filter("n", kCachedFilterPoints / 2.0);
    const auto found = [&] { return segment->query(request, Deadline::never()).value().size(); };
    EXPECT_EQ(found(), kCachedFilterPoints / 2);
    EXPECT_EQ(found(), kCachedFilterPoints / 2);
    segment.put(model::PointId(std::uint64_t{0}), {1, 0, 0, 0}, R"({"n":9999})");
    EXPECT_EQ(found(), kCachedFilterPoints / 2 - 1);
    segment.put(model::PointId(std::uint64_t{kCachedFilterPoints}), {1, 0, 0, 0}, R"({"n":7})");
    EXPECT_EQ(found(), kCachedFilterPoints / 2);
    segment.apply(
        RemovePoints{{model::PointId(std::uint64_t{1}), model::PointId(std::uint64_t{2})}});
    EXPECT_EQ(found(), kCachedFilterPoints / 2 - 2);
}

TEST(FilterCandidates, BitmapMatchesTheSlots) {
    constexpr Slot kEnd = 200'000;
    index::Candidates found;
    found.slots.addRange(70, 130);
    for (Slot slot = 1000; slot < 2 * kEnd; slot += 37)
        found.slots.add(slot);
    const FilterCandidates candidates(found, kEnd);
    ASSERT_GE(candidates.bits().size() * 64, kEnd);
    for (Slot slot = 0; slot < kEnd; ++slot)
        ASSERT_EQ((candidates.bits()[slot / 64] >> (slot % 64)) & 1, found.slots.contains(slot))
            << slot;
    EXPECT_EQ(FilterCandidates({}, 0).bits().size(), 1U);
}

TEST(FilterCache, QueriesTheIndexOncePerViewAndFilter) {
    SegmentFixture segment(config_of(4, model::Distance::kDot));
    segment.put(model::PointId(std::uint64_t{1}), {1, 0, 0, 0});
    ViewTracker views;
    views.publish({OpSeq(1), 2000, 2000});
    FilterCache cache;
    int calls = 0;
    const auto compute = [&]() -> std::optional<index::Candidates> {
        ++calls;
        index::Candidates found;
        found.slots.addRange(0, 1000 + static_cast<std::uint64_t>(calls));
        return found;
    };
    const auto low = below_filter("n", 1);
    const auto high = below_filter("n", 2);
    const auto first = views.take();
    EXPECT_EQ(cache.of(low, first, compute), cache.of(low, first, compute));
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(cache.of(high, first, compute)->slots.cardinality(), 1002U);
    views.publish({OpSeq(2), 2000, 2000});
    EXPECT_EQ(cache.of(low, views.take(), compute)->slots.cardinality(), 1003U);
    EXPECT_EQ(calls, 3);
}

PutPoints points_with(std::uint64_t from, std::uint64_t until, const std::string& json) {
    PutPoints put;
    for (auto id = from; id < until; ++id) {
        model::DenseVector vector(16, static_cast<float>(id + 1));
        put.points.push_back(
            {model::PointId(id), {{"", std::move(vector)}}, payload_of_json(json)});
    }
    return put;
}

TEST(FilterCache, ReflectsIndexChanges) {
    SegmentFixture segment(config_of(16, model::Distance::kDot));
    segment.apply(points_with(0, 1000, R"({"t":"Running shoes"})"));
    model::Filter filter;
    filter.must.emplace_back(model::FieldCondition{
        path_of("t"), model::Match(model::MatchText{model::MatchText::Kind::kText, "running"})});
    for (const bool lowercase : {true, false, true}) {
        model::FieldSchema schema{model::FieldType::kText, true};
        schema.text.lowercase = lowercase;
        ASSERT_TRUE(segment->create_field_index(path_of("t"), schema).ok());
        EXPECT_EQ(segment->count({filter, true}, Deadline::never()).value(),
                  lowercase ? 1000U : 0U);
    }
    segment->delete_field_index(path_of("t"));
    const auto unindexed = segment->count({filter, true}, Deadline::never()).value();
    SegmentFixture never_indexed(config_of(16, model::Distance::kDot), "_never_indexed");
    never_indexed.apply(points_with(0, 1000, R"({"t":"Running shoes"})"));
    EXPECT_EQ(unindexed, never_indexed->count({filter, true}, Deadline::never()).value());
}

TEST(FilterCache, ReflectsPayloadChangesWhilePointsAreDeferred) {
    auto config = config_of(16, model::Distance::kDot);
    config.optimizers.indexing_threshold = 1;
    config.optimizers.prevent_unoptimized = true;
    SegmentFixture segment(config);
    ASSERT_TRUE(segment->create_field_index(path_of("n"), {model::FieldType::kInteger}).ok());
    segment.apply(points_with(0, 1000, R"({"n":1})"));
    segment.index_all();
    segment.apply(points_with(1000, 1100, R"({"n":1})"));
    const auto filter = below_filter("n", 2);
    // The threshold admits 16 of the new points.
    EXPECT_EQ(segment->count({filter, true}, Deadline::never()).value(), 1016U);
    PatchPayload patch;
    patch.ids = {model::PointId(std::uint64_t{7})};
    patch.payload = payload_of_json(R"({"n":5})");
    segment.apply(std::move(patch));
    EXPECT_EQ(segment->count({filter, true}, Deadline::never()).value(), 1015U);
}

}  // namespace
}  // namespace qdrantd::segment
