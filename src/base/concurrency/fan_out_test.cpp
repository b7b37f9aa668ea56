// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/fan_out.hpp>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

using Numbers = std::vector<std::size_t>;

TEST(FanOut, ReturnsResultsInCallOrder) {
    std::vector<std::pair<std::size_t, Reply<std::size_t>>> pending;
    std::optional<Result<Numbers>> outcome;
    FanOut<std::size_t>::run(
        20,
        [&](std::size_t index, Reply<std::size_t> reply) {
            pending.emplace_back(index, std::move(reply));
        },
        [&](Result<Numbers> numbers) { outcome = std::move(numbers); });
    std::size_t replied = 0;
    while (!pending.empty()) {
        EXPECT_LE(pending.size(), kConcurrentCallsMax);
        auto last = std::move(pending.back());
        pending.pop_back();
        last.second(last.first * 2);
        ++replied;
    }
    EXPECT_EQ(replied, 20U);
    ASSERT_TRUE(outcome && outcome->ok());
    for (std::size_t i = 0; i < 20; ++i)
        EXPECT_EQ((**outcome)[i], i * 2);
}

TEST(FanOut, SynchronousRepliesDoNotRecurse) {
    std::optional<std::size_t> result_count;
    FanOut<std::size_t>::run(
        1'000'000, [](std::size_t, Reply<std::size_t> reply) { reply(1); },
        [&](const Result<Numbers>& numbers) { result_count = numbers->size(); });
    EXPECT_EQ(result_count, 1'000'000U);
}

TEST(FanOut, StopsAtFirstError) {
    std::size_t started = 0;
    std::optional<Result<Numbers>> outcome;
    FanOut<std::size_t>::run(
        100,
        [&](std::size_t index, Reply<std::size_t> reply) {
            ++started;
            if (index == 3) return reply(Error{ErrorCode::kTimeout, "late"});
            reply(index);
        },
        [&](Result<Numbers> numbers) { outcome = std::move(numbers); });
    EXPECT_EQ(started, 4U);
    ASSERT_TRUE(outcome && !outcome->ok());
    EXPECT_EQ(outcome->error().message, "late");
}

}  // namespace
}  // namespace qdrantd
