// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/shard_registry.hpp>

#include <filesystem>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

class ShardRegistryTest : public ::testing::Test {
  protected:
    ShardRegistryTest()
        : root_(::testing::TempDir() + "shard_registry_" + std::to_string(Random::entropy())) {
        EXPECT_TRUE(storage::create_directories_durably(root_).ok());
    }
    ~ShardRegistryTest() override { EXPECT_TRUE(storage::remove_tree(root_).ok()); }

    [[nodiscard]] std::string collection(int uid) const { return fmt::format("{}/{}", root_, uid); }
    [[nodiscard]] std::string directory(int uid, std::uint32_t id) const {
        return fmt::format("{}/{}", collection(uid), id);
    }
    /// Opens the shard as a new process would, with only the state on disk.
    std::unique_ptr<Shard> open(int uid, std::uint32_t id) {
        auto options = env_.options(directory(uid, id));
        options.id = ShardId(id);
        options.registry = std::make_shared<ShardRegistry>(collection(uid));
        auto opened = Shard::open(std::move(options));
        EXPECT_TRUE(opened.ok());
        return std::move(opened).value();
    }
    void fill(int uid, std::uint32_t id) {
        const auto shard = open(uid, id);
        EXPECT_TRUE(apply(*shard, upsert({test_point(id, 1)})).ok());
    }
    void expect_failed(int uid, std::uint32_t id, const std::string& reason) {
        const auto shard = open(uid, id);
        EXPECT_NE(shard->info().failure.find(reason), std::string::npos) << shard->info().failure;
        EXPECT_EQ(shard->count({}, Deadline::never()).error().code, ErrorCode::kInternal);
    }

    const std::string root_;
    ShardTestEnv env_;
};

TEST_F(ShardRegistryTest, PersistsCreatedShards) {
    ShardRegistry created(collection(7));
    EXPECT_FALSE(*created.contains(ShardId(0)));
    ASSERT_TRUE(created.add(ShardId(0)).ok());
    ASSERT_TRUE(created.add(ShardId(300)).ok());
    ASSERT_TRUE(created.remove(ShardId(1)).ok());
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

TEST_F(ShardRegistryTest, DetectsCorruptAndForeignFiles) {
    ShardRegistry created(collection(7));
    ASSERT_TRUE(created.add(ShardId(5)).ok());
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

TEST_F(ShardRegistryTest, DoesNotRecreateMissingShard) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_tree(directory(1, 0)).ok());
    expect_failed(1, 0, "the shard directory is missing");
    EXPECT_FALSE(storage::file_exists(directory(1, 0)));
    // It also fails if the directory exists but is empty.
    ASSERT_TRUE(storage::create_directories_durably(directory(1, 0)).ok());
    expect_failed(1, 0, "the durable watermark is missing");
}

TEST_F(ShardRegistryTest, MissingWatermarkIsCorruption) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_file(directory(1, 0) + "/durable-mark").ok());
    expect_failed(1, 0, "the durable watermark is missing");
    // Even if the registry is lost too, this does not count as an interrupted creation.
    ASSERT_TRUE(storage::remove_file(ShardRegistry::path_of(collection(1))).ok());
    expect_failed(1, 0, "the durable watermark is missing");
    EXPECT_TRUE(storage::file_exists(directory(1, 0) + "/store"));
}

TEST_F(ShardRegistryTest, DetectsSwappedDirectories) {
    fill(1, 0);
    fill(1, 1);
    fill(2, 0);
    const auto swap = [&](const std::string& a, const std::string& b) {
        ASSERT_TRUE(storage::rename_durably(a, root_ + "/hold").ok());
        ASSERT_TRUE(storage::rename_durably(b, a).ok());
        ASSERT_TRUE(storage::rename_durably(root_ + "/hold", b).ok());
    };
    swap(directory(1, 0), directory(1, 1));
    expect_failed(1, 0, "holds shard `1/1` instead of `1/0`");
    expect_failed(1, 1, "holds shard `1/0` instead of `1/1`");
    swap(directory(1, 0), directory(1, 1));
    swap(collection(1), collection(2));
    expect_failed(1, 0, "holds shard `2/0` instead of `1/0`");
    expect_failed(2, 0, "holds shard `1/0` instead of `2/0`");
    swap(collection(1), collection(2));
    EXPECT_EQ(open(1, 0)->count({}, Deadline::never()).value(), 1U);
}

TEST_F(ShardRegistryTest, RegistersExistingUnregisteredShard) {
    fill(1, 0);
    ASSERT_TRUE(storage::remove_file(ShardRegistry::path_of(collection(1))).ok());
    EXPECT_EQ(open(1, 0)->count({}, Deadline::never()).value(), 1U);
    EXPECT_TRUE(*ShardRegistry(collection(1)).contains(ShardId(0)));
}

}  // namespace
}  // namespace qdrantd::shard
