// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/update_limiter.hpp"

#include <gtest/gtest.h>

#include <future>
#include <vector>

namespace qdrantd::cluster {
namespace {

void run_without_deadline(UpdateLimiter& turns, Task begin) {
    turns.run(Deadline::never(), std::move(begin), [](const Error&) { ADD_FAILURE(); });
}

TEST(UpdateLimiter, AnUpdateThatWaitsPastItsDeadlineFailsAndNeverBegins) {
    const auto turns = std::make_shared<UpdateLimiter>(1);
    run_without_deadline(*turns, [] {});
    const auto expired = std::make_shared<std::promise<Error>>();
    turns->run(
        Deadline::after(std::chrono::milliseconds(1)), [] { ADD_FAILURE(); },
        [turns, expired](Error error) {
            turns->leave();
            expired->set_value(std::move(error));
        });
    EXPECT_EQ(expired->get_future().get().code, ErrorCode::kTimeout);
    bool begun = false;
    run_without_deadline(*turns, [&] { begun = true; });
    EXPECT_FALSE(begun) << "the first update is still running";
    turns->leave();
    EXPECT_TRUE(begun);
}

TEST(UpdateLimiter, OthersWaitInTheirOrder) {
    UpdateLimiter turns(2);
    std::vector<int> begun;
    for (int i = 0; i < 4; ++i)
        run_without_deadline(turns, [&begun, i] { begun.push_back(i); });
    EXPECT_EQ(begun, (std::vector<int>{0, 1}));
    turns.leave();
    EXPECT_EQ(begun, (std::vector<int>{0, 1, 2}));
    turns.leave();
    turns.leave();
    turns.leave();
    EXPECT_EQ(begun.size(), 4U);
}

TEST(UpdateLimiter, ManyThatEndAtOnceDoNotPileUp) {
    UpdateLimiter turns(1);
    int ended = 0;
    const auto end = [&] {
        ++ended;
        turns.leave();
    };
    run_without_deadline(turns, [&] {
        for (std::size_t i = 0; i < UpdateLimiter::kWaitingMax; ++i) {
            EXPECT_TRUE(turns.check_capacity().ok());
            run_without_deadline(turns, end);
        }
        EXPECT_FALSE(turns.check_capacity().ok());
        end();
    });
    EXPECT_EQ(ended, 1 + static_cast<int>(UpdateLimiter::kWaitingMax));
}

}  // namespace
}  // namespace qdrantd::cluster
