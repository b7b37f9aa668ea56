// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/memory_budget.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/resource_gauges.hpp>

namespace qdrantd {
namespace {

constexpr std::uint64_t kOnePercent = 1U << 20U;
constexpr std::uint64_t kTestLimit = 100 * kOnePercent;

std::uint64_t ample_memory() { return UINT64_MAX; }

TEST(MemoryBudget, RaisesPressureInStepsAndReleasesItWithAMargin) {
    MemoryBudget budget(ample_memory);
    using enum MemoryPressure;
    const std::pair<std::uint64_t, MemoryPressure> steps[] = {
        {69, kNone},      {70, kReclaiming}, {75, kDelaying}, {79, kDelaying},   {80, kRejecting},
        {78, kRejecting}, {77, kDelaying},   {73, kDelaying}, {68, kReclaiming}, {67, kNone}};
    for (const auto& [percent, expected] : steps) {
        budget.reconcile(kTestLimit, percent * kOnePercent);
        EXPECT_EQ(budget.pressure(), expected) << percent;
        EXPECT_EQ(budget.admit_write().ok(), expected != kRejecting) << percent;
    }
}

TEST(MemoryBudget, RejectionNamesTheLimitAndTheRemedy) {
    MemoryBudget budget(ample_memory);
    budget.reconcile(kTestLimit, 85 * kOnePercent);
    const auto error = budget.admit_write().error();
    EXPECT_EQ(error.code, ErrorCode::kInsufficientStorage);
    // With a delay, the official uploader would retry forever against a peer that stays full.
    EXPECT_FALSE(error.retry_after_sec);
    for (const auto* part : {"85 MiB are in use", "limit of 100 MiB", "retry", "delete points"})
        EXPECT_NE(error.message.find(part), std::string::npos) << error.message;
}

TEST(MemoryBudget, ReservationsShareTheHeadroomAndCauseNoPressure) {
    MemoryBudget budget(ample_memory);
    budget.reconcile(kTestLimit, 40 * kOnePercent);
    EXPECT_FALSE(budget.try_reserve(MemoryJob::kBulkBuild, 21 * kOnePercent, 2));
    auto first = budget.try_reserve(MemoryJob::kBulkBuild, 20 * kOnePercent, 2);
    ASSERT_TRUE(first);
    EXPECT_FALSE(budget.try_reserve(MemoryJob::kGraphRebuild, 20 * kOnePercent, 2));
    budget.reconcile(kTestLimit, 60 * kOnePercent);
    EXPECT_EQ(budget.pressure(), MemoryPressure::kNone);
    EXPECT_EQ(budget.headroom(), 0U);
    first.reset();
    EXPECT_EQ(budget.headroom(), 20 * kOnePercent);
}

TEST(MemoryBudget, VacuumsRunAboveTheBudgetOneAfterAnother) {
    MemoryBudget budget(ample_memory);
    budget.reconcile(kTestLimit, 80 * kOnePercent);
    EXPECT_FALSE(budget.try_reserve_for_vacuum(21 * kOnePercent));
    auto large = budget.try_reserve_for_vacuum(20 * kOnePercent);
    ASSERT_TRUE(large);
    EXPECT_FALSE(budget.try_reserve_for_vacuum(kOnePercent));
    large.reset();
    budget.reconcile(kTestLimit, 120 * kOnePercent);
    EXPECT_TRUE(budget.try_reserve_for_vacuum(10 * kOnePercent));
}

TEST(MemoryBudget, OtherProcessesLimitMaintenanceButCauseNoRejections) {
    MemoryBudget budget([] { return kOnePercent; });
    budget.reconcile(kTestLimit, 10 * kOnePercent);
    EXPECT_TRUE(budget.admit_write().ok());
    EXPECT_EQ(budget.headroom(), kOnePercent);
    EXPECT_FALSE(budget.try_reserve_for_vacuum(2 * kOnePercent));
}

TEST(MemoryBudget, RejectsOnlyResponsesThatBecomeLarge) {
    const ResponseBudget responses;
    const auto begun = responses.make();
    ASSERT_TRUE(begun->take(2 * kOnePercent).ok());
    memory_budget().reconcile(kTestLimit, kTestLimit);
    EXPECT_TRUE(begun->take(kOnePercent).ok());
    const auto fresh = responses.make();
    EXPECT_TRUE(fresh->take(1000).ok());
    const auto rejected = fresh->take(kOnePercent);
    memory_budget().reconcile(0, 0);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    EXPECT_TRUE(fresh->rejected());
}

TEST(MemoryBudget, FollowsTheConfiguredLimit) {
    const auto detected = memory_limit();
    override_memory_limit(kOnePercent);
    EXPECT_EQ(memory_limit(), kOnePercent);
    EXPECT_LE(available_memory(), kOnePercent);
    override_memory_limit(0);
    EXPECT_EQ(memory_limit(), detected);
}

TEST(MemoryGauge, SumsTheGaugesOfEachKind) {
    const MemoryGauge first("test_kind", [] { return 1U; });
    const MemoryGauge second("test_kind", [] { return 2U; });
    EXPECT_EQ(MemoryGauge::read_all().at("test_kind"), 3U);
}

}  // namespace
}  // namespace qdrantd
