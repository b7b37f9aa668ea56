// SPDX-License-Identifier: Apache-2.0
// Simulates power loss in process. Random operations run until the power fails at a random step,
// which drops or tears unsynced data. With `durability: disk`, the recovered state must match a
// prefix of the operations that includes every acknowledged one.
#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include "shard/crash/shard_model.hpp"

namespace qdrantd::shard {
namespace {

using storage::FaultInjectionDisk;

struct Totals {
    std::uint64_t runs = 0;
    std::uint64_t acknowledged = 0;
    std::uint64_t lost = 0;
    std::uint64_t unacknowledged_kept = 0;
    std::uint64_t in_recovery = 0;
};

ShardOptions stress_options(ShardTestEnv& env, const std::string& directory, Random& random) {
    auto options = env.options(directory);
    options.checkpoint_log_bytes = random.chance(0.7) ? 4096 + random.below(60'000) : 1UL << 30;
    options.log_tail_bytes = random.below(10'000);
    options.config.optimizers.vacuum_min_vector_number = 20;
    options.config.optimizers.deleted_threshold = 0.3;
    options.config.optimizers.indexing_threshold = random.chance(0.5) ? 1 : 0;
    options.config.hnsw.m = 4;
    options.config.hnsw.ef_construct = 8;
    configure_for_model(options, random.chance(0.7));
    return options;
}

class PowerLoss {
  public:
    explicit PowerLoss(std::uint64_t seed)
        : random_(seed), directory_(fast_directory("power_loss")), image_(directory_ + ".image") {}

    /// Runs up to three incarnations on the same data, and then verifies it.
    void run(Totals& totals) {
        ShardModel model(30 + random_.below(100));
        auto content = FaultInjectionDisk::Content::kNone;
        for (int incarnation = 0; incarnation < 3 && !::testing::Test::HasFailure();
             ++incarnation) {
            run_until_power_loss(model, content, totals);
            std::filesystem::remove_all(directory_);
            std::filesystem::rename(image_, directory_);
            content = FaultInjectionDisk::Content::kKeep;
            if (random_.chance(0.5)) break;
        }
        verify(model, totals);
        ++totals.runs;
        std::filesystem::remove_all(directory_);
    }

  private:
    struct Recovered {
        std::uint64_t applied = 0;
        ShardModel::State state;
    };

    static Result<Recovered> read(const Shard& shard) {
        const auto info = shard.info();
        if (!info.failure.empty()) return Error{ErrorCode::kInternal, info.failure};
        QD_ASSIGN(auto state, ShardModel::of(shard));
        return Recovered{info.applied.value, std::move(state)};
    }

    void run_until_power_loss(ShardModel& model, FaultInjectionDisk::Content content,
                              Totals& totals) {
        FaultInjectionDisk disk(directory_, content);
        {
            ShardTestEnv env(disk.env());
            disk.power_off_at(random_.chance(0.15) ? random_.below(60) : random_.below(1200));
            auto opened = Shard::open(stress_options(env, directory_, random_));
            // Background work, such as a pending purge, may meet the power loss during this read.
            const auto found =
                opened.ok() ? read(*opened.value()) : Result<Recovered>(opened.error());
            if (found.ok()) {
                check(*found, model, totals);
                work(*opened.value(), disk, model, totals);
            } else {
                // Only the power loss may prevent the shard from opening.
                EXPECT_TRUE(disk.is_off()) << describe(found.error());
                ++totals.in_recovery;
            }
            disk.power_off();
        }
        disk.write_image(image_, random_);
    }

    void work(Shard& shard, FaultInjectionDisk& disk, ShardModel& model, Totals& totals) {
        std::vector<std::future<Result<model::UpdateResult>>> responses;
        while (!disk.is_off() && responses.size() < 400) {
            const auto burst = 1 + random_.below(5);
            for (std::uint64_t i = 0; i < burst; ++i) {
                responses.push_back(send(shard, model.next(random_), random_.chance(0.8)));
            }
            responses.back().wait();
        }
        for (auto& response : responses) {
            if (!response.get().ok()) break;
            ++acknowledged_;
            ++totals.acknowledged;
        }
    }

    /// Checks that the state matches the logged operations, which include all acknowledged ones.
    void check(const Recovered& found, ShardModel& model, Totals& totals) {
        const auto applied = found.applied;
        EXPECT_GE(applied, acknowledged_) << "acknowledged operations are lost";
        EXPECT_LE(applied, model.operations());
        if (applied < acknowledged_) totals.lost += acknowledged_ - applied;
        if (applied > acknowledged_) totals.unacknowledged_kept += applied - acknowledged_;
        if (applied > model.operations()) return;
        EXPECT_EQ(ShardModel::difference(model.after(applied), found.state), "")
            << "after " << applied
            << " operations: " << model.history(model.after(applied), found.state);
        // Logged operations persist, whether or not they were acknowledged.
        model.forget_after(applied);
        acknowledged_ = applied;
    }

    void verify(ShardModel& model, Totals& totals) {
        ShardTestEnv env;
        auto opened = Shard::open(stress_options(env, directory_, random_));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        const auto recovered = read(*opened.value());
        ASSERT_TRUE(recovered.ok()) << describe(recovered.error());
        check(*recovered, model, totals);
        // The recovered shard accepts further writes.
        for (int i = 0; i < 3; ++i) {
            const auto result = apply(*opened.value(), model.next(random_));
            EXPECT_TRUE(result.ok()) << describe(result.error());
        }
        const auto found = ShardModel::of(*opened.value());
        ASSERT_TRUE(found.ok()) << describe(found.error());
        EXPECT_EQ(ShardModel::difference(model.after(model.operations()), found.value()), "");
    }

    Random random_;
    const std::string directory_;
    const std::string image_;
    std::uint64_t acknowledged_ = 0;
};

TEST(PowerLossTest, NothingAcknowledgedIsLost) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    const char* configured = std::getenv("QDRANTD_POWER_LOSS_RUNS");
    const std::uint64_t runs = configured != nullptr ? std::strtoull(configured, nullptr, 10) : 200;
    Totals totals;
    Random seeds(seed);
    for (std::uint64_t run = 0; run < runs && !HasFailure(); ++run) {
        SCOPED_TRACE(fmt::format("run {}", run));
        PowerLoss(seeds.next()).run(totals);
    }
    fmt::print(
        "power loss: {} runs, {} acknowledged, {} lost, {} kept without acknowledgement, "
        "{} times while opening, seed {}\n",
        totals.runs, totals.acknowledged, totals.lost, totals.unacknowledged_kept,
        totals.in_recovery, seed);
    EXPECT_EQ(totals.lost, 0U);
    EXPECT_GT(totals.acknowledged, runs);
}

}  // namespace
}  // namespace qdrantd::shard
