// SPDX-License-Identifier: Apache-2.0
// Pages of mapped files that the disk does not give. A file that was cut short behind its mapping
// stands for it: the system answers both with the same signal.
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
        auto options = home_.options(directory_ + "/" + name);
        options.config.params.vectors.by_name[""].on_disk = true;
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok()) << describe(opened.error());
        EXPECT_TRUE(apply(**opened, upsert({test_point(1, 5), test_point(2, 6)})).ok());
        return std::move(opened).value();
    }
    void cut_vectors(const std::string& name) const {
        for (const auto& entry :
             std::filesystem::recursive_directory_iterator(directory_ + "/" + name + "/segments")) {
            if (entry.path().filename().string().starts_with("vec-"))
                std::filesystem::resize_file(entry.path(), 0);
        }
    }

    const std::string directory_ = ::testing::TempDir() + "/lost_page_test";
    ShardTestEnv home_;
};

TEST_F(LostPageTest, TheShardFailsAndIsOpenedAnewWhileOthersServe) {
    const auto shard = open("one");
    const auto other = open("other");
    const auto before = all_points(*shard);
    ASSERT_TRUE(before.ok());
    cut_vectors("one");
    const auto read = all_points(*shard);
    ASSERT_FALSE(read.ok());
    EXPECT_NE(read.error().message.find("the disk did not give a page"), std::string::npos);
    EXPECT_EQ(all_points(*other)->size(), 2U);
    // Its log still has what the file lost.
    ASSERT_TRUE(wait_until([&] { return all_points(*shard).ok(); }));
    const auto after = all_points(*shard);
    EXPECT_EQ(after->at(model::PointId(2)).vectors, before->at(model::PointId(2)).vectors);
}

TEST_F(LostPageTest, NothingIsWrittenFromWhatWasNotRead) {
    const auto shard = open("one");
    cut_vectors("one");
    EXPECT_FALSE(apply(*shard, upsert({test_point(3, 7)})).ok());
    ASSERT_TRUE(wait_until([&] { return all_points(*shard).ok(); }));
    EXPECT_EQ(all_points(*shard)->size(), 2U);
}

}  // namespace
}  // namespace qdrantd::shard
