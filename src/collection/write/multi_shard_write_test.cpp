// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_shard_write.hpp"

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

using RoomReply = Reply<std::unique_ptr<shard::UpdatePermit>>;

/// Grants, keeps or refuses requests for room; counts what is queued and given back.
class FakeShard final : public ShardClient {
  public:
    enum class Way { kGrant, kHold, kRefuse };

    class Room final : public shard::UpdatePermit {
      public:
        explicit Room(FakeShard& shard) : shard_(shard) {}
        ~Room() override { --shard_.rooms; }
        void update(model::UpdateOperation operation, WriteOptions options,
                    Reply<model::UpdateResult> reply) override {
            shard_.update(std::move(operation), options, std::move(reply));
        }

      private:
        FakeShard& shard_;
    };

    void reserve(const model::UpdateOperation& /*operation*/, Deadline /*deadline*/,
                 RoomReply reply) override {
        asked = true;
        if (way == Way::kRefuse) return reply(Error{ErrorCode::kUnavailable, "full"});
        if (way == Way::kHold) return void(held = std::move(reply));
        grant(std::move(reply));
    }
    void grant(RoomReply reply) {
        ++rooms;
        reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<Room>(*this)));
    }
    void update(model::UpdateOperation /*operation*/, WriteOptions /*options*/,
                Reply<model::UpdateResult> reply) override {
        ++updates;
        if (failure) return reply(*failure);
        reply(model::UpdateResult{7, model::UpdateStatus::kCompleted});
    }
    void query(model::QueryRequest, ReadOptions, Reply<std::vector<model::ScoredPoint>>) override {}
    void retrieve(model::RetrieveRequest, ReadOptions, Reply<std::vector<model::Record>>) override {
    }
    void scroll(model::ScrollRequest, ReadOptions, Reply<model::ScrollPage>) override {}
    void count(model::CountRequest, ReadOptions, Reply<std::uint64_t>) override {}
    void facet(model::FacetRequest, ReadOptions, Reply<std::vector<model::FacetHit>>) override {}
    void info(ReadOptions, Reply<shard::ShardInfo>) override {}
    void sizes(ReadOptions, Reply<model::StoredSizes>) override {}
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq>) override {}

    Way way = Way::kGrant;
    std::optional<Error> failure;  // of updates
    RoomReply held;
    bool asked = false;
    int rooms = 0;
    int updates = 0;
};

class SpreadWriteTest : public ::testing::Test {
  protected:
    void run() {
        MultiShardWrite::Options options;
        for (auto& shard : shards_)
            options.parts.push_back(
                {&shard, model::DeletePoints{std::vector<model::PointId>{model::PointId(1)}}});
        MultiShardWrite::run(std::move(options), [this](Result<model::UpdateResult> result) {
            answer_.emplace(std::move(result));
        });
    }

    std::array<FakeShard, 3> shards_;
    std::optional<Result<model::UpdateResult>> answer_;
};

TEST_F(SpreadWriteTest, WritesEveryPart) {
    run();
    ASSERT_TRUE(answer_);
    ASSERT_TRUE(answer_->ok());
    EXPECT_EQ((*answer_)->operation_id, 7U);
    for (const auto& shard : shards_) {
        EXPECT_EQ(shard.updates, 1);
        EXPECT_EQ(shard.rooms, 0);
        EXPECT_TRUE(shard.asked);
    }
}

TEST_F(SpreadWriteTest, AShardWithoutRoomLetsNothingBeWritten) {
    shards_[2].way = FakeShard::Way::kRefuse;
    run();
    ASSERT_TRUE(answer_);
    EXPECT_EQ(answer_->error().message, "full");
    for (const auto& shard : shards_) {
        EXPECT_EQ(shard.updates, 0);
        EXPECT_EQ(shard.rooms, 0) << "given back";
    }
}

TEST_F(SpreadWriteTest, NothingIsQueuedBeforeAllHaveRoom) {
    shards_[1].way = FakeShard::Way::kHold;
    run();
    EXPECT_FALSE(answer_);
    EXPECT_EQ(shards_[0].rooms, 1);
    EXPECT_EQ(shards_[0].updates, 0);
    EXPECT_FALSE(shards_[2].asked) << "in the order of the shards";
    shards_[1].grant(std::move(shards_[1].held));
    ASSERT_TRUE(answer_);
    EXPECT_TRUE(answer_->ok());
    for (const auto& shard : shards_)
        EXPECT_EQ(shard.updates, 1);
}

TEST_F(SpreadWriteTest, ARefusalAfterWaitingGivesTheOthersBack) {
    shards_[1].way = FakeShard::Way::kHold;
    run();
    shards_[1].held(Error{ErrorCode::kTimeout, "late"});
    ASSERT_TRUE(answer_);
    EXPECT_EQ(answer_->error().code, ErrorCode::kTimeout);
    EXPECT_EQ(shards_[0].rooms, 0);
    EXPECT_EQ(shards_[0].updates, 0);
}

TEST_F(SpreadWriteTest, AFailureTellsHowManyShardsFailed) {
    shards_[1].failure = Error{ErrorCode::kNotFound, "No point with id 7 found"};
    run();
    ASSERT_TRUE(answer_);
    EXPECT_EQ(answer_->error().code, ErrorCode::kNotFound);
    EXPECT_EQ(answer_->error().message,
              "1 out of 3 shards failed to apply operation. First error captured: "
              "No point with id 7 found");
    for (const auto& shard : shards_)
        EXPECT_EQ(shard.updates, 1);
}

TEST_F(SpreadWriteTest, WhereAllFailTheFirstFailureIsTheAnswer) {
    for (auto& shard : shards_)
        shard.failure = Error{ErrorCode::kNotFound, "No point with id 7 found"};
    run();
    ASSERT_TRUE(answer_);
    EXPECT_EQ(answer_->error().message, "No point with id 7 found");
}

TEST_F(SpreadWriteTest, AClientWithoutQueueHasRoomWhenItIsUsed) {
    run();
    std::unique_ptr<shard::UpdatePermit> room;
    shards_[0].ShardClient::reserve(model::DeletePoints{}, Deadline::never(),
                                    [&](auto got) { room = std::move(*got); });
    const int before = shards_[0].updates;
    room->update(model::DeletePoints{std::vector<model::PointId>{}}, {},
                 [](const Result<model::UpdateResult>& result) { EXPECT_TRUE(result.ok()); });
    EXPECT_EQ(shards_[0].updates, before + 1);
}

}  // namespace
}  // namespace qdrantd::collection
