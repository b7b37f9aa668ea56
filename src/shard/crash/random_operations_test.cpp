// SPDX-License-Identifier: Apache-2.0
// Compares a shard with an in-memory model under random operations, checkpoints, vacuums, indexing
// and reopening. Also corrupts single files, which must either be detected or be harmless.
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "shard/crash/shard_model.hpp"

namespace qdrantd::shard {
namespace {

namespace fs = std::filesystem;

ShardOptions random_options(ShardTestEnv& env, const std::string& directory, Random& random) {
    auto options = env.options(directory);
    options.durability = static_cast<Durability>(random.below(3));
    options.sync_interval_ms = 1 + static_cast<std::uint32_t>(random.below(20));
    options.checkpoint_log_bytes = 4096 + random.below(100'000);
    options.log_tail_bytes = random.below(20'000);
    options.config.optimizers.vacuum_min_vector_number = 20;
    options.config.optimizers.indexing_threshold = 1;
    options.config.hnsw.m = 4;
    options.config.hnsw.ef_construct = 8;
    configure_for_model(options, random.chance(0.5));
    return options;
}

TEST(RandomOperationsTest, AgreesWithTheModelAcrossReopening) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    const std::string directory = fast_directory("random_operations");
    fs::remove_all(directory);
    ShardModel model(150);
    for (int incarnation = 0; incarnation < 12 && !HasFailure(); ++incarnation) {
        ShardTestEnv env;
        auto opened = Shard::open(random_options(env, directory, random));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        ASSERT_EQ(opened.value()->info().failure, "");
        const auto operations = random.below(300);
        for (std::uint64_t i = 0; i < operations; ++i) {
            auto response = send(*opened.value(), model.next(random), random.chance(0.5));
            if (random.chance(0.2)) {
                ASSERT_TRUE(response.get().ok());
            }
        }
        ASSERT_TRUE(apply(*opened.value(), model.next(random)).ok());
        const auto found = ShardModel::of(*opened.value());
        ASSERT_TRUE(found.ok()) << describe(found.error());
        EXPECT_EQ(ShardModel::difference(model.after(model.operations()), *found), "");
    }
    fs::remove_all(directory);
}

/// The model distinguishes a harmless change from a wrong result.
TEST(CorruptionTest, CorruptFilesAreNeverServedAsIntact) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    const std::string directory = fast_directory("corruption");
    const std::string intact = directory + ".intact";
    fs::remove_all(intact);
    ShardModel model(100);
    {
        ShardTestEnv env;
        for (int incarnation = 0; incarnation < 2; ++incarnation) {
            auto options = env.options(intact);
            configure_for_model(options);
            if (incarnation == 0) options.checkpoint_log_bytes = 10'000;
            auto opened = Shard::open(std::move(options));
            ASSERT_TRUE(opened.ok()) << describe(opened.error());
            for (int i = 0; i < 40; ++i) {
                ASSERT_TRUE(apply(*opened.value(), model.next(random)).ok());
            }
        }
    }
    std::vector<fs::path> files;
    for (const auto& entry : fs::recursive_directory_iterator(intact)) {
        if (entry.is_regular_file() && entry.file_size() > 0) {
            files.push_back(fs::relative(entry.path(), intact));
        }
    }
    std::uint64_t detected = 0;
    for (int round = 0; round < 120 && !HasFailure(); ++round) {
        fs::remove_all(directory);
        fs::copy(intact, directory, fs::copy_options::recursive);
        const auto path = fs::path(directory) / files[random.below(files.size())];
        const auto size = fs::file_size(path);
        std::string description;
        if (random.chance(0.2)) {
            description = fmt::format("{} truncated to {}", path.string(), random.below(size));
            fs::resize_file(path, random.below(size));
        } else if (random.chance(0.1)) {
            description = fmt::format("{} removed", path.string());
            fs::remove(path);
        } else {
            const auto at = random.below(size);
            description = fmt::format("{} flipped at {}", path.string(), at);
            std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
            file.seekg(static_cast<std::streamoff>(at));
            const int byte = file.get();
            file.seekp(static_cast<std::streamoff>(at));
            file.put(static_cast<char>(byte ^ (1 << random.below(8))));
        }
        SCOPED_TRACE(description);
        ShardTestEnv env;
        auto options = env.options(directory);
        configure_for_model(options);
        auto opened = Shard::open(std::move(options));
        if (!opened.ok() || !opened.value()->info().failure.empty()) {
            ++detected;
            continue;
        }
        const auto state = ShardModel::of(*opened.value());
        if (!state.ok()) {
            ++detected;
            continue;
        }
        // Some bytes are unused: those past a checkpoint, lock files and old manifests.
        EXPECT_EQ(ShardModel::difference(model.after(model.operations()), *state), "");
    }
    EXPECT_GT(detected, 20U);
    fs::remove_all(directory);
    fs::remove_all(intact);
}

}  // namespace
}  // namespace qdrantd::shard
