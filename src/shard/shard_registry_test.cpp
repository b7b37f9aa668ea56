// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/shard_registry.hpp>

#include <filesystem>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

class MadeShardsTest : public ::testing::Test {
  protected:
    MadeShardsTest()
        : root_(::testing::TempDir() + "made_shards_" + std::to_string(Random::entropy())) {
        EXPECT_TRUE(storage::create_directories_durably(root_).ok());
    }
    ~MadeShardsTest() override { EXPECT_TRUE(storage::remove_tree(root_).ok()); }

    [[nodiscard]] std::string collection(int uid) const { return fmt::format("{}/{}", root_, uid); }
    [[nodiscard]] std::string directory(int uid, std::uint32_t id) const {
        return fmt::format("{}/{}", collection(uid), id);
    }
    /// A newly started process: nothing is remembered but what is on the disk.
    std::unique_ptr<Shard> open(int uid, std::uint32_t id) {
        auto options = home_.options(directory(uid, id));
        options.id = ShardId(id);
        options.made = std::make_shared<ShardRegistry>(collection(uid));
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok());
        return std::move(opened).value();
    }
    void fill(int uid, std::uint32_t id) {
        const auto shard = open(uid, id);
        EXPECT_TRUE(apply(*shard, upsert({test_point(id, 1)})).ok());
    }
    void expect_refused(int uid, std::uint32_t id, const std::string& reason) {
        const auto shard = open(uid, id);
        EXPECT_NE(shard->info().failure.find(reason), std::string::npos) << shard->info().failure;
        EXPECT_EQ(shard->count({}, Deadline::never()).error().code, ErrorCode::kInternal);
    }

    const std::string root_;
    ShardTestEnv home_;
};

TEST_F(MadeShardsTest, KeepsWhatWasMade) {
    ShardRegistry made(collection(7));
    EXPECT_FALSE(*made.contains(ShardId(0)));
    ASSERT_TRUE(made.add(ShardId(0)).ok());
    ASSERT_TRUE(made.add(ShardId(300)).ok());
    ASSERT_TRUE(made.remove(ShardId(1)).ok());
    ShardRegistry again(collection(7) + "/");
    EXPECT_TRUE(*again.contains(ShardId(0)));
    EXPECT_TRUE(*again.contains(ShardId(300)));
    EXPECT_FALSE(*again.contains(ShardId(1)));
    ASSERT_TRUE(again.remove(ShardId(0)).ok());
    EXPECT_FALSE(*ShardRegistry(collection(7)).contains(ShardId(0)));
    ASSERT_TRUE(again.clear().ok());
    EXPECT_FALSE(*again.contains(ShardId(300)));
    EXPECT_FALSE(storage::file_exists(ShardRegistry::path_of(collection(7))));
}

TEST_F(MadeShardsTest, DamageAndForeignRecordsAreFound) {
    ShardRegistry made(collection(7));
    ASSERT_TRUE(made.add(ShardId(5)).ok());
    const auto path = ShardRegistry::path_of(collection(7));
    const auto bytes = storage::read_file(path).value();
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        auto corrupt = bytes;
        corrupt[i] = static_cast<char>(corrupt[i] ^ 4);
        ASSERT_TRUE(storage::write_file_durably(path, corrupt).ok());
        const auto found = ShardRegistry(collection(7)).contains(ShardId(5));
        ASSERT_FALSE(found.ok()) << i;
        EXPECT_EQ(found.error().code, i < 4 ? ErrorCode::kFormat : ErrorCode::kChecksum) << i;
        ASSERT_TRUE(storage::write_file_durably(path, bytes.substr(0, i)).ok());
        EXPECT_FALSE(ShardRegistry(collection(7)).contains(ShardId(5)).ok()) << i;
    }
    ASSERT_TRUE(storage::write_file_durably(ShardRegistry::path_of(collection(8)), bytes).ok());
    EXPECT_EQ(ShardRegistry(collection(8)).contains(ShardId(5)).error().code, ErrorCode::kChecksum);
}

TEST_F(MadeShardsTest, AMissingShardIsNotMadeAnew) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_tree(directory(1, 0)).ok());
    expect_refused(1, 0, "the folder of the shard is missing");
    EXPECT_FALSE(storage::file_exists(directory(1, 0)));
    // Nor where the folder stayed.
    ASSERT_TRUE(storage::create_directories_durably(directory(1, 0)).ok());
    expect_refused(1, 0, "the durable mark is missing");
}

TEST_F(MadeShardsTest, AMarkMissingAfterTheFirstRunIsDamage) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_file(directory(1, 0) + "/durable-mark").ok());
    expect_refused(1, 0, "the durable mark is missing");
    // Nor is it taken for an interrupted making where the record was lost as well.
    ASSERT_TRUE(storage::remove_file(ShardRegistry::path_of(collection(1))).ok());
    expect_refused(1, 0, "the durable mark is missing");
    EXPECT_TRUE(storage::file_exists(directory(1, 0) + "/store"));
}

TEST_F(MadeShardsTest, FoldersThatWereSwappedAreFound) {
    fill(1, 0);
    fill(1, 1);
    fill(2, 0);
    const auto swap = [&](const std::string& a, const std::string& b) {
        ASSERT_TRUE(storage::rename_durably(a, root_ + "/hold").ok());
        ASSERT_TRUE(storage::rename_durably(b, a).ok());
        ASSERT_TRUE(storage::rename_durably(root_ + "/hold", b).ok());
    };
    swap(directory(1, 0), directory(1, 1));
    expect_refused(1, 0, "holds shard `1/1` in place of `1/0`");
    expect_refused(1, 1, "holds shard `1/0` in place of `1/1`");
    swap(directory(1, 0), directory(1, 1));
    swap(collection(1), collection(2));
    expect_refused(1, 0, "holds shard `2/0` in place of `1/0`");
    expect_refused(2, 0, "holds shard `1/0` in place of `2/0`");
    swap(collection(1), collection(2));
    EXPECT_EQ(open(1, 0)->count({}, Deadline::never()).value(), 1U);
}

TEST_F(MadeShardsTest, AShardMadeButNotNotedIsOpenedAndNoted) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_file(ShardRegistry::path_of(collection(1))).ok());
    EXPECT_EQ(open(1, 0)->count({}, Deadline::never()).value(), 1U);
    EXPECT_TRUE(*ShardRegistry(collection(1)).contains(ShardId(0)));
}

}  // namespace
}  // namespace qdrantd::shard
