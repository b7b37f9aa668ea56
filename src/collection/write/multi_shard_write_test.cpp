// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_shard_write.hpp"

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

using PermitReply = Reply<std::unique_ptr<shard::UpdatePermit>>;

/// Grants, holds or rejects requests for permits, and counts updates and outstanding permits.
class FakeQueueShard final : public ShardClient {
  public:
    enum class Mode { kGrant, kHold, kReject };

    class Permit final : public shard::UpdatePermit {
      public:
        explicit Permit(FakeQueueShard& shard) : shard_(shard) {}
        ~Permit() override { --shard_.permits; }
        void update(model::WriteBatch batch, WriteOptions options,
                    Reply<model::UpdateResult> reply) override {
            shard_.update(std::move(batch), options, std::move(reply));
        }

      private:
        FakeQueueShard& shard_;
    };

    void reserve(const model::WriteBatch& /*batch*/, Deadline /*deadline*/,
                 PermitReply reply) override {
        reserve_called = true;
        if (mode == Mode::kReject) return reply(Error{ErrorCode::kUnavailable, "full"});
        if (mode == Mode::kHold) return void(held = std::move(reply));
        grant(std::move(reply));
    }
    void grant(PermitReply reply) {
        ++permits;
        reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<Permit>(*this)));
    }
    void update(model::WriteBatch /*batch*/, WriteOptions /*options*/,
                Reply<model::UpdateResult> reply) override {
        ++updates;
        if (failure) return reply(*failure);
        reply(model::UpdateResult{7, model::UpdateStatus::kCompleted});
    }
    void read(SharedRequest, ReadOptions, Reply<ShardResponse>) override {}
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq>) override {}

    Mode mode = Mode::kGrant;
    std::optional<Error> failure;  // returned by update()
    PermitReply held;
    bool reserve_called = false;
    int permits = 0;
    int updates = 0;
};

class MultiShardWriteTest : public ::testing::Test {
  protected:
    void run() {
        MultiShardWrite::Options options;
        for (auto& shard : shards_)
            options.parts.push_back(
                {&shard, model::DeletePoints{std::vector<model::PointId>{model::PointId(1)}}});
        MultiShardWrite::run(std::move(options), [this](Result<model::UpdateResult> result) {
            result_.emplace(std::move(result));
        });
    }

    std::array<FakeQueueShard, 3> shards_;
    std::optional<Result<model::UpdateResult>> result_;
};

TEST_F(MultiShardWriteTest, WritesEveryPart) {
    run();
    ASSERT_TRUE(result_);
    ASSERT_TRUE(result_->ok());
    EXPECT_EQ((*result_)->operation_id, 7U);
    for (const auto& shard : shards_) {
        EXPECT_EQ(shard.updates, 1);
        EXPECT_EQ(shard.permits, 0);
        EXPECT_TRUE(shard.reserve_called);
    }
}

TEST_F(MultiShardWriteTest, WritesNothingIfOnePermitIsDenied) {
    shards_[2].mode = FakeQueueShard::Mode::kReject;
    run();
    ASSERT_TRUE(result_);
    EXPECT_EQ(result_->error().message, "full");
    for (const auto& shard : shards_) {
        EXPECT_EQ(shard.updates, 0);
        EXPECT_EQ(shard.permits, 0) << "permits are released";
    }
}

TEST_F(MultiShardWriteTest, QueuesNothingUntilAllPermitsAreGranted) {
    shards_[1].mode = FakeQueueShard::Mode::kHold;
    run();
    EXPECT_FALSE(result_);
    EXPECT_EQ(shards_[0].permits, 1);
    EXPECT_EQ(shards_[0].updates, 0);
    EXPECT_FALSE(shards_[2].reserve_called) << "permits are reserved in shard order";
    shards_[1].grant(std::move(shards_[1].held));
    ASSERT_TRUE(result_);
    EXPECT_TRUE(result_->ok());
    for (const auto& shard : shards_)
        EXPECT_EQ(shard.updates, 1);
}

TEST_F(MultiShardWriteTest, ReleasesPermitsAfterLateRejection) {
    shards_[1].mode = FakeQueueShard::Mode::kHold;
    run();
    shards_[1].held(Error{ErrorCode::kTimeout, "late"});
    ASSERT_TRUE(result_);
    EXPECT_EQ(result_->error().code, ErrorCode::kTimeout);
    EXPECT_EQ(shards_[0].permits, 0);
    EXPECT_EQ(shards_[0].updates, 0);
}

TEST_F(MultiShardWriteTest, ReportsNumberOfFailedShards) {
    shards_[1].failure = Error{ErrorCode::kNotFound, "No point with id 7 found"};
    run();
    ASSERT_TRUE(result_);
    EXPECT_EQ(result_->error().code, ErrorCode::kNotFound);
    EXPECT_EQ(result_->error().message,
              "1 out of 3 shards failed to apply operation. First error captured: "
              "No point with id 7 found");
    for (const auto& shard : shards_)
        EXPECT_EQ(shard.updates, 1);
}

TEST_F(MultiShardWriteTest, ReturnsFirstFailureIfAllShardsFail) {
    for (auto& shard : shards_)
        shard.failure = Error{ErrorCode::kNotFound, "No point with id 7 found"};
    run();
    ASSERT_TRUE(result_);
    EXPECT_EQ(result_->error().message, "No point with id 7 found");
}

TEST_F(MultiShardWriteTest, DefaultPermitForwardsUpdate) {
    run();
    std::unique_ptr<shard::UpdatePermit> permit;
    shards_[0].ShardClient::reserve(model::DeletePoints{}, Deadline::never(),
                                    [&](auto granted) { permit = std::move(*granted); });
    const int before = shards_[0].updates;
    permit->update(model::DeletePoints{std::vector<model::PointId>{}}, {},
                   [](const Result<model::UpdateResult>& result) { EXPECT_TRUE(result.ok()); });
    EXPECT_EQ(shards_[0].updates, before + 1);
}

}  // namespace
}  // namespace qdrantd::collection
