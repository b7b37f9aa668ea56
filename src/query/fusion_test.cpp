// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/fusion.hpp>

#include <limits>
#include <map>

#include <gtest/gtest.h>

namespace qdrantd::query {
namespace {

using model::FusionInput;
using model::PointId;
using model::ScoredPoint;

ScoredPoint hit(std::uint64_t id, float score, std::uint64_t version = 0) {
    ScoredPoint point;
    point.id = PointId(id);
    point.score = score;
    point.version = version;
    return point;
}

std::map<std::uint64_t, float> scores(const std::vector<ScoredPoint>& points) {
    std::map<std::uint64_t, float> all;
    for (const auto& point : points)
        all[point.id.number()] = point.score;
    return all;
}

TEST(Fusion, RrfUsesOnlyRanks) {
    const auto fused = fuse({{hit(1, 3), hit(2, 9), hit(3, 1)}, {hit(2, 0.1F)}}, {});
    ASSERT_EQ(fused.size(), 3U);
    EXPECT_EQ(fused[0].id, PointId(2));
    EXPECT_FLOAT_EQ(fused[0].score, 1.0F / 3 + 0.5F);
    EXPECT_FLOAT_EQ(fused[1].score, 0.5F);
    EXPECT_FLOAT_EQ(fused[2].score, 0.25F);
}

TEST(Fusion, WeightsStretchRanks) {
    FusionInput fusion;
    fusion.weights = {3.0F};
    const auto fused = fuse({{hit(1, 0), hit(2, 0), hit(3, 0)}}, fusion);
    EXPECT_FLOAT_EQ(fused[0].score, 0.75F);
    EXPECT_FLOAT_EQ(fused[1].score, 0.6F);
    EXPECT_FLOAT_EQ(fused[2].score, 0.5F);
}

TEST(Fusion, ZeroWeightListKeepsItsPoints) {
    FusionInput fusion;
    fusion.weights = {1.0F, 0.0F};
    const auto fused = fuse({{hit(1, 0)}, {hit(2, 0)}}, fusion);
    EXPECT_EQ(scores(fused), (std::map<std::uint64_t, float>{{1, 0.5F}, {2, 0.0F}}));
}

TEST(Fusion, DbsfHandlesOverflowingDeviation) {
    FusionInput fusion;
    fusion.kind = FusionInput::Kind::kDbsf;
    constexpr float kLargest = std::numeric_limits<float>::max();
    std::vector<ScoredPoint> list;
    for (std::uint64_t id = 0; id < 100; ++id)
        list.push_back(hit(id, id % 2 == 0 ? kLargest : -kLargest));
    for (const auto& point : fuse({list, {hit(1, 1), hit(2, 1)}}, fusion))
        EXPECT_EQ(point.score, point.id.number() == 1 || point.id.number() == 2 ? 1.0F : 0.5F);
}

TEST(Fusion, LargeKFlattensRanks) {
    FusionInput fusion;
    fusion.k = 60;
    const auto fused = fuse({{hit(1, 0), hit(2, 0)}}, fusion);
    EXPECT_FLOAT_EQ(fused[0].score, 1.0F / 60);
    EXPECT_FLOAT_EQ(fused[1].score, 1.0F / 61);
}

TEST(Fusion, DbsfNormalizesEachList) {
    const FusionInput fusion{FusionInput::Kind::kDbsf, 2, {}};
    const auto fused = fuse({{hit(1, 0.9F), hit(2, 0.8F), hit(3, 0.7F)}, {hit(3, 100)}}, fusion);
    const auto all = scores(fused);
    EXPECT_NEAR(all.at(1), 0.6667F, 1e-4F);
    EXPECT_NEAR(all.at(2), 0.5F, 1e-4F);
    EXPECT_NEAR(all.at(3), 0.3333F + 0.5F, 1e-4F);  // a single point scores 0.5
    EXPECT_EQ(fused.front().id, PointId(3));
}

TEST(Fusion, DbsfMapsEqualScoresToOneHalf) {
    const FusionInput fusion{FusionInput::Kind::kDbsf, 2, {}};
    for (const auto& [id, score] : scores(fuse({{hit(1, 7), hit(2, 7)}, {}}, fusion)))
        EXPECT_FLOAT_EQ(score, 0.5F) << id;
}

ScoredPoint ordered(std::uint64_t id, std::int64_t value) {
    auto point = hit(id, 1);
    point.order_value = value;
    return point;
}

std::vector<std::uint64_t> fused_ids(const std::vector<ScoredPoint>& points) {
    std::vector<std::uint64_t> ids;
    for (const auto& point : points)
        ids.push_back(point.id.number());
    return ids;
}

TEST(Fusion, SmallerDistancesAreBetter) {
    const FusionInput fusion{FusionInput::Kind::kDbsf, 2, {}};
    const auto fused = fuse({{hit(1, 0), hit(2, 1), hit(3, 2)}}, fusion, {true});
    EXPECT_EQ(fused_ids(fused), (std::vector<std::uint64_t>{1, 2, 3}));
    EXPECT_NEAR(fused.front().score, 0.6667F, 1e-4F);
}

TEST(Fusion, AnOrderByListOnlyBreaksTies) {
    const FusionInput fusion{FusionInput::Kind::kDbsf, 2, {}};
    const auto fused =
        fuse({{hit(2, 9), hit(3, 1)}, {ordered(4, 5), ordered(1, 6), ordered(5, 7)}}, fusion);
    EXPECT_EQ(fused_ids(fused), (std::vector<std::uint64_t>{2, 4, 1, 5, 3}));
}

TEST(Fusion, APointWithSeveralOrderValuesCountsOnce) {
    const auto fused = fuse({{ordered(1, 1), ordered(2, 2), ordered(2, 3), ordered(3, 4)}}, {});
    EXPECT_EQ(scores(fused),
              (std::map<std::uint64_t, float>{{1, 0.5F}, {2, 1.0F / 3}, {3, 0.25F}}));
}

TEST(Fusion, EqualIdsUnderDifferentShardKeysAreDifferentPoints) {
    auto other = hit(1, 1);
    other.shard_key = "other";
    EXPECT_EQ(fuse({{hit(1, 1)}, {other}}, {}).size(), 2U);
}

TEST(Fusion, TakesOtherFieldsFromTheFirstList) {
    const auto fused = fuse({{hit(1, 1, 4)}, {hit(1, 1, 9)}}, {});
    ASSERT_EQ(fused.size(), 1U);
    EXPECT_EQ(fused.front().version, 4U);
    EXPECT_FLOAT_EQ(fused.front().score, 1.0F);
}

}  // namespace
}  // namespace qdrantd::query
