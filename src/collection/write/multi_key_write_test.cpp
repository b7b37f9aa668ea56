// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_key_write.hpp"

#include <future>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd::collection {
namespace {

using IdList = std::vector<model::PointId>;

/// `existing_` holds the points that exist under some key. `failure_` makes every step fail.
class MultiKeyWriteTest : public ::testing::Test {
  protected:
    ~MultiKeyWriteTest() override { pool_.stop(); }

    Result<model::UpdateResult> run(model::UpdateOperation operation, bool wait = true) {
        auto promise = std::make_shared<std::promise<Result<model::UpdateResult>>>();
        MultiKeyWrite::start(
            {split_point_update(operation), wait,
             [this](model::UpdateOperation step, auto reply) {
                 written_.push_back(std::move(step));
                 if (failure_) return reply(*failure_);
                 reply(model::UpdateResult{written_.size(), model::UpdateStatus::kCompleted});
             },
             [this](const auto& request, auto reply) {
                 std::vector<model::Record> found;
                 for (const auto& id : request.ids) {
                     if (existing_.contains(id)) found.push_back({id, {}, {}, {}, {}});
                 }
                 reply(std::move(found));
             },
             &pool_},
            [promise](auto result) { promise->set_value(std::move(result)); });
        return promise->get_future().get();
    }

    ThreadPool pool_{{.name = "test", .threads = 1}};
    std::set<model::PointId> existing_{model::PointId(3), model::PointId(4)};
    std::vector<model::UpdateOperation> written_;
    std::optional<Error> failure_;
};

TEST_F(MultiKeyWriteTest, RequiresPointUnderAtLeastOneKey) {
    const IdList both{model::PointId(4), model::PointId(3), model::PointId(4)};
    const auto result = run(model::ClearPayload{both});
    ASSERT_TRUE(result.ok());
    EXPECT_EQ(result->operation_id, 1U);
    const auto& step = std::get<model::ClearPayload>(written_.front());
    const auto& filter = std::get<model::Filter>(step.selector);
    EXPECT_EQ(std::get<model::HasIdCondition>(filter.must.front()).ids,
              (IdList{model::PointId(3), model::PointId(4)}));
    const auto missing = run(model::ClearPayload{IdList{model::PointId(3), model::PointId(9)}});
    EXPECT_EQ(missing.error().code, ErrorCode::kNotFound);
    EXPECT_EQ(missing.error().message, "No point with id 9 found");
    EXPECT_TRUE(run(model::ClearPayload{IdList{model::PointId(9)}}, false).ok());
}

TEST_F(MultiKeyWriteTest, UpdatesVectorsInChunksDespiteMissingPoints) {
    model::UpdateVectors update;
    for (std::uint64_t id = 0; id < 70; ++id) {
        update.points.push_back({model::PointId(id), {}});
        existing_.emplace(id);
    }
    failure_ = Error{ErrorCode::kNotFound, "No point with id 1 found"};
    EXPECT_EQ(run(update)->status, model::UpdateStatus::kCompleted);
    ASSERT_EQ(written_.size(), 3U);
    EXPECT_EQ(std::get<model::UpdateVectors>(written_[2]).points.size(), 6U);
    failure_ = Error{ErrorCode::kUnavailable, "unreachable"};
    EXPECT_EQ(run(update).error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(written_.size(), 4U);
}

TEST_F(MultiKeyWriteTest, DeletesVectorsByIdsAndFilter) {
    const auto result =
        run(model::DeleteVectors{{"v"}, IdList{model::PointId(3)}, model::Filter{}});
    ASSERT_TRUE(result.ok());
    const auto& step = std::get<model::DeleteVectors>(written_.front());
    EXPECT_FALSE(step.ids);
    EXPECT_EQ(step.filter->should.size(), 2U);
}

TEST_F(MultiKeyWriteTest, DoesNotSplitOtherOperations) {
    for (model::UpdateOperation operation :
         {model::UpdateOperation(model::UpsertPoints{}),
          model::UpdateOperation(model::DeletePoints{IdList{model::PointId(1)}}),
          model::UpdateOperation(model::ClearPayload{model::Filter{}})}) {
        EXPECT_TRUE(split_point_update(operation).steps.empty());
    }
}

}  // namespace
}  // namespace qdrantd::collection
