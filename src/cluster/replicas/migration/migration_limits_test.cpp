// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/migration_limits.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

std::vector<model::Record> records_of_size(std::size_t count, std::size_t vector_bytes) {
    std::vector<model::Record> records(count);
    for (auto& record : records)
        record.vectors =
            model::NamedVectors{{"", model::DenseVector(vector_bytes / sizeof(float))}};
    return records;
}

std::size_t rounds_until_done(const MigrationCatchUp& catch_up, std::size_t backlog,
                              double writes_per_copied_point) {
    std::size_t rounds = 0;
    const auto done = catch_up.run([&]() -> Result<std::size_t> {
        if (++rounds > 1000) return Error{ErrorCode::kTimeout, "the loop does not end"};
        const auto copied = backlog;
        backlog = static_cast<std::size_t>(static_cast<double>(copied) * writes_per_copied_point);
        return copied;
    });
    EXPECT_TRUE(done.ok());
    return rounds;
}

TEST(MigrationLimits, BoundsUpsertsByVectorSize) {
    const auto upserts = split_into_upserts(records_of_size(7, kMigrationBatchBytes * 3 / 10));
    ASSERT_EQ(upserts.size(), 3U);
    EXPECT_EQ(upserts.front().points.size(), 3U);
    EXPECT_EQ(upserts.back().points.size(), 1U);
    EXPECT_EQ(split_into_upserts(records_of_size(2, 2 * kMigrationBatchBytes)).size(), 2U);
}

TEST(MigrationLimits, AdaptsPageSizeToPointSizeAndFailures) {
    MigrationPageSize size;
    for (int page = 0; page < 8; ++page)
        size.observe(records_of_size(size.points(), 16));
    EXPECT_EQ(size.points(), MigrationPageSize::kPointsMax);
    size.observe(records_of_size(1, MigrationPageSize::kTargetBytes / 5));
    EXPECT_EQ(size.points(), 4U);
    EXPECT_TRUE(size.shrink());
    EXPECT_EQ(size.points(), 1U);
    EXPECT_FALSE(size.shrink());
}

TEST(MigrationLimits, CatchUpEndsAtAnyWriteRate) {
    const MigrationCatchUp catch_up;
    EXPECT_EQ(rounds_until_done(catch_up, 10'000, 0.1), 3U);
    EXPECT_EQ(rounds_until_done(catch_up, 10'000, 0.999), MigrationCatchUp::kRoundsMax);
    EXPECT_EQ(rounds_until_done(catch_up, 10'000, 1.0), 2U);
    EXPECT_EQ(rounds_until_done(catch_up, 10'000, 3.0), 2U);
}

TEST(MigrationLimits, HoldsWritesSoonerAndLongerAfterFallingBehind) {
    MigrationCatchUp catch_up;
    catch_up.fell_behind();
    EXPECT_EQ(rounds_until_done(catch_up, 10'000, 3.0), 0U);
    EXPECT_EQ(catch_up.hold(), 2 * MigrationCatchUp::kHoldMin);
    for (int attempt = 0; attempt < 100; ++attempt)
        catch_up.fell_behind();
    EXPECT_EQ(catch_up.hold(), MigrationCatchUp::kHoldMax);
}

}  // namespace
}  // namespace qdrantd::cluster
