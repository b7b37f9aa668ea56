// SPDX-License-Identifier: Apache-2.0
#include "shard/log/durable_watermark.hpp"

#include <cstdlib>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::shard {
namespace {

class DurableWatermarkTest : public ::testing::Test {
  protected:
    void SetUp() override {
        path_ = ::testing::TempDir() + "/durable_mark_test_" +
                ::testing::UnitTest::GetInstance()->current_test_info()->name();
    }
    void TearDown() override { ASSERT_TRUE(storage::remove_file(path_).ok()); }
    void rewrite(const std::function<void(std::string&)>& change) {
        auto bytes = storage::read_file(path_).value();
        change(bytes);
        ASSERT_TRUE(storage::write_file_durably(path_, bytes).ok());
    }
    static LogPosition at(std::uint64_t seq) { return {Epoch(3), OpSeq(seq)}; }

    std::string path_;
};

TEST_F(DurableWatermarkTest, RemembersTheHighestPosition) {
    {
        auto watermark = DurableWatermark::create(path_, 77);
        ASSERT_TRUE(watermark.ok());
        EXPECT_EQ(watermark.value()->position(), LogPosition{});
        for (std::uint64_t seq = 1; seq < 10; ++seq) {
            ASSERT_TRUE(watermark.value()->advance(at(seq)).ok());
        }
        ASSERT_TRUE(watermark.value()->advance(at(4)).ok());
        ASSERT_TRUE(watermark.value()->persist().ok());
    }
    auto watermark = DurableWatermark::open(path_);
    ASSERT_TRUE(watermark.ok());
    EXPECT_EQ(watermark.value()->position(), at(9));
    EXPECT_EQ(watermark.value()->identity(), 77U);
    ASSERT_TRUE(watermark.value()->advance(at(10)).ok());
    EXPECT_EQ(DurableWatermark::open(path_).value()->position(), at(10));
}

TEST_F(DurableWatermarkTest, TornWriteLeavesThePreviousPosition) {
    {
        auto watermark = DurableWatermark::create(path_, 77);
        ASSERT_TRUE(watermark.value()->advance(at(1)).ok());
        ASSERT_TRUE(watermark.value()->advance(at(2)).ok());
    }
    rewrite([](std::string& bytes) { bytes[20] ^= 1; });  // the half written last
    auto watermark = DurableWatermark::open(path_);
    ASSERT_TRUE(watermark.ok());
    EXPECT_EQ(watermark.value()->position(), at(1));
}

TEST_F(DurableWatermarkTest, BytesMatchTheGoldenFile) {
    auto watermark = DurableWatermark::create(path_, 0x1122334455667788);
    ASSERT_TRUE(watermark.ok());
    for (std::uint64_t seq = 258; seq < 260; ++seq)
        ASSERT_TRUE(watermark.value()->advance(at(seq)).ok());
    const auto bytes = storage::read_file(path_).value();
    ASSERT_EQ(bytes.size(), 8192U);
    std::string text;
    for (const std::size_t half : {std::size_t{0}, std::size_t{4096}}) {
        text += half == 0 ? "first" : "second";
        for (std::size_t i = half; i < half + 44; ++i)
            text += fmt::format(" {:02x}", static_cast<unsigned char>(bytes[i]));
        text += "\n";
        EXPECT_EQ(bytes.find_first_not_of('\0', half + 44), half == 0 ? 4096U : std::string::npos);
    }
    const std::string golden = std::string(QD_GOLDEN_DIR) + "/durable_mark.txt";
    if (std::getenv("QDRANTD_REWRITE") != nullptr) {
        ASSERT_TRUE(storage::write_file_durably(golden, text).ok());
    }
    EXPECT_EQ(storage::read_file(golden).value(), text);
}

TEST_F(DurableWatermarkTest, OpensTheGoldenFile) {
    const auto text = storage::read_file(std::string(QD_GOLDEN_DIR) + "/durable_mark.txt").value();
    std::string bytes;
    std::string half;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == ' ') {
            half.push_back(static_cast<char>(std::stoi(text.substr(i + 1, 2), nullptr, 16)));
        } else if (text[i] == '\n') {
            half.resize(4096);
            bytes += half;
            half.clear();
        }
    }
    ASSERT_TRUE(storage::write_file_durably(path_, bytes).ok());
    const auto watermark = DurableWatermark::open(path_);
    ASSERT_TRUE(watermark.ok()) << describe(watermark.error());
    EXPECT_EQ(watermark.value()->identity(), 0x1122334455667788U);
    EXPECT_EQ(watermark.value()->position(), at(259));
}

TEST_F(DurableWatermarkTest, IsLoweredBeforeTruncation) {
    auto watermark = std::move(DurableWatermark::create(path_, 77)).value();
    ASSERT_TRUE(watermark->advance(at(9)).ok());
    ASSERT_TRUE(watermark->lower(at(12)).ok());
    EXPECT_EQ(watermark->position(), at(9));
    ASSERT_TRUE(watermark->lower(at(5)).ok());
    EXPECT_EQ(DurableWatermark::open(path_).value()->position(), at(5));
    ASSERT_TRUE(watermark->advance(at(6)).ok());
    EXPECT_EQ(DurableWatermark::open(path_).value()->position(), at(6));
}

TEST_F(DurableWatermarkTest, RejectsCorruptOrMissingFile) {
    EXPECT_EQ(DurableWatermark::open(path_).error().code, ErrorCode::kNotFound);
    ASSERT_TRUE(DurableWatermark::create(path_, 77).ok());
    rewrite([](std::string& bytes) {
        bytes[5] ^= 1;
        bytes[4096 + 5] ^= 1;
    });
    EXPECT_EQ(DurableWatermark::open(path_).error().code, ErrorCode::kChecksum);
    rewrite([](std::string& bytes) { bytes.resize(3); });
    EXPECT_EQ(DurableWatermark::open(path_).error().code, ErrorCode::kChecksum);
}

}  // namespace
}  // namespace qdrantd::shard
