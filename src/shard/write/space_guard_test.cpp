// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {
namespace {

class SpaceGuardTest : public ::testing::Test {
  protected:
    void SetUp() override {
        ASSERT_TRUE(storage::remove_tree(directory_).ok());
        ASSERT_TRUE(storage::create_directories_durably(directory_).ok());
        budget_.start(directory_, {.reserve_bytes = 4096,
                                   .initial_headroom = 4096,
                                   .free_bytes = [this](const std::string&) {
                                       ++polls_;
                                       return free_;
                                   }});
        polls_ = 0;
    }
    void TearDown() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }

    const std::string directory_ = ::testing::TempDir() + "/space_guard_test";
    std::uint64_t free_ = 1 << 20;
    int polls_ = 0;
    storage::DiskBudget budget_;
    SpaceGuard guard_{budget_, directory_, 600};
};

TEST_F(SpaceGuardTest, KeepsAFloorForDeletes) {
    free_ = 1000;
    const model::UpdateOperation upsert = model::UpsertPoints{};
    const model::UpdateOperation removal = model::DeletePoints{};
    guard_.poll();
    EXPECT_TRUE(guard_.admit(upsert, 100).ok());
    EXPECT_TRUE(guard_.admit(model::SetPayload{}, 100).ok());
    // The group's earlier writes count, although they have not reached the disk yet.
    const auto rejected = guard_.admit(upsert, 1);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error(), disk_full());
    EXPECT_TRUE(guard_.admit(removal, 100000).ok());
    EXPECT_TRUE(guard_.admit(model::ClearPayload{}, 1).ok());
    guard_.poll();
    EXPECT_TRUE(guard_.admit(upsert, 1).ok());
    free_ = 599;
    guard_.poll();
    EXPECT_FALSE(guard_.admit(upsert, 0).ok());
    EXPECT_TRUE(guard_.admit(model::DeleteVectors{}, 0).ok());
    free_ = 10000;
    guard_.poll();
    EXPECT_TRUE(guard_.admit(upsert, 100).ok());
}

TEST_F(SpaceGuardTest, ReplicatedWritesMayUseHalfOfTheFloor) {
    free_ = 500;
    guard_.poll();
    EXPECT_FALSE(guard_.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard_.admit(100).ok());
    EXPECT_FALSE(guard_.admit(1).ok());
}

TEST_F(SpaceGuardTest, LowSpaceHasHysteresis) {
    free_ = 600;
    const auto is_low_at = [&](std::uint64_t bytes) {
        free_ = bytes;
        guard_.poll();
        return guard_.is_low();
    };
    EXPECT_FALSE(is_low_at(600));
    EXPECT_TRUE(is_low_at(599));
    EXPECT_TRUE(is_low_at(749));
    EXPECT_FALSE(is_low_at(750));
    EXPECT_FALSE(is_low_at(600));
}

TEST_F(SpaceGuardTest, PollsAgainOnlyIfSpaceIsLow) {
    free_ = 1ULL << 40;
    guard_.poll_if_low();
    guard_.poll_if_low();
    EXPECT_EQ(polls_, 1);
    free_ = 1ULL << 30;
    guard_.poll();
    guard_.poll_if_low();
    EXPECT_EQ(polls_, 3);
}

TEST_F(SpaceGuardTest, RejectsGrowthWhileTheWriteReserveIsReleased) {
    if (!storage::file_exists(directory_ + "/write-reserve")) GTEST_SKIP() << "on tmpfs";
    guard_.poll();
    EXPECT_TRUE(guard_.admit(model::UpsertPoints{}, 100).ok());
    ASSERT_TRUE(budget_.release(0));
    EXPECT_TRUE(guard_.is_low());
    EXPECT_FALSE(guard_.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard_.admit(model::DeletePoints{}, 100000).ok());
    EXPECT_TRUE(guard_.admit(1024).ok());
    EXPECT_FALSE(guard_.admit(1).ok());
}

TEST(SpaceGuard, ReadsFreeSpaceFromTheFileSystem) {
    const auto directory = ::testing::TempDir();
    EXPECT_GT(storage::free_bytes(directory), 0U);
    EXPECT_EQ(storage::free_bytes(directory + "/not/there"), UINT64_MAX);
    model::WalConfig wal;
    wal.wal_capacity_mb = UINT64_MAX;  // more than any disk has
    storage::DiskBudget budget;
    SpaceGuard guard(budget, directory, free_space_floor(wal));
    guard.poll();
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 1).ok());
}

}  // namespace
}  // namespace qdrantd::shard
