// SPDX-License-Identifier: Apache-2.0
#include "segment/query/query_plan.hpp"

#include <gtest/gtest.h>

#include "segment/search/top_k.hpp"

namespace qdrantd::segment {
namespace {

PlanInputs inputs() {
    PlanInputs in;
    in.live = in.candidates = in.indexed = 100'000;
    in.dimension = 128;
    in.limit = 10;
    in.ef = 100;
    in.full_scan_kib = 10'000;
    return in;
}

TEST(QueryPlan, UsesTheGraphOfALargeSegment) {
    EXPECT_EQ(choose_plan(inputs()), SearchPlan::kGraph);
}

TEST(QueryPlan, ScansForExactSearchOrWhenCheaper) {
    auto in = inputs();
    in.exact = true;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScan);
    in = inputs();
    in.indexed = 0;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScan);
    in = inputs();
    in.full_scan_kib = 100'000;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScan);
    in = inputs();
    in.limit = 50'000;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScan);
    in = inputs();
    in.full_scan_kib = 0;
    in.live = in.indexed = 500;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScan);
}

TEST(QueryPlan, ScansFewCandidatesAndUsesTheGraphForMany) {
    auto in = inputs();
    in.filter = FilterKind::kExactCandidates;
    in.candidates = 1000;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScanCandidates);
    in.candidates = 80'000;
    EXPECT_EQ(choose_plan(in), SearchPlan::kGraphCandidates);
    in.exact = true;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScanCandidates);
}

TEST(QueryPlan, ScansCandidatesUnlessTheGraphIsMuchCheaper) {
    auto in = inputs();
    in.filter = FilterKind::kExactCandidates;
    in.live = in.indexed = 63'666;
    in.dimension = 384;
    in.ef = 325;
    const auto plan_at = [&](double share) {
        in.candidates = static_cast<std::uint64_t>(share * static_cast<double>(in.live));
        return choose_plan(in);
    };
    for (const double share : {0.001, 0.01, 0.03, 0.1, 0.2})
        EXPECT_EQ(plan_at(share), SearchPlan::kScanCandidates) << share;
    for (const double share : {0.3, 0.4, 0.5})
        EXPECT_EQ(plan_at(share), SearchPlan::kGraphCandidates) << share;
    in.live = in.indexed = 636'660;
    in.ef = 592;
    EXPECT_EQ(plan_at(0.03), SearchPlan::kScanCandidates);
    EXPECT_EQ(plan_at(0.1), SearchPlan::kGraphCandidates);
    in.live = in.indexed = 5'000'000;
    EXPECT_EQ(plan_at(0.1), SearchPlan::kGraphCandidates);
    EXPECT_EQ(plan_at(0.001), SearchPlan::kScanCandidates);
    in.live = in.indexed = 1'000'000;
    in.dimension = 96;
    in.ef = 650;
    EXPECT_EQ(plan_at(0.1), SearchPlan::kScanCandidates);
    EXPECT_EQ(plan_at(0.5), SearchPlan::kGraphCandidates);
}

TEST(QueryPlan, ChecksPayloadsBestFirstWithoutAnIndex) {
    auto in = inputs();
    in.filter = FilterKind::kMayMatch;
    EXPECT_EQ(choose_plan(in), SearchPlan::kGraphThenCheck);
    in.candidates = 200;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScanThenCheck);
    in = inputs();
    in.filter = FilterKind::kMayMatch;
    in.exact = true;
    EXPECT_EQ(choose_plan(in), SearchPlan::kScanThenCheck);
}

TEST(TopK, KeepsTheBestAndBreaksTiesById) {
    SlotColumns columns;
    columns.reserve(9);
    for (Slot slot = 0; slot < 10; ++slot)
        columns.id[slot] = model::PointId(100 - slot);
    const auto best = [&](model::Distance distance, std::size_t k) {
        TopK top(k, HitComparator(columns, distance));
        for (Slot slot = 0; slot < 10; ++slot)
            top.insert({slot, slot % 2 == 0 ? 1.0F : 2.0F});
        std::vector<std::uint64_t> ids;
        for (const auto& hit : top.release())
            ids.push_back(columns.id[hit.slot].number());
        return ids;
    };
    using PlanIds = std::vector<std::uint64_t>;
    EXPECT_EQ(best(model::Distance::kDot, 3), (PlanIds{99, 97, 95}));
    EXPECT_EQ(best(model::Distance::kEuclid, 3), (PlanIds{91, 93, 95}));
    EXPECT_EQ(best(model::Distance::kDot, 7), (PlanIds{99, 97, 95, 93, 91, 100, 98}));
    EXPECT_EQ(best(model::Distance::kDot, 0), PlanIds{});
    EXPECT_EQ(best(model::Distance::kDot, 50).size(), 10U);
}

TEST(EffectiveEf, GrowsWithRequestedEfAndPointCount) {
    EXPECT_EQ(effective_ef(100, 0), 325U);
    EXPECT_EQ(effective_ef(100, 64'000), 325U);
    EXPECT_EQ(effective_ef(100, 1'024'000), 650U);
    EXPECT_EQ(effective_ef(10, 1000), 28U);
    EXPECT_GT(effective_ef(UINT64_MAX, UINT64_MAX), effective_ef(1000, 1000));
}

}  // namespace
}  // namespace qdrantd::segment
