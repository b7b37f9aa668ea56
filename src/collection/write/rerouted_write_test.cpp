// SPDX-License-Identifier: Apache-2.0
#include "collection/write/rerouted_write.hpp"

#include <atomic>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>

#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {
namespace {

class ReroutedWriteTest : public ::testing::Test {
  protected:
    ~ReroutedWriteTest() override { pool_.stop(); }
    Result<model::UpdateResult> run(Duration timeout = std::chrono::seconds(30)) {
        const auto attempt = [this](Reply<model::UpdateResult> reply) {
            ++attempts_;
            if (stale_-- > 0) return reply(stale_error());
            reply(model::UpdateResult{9, model::UpdateStatus::kCompleted});
        };
        return sync_wait<model::UpdateResult>([&](auto reply) {
            write_with_rerouting(attempt, Deadline::after(timeout), pool_, std::move(reply));
        });
    }
    static Error stale_error() {
        WriteFence fence;
        fence.reject_older(2);
        return fence.enter(1).error();
    }
    ThreadPool pool_{{.name = "test", .threads = 1}};
    std::atomic<int> stale_ = 0;
    std::atomic<int> attempts_ = 0;
};

TEST_F(ReroutedWriteTest, ReroutesAfterRejection) {
    EXPECT_EQ(run()->operation_id, 9U);
    EXPECT_EQ(attempts_, 1);
    stale_ = 2;
    EXPECT_EQ(run()->operation_id, 9U);
    EXPECT_EQ(attempts_, 4);
}

TEST_F(ReroutedWriteTest, TimesOutAtDeadline) {
    stale_ = 1 << 30;
    EXPECT_EQ(run(std::chrono::milliseconds(30)).error().code, ErrorCode::kTimeout);
}

}  // namespace
}  // namespace qdrantd::collection
