// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/purger.hpp"

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "shard/shard_meta.hpp"
#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

constexpr int kPurgeSeconds = 120;

/// The files of an empty shard with a pending purge.
class PendingPurge final : public ShardHost {
  public:
    PendingPurge(ShardTestEnv& env, const std::string& name)
        : directory_(::testing::TempDir() + "/purger_test_" + name),
          background_(std::make_shared<TaskGroup>(env.background)),
          purger(*this, *background_, 0) {
        EXPECT_TRUE(storage::remove_tree(directory_).ok());
        ShardData::Options options;
        options.directory = directory_;
        options.shared = &env.shared;
        options.schema.config = test_config();
        data_ = ShardData::open(std::move(options)).value();
        state_.open(data_);
        storage::WriteBatch batch;
        Purger::request(OpSeq(0), batch);
        EXPECT_TRUE(data_->store().write(batch, storage::Sync::kSync).ok());
    }
    PendingPurge(const PendingPurge&) = delete;
    PendingPurge& operator=(const PendingPurge&) = delete;
    ~PendingPurge() override {
        purger.stop();
        background_->stop();
        state_.close({ShardState::Phase::kOpen}, ShardState::Phase::kStopped, {});
        data_.reset();
        EXPECT_TRUE(storage::remove_tree(directory_).ok());
    }

    [[nodiscard]] const ShardState& state() const override {
        ++data_requests;
        return state_;
    }
    void fail(const Error& error) override { ADD_FAILURE() << describe(error); }
    void report_corruption(const Error& reason) override { fail(reason); }
    void on_applied() override {}
    void run_between_batches(Task /*task*/) override {}

    [[nodiscard]] bool finishes() const {
        return wait_until([this] { return purger.idle(); }, kPurgeSeconds) &&
               !data_->store().get(segment::kMetaFamily, kPurgeKey).value();
    }

  private:
    const std::string directory_;
    const std::shared_ptr<TaskGroup> background_;
    ShardState state_{{}, {test_config(), {}}};
    std::shared_ptr<ShardData> data_;

  public:
    mutable std::atomic<int> data_requests{0};  // one for each wake() and each attempt
    Purger purger;
};

class PurgerTest : public ::testing::Test {
  protected:
    void TearDown() override { install_fault_handler({}); }

    ShardTestEnv env_;
    std::atomic<int> rewrites_{0};
};

TEST_F(PurgerTest, RetriesCancelledPurge) {
    PendingPurge shard(env_, "cancelled");
    install_fault_handler([&](std::string_view name) {
        if (name == "shard.purge.rewrite" && ++rewrites_ == 1) shard.purger.cancel();
        return false;
    });
    shard.purger.wake();
    EXPECT_TRUE(shard.finishes());
    EXPECT_EQ(rewrites_.load(), 2);
}

TEST_F(PurgerTest, OnlyOneShardIsPurgedAtATime) {
    std::atomic<bool> released{false};
    PendingPurge first(env_, "first");
    PendingPurge second(env_, "second");
    install_fault_handler([&](std::string_view name) {
        if (name == "shard.purge.rewrite") {
            ++rewrites_;
            wait_until([&] { return released.load(); }, kPurgeSeconds);
        }
        return false;
    });
    first.purger.wake();
    EXPECT_TRUE(wait_until([this] { return rewrites_ == 1; }, kPurgeSeconds));
    second.purger.wake();
    // The second attempt shows that the first one gave up its thread.
    EXPECT_TRUE(wait_until([&] { return second.data_requests >= 3; }, kPurgeSeconds));
    EXPECT_EQ(rewrites_.load(), 1);
    released = true;
    EXPECT_TRUE(first.finishes());
    EXPECT_TRUE(second.finishes());
}

}  // namespace
}  // namespace qdrantd::shard
