// SPDX-License-Identifier: Apache-2.0
// Crashes a shard at every named step of writes, checkpoints, vacuum and creation, and checks that
// it reopens with all acknowledged writes. Further tests fail individual disk steps and fill the
// disk.
#include <cerrno>
#include <filesystem>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include "shard/crash/shard_model.hpp"

namespace qdrantd::shard {
namespace {

using storage::FaultInjectionDisk;

constexpr Duration kFaultPointWait = std::chrono::seconds(60);

ShardOptions busy_options(ShardTestEnv& env, const std::string& directory) {
    auto options = env.options(directory);
    options.checkpoint_log_bytes = 8192;
    options.log_tail_bytes = 1024;
    options.config.optimizers.vacuum_min_vector_number = 20;
    options.config.optimizers.deleted_threshold = 0.3;
    return options;
}

ShardOptions model_options(ShardTestEnv& env, const std::string& directory) {
    auto options = busy_options(env, directory);
    configure_for_model(options);
    return options;
}

/// Reopens the shard and compares it with the model.
void expect_state(const std::string& directory, ShardModel& model, std::uint64_t acknowledged) {
    ShardTestEnv env;
    auto opened = Shard::open(model_options(env, directory));
    ASSERT_TRUE(opened.ok()) << describe(opened.error());
    ASSERT_EQ(opened.value()->info().failure, "");
    const auto applied = opened.value()->info().applied.value;
    ASSERT_GE(applied, acknowledged);
    ASSERT_LE(applied, model.operations());
    const auto found = ShardModel::of(*opened.value());
    ASSERT_TRUE(found.ok()) << describe(found.error());
    EXPECT_EQ(ShardModel::difference(model.after(applied), found.value()), "");
}

class FaultPointTest : public ::testing::TestWithParam<const char*> {
  protected:
    void TearDown() override { install_fault_handler({}); }
};

INSTANTIATE_TEST_SUITE_P(
    Points, FaultPointTest,
    ::testing::Values("shard.create.batch", "shard.create.mark", "shard.batch.before",
                      "shard.batch.after", "shard.batch.published", "shard.checkpoint.begin",
                      "shard.checkpoint.files", "shard.checkpoint.manifest",
                      "shard.checkpoint.mark", "shard.log.cut", "shard.checkpoint.end",
                      "shard.vacuum.begin", "shard.vacuum.copy", "shard.vacuum.indexed",
                      "shard.vacuum.files", "shard.vacuum.switch", "shard.vacuum.switched"),
    [](const auto& instance) {
        std::string name = instance.param;
        std::replace(name.begin(), name.end(), '.', '_');
        return name;
    });

/// Cuts the power at the fault point, so that nothing later reaches the disk.
TEST_P(FaultPointTest, CrashLosesNothingAcknowledged) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    const std::string directory = fast_directory("fault_point");
    auto disk = std::make_unique<FaultInjectionDisk>(directory);
    ShardModel model(60);
    std::uint64_t acknowledged = 0;
    std::atomic<int> passes_left = random.chance(0.5) ? 0 : static_cast<int>(random.below(3));
    install_fault_handler([&](std::string_view name) {
        if (name != GetParam() || passes_left-- != 0) return false;
        disk->power_off();
        return true;
    });
    {
        ShardTestEnv env(disk->env());
        auto opened = Shard::open(model_options(env, directory));
        // Creation passes its fault points only once, so a later pass never happens.
        const bool is_creation_step = std::string_view(GetParam()).starts_with("shard.create");
        if (opened.ok()) {
            const auto deadline = Deadline::after(kFaultPointWait);
            while (!disk->is_off() && !deadline.passed() &&
                   (!is_creation_step || acknowledged < 200)) {
                if (!apply(*opened.value(), model.next(random)).ok()) break;
                ++acknowledged;
            }
        }
        if (is_creation_step) disk->power_off();
        EXPECT_TRUE(disk->is_off()) << "the point was never reached";
        disk->power_off();
    }
    install_fault_handler({});
    disk->write_image(directory + ".image", random);
    disk.reset();
    expect_state(directory + ".image", model, acknowledged);
    std::filesystem::remove_all(directory);
    std::filesystem::remove_all(directory + ".image");
}

/// With one point per record, most operations span several records and must still be atomic.
class SeveralRecordsTest : public FaultPointTest {};
INSTANTIATE_TEST_SUITE_P(Points, SeveralRecordsTest,
                         ::testing::Values("shard.effect", "shard.batch.before",
                                           "shard.batch.after"),
                         [](const auto& instance) {
                             std::string name = instance.param;
                             std::replace(name.begin(), name.end(), '.', '_');
                             return name;
                         });

TEST_P(SeveralRecordsTest, CrashLeavesWholeOperations) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    const std::string directory = fast_directory("several_records");
    auto disk = std::make_unique<FaultInjectionDisk>(directory);
    const auto options = [&](ShardTestEnv& env, const std::string& at) {
        auto result = model_options(env, at);
        result.mutation_points_max = 1;
        result.mutation_bytes_max = 1;
        return result;
    };
    ShardModel model(60);
    std::uint64_t acknowledged = 0;
    std::atomic<int> passes_left = static_cast<int>(40 + random.below(100));
    install_fault_handler([&](std::string_view name) {
        if (name != GetParam() || passes_left-- != 0) return false;
        disk->power_off();
        return true;
    });
    {
        ShardTestEnv env(disk->env());
        auto opened = Shard::open(options(env, directory));
        ASSERT_TRUE(opened.ok());
        const auto deadline = Deadline::after(kFaultPointWait);
        while (!disk->is_off() && !deadline.passed()) {
            if (!apply(*opened.value(), model.next(random)).ok()) break;
            ++acknowledged;
        }
        EXPECT_TRUE(disk->is_off()) << "the point was never reached";
        disk->power_off();
    }
    install_fault_handler({});
    disk->write_image(directory + ".image", random);
    disk.reset();
    {
        ShardTestEnv env;
        auto opened = Shard::open(options(env, directory + ".image"));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        EXPECT_GT(opened.value()->info().applied.value, acknowledged);
        const auto found = ShardModel::of(*opened.value());
        ASSERT_TRUE(found.ok()) << describe(found.error());
        // The unacknowledged operation is either complete or absent.
        const auto missing = ShardModel::difference(model.after(acknowledged), *found);
        if (!missing.empty()) {
            EXPECT_EQ(ShardModel::difference(model.after(model.operations()), *found), "")
                << missing;
        }
    }
    std::filesystem::remove_all(directory);
    std::filesystem::remove_all(directory + ".image");
}

/// Runs operations one at a time while the n-th disk step fails. A failed operation must be either
/// complete or absent.
class FailingDisk {
  public:
    FailingDisk(std::uint64_t seed, int error_number)
        : random_(seed), error_number_(error_number), directory_(fast_directory("failing_disk")) {}

    /// Returns false if the step was never reached.
    bool run(std::uint64_t step) {
        FaultInjectionDisk disk(directory_);
        ShardTestEnv env(disk.env());
        auto opened = Shard::open(model_options(env, directory_));
        EXPECT_TRUE(opened.ok());
        if (!opened.ok()) return false;
        auto& shard = *opened.value();
        const auto before = disk.steps();
        disk.fail_step(step, error_number_);
        for (int i = 0; i < 25; ++i) {
            auto operation = model_.next(random_);
            const auto done = apply(shard, std::move(operation)).ok();
            if (!done && !reconcile(shard)) return false;
        }
        const bool reached = disk.steps() - before > step;
        // The fault may have hit a checkpoint, so the shard may still be reopening.
        std::optional<ShardModel::State> found;
        EXPECT_TRUE(wait_until([&] {
            auto state = ShardModel::of(shard);
            if (state.ok()) found = std::move(state).value();
            return found.has_value();
        })) << shard.info().failure;
        if (found) {
            EXPECT_EQ(ShardModel::difference(model_.after(model_.operations()), *found), "");
        }
        return reached;
    }

  private:
    /// Waits until the shard works again, and determines the outcome of the failed operation.
    bool reconcile(Shard& shard) {
        std::optional<ShardModel::State> found;
        const bool recovered = wait_until([&] {
            // An operation whose sync failed is in the write-ahead log, and appears if the shard is
            // reopened before it writes again. Only a later write decides its fate.
            const model::DeletePoints nothing{std::vector{model::PointId(1'000'000)}};
            if (!apply(shard, nothing).ok()) return false;
            auto state = ShardModel::of(shard);
            if (state.ok()) found = std::move(state).value();
            return found.has_value();
        });
        EXPECT_TRUE(recovered) << shard.info().failure;
        if (!recovered) return false;
        const auto last = model_.operations();
        if (ShardModel::difference(model_.after(last), *found).empty()) return true;
        EXPECT_EQ(ShardModel::difference(model_.after(last - 1), *found), "");
        model_.forget_after(last - 1);
        return true;
    }

    Random random_;
    const int error_number_;
    const std::string directory_;
    ShardModel model_{40};
};

class FailingStepTest : public ::testing::TestWithParam<int> {};
INSTANTIATE_TEST_SUITE_P(Errors, FailingStepTest, ::testing::Values(EIO, ENOSPC),
                         [](const auto& instance) {
                             return instance.param == EIO ? "eio" : "enospc";
                         });

TEST_P(FailingStepTest, EveryStepMayFailOnce) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    Random seeds(seed);
    std::uint64_t step = 0;
    // Neighbouring steps are similar, so a random stride keeps the test short.
    for (; step < 200 && !HasFailure(); step += 1 + seeds.below(8)) {
        SCOPED_TRACE(fmt::format("step {}", step));
        if (!FailingDisk(seeds.next(), GetParam()).run(step)) break;
    }
    EXPECT_GT(step, 50U);
}

TEST(FullDiskTest, RejectsWritesAndResumesAutomatically) {
    const std::string directory = fast_directory("full_disk");
    {
        FaultInjectionDisk disk(directory);
        ShardTestEnv env(disk.env());
        auto opened = Shard::open(busy_options(env, directory));
        ASSERT_TRUE(opened.ok());
        auto& shard = *opened.value();
        ASSERT_TRUE(apply(shard, upsert({test_point(1, 1)})).ok());
        for (int round = 0; round < 3; ++round) {
            disk.set_full(true);
            // After this pause the store probes the real disk, finds space there, and is reopened.
            const auto resume_pause = Deadline::after(std::chrono::milliseconds(200));
            for (int i = 0; i < 5; ++i) {
                const auto rejected = apply(shard, upsert({test_point(2, 1)}));
                ASSERT_FALSE(rejected.ok());
                if (i > 0 && resume_pause.passed()) break;
                EXPECT_EQ(rejected.error().code, ErrorCode::kIo) << describe(rejected.error());
                EXPECT_TRUE(rejected.error().message.starts_with("No space left on device"));
                EXPECT_EQ(shard.count({}, Deadline::never()).value(), round == 0 ? 1U : 2U);
            }
            disk.set_full(false);
            ASSERT_TRUE(wait_until([&] { return apply(shard, upsert({test_point(3, 1)})).ok(); }));
        }
    }
    ShardTestEnv env;
    auto opened = Shard::open(busy_options(env, directory));
    ASSERT_TRUE(opened.ok());
    EXPECT_EQ(opened.value()->count({}, Deadline::never()).value(), 2U);
    opened.value().reset();
    std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace qdrantd::shard
