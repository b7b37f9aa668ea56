// SPDX-License-Identifier: Apache-2.0
#include "collection/write/rerouted_write.hpp"

#include <future>

#include <gtest/gtest.h>

#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {
namespace {

class ReroutedWriteTest : public ::testing::Test {
  protected:
    ~ReroutedWriteTest() override { pool_.stop(); }
    Result<model::UpdateResult> run(Duration timeout = std::chrono::seconds(30)) {
        auto promise = std::make_shared<std::promise<Result<model::UpdateResult>>>();
        ReroutedWrite::start(
            {model::DeletePoints{std::vector{model::PointId(7)}},
             {{"a"}, "b"},
             {true, Deadline::after(timeout), {}},
             [this](const auto& /*keys*/) { return held_-- > 0; },
             [this](auto operation, const auto& keys, auto /*options*/, auto reply) {
                 EXPECT_EQ(std::get<std::vector<model::PointId>>(
                               std::get<model::DeletePoints>(operation).selector)
                               .size(),
                           1U);
                 EXPECT_EQ(keys.fallback, model::ShardKey("b"));
                 ++attempts_;
                 if (stale_-- > 0) return reply(stale_error());
                 reply(model::UpdateResult{9, model::UpdateStatus::kCompleted});
             },
             &pool_},
            [promise](auto result) { promise->set_value(std::move(result)); });
        return promise->get_future().get();
    }
    static Error stale_error() {
        WriteFence fence;
        fence.reject_older(2);
        return fence.enter(1).error();
    }
    ThreadPool pool_{{.name = "test", .threads = 1}};
    std::atomic<int> held_ = 0;
    std::atomic<int> stale_ = 0;
    std::atomic<int> attempts_ = 0;
};

TEST_F(ReroutedWriteTest, WaitsForCutoverAndReroutesAfterRejection) {
    EXPECT_EQ(run()->operation_id, 9U);
    EXPECT_EQ(attempts_, 1);
    held_ = 2;
    stale_ = 2;
    EXPECT_EQ(run()->operation_id, 9U);
    EXPECT_EQ(attempts_, 4);
}

TEST_F(ReroutedWriteTest, TimesOutAtDeadline) {
    held_ = 1 << 30;
    EXPECT_EQ(run(std::chrono::milliseconds(30)).error().code, ErrorCode::kTimeout);
    EXPECT_EQ(attempts_, 0);
}

}  // namespace
}  // namespace qdrantd::collection
