// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/watermark_file.hpp>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

namespace qdrantd::storage {
namespace {

constexpr WatermarkFile::Layout kLayout{.version = 3, .count = 2, .counter_index = 0};
constexpr std::streamoff kHalfBytes = 4096;

class WatermarkFileTest : public testing::Test {
  protected:
    void SetUp() override {
        auto name = testing::TempDir() + "mark_file_XXXXXX";
        ASSERT_NE(::mkdtemp(name.data()), nullptr);
        directory_ = name;
    }
    void TearDown() override { std::filesystem::remove_all(directory_); }

    [[nodiscard]] std::string path() const { return directory_ + "/mark"; }

    /// Corrupts one byte of a half, as a torn write would.
    void tear(std::streamoff half) const {
        std::fstream file(path(), std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(half * kHalfBytes + 5);
        file.put('\x7f');
    }

    [[nodiscard]] std::uint64_t read() const {
        auto watermark = WatermarkFile::open(path(), kLayout);
        EXPECT_TRUE(watermark.ok());
        return watermark.ok() ? (*watermark)->values()[1] : 0;
    }

    std::string directory_;
};

TEST_F(WatermarkFileTest, KeepsTheNewestValues) {
    auto watermark = WatermarkFile::create(path(), kLayout, {0, 10});
    ASSERT_TRUE(watermark.ok());
    EXPECT_EQ(read(), 10U);
    for (std::uint64_t i = 11; i < 14; ++i) {
        ASSERT_TRUE((*watermark)->write({0, i}).ok());
        EXPECT_EQ(read(), i);
    }
    EXPECT_EQ((*watermark)->values()[0], 3U);
}

TEST_F(WatermarkFileTest, TornWriteLeavesThePreviousValues) {
    auto watermark = WatermarkFile::create(path(), kLayout, {0, 10});
    ASSERT_TRUE(watermark.ok());
    ASSERT_TRUE((*watermark)->write({0, 11}).ok());  // the second half
    ASSERT_TRUE((*watermark)->write({0, 12}).ok());  // the first
    tear(0);
    EXPECT_EQ(read(), 11U);
    tear(1);
    const auto none = WatermarkFile::open(path(), kLayout);
    ASSERT_FALSE(none.ok());
    EXPECT_EQ(none.error().code, ErrorCode::kChecksum);
}

TEST_F(WatermarkFileTest, ReportsUnknownVersionAndMissingFile) {
    const auto missing = WatermarkFile::open(path(), kLayout);
    ASSERT_FALSE(missing.ok());
    EXPECT_EQ(missing.error().code, ErrorCode::kNotFound);
    ASSERT_TRUE(WatermarkFile::create(path(), kLayout, {0, 10}).ok());
    auto other = kLayout;
    other.version = 4;
    const auto unknown = WatermarkFile::open(path(), other);
    ASSERT_FALSE(unknown.ok());
    EXPECT_EQ(unknown.error().code, ErrorCode::kFormat);
}

}  // namespace
}  // namespace qdrantd::storage
