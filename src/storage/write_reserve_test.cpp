// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/write_reserve.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {
namespace {

constexpr WriteReserve::Sizes kSizes{
    .reserve = 1 << 20, .initial_headroom = 4096, .reacquire_headroom = 4096};

std::string new_directory() {
    auto directory = ::testing::TempDir() + "/write_reserve_test";
    EXPECT_TRUE(remove_tree(directory).ok());
    EXPECT_TRUE(create_directories_durably(directory).ok());
    return directory;
}

TEST(WriteReserveTest, IsReleasedOnceAndReacquired) {
    const auto directory = new_directory();
    WriteReserve reserve(directory, kSizes);
    reserve.start();
    if (directory_bytes(directory) == 0) GTEST_SKIP() << "the directory is on tmpfs";
    EXPECT_EQ(directory_bytes(directory), kSizes.reserve);
    EXPECT_FALSE(reserve.is_released());
    const auto before = reserve.release_count();
    EXPECT_TRUE(reserve.release_space(before));
    EXPECT_EQ(directory_bytes(directory), 0U);
    EXPECT_TRUE(reserve.is_released());
    // Another writer that failed before the release retries too.
    EXPECT_TRUE(reserve.release_space(before));
    EXPECT_EQ(reserve.release_count(), before + 1);
    const auto until = Deadline::after(std::chrono::seconds(20));
    while (reserve.is_released() && !until.passed())
        reserve.maintain();
    EXPECT_FALSE(reserve.is_released());
    EXPECT_EQ(directory_bytes(directory), kSizes.reserve);
    ASSERT_TRUE(remove_tree(directory).ok());
}

TEST(WriteReserveTest, StaysReleasedAcrossRestart) {
    const auto directory = new_directory();
    const auto started = [&] {
        auto reserve = std::make_unique<WriteReserve>(directory, kSizes);
        reserve->start();
        return reserve;
    };
    auto reserve = started();
    if (directory_bytes(directory) == 0) GTEST_SKIP() << "the directory is on tmpfs";
    EXPECT_FALSE(started()->is_released());
    EXPECT_TRUE(reserve->release_space(0));
    EXPECT_TRUE(started()->is_released());
    ASSERT_TRUE(remove_tree(directory).ok());
}

TEST(WriteReserveTest, AdmitsReplicatedWritesUpToHalf) {
    WriteReserve reserve(new_directory(), kSizes);
    EXPECT_TRUE(reserve.admit_replicated(kSizes.reserve / 2));
    EXPECT_FALSE(reserve.admit_replicated(1));
}

TEST(WriteReserveTest, IsNotAcquiredWithoutHeadroom) {
    const auto directory = new_directory();
    WriteReserve reserve(
        directory, {.reserve = 4096, .initial_headroom = 1ULL << 60U, .reacquire_headroom = 0});
    reserve.start();
    EXPECT_EQ(directory_bytes(directory), 0U);
    EXPECT_FALSE(reserve.is_released());
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
