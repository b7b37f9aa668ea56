// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/byte_budget.hpp>

#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/response_budget.hpp>

namespace qdrantd {
namespace {

using std::chrono::milliseconds;

TEST(ByteBudget, GivesWhatIsLeftAndOneThatIsTooLargeAlone) {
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

TEST(ByteBudget, WaitsForRoomUntilTheDeadline) {
    const auto budget = ByteBudget::make(100);
    auto held = budget->take(100);
    EXPECT_FALSE(budget->take_until(1, Deadline::after(milliseconds(10))));
    EXPECT_EQ(budget->used(), 100U);
    std::thread waiter([&] { EXPECT_TRUE(budget->take_until(100, Deadline::never())); });
    held.reset();
    waiter.join();
    EXPECT_EQ(budget->used(), 0U);
}

TEST(ByteBudget, WakesEverybodyInTurn) {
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

TEST(ResponseReservation, LargeAnswersShareABoundOfTheirOwn) {
    const ResponseBudget rooms(
        {.response_bytes_max = 80, .large_total_bytes_max = 100, .small_response_bytes_max = 10, .small_total_bytes_max = 20});
    const auto large = rooms.make();
    for (int i = 0; i < 8; ++i)
        EXPECT_TRUE(large->take(10).ok());
    EXPECT_EQ(large->bytes(), 80U);
    const auto over = large->take(1);
    EXPECT_EQ(over.error().code, ErrorCode::kBadRequest);
    EXPECT_TRUE(large->rejected());

    const auto other = rooms.make();
    EXPECT_TRUE(other->take(10).ok());
    const auto crowded = other->take(11);
    EXPECT_EQ(crowded.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(crowded.error().retry_after_sec, 1U);
    // Small ones go on, as many as fit into theirs.
    const auto small = rooms.make();
    EXPECT_TRUE(small->take(10).ok());
    EXPECT_FALSE(rooms.make()->take(1).ok());

    large->shrink_to(50);
    EXPECT_EQ(large->bytes(), 50U);
    EXPECT_TRUE(other->take(40).ok());
    EXPECT_EQ(other->bytes(), 50U);
    // What grew out of the small ones has left its room there.
    EXPECT_TRUE(rooms.make()->take(10).ok());
}

}  // namespace
}  // namespace qdrantd
