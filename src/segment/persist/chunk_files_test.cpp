// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/chunk_files.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

TEST(ChunkFilesTest, ServesASavedChunkFromItsFile) {
    constexpr std::size_t kBytes = 8192;
    const auto directory = ::testing::TempDir() + "/chunk_files_test";
    ASSERT_TRUE(storage::remove_tree(directory).ok());
    ASSERT_TRUE(storage::create_directories_durably(directory).ok());
    SegmentManifest::File file;
    {
        ChunkFiles files(directory, "vec-0-", false);
        const auto memory = files.chunk(0, kBytes).value();
        std::fill(memory.begin(), memory.end(), std::byte{5});
        ASSERT_TRUE(files.save(0, memory.first(100), file).ok());
        ASSERT_TRUE(files.save(0, memory, file).ok());
        EXPECT_EQ(file.name, "vec-0-0");
        EXPECT_TRUE(verify_file(directory, file).ok());
        files.offload(0, file, memory);
        files.offload(0, file, memory);
        EXPECT_EQ(files.mapped_bytes(), kBytes);
        EXPECT_EQ(memory.back(), std::byte{5});
    }
    EXPECT_TRUE(ChunkFiles(directory, "vec-0-", true).preload(file, 0).empty());
    ChunkFiles files(directory, "vec-0-", false);
    const auto mapped = files.preload(file, 0);
    ASSERT_EQ(mapped.size(), kBytes);
    EXPECT_TRUE(files.is_preloaded(0, mapped.data()));
    ASSERT_NE(files.next_preloaded(), nullptr);
    files.release_preloaded();
    EXPECT_EQ(files.next_preloaded(), nullptr);
    EXPECT_EQ(files.mapped_bytes(), 0U);
    EXPECT_EQ(mapped.back(), std::byte{5});  // A reader may still hold the old address.
    EXPECT_TRUE(storage::remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::segment
