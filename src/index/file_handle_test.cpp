// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/file_handle.hpp>

#include <fcntl.h>

#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::index {
namespace {

TEST(FileHandleTest, ReadsAndWritesAtOffsets) {
    const auto path = ::testing::TempDir() + "/file_handle_test";
    ASSERT_TRUE(storage::remove_file(path).ok());
    EXPECT_EQ(FileHandle::open(path, O_RDONLY).error().code, ErrorCode::kIo);
    const auto file = FileHandle::open(path, O_RDWR | O_CREAT).value();
    const std::string text = "abc";
    ASSERT_TRUE(file.write_at(2, std::as_bytes(std::span(text))).ok());
    std::string content(6, '-');
    EXPECT_EQ(file.read_at(1, std::as_writable_bytes(std::span(content))).value(), 4U);
    EXPECT_EQ(content, std::string("\0abc--", 6));
    EXPECT_TRUE(storage::remove_file(path).ok());
}

}  // namespace
}  // namespace qdrantd::index
