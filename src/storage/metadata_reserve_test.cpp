// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/metadata_reserve.hpp>

#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {
namespace {

TEST(SpareSpaceTest, IsTakenFromPlentyAndGivenBackOneByOneWhenLittleIsLeft) {
    const auto directory = ::testing::TempDir() + "/spare_space_test";
    ASSERT_TRUE(remove_tree(directory).ok());
    ASSERT_TRUE(create_directories_durably(directory).ok());
    std::uint64_t free = MetadataReserve::kAcquireAboveBytes - 1;
    MetadataReserve spare(directory, [&free] { return free; });
    spare.maintain();
    EXPECT_EQ(directory_bytes(directory), 0U);
    free = MetadataReserve::kAcquireAboveBytes;
    spare.maintain();
    EXPECT_EQ(directory_bytes(directory), 2 * MetadataReserve::kFileBytes);
    free = MetadataReserve::kReleaseBelowBytes;
    spare.maintain();
    EXPECT_EQ(directory_bytes(directory), 2 * MetadataReserve::kFileBytes);
    free = 0;
    spare.maintain();
    EXPECT_EQ(directory_bytes(directory), MetadataReserve::kFileBytes);
    // After a start it is the same.
    MetadataReserve later(directory, [&free] { return free; });
    EXPECT_TRUE(later.release_one());
    EXPECT_FALSE(later.release_one());
    EXPECT_EQ(directory_bytes(directory), 0U);
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
