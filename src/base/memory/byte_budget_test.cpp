// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/byte_budget.hpp>

#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/response_budget.hpp>

namespace qdrantd {
namespace {

using std::chrono::milliseconds;

TEST(ByteBudget, GrantsOversizedReservationOnlyWhenUnused) {
    const auto budget = ByteBudget::make(100);
    auto first = budget->take(60);
    ASSERT_TRUE(first);
    EXPECT_FALSE(budget->take(41));
    auto second = budget->take(40);
    ASSERT_TRUE(second);
    first->join(std::move(*second));
    EXPECT_EQ(first->bytes(), 100U);
    first->shrink(10);
    EXPECT_EQ(budget->used(), 10U);
    EXPECT_FALSE(budget->take(101));
    first.reset();
    EXPECT_TRUE(budget->take(101));
    EXPECT_EQ(budget->used(), 0U);
}

TEST(ByteBudget, WaitsForCapacityUntilTheDeadline) {
    const auto budget = ByteBudget::make(100);
    auto held = budget->take(100);
    EXPECT_FALSE(budget->take_until(1, Deadline::after(milliseconds(10))));
    EXPECT_EQ(budget->used(), 100U);
    std::thread waiter([&] { EXPECT_TRUE(budget->take_until(100, Deadline::never())); });
    held.reset();
    waiter.join();
    EXPECT_EQ(budget->used(), 0U);
}

TEST(ByteBudget, WakesAllWaiters) {
    const auto budget = ByteBudget::make(100);
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < 8; ++i) {
        threads.emplace_back([&, i] {
            for (int round = 0; round < 2000; ++round) {
                const auto hold = budget->take_until(30 + 10 * i, Deadline::never());
                EXPECT_LE(budget->used(), 100U);
            }
        });
    }
    for (auto& thread : threads)
        thread.join();
    EXPECT_EQ(budget->used(), 0U);
}

TEST(ResponseReservation, LargeResponsesHaveASeparateBudget) {
    const ResponseBudget budget({.response_bytes_max = 80,
                                 .large_total_bytes_max = 100,
                                 .small_response_bytes_max = 10,
                                 .small_total_bytes_max = 20});
    const auto large = budget.make();
    for (int i = 0; i < 8; ++i)
        EXPECT_TRUE(large->take(10).ok());
    EXPECT_EQ(large->bytes(), 80U);
    const auto oversized = large->take(1);
    EXPECT_EQ(oversized.error().code, ErrorCode::kBadRequest);
    EXPECT_TRUE(large->rejected());

    const auto other = budget.make();
    EXPECT_TRUE(other->take(10).ok());
    const auto exhausted = other->take(11);
    EXPECT_EQ(exhausted.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(exhausted.error().retry_after_sec, 1U);
    // Small responses are still accepted, up to their own budget.
    const auto small = budget.make();
    EXPECT_TRUE(small->take(10).ok());
    EXPECT_FALSE(budget.make()->take(1).ok());

    large->shrink_to(50);
    EXPECT_EQ(large->bytes(), 50U);
    EXPECT_TRUE(other->take(40).ok());
    EXPECT_EQ(other->bytes(), 50U);
    // The response that became large has released its share of the small budget.
    EXPECT_TRUE(budget.make()->take(10).ok());
}

}  // namespace
}  // namespace qdrantd
