// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/bounded_calls.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using Numbers = std::vector<std::size_t>;

TEST(BoundedCalls, AnswersComeInTheOrderOfTheCalls) {
    std::vector<std::pair<std::size_t, Reply<std::size_t>>> open;
    std::optional<Result<Numbers>> on_result;
    BoundedCalls<std::size_t>::run(
        20,
        [&](std::size_t index, Reply<std::size_t> reply) {
            open.emplace_back(index, std::move(reply));
        },
        [&](Result<Numbers> numbers) { on_result = std::move(numbers); });
    std::size_t answered = 0;
    while (!open.empty()) {
        EXPECT_LE(open.size(), kConcurrentCallsMax);
        auto last = std::move(open.back());
        open.pop_back();
        last.second(last.first * 2);
        ++answered;
    }
    EXPECT_EQ(answered, 20U);
    ASSERT_TRUE(on_result && on_result->ok());
    for (std::size_t i = 0; i < 20; ++i)
        EXPECT_EQ((**on_result)[i], i * 2);
}

TEST(BoundedCalls, ManyThatAnswerAtOnceDoNotPileUp) {
    std::optional<std::size_t> sum;
    BoundedCalls<std::size_t>::run(
        1'000'000, [](std::size_t, Reply<std::size_t> reply) { reply(1); },
        [&](const Result<Numbers>& numbers) { sum = numbers->size(); });
    EXPECT_EQ(sum, 1'000'000U);
}

TEST(BoundedCalls, TheFirstErrorEndsTheRest) {
    std::size_t begun = 0;
    std::optional<Result<Numbers>> on_result;
    BoundedCalls<std::size_t>::run(
        100,
        [&](std::size_t index, Reply<std::size_t> reply) {
            ++begun;
            if (index == 3) return reply(Error{ErrorCode::kTimeout, "late"});
            reply(index);
        },
        [&](Result<Numbers> numbers) { on_result = std::move(numbers); });
    EXPECT_EQ(begun, 4U);
    ASSERT_TRUE(on_result && !on_result->ok());
    EXPECT_EQ(on_result->error().message, "late");
}

}  // namespace
}  // namespace qdrantd::cluster
