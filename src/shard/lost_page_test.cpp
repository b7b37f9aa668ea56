// SPDX-License-Identifier: Apache-2.0
// Tests unreadable pages of mapped files. It truncates a file under its mapping, which raises the
// same signal.
#include <filesystem>

#include <gtest/gtest.h>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

class LostPageTest : public ::testing::Test {
  protected:
    void SetUp() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }
    void TearDown() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }

    std::unique_ptr<Shard> open(const std::string& name) {
        auto options = env_.options(directory_ + "/" + name);
        options.config.params.vectors.by_name[""].on_disk = true;
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok()) << describe(opened.error());
        EXPECT_TRUE(apply(**opened, upsert({test_point(1, 5), test_point(2, 6)})).ok());
        return std::move(opened).value();
    }
    void truncate_vectors(const std::string& name) const {
        for (const auto& entry :
             std::filesystem::recursive_directory_iterator(directory_ + "/" + name + "/segments")) {
            if (entry.path().filename().string().starts_with("vec-"))
                std::filesystem::resize_file(entry.path(), 0);
        }
    }

    const std::string directory_ = ::testing::TempDir() + "/lost_page_test";
    ShardTestEnv env_;
};

TEST_F(LostPageTest, ShardFailsAndReopensWhileOthersServe) {
    const auto shard = open("one");
    const auto other = open("other");
    const auto before = all_points(*shard);
    ASSERT_TRUE(before.ok());
    truncate_vectors("one");
    const auto read = all_points(*shard);
    ASSERT_FALSE(read.ok());
    EXPECT_NE(read.error().message.find("failed to read a page"), std::string::npos);
    EXPECT_EQ(all_points(*other)->size(), 2U);
    // The log still has the vectors that the file lost.
    ASSERT_TRUE(wait_until([&] { return all_points(*shard).ok(); }));
    const auto after = all_points(*shard);
    EXPECT_EQ(after->at(model::PointId(2)).vectors, before->at(model::PointId(2)).vectors);
}

TEST_F(LostPageTest, RejectsWritesAfterALostPage) {
    const auto shard = open("one");
    truncate_vectors("one");
    EXPECT_FALSE(apply(*shard, upsert({test_point(3, 7)})).ok());
    ASSERT_TRUE(wait_until([&] { return all_points(*shard).ok(); }));
    EXPECT_EQ(all_points(*shard)->size(), 2U);
}

}  // namespace
}  // namespace qdrantd::shard
