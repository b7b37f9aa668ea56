// SPDX-License-Identifier: Apache-2.0
#include "collection/write/shard_cleanup.hpp"

#include <set>

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

/// A shard that stores only point ids.
class FakeIdShard final : public ShardClient {
  public:
    void update(model::WriteBatch batch, WriteOptions /*options*/,
                Reply<model::UpdateResult> reply) override {
        if (failure) return reply(*failure);
        const auto& removal = std::get<model::DeletePoints>(batch.operation());
        for (const auto& id : std::get<std::vector<model::PointId>>(removal.selector))
            points.erase(id);
        reply(model::UpdateResult{++operations, model::UpdateStatus::kCompleted});
    }
    void read(SharedRequest shared, ReadOptions /*options*/, Reply<ShardResponse> reply) override {
        const auto& request = std::get<model::ScrollRequest>(*shared);
        EXPECT_EQ(request.with_payload.kind, model::PayloadSelector::Kind::kNone);
        model::ScrollPage page;
        auto at = request.offset ? points.lower_bound(*request.offset) : points.begin();
        for (; at != points.end() && page.points.size() < request.limit; ++at)
            page.points.emplace_back().id = *at;
        if (at != points.end()) page.next_offset = *at;
        reply(ShardResponse(std::move(page)));
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq>) override {}

    std::set<model::PointId> points;
    std::uint64_t operations = 0;
    std::optional<Error> failure;
};

class ShardCleanupTest : public ::testing::Test {
  protected:
    ShardCleanupTest() {
        for (std::uint64_t id = 0; id < 12000; ++id)
            shard_->points.insert(model::PointId(id));
    }
    Result<model::UpdateResult> run(WriteOptions write_options) {
        std::optional<Result<model::UpdateResult>> outcome;
        const auto even = [](const model::PointId& id) { return id.number() % 2 == 0; };
        ShardCleanup::run({shard_, shard_, even, write_options},
                          [&](auto result) { outcome.emplace(std::move(result)); });
        return *outcome;
    }
    const std::shared_ptr<FakeIdShard> shard_ = std::make_shared<FakeIdShard>();
};

TEST_F(ShardCleanupTest, DeletesForeignPointsPageByPage) {
    const auto done = run({.wait = true});
    ASSERT_TRUE(done.ok());
    EXPECT_EQ(done->status, model::UpdateStatus::kCompleted);
    EXPECT_EQ(done->operation_id, 3U);
    EXPECT_EQ(shard_->points.size(), 6000U);
    EXPECT_TRUE(shard_->points.contains(model::PointId(11998)));
    EXPECT_FALSE(shard_->points.contains(model::PointId(11999)));
    EXPECT_FALSE(run({.wait = true})->operation_id) << "nothing is left to delete";
}

TEST_F(ShardCleanupTest, ContinuesAfterEarlyReply) {
    EXPECT_EQ(run({.wait = false})->status, model::UpdateStatus::kAcknowledged);
    EXPECT_EQ(shard_->points.size(), 6000U);
    const auto late = Deadline::after(std::chrono::seconds(-1));
    EXPECT_EQ(run({.wait = true, .deadline = late})->status, model::UpdateStatus::kWaitTimeout);
}

TEST_F(ShardCleanupTest, StopsAtFirstFailure) {
    shard_->failure = Error{ErrorCode::kIo, "full"};
    EXPECT_EQ(run({.wait = true}).error().message, "full");
}

}  // namespace
}  // namespace qdrantd::collection
