// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/metadata_reserve.hpp>

#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {
namespace {

TEST(MetadataReserveTest, AcquiresWithAmpleSpaceAndReleasesOneFileAtATime) {
    const auto directory = ::testing::TempDir() + "/metadata_reserve_test";
    ASSERT_TRUE(remove_tree(directory).ok());
    ASSERT_TRUE(create_directories_durably(directory).ok());
    std::uint64_t free = MetadataReserve::kAcquireAboveBytes - 1;
    MetadataReserve reserve(directory, [&free] { return free; });
    reserve.maintain();
    EXPECT_EQ(directory_bytes(directory), 0U);
    free = MetadataReserve::kAcquireAboveBytes;
    reserve.maintain();
    EXPECT_EQ(directory_bytes(directory), 2 * MetadataReserve::kFileBytes);
    free = MetadataReserve::kReleaseBelowBytes;
    reserve.maintain();
    EXPECT_EQ(directory_bytes(directory), 2 * MetadataReserve::kFileBytes);
    free = 0;
    reserve.maintain();
    EXPECT_EQ(directory_bytes(directory), MetadataReserve::kFileBytes);
    // The remaining file is found again after a restart.
    MetadataReserve restarted(directory, [&free] { return free; });
    EXPECT_TRUE(restarted.release_one());
    EXPECT_FALSE(restarted.release_one());
    EXPECT_EQ(directory_bytes(directory), 0U);
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
