// SPDX-License-Identifier: Apache-2.0
#include <functional>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/index/hnsw_index.hpp>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

using model::Distance;
using test::TestVectors;

using Accepted = std::vector<bool>;

bool accepts(const void* context, Slot slot) noexcept {
    const auto& accepted = *static_cast<const Accepted*>(context);
    return slot < accepted.size() && accepted[slot];
}

SlotFilter filter_of(const Accepted& accepted, double selectivity) {
    return {accepts, &accepted, selectivity};
}

class HnswFilter : public testing::Test {
  protected:
    void build(Slot count, Distance distance = Distance::kCosine) {
        data_ = std::make_unique<TestVectors>(48, distance, seed_);
        data_->append_random(count);
        HnswOptions options;
        options.distance = distance;
        index_ = std::make_unique<HnswIndex>(options, data_->rows());
        for (Slot slot = 0; slot < count; ++slot)
            index_->insert(slot);
    }
    double recall(const Accepted& accepted, double selectivity, int queries, std::size_t k = 10,
                  std::size_t ef = 64) {
        std::size_t correct = 0;
        std::size_t expected = 0;
        for (int i = 0; i < queries; ++i) {
            const float* query = data_->query();
            const auto exact =
                data_->exact(query, k, [&](Slot slot) { return accepts(&accepted, slot); });
            const auto hits = index_->search(query, k, ef, filter_of(accepted, selectivity));
            EXPECT_EQ(hits.size(), exact.size()) << "results that exist were not found";
            for (const ScoredSlot& hit : hits)
                EXPECT_TRUE(accepted[hit.slot]);
            correct += test::count_correct(hits, exact);
            expected += exact.size();
        }
        return static_cast<double>(correct) /
               static_cast<double>(std::max<std::size_t>(expected, 1));
    }
    /// Uses 20 stored vectors as queries and returns how many of the 200 hits are correct. The
    /// filter accepts only vectors that are less similar to the query than the one at `rank`.
    std::size_t correct_hits_beyond(std::size_t rank) {
        const Slot count = data_->size();
        std::size_t correct = 0;
        for (Slot centre = 0; centre < 20; ++centre) {
            const float* query = data_->rows().row(centre);
            const float cutoff = data_->exact(query, count)[rank];
            Accepted accepted(count);
            for (Slot slot = 0; slot < count; ++slot)
                accepted[slot] = data_->similarity(query, slot) < cutoff;
            const auto exact =
                data_->exact(query, 10, [&](Slot slot) { return accepts(&accepted, slot); });
            const double share = 1 - static_cast<double>(rank + 1) / count;
            const auto hits = index_->search(query, 10, 64, filter_of(accepted, share));
            EXPECT_EQ(hits.size(), 10U);
            correct += test::count_correct(hits, exact);
        }
        return correct;
    }

    const std::uint64_t seed_ = test::test_seed();
    std::unique_ptr<TestVectors> data_;
    std::unique_ptr<HnswIndex> index_;
};

TEST_F(HnswFilter, KeepsItsRecallAtEverySelectivity) {
    SCOPED_TRACE(test::replay(seed_));
    build(4000);
    for (const double share : {0.005, 0.01, 0.05, 0.2, 0.5, 0.9, 1.0}) {
        Accepted accepted(4000);
        for (auto&& slot : accepted)
            slot = data_->random().chance(share);
        EXPECT_GE(recall(accepted, share, 25), 0.95) << "share " << share;
    }
}

TEST(FilteredEf, GrowsSublinearlyWithInverseSelectivity) {
    EXPECT_EQ(filtered_ef(10, 325, 1), 325U);
    EXPECT_EQ(filtered_ef(10, 325, 0.5), 650U);
    EXPECT_EQ(filtered_ef(10, 325, 0.1), 1238U);
    EXPECT_EQ(filtered_ef(50, 325, 0.125), 1600U) << "four for each hit";
    EXPECT_EQ(filtered_ef(325, 325, 0.125), 2600U) << "no more than ef of the accepted";
    EXPECT_EQ(filtered_ef(10, 325, 0.001), 0U);
    EXPECT_EQ(filtered_ef(10, 325, 0), 0U);
}

TEST_F(HnswFilter, KeepsItsRecallWhenTheFilterIsCorrelatedWithTheQuery) {
    SCOPED_TRACE(test::replay(seed_));
    constexpr Slot kCount = 6000;
    build(kCount);
    for (const double near_share : {0.0, 0.02, 0.08, 0.6}) {
        std::size_t correct = 0;
        for (int i = 0; i < 20; ++i) {
            const float* query = data_->query();
            const float cutoff = data_->exact(query, kCount)[300];
            Accepted accepted(kCount);
            for (Slot slot = 0; slot < kCount; ++slot) {
                const bool is_near = data_->similarity(query, slot) > cutoff;
                accepted[slot] = data_->random().chance(is_near ? near_share : 0.2);
            }
            correct += test::count_correct(
                index_->search(query, 10, 100, filter_of(accepted, 0.2)),
                data_->exact(query, 10, [&](Slot slot) { return accepts(&accepted, slot); }));
        }
        EXPECT_GE(correct, 188U) << "of 200, where " << near_share << " pass near the query";
    }
}

TEST_F(HnswFilter, StopsWhenCancelled) {
    constexpr Slot kCount = 3000;
    build(kCount);
    for (const double selectivity : {1.0, 0.1}) {
        SlotFilter filter;
        filter.accepts = [](const void*, Slot) noexcept { return true; };
        filter.selectivity = selectivity;
        EXPECT_EQ(index_->search(data_->query(), kCount, kCount, filter).size(), kCount);
        filter.is_cancelled = [](const void*) noexcept { return false; };
        EXPECT_EQ(index_->search(data_->query(), kCount, kCount, filter).size(), kCount);
        filter.is_cancelled = [](const void*) noexcept { return true; };
        EXPECT_LT(index_->search(data_->query(), kCount, kCount, filter).size(), kCount);
    }
}

TEST_F(HnswFilter, ReturnsNothingAboveTheWorkLimit) {
    SCOPED_TRACE(test::replay(seed_));
    constexpr Slot kCount = 3000;
    build(kCount);
    for (const double share : {0.05, 0.5}) {
        const float* query = data_->query();
        const float cutoff = data_->exact(
            query, kCount)[static_cast<std::size_t>(static_cast<double>(kCount) * (1 - share))];
        Accepted far(kCount);
        for (Slot slot = 0; slot < kCount; ++slot)
            far[slot] = data_->similarity(query, slot) < cutoff;
        SlotFilter filter = filter_of(far, share);
        EXPECT_EQ(index_->search(query, 10, 64, filter).size(), 10U) << share;
        filter.work_limit = 1;
        EXPECT_TRUE(index_->search(query, 10, 64, filter).empty()) << share;
        filter.work_limit = std::size_t{100} * kCount;
        // If few slots are accepted and none is near the query, a graph search would miss some.
        EXPECT_EQ(index_->search(query, 10, 64, filter).size(), share < 0.1 ? 0U : 10U) << share;
    }
}

TEST_F(HnswFilter, FallsBackToAScanWhenTheNearestHalfIsRejected) {
    SCOPED_TRACE(test::replay(seed_));
    constexpr Slot kCount = 12'000;
    build(kCount);
    const float* query = data_->query();
    const float cutoff = data_->exact(query, kCount)[kCount / 2];
    Accepted far(kCount);
    for (Slot slot = 0; slot < kCount; ++slot)
        far[slot] = data_->similarity(query, slot) < cutoff;
    SlotFilter filter = filter_of(far, 0.5);
    filter.work_limit = kCount / 2;
    SearchCost cost;
    EXPECT_TRUE(index_->search(query, 10, 32, filter, {}, &cost).empty());
    EXPECT_LT(cost.scored, kCount / 6) << "the graph search did not stop early";
}

TEST_F(HnswFilter, FindsNothingWhenNothingMatches) {
    build(1500);
    const Accepted none(1500, false);
    EXPECT_TRUE(index_->search(data_->query(), 10, 64, filter_of(none, 0.0)).empty());
    EXPECT_TRUE(index_->search(data_->query(), 10, 64, filter_of(none, 1.0)).empty());
}

TEST_F(HnswFilter, FindsTheOnlyMatchesWhereverTheyLie) {
    SCOPED_TRACE(test::replay(seed_));
    build(2000, Distance::kEuclid);
    Accepted accepted(2000, false);
    for (int i = 0; i < 5; ++i)
        accepted[data_->random().below(2000)] = true;
    EXPECT_GE(recall(accepted, 0.002, 10), 1.0);
    // A wrong selectivity estimate costs time but never loses results.
    EXPECT_GE(recall(accepted, 1.0, 10), 1.0);
}

TEST_F(HnswFilter, FindsMatchesFarFromTheQuery) {
    SCOPED_TRACE(test::replay(seed_));
    build(3000, Distance::kEuclid);
    EXPECT_GE(correct_hits_beyond(2700), 150U);
}

TEST_F(HnswFilter, FindsMatchesBehindRejectedNodesWhenMostAreAccepted) {
    SCOPED_TRACE(test::replay(seed_));
    build(3000, Distance::kEuclid);
    EXPECT_GE(correct_hits_beyond(99), 190U) << "more are rejected than the beam holds";
}

TEST_F(HnswFilter, KeepsItsRecallWhenHalfTheNodesAreDeleted) {
    SCOPED_TRACE(test::replay(seed_));
    build(3000);
    Accepted live(3000, true);
    const double before = recall(live, 1.0, 60);
    // In five rounds, 600 vectors each are replaced, until half of the graph is tombstones.
    for (int round = 0; round < 5; ++round) {
        for (int i = 0; i < 600; ++i) {
            Slot dead = 0;
            do
                dead = static_cast<Slot>(data_->random().below(data_->size()));
            while (!live[dead]);
            live[dead] = false;
            const Slot slot = data_->append_random();
            live.push_back(true);
            index_->insert(slot);
        }
    }
    EXPECT_GE(recall(live, 0.5, 60), before - 0.015);
}

}  // namespace
}  // namespace qdrantd::index
