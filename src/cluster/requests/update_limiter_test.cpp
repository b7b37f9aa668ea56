// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/update_limiter.hpp"

#include <gtest/gtest.h>

#include <future>
#include <vector>

namespace qdrantd::cluster {
namespace {

void run_without_deadline(UpdateLimiter& limiter, Task begin) {
    limiter.run(Deadline::never(), std::move(begin), [](const Error&) { ADD_FAILURE(); });
}

TEST(UpdateLimiter, AnUpdateThatWaitsPastItsDeadlineFailsAndNeverBegins) {
    const auto limiter = std::make_shared<UpdateLimiter>(1);
    run_without_deadline(*limiter, [] {});
    const auto expired = std::make_shared<std::promise<Error>>();
    limiter->run(
        Deadline::after(std::chrono::milliseconds(1)), [] { ADD_FAILURE(); },
        [limiter, expired](Error error) {
            limiter->leave();
            expired->set_value(std::move(error));
        });
    EXPECT_EQ(expired->get_future().get().code, ErrorCode::kTimeout);
    bool started = false;
    run_without_deadline(*limiter, [&] { started = true; });
    EXPECT_FALSE(started) << "the first update is still running";
    limiter->leave();
    EXPECT_TRUE(started);
}

TEST(UpdateLimiter, StartsWaitingUpdatesInOrder) {
    UpdateLimiter limiter(2);
    std::vector<int> started;
    for (int i = 0; i < 4; ++i)
        run_without_deadline(limiter, [&started, i] { started.push_back(i); });
    EXPECT_EQ(started, (std::vector<int>{0, 1}));
    limiter.leave();
    EXPECT_EQ(started, (std::vector<int>{0, 1, 2}));
    limiter.leave();
    limiter.leave();
    limiter.leave();
    EXPECT_EQ(started.size(), 4U);
}

TEST(UpdateLimiter, SynchronousUpdatesDoNotRecurse) {
    UpdateLimiter limiter(1);
    int ended = 0;
    const auto end = [&] {
        ++ended;
        limiter.leave();
    };
    run_without_deadline(limiter, [&] {
        for (std::size_t i = 0; i < UpdateLimiter::kWaitingMax; ++i) {
            EXPECT_TRUE(limiter.check_capacity().ok());
            run_without_deadline(limiter, end);
        }
        EXPECT_FALSE(limiter.check_capacity().ok());
        end();
    });
    EXPECT_EQ(ended, 1 + static_cast<int>(UpdateLimiter::kWaitingMax));
}

}  // namespace
}  // namespace qdrantd::cluster
