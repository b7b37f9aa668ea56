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
    // What the group takes counts, although the disk does not show it yet.
    const auto refused = guard.admit(upsert, 1);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error(), disk_full());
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

TEST(SpaceGuard, WhatAnotherCopyLetInTakesHalfOfTheReserve) {
    std::uint64_t free = 500;
    SpaceGuard guard(600, [&free] { return free; });
    guard.poll();
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard.admit(100).ok());
    EXPECT_FALSE(guard.admit(1).ok());
}

TEST(SpaceGuard, IsShortUntilThereIsMoreThanTheReserve) {
    std::uint64_t free = 600;
    SpaceGuard guard(600, [&free] { return free; });
    const auto short_at = [&](std::uint64_t bytes) {
        free = bytes;
        guard.poll();
        return guard.is_low();
    };
    EXPECT_FALSE(short_at(600));
    EXPECT_TRUE(short_at(599));
    EXPECT_TRUE(short_at(749));
    EXPECT_FALSE(short_at(750));
    EXPECT_FALSE(short_at(600));
}

TEST(SpaceGuard, LooksBetweenTimesWhereLittleIsLeft) {
    std::uint64_t free = 1ULL << 40;
    int looks = 0;
    SpaceGuard guard(600, [&] {
        ++looks;
        return free;
    });
    guard.poll_if_low();
    guard.poll_if_low();
    EXPECT_EQ(looks, 1);
    free = 1ULL << 30;
    guard.poll();
    guard.poll_if_low();
    EXPECT_EQ(looks, 3);
}

TEST(SpaceGuard, AddsNothingWhileTheReserveIsGiven) {
    const auto directory = ::testing::TempDir() + "/space_guard_test";
    ASSERT_TRUE(storage::remove_tree(directory).ok());
    ASSERT_TRUE(storage::create_directories_durably(directory).ok());
    const auto kept = std::make_shared<storage::WriteReserve>(
        directory, storage::WriteReserve::Sizes{.reserve = 4096, .initial_headroom = 4096, .reacquire_headroom = 4096});
    kept->start();
    if (storage::directory_bytes(directory) == 0) GTEST_SKIP() << "the folder is in memory";
    SpaceGuard guard(
        600, [] { return 1ULL << 40; }, nullptr, kept);
    guard.poll();
    EXPECT_TRUE(guard.admit(model::UpsertPoints{}, 100).ok());
    ASSERT_TRUE(kept->release_space(0));
    EXPECT_TRUE(guard.is_low());
    EXPECT_FALSE(guard.admit(model::UpsertPoints{}, 0).ok());
    EXPECT_TRUE(guard.admit(model::DeletePoints{}, 100000).ok());
    EXPECT_TRUE(guard.admit(1024).ok());
    EXPECT_FALSE(guard.admit(1).ok());
    ASSERT_TRUE(storage::remove_tree(directory).ok());
}

TEST(SpaceGuard, AsksTheDisk) {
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
