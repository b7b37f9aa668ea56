// SPDX-License-Identifier: Apache-2.0
// Tests corruption in vector files that are so large that they are verified in the background.
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

class LateCorruptionTest : public ::testing::Test {
  protected:
    static constexpr std::uint32_t kDimension = 65536;

    void SetUp() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }
    void TearDown() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }

    std::unique_ptr<Shard> open() {
        auto options = env_.options(directory_);
        auto& params = options.config.params.vectors.by_name[""];
        params.size = kDimension;
        params.on_disk = true;
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok()) << describe(opened.error());
        return std::move(opened).value();
    }
    void fill() {
        const auto shard = open();
        for (std::uint64_t id = 0; id < 330;) {
            std::vector<model::Point> points;
            for (const auto end = id + 30; id < end; ++id)
                points.push_back(
                    {model::PointId(id), {{"", model::DenseVector(kDimension, 1.0F)}}, {}});
            ASSERT_TRUE(apply(*shard, upsert(std::move(points))).ok());
        }
    }
    /// Flipping a second time restores the file.
    void flip() const {
        std::fstream file(directory_ + "/segments/1/vec-0-0",
                          std::ios::in | std::ios::out | std::ios::binary);
        const auto byte = static_cast<char>(file.get() ^ 1);
        file.seekp(0);
        file.put(byte);
    }

    const std::string directory_ = ::testing::TempDir() + "/late_corruption_test";
    ShardTestEnv env_;
};

TEST_F(LateCorruptionTest, FailsTheShardInBackgroundAndThenAtOpen) {
    fill();
    flip();
    {
        const auto shard = open();
        EXPECT_EQ(shard->count({}, Deadline::never()).value(), 330U);
        ASSERT_TRUE(wait_until([&] { return !shard->info().failure.empty(); }));
        EXPECT_NE(shard->info().failure.find("vec-0-0"), std::string::npos);
        EXPECT_FALSE(shard->count({}, Deadline::never()).ok());
    }
    for (int round = 0; round < 2; ++round)
        EXPECT_NE(open()->info().failure.find("vec-0-0"), std::string::npos);
    flip();
    EXPECT_EQ(open()->info().failure, "");
    EXPECT_FALSE(storage::file_exists(directory_ + "/" + std::string(kNeedsVerificationFile)));
}

}  // namespace
}  // namespace qdrantd::shard
