// SPDX-License-Identifier: Apache-2.0
// Sparse search over indexed and unindexed slots must match brute force, including equal, zero and
// negative scores.
#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/index/sparse_bounds.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::PointId;
using model::SparseVector;

class SparseSearchTest : public ::testing::Test {
  protected:
    // Two ranges with bounds, plus unindexed slots.
    static constexpr std::uint64_t kPoints = 17'000;
    static constexpr std::uint32_t kDimensions = 40;

    struct StoredPoint {
        SparseVector vector;
        std::uint64_t group = 0;
    };

    SparseSearchTest() : seed_(run_seed()), random_(seed_), s_(config()) {}

    static model::CollectionConfig config() {
        model::CollectionConfig config;
        config.params.sparse_vectors["s"] = {};
        return config;
    }
    /// A small `steps_` makes many products equal.
    SparseVector vector(double share, bool negative) {
        SparseVector result;
        for (std::uint32_t dimension = 0; dimension < kDimensions; ++dimension) {
            const auto rarity = 1 + dimension / 4;
            if (!random_.chance(share / rarity)) continue;
            result.indices.push_back(dimension * 977);
            const auto steps = random_.between(negative ? -3 * steps_ : 0, 3 * steps_);
            result.values.push_back(static_cast<float>(steps) / static_cast<float>(2 * steps_));
        }
        return result;
    }
    void fill(bool negative) {
        PutPoints put;
        for (std::uint64_t id = 0; id < kPoints; ++id) {
            auto& stored = points_[id];
            stored = {vector(0.9, negative), random_.below(100)};
            put.points.push_back({PointId(id),
                                  {{"s", stored.vector}},
                                  payload_of_json("{\"g\":" + std::to_string(stored.group) + "}")});
        }
        s_.apply(std::move(put));
        s_.index_all();
        RemovePoints removal;
        for (std::uint64_t id = 0; id < kPoints; id += 7) {
            removal.ids.emplace_back(id);
            points_.erase(id);
        }
        s_.apply(removal);
    }
    static std::optional<float> product(const SparseVector& a, const SparseVector& b) {
        std::optional<float> sum;
        for (std::size_t i = 0; i < a.indices.size(); ++i) {
            const auto at = std::lower_bound(b.indices.begin(), b.indices.end(), a.indices[i]);
            if (at == b.indices.end() || *at != a.indices[i]) continue;
            const auto weight = b.values[static_cast<std::size_t>(at - b.indices.begin())];
            sum = sum.value_or(0.0F) + weight * a.values[i];
        }
        return sum;
    }
    void expect_exact(const SparseVector& query, std::uint64_t limit,
                      std::optional<std::uint64_t> below, std::optional<float> threshold) {
        std::vector<std::pair<float, std::uint64_t>> expected;
        for (const auto& [id, stored] : points_) {
            if (below && stored.group >= *below) continue;
            const auto score = product(query, stored.vector);
            if (score && !(threshold && !(*score > *threshold))) expected.emplace_back(*score, id);
        }
        std::sort(expected.rbegin(), expected.rend());
        if (expected.size() > limit) expected.resize(limit);
        model::QueryRequest request;
        request.using_vector = "s";
        request.nearest = model::NearestQuery{query};
        request.limit = limit;
        request.score_threshold = threshold;
        if (below) request.filter = below_filter("g", static_cast<double>(*below));
        const auto found = s_->query(request, Deadline::never());
        ASSERT_TRUE(found.ok()) << describe(found.error());
        std::vector<std::pair<float, std::uint64_t>> actual;
        for (const auto& point : *found)
            actual.emplace_back(point.score, point.id.number());
        ASSERT_EQ(actual, expected) << replay_command(seed_);
    }
    void check_many_queries(bool negative) {
        for (int round = 0; round < 9; ++round) {
            const auto query = vector(round % 3 == 0 ? 0.2 : 0.9, negative);
            for (const std::uint64_t limit : {1U, 10U, 5000U}) {
                for (const std::optional<std::uint64_t> below :
                     {std::optional<std::uint64_t>(), {50}, {2}}) {
                    const auto threshold = static_cast<float>(random_.between(-4, 8)) / 2.0F;
                    ASSERT_NO_FATAL_FAILURE(expect_exact(query, limit, below, {}));
                    ASSERT_NO_FATAL_FAILURE(expect_exact(query, limit, below, threshold));
                }
            }
        }
    }

    const std::uint64_t seed_;
    Random random_;
    SegmentFixture s_;
    std::map<std::uint64_t, StoredPoint> points_;
    int steps_ = 1;  // weights are multiples of 0.5 / steps_
};

TEST_F(SparseSearchTest, MatchesBruteForce) {
    fill(false);
    check_many_queries(false);
    ASSERT_TRUE(s_->create_field_index(path_of("g"), {model::FieldType::kInteger}).ok());
    check_many_queries(false);
}

TEST_F(SparseSearchTest, IncludesZeroAndNegativeProducts) {
    fill(true);
    check_many_queries(true);
    ASSERT_TRUE(s_->create_field_index(path_of("g"), {model::FieldType::kInteger}).ok());
    check_many_queries(true);
}

TEST_F(SparseSearchTest, BoundsPruneMostPoints) {
    steps_ = 1000;
    fill(false);
    check_many_queries(true);
    model::QueryRequest request;
    request.using_vector = "s";
    request.nearest = model::NearestQuery{vector(4, false)};
    request.limit = 3;
    model::ReadReport report;
    ASSERT_TRUE(s_->query(request, Deadline::never(), nullptr, &report).ok());
    if (index::SparseBounds::is_accelerated()) {
        EXPECT_LT(report.points_scored, kPoints / 10) << replay_command(seed_);
    }
}

TEST_F(SparseSearchTest, AbandonsBoundsWhenMostScoresAreEqual) {
    PutPoints put;
    const SparseVector usual{{1, 2, 3, 4}, {1, 1, 1, 1}};
    for (std::uint64_t id = 0; id < kPoints; ++id) {
        points_[id].vector = usual;
        if (id % 3000 == 7) points_[id].vector.values[0] = 5;
        put.points.push_back({PointId(id), {{"s", points_[id].vector}}, {}});
    }
    s_.apply(std::move(put));
    s_.index_all();
    expect_exact(usual, 10, {}, {});
}

TEST_F(SparseSearchTest, PostingsCanBeReadWhileTheyAreReplaced) {
    std::atomic<bool> done{false};
    std::atomic<std::size_t> polls{0};
    std::thread other([&] {
        while (!done.load()) {
            s_->index_some(0);
            ++polls;
        }
    });
    for (std::uint64_t id = 0; id < 20'000 || polls.load() == 0;) {
        PutPoints put;
        for (int i = 0; i < 128; ++i)
            put.points.push_back({PointId(id++), {{"s", SparseVector{{1}, {1}}}}, {}});
        s_.apply(std::move(put));
        s_.index_all();
    }
    done.store(true);
    other.join();
    EXPECT_EQ(s_->index_some(0), 0U);
}

}  // namespace
}  // namespace qdrantd::segment
