// SPDX-License-Identifier: Apache-2.0
// Tests failures during opening, files that vanish under an open shard, and strand fairness.
#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "shard/shard_state.hpp"
#include "shard/testing/shard_fixture.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {
namespace {

class ShardLifeCycleTest : public ::testing::Test {
  protected:
    void SetUp() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }
    void TearDown() override {
        install_fault_handler(nullptr);
        ASSERT_TRUE(storage::remove_tree(directory_).ok());
    }

    std::unique_ptr<Shard> open() { return Shard::open(env_.options(directory_)).value(); }
    std::shared_ptr<ShardData> open_data() {
        ShardData::Options options;
        options.directory = directory_;
        options.shared = &env_.shared;
        options.schema.config = test_config();
        return ShardData::open(std::move(options)).value();
    }

    const std::string directory_ = ::testing::TempDir() + "/shard_life_cycle_test";
    ShardTestEnv env_;
};

TEST_F(ShardLifeCycleTest, ReopensAfterFailureDuringOpen) {
    std::atomic<int> attempts = 0;
    install_fault_handler(
        [&](std::string_view name) { return name == "shard.config" && attempts++ == 0; });
    const auto shard = open();
    ASSERT_TRUE(wait_until([&] { return shard->sizes().ok(); }));
    EXPECT_GE(attempts, 1);
    EXPECT_TRUE(wait_until([&] { return apply(*shard, upsert({test_point(1, 1)})).ok(); }));
}

TEST_F(ShardLifeCycleTest, DetectsEveryMissingRequiredFile) {
    ASSERT_TRUE(apply(*open(), upsert({test_point(1, 1)})).ok());
    const auto data = open_data();
    ASSERT_TRUE(data->store().flush().ok());
    std::vector<std::filesystem::path> needed{directory_,
                                              directory_ + "/store",
                                              directory_ + "/segments",
                                              directory_ + "/store/CURRENT",
                                              directory_ + "/durable-mark",
                                              directory_ + "/segments/1/vec-0-0"};
    const auto fixed = needed.size();
    for (const auto& entry : std::filesystem::directory_iterator(directory_ + "/store")) {
        if (entry.path().extension() == ".sst") needed.push_back(entry.path());
    }
    ASSERT_GT(needed.size(), fixed);
    const auto aside = directory_ + ".aside";
    for (const auto& path : needed) {
        EXPECT_EQ(data->find_missing_file(), std::nullopt);
        std::filesystem::rename(path, aside);
        EXPECT_NE(data->find_missing_file(), std::nullopt) << path;
        std::filesystem::rename(aside, path);
    }
}

TEST_F(ShardLifeCycleTest, OnlyReplicaServesReadsButRejectsWritesWithoutItsFiles) {
    const auto shard = open();
    ASSERT_TRUE(apply(*shard, upsert({test_point(1, 1)})).ok());
    ASSERT_TRUE(storage::remove_tree(directory_ + "/store").ok());
    EXPECT_FALSE(shard->can_close_idle());
    ASSERT_TRUE(wait_until([&] { return shard->fault().has_value(); }));
    EXPECT_NE(shard->info().failure.find("store/CURRENT"), std::string::npos);
    EXPECT_FALSE(apply(*shard, upsert({test_point(2, 1)})).ok());
    EXPECT_EQ(all_points(*shard).value().size(), 1U);
}

TEST_F(ShardLifeCycleTest, ErrorsNameTheCollectionAndTheShard) {
    auto options = env_.options(directory_);
    options.collection = "docs";
    options.id = ShardId(2);
    const auto shard = Shard::open(std::move(options)).value();
    shard->stop();
    EXPECT_EQ(shard->sizes().error().message, "shard 2 of `docs` stopped");
    EXPECT_EQ(apply(*shard, upsert({test_point(1, 1)})).error().message,
              "shard 2 of `docs` is stopping");
}

TEST_F(ShardLifeCycleTest, StateHandsOverItsDataOnceAndKeepsTheFirstFailure) {
    using Phase = ShardState::Phase;
    ShardState state({}, {test_config(), {}});
    auto data = open_data();
    state.open(data);
    const Error first{ErrorCode::kInternal, "first"};
    EXPECT_FALSE(state.close({Phase::kFailed}, Phase::kReplacing, first));
    EXPECT_EQ(state.close({Phase::kOpen}, Phase::kFailed, first), data);
    EXPECT_FALSE(state.close({Phase::kOpen}, Phase::kFailed, {}));
    EXPECT_EQ(state.close({Phase::kFailed}, Phase::kReplacing, {}).value(), nullptr);
    EXPECT_EQ(state.phase(), Phase::kReplacing);
    EXPECT_EQ(state.open_data().error(), first);
    EXPECT_FALSE(state.closed_store().expired());
    data.reset();
    EXPECT_TRUE(state.closed_store().expired());
}

TEST(TimedReplyTest, OnlyTheFirstResponseArrives) {
    std::vector<int> received;
    const auto reply = std::make_shared<TimedReply<int>>(
        [&](const Result<int>& result) { received.push_back(*result); });
    reply->start_timer(Deadline::after(std::chrono::hours(1)), 1);
    reply->set_timeout_response(2);
    EXPECT_FALSE(reply->has_responded());
    reply->respond_timed_out();
    reply->respond(3);
    EXPECT_TRUE(reply->has_responded());
    EXPECT_EQ(received, std::vector{2});
}

TEST(UpdateQueueFairness, BusyStrandYieldsItsThread) {
    ManualExecutor executor;
    UpdateQueue queue({.executor = &executor}, [](const std::vector<PendingUpdate>&) {});
    constexpr int kTasks = 100;
    int done = 0;
    // This behaves like a follower under load, which finds new messages after each step.
    std::function<void()> step = [&] {
        if (++done == kTasks) return;
        EXPECT_TRUE(queue.run_between_batches(step).ok());
    };
    ASSERT_TRUE(queue.run_between_batches(step).ok());
    int done_before_other_shard = 0;
    EXPECT_TRUE(executor.post([&] { done_before_other_shard = done; }).ok());
    executor.run_all();
    EXPECT_LT(done_before_other_shard, 10);
    EXPECT_EQ(done, kTasks);
}

}  // namespace
}  // namespace qdrantd::shard
