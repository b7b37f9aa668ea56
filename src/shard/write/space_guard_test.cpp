// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {
namespace {

TEST(SpaceGuard, KeepsAReserveForDeletes) {
    std::uint64_t free = 1000;
    SpaceGuard guard(600, [&free] { return free; });
    const model::UpdateOperation upsert = model::UpsertPoints{};
    const model::UpdateOperation removal = model::DeletePoints{};
    guard.poll();
    EXPECT_TRUE(guard.admit(upsert, 100).ok());
    EXPECT_TRUE(guard.admit(model::SetPayload{}, 100).ok());
    // The group's earlier writes count, although they have not reached the disk yet.
    const auto rejected = guard.admit(upsert, 1);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error(), disk_full());
    EXPECT_TRUE(guard.admit(removal, 100000).ok());
    EXPECT_TRUE(guard.admit(model::ClearPayload{}, 1).ok());
    guard.poll();
    EXPECT_TRUE(guard.admit(upsert, 1).ok());
    free = 599;
    guard.poll();
    EXPECT_FALSE(guard.admit(upsert, 0).ok());
    EXPECT_TRUE(guard.admit(model::DeleteVectors{}, 0).ok());
    free = 10000;
    guard.poll();
    EXPECT_TRUE(guard.admit(upsert, 100).ok());
}

TEST(SpaceGuard, ReplicatedWritesMayUseHalfOfTheReserve) {
    std::uint64_t free = 500;
    SpaceGuard guard(600, [&free] { return free; });
    guard.poll();
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard.admit(100).ok());
    EXPECT_FALSE(guard.admit(1).ok());
}

TEST(SpaceGuard, LowSpaceHasHysteresis) {
    std::uint64_t free = 600;
    SpaceGuard guard(600, [&free] { return free; });
    const auto is_low_at = [&](std::uint64_t bytes) {
        free = bytes;
        guard.poll();
        return guard.is_low();
    };
    EXPECT_FALSE(is_low_at(600));
    EXPECT_TRUE(is_low_at(599));
    EXPECT_TRUE(is_low_at(749));
    EXPECT_FALSE(is_low_at(750));
    EXPECT_FALSE(is_low_at(600));
}

TEST(SpaceGuard, PollsAgainOnlyIfSpaceIsLow) {
    std::uint64_t free = 1ULL << 40;
    int polls = 0;
    SpaceGuard guard(600, [&] {
        ++polls;
        return free;
    });
    guard.poll_if_low();
    guard.poll_if_low();
    EXPECT_EQ(polls, 1);
    free = 1ULL << 30;
    guard.poll();
    guard.poll_if_low();
    EXPECT_EQ(polls, 3);
}

TEST(SpaceGuard, RejectsGrowthWhileTheWriteReserveIsReleased) {
    const auto directory = ::testing::TempDir() + "/space_guard_test";
    ASSERT_TRUE(storage::remove_tree(directory).ok());
    ASSERT_TRUE(storage::create_directories_durably(directory).ok());
    const auto reserve = std::make_shared<storage::WriteReserve>(
        directory, storage::WriteReserve::Sizes{
                       .reserve = 4096, .initial_headroom = 4096, .reacquire_headroom = 4096});
    reserve->start();
    if (storage::directory_bytes(directory) == 0) GTEST_SKIP() << "the directory is on tmpfs";
    SpaceGuard guard(
        600, [] { return 1ULL << 40; }, nullptr, reserve);
    guard.poll();
    EXPECT_TRUE(guard.admit(model::UpsertPoints{}, 100).ok());
    ASSERT_TRUE(reserve->release_space(0));
    EXPECT_TRUE(guard.is_low());
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard.admit(model::DeletePoints{}, 100000).ok());
    EXPECT_TRUE(guard.admit(1024).ok());
    EXPECT_FALSE(guard.admit(1).ok());
    ASSERT_TRUE(storage::remove_tree(directory).ok());
}

TEST(SpaceGuard, ReadsFreeSpaceFromTheFileSystem) {
    const auto directory = ::testing::TempDir();
    EXPECT_GT(storage::free_bytes(directory), 0U);
    EXPECT_EQ(storage::free_bytes(directory + "/not/there"), UINT64_MAX);
    model::WalConfig wal;
    wal.wal_capacity_mb = UINT64_MAX;  // more than any disk has
    auto guard = SpaceGuard::of(directory, wal);
    guard.poll();
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 1).ok());
}

}  // namespace
}  // namespace qdrantd::shard
