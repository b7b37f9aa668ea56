// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/match.hpp>

#include <cmath>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

TEST(Numbers, CompareWithoutRounding) {
    constexpr std::int64_t kBig = (std::int64_t{1} << 53) + 1;  // No double equals this value.
    const auto big = static_cast<double>(kBig - 1);
    EXPECT_TRUE(compare_numbers(kBig, big) > 0);
    EXPECT_TRUE(compare_numbers(big, kBig) < 0);
    EXPECT_TRUE(compare_numbers(kBig - 1, big) == 0);
    EXPECT_TRUE(compare_numbers(-kBig, -big) < 0);
    EXPECT_TRUE(compare_numbers(INT64_MAX, 0x1p63) < 0);
    EXPECT_TRUE(compare_numbers(INT64_MIN, -0x1p63) == 0);
    EXPECT_TRUE(compare_numbers(INT64_MIN, -1e300) > 0);
    EXPECT_TRUE(compare_numbers(UINT64_MAX, 0x1p64) < 0);
    EXPECT_TRUE(compare_numbers(std::uint64_t{0}, -0.5) > 0);
    EXPECT_TRUE(compare_numbers(std::uint64_t{0}, -0.0) == 0);
    EXPECT_TRUE(compare_numbers(std::int64_t{-1}, UINT64_MAX) < 0);
    EXPECT_TRUE(compare_numbers(std::int64_t{-1}, -1.5) > 0);
    EXPECT_TRUE(compare_numbers(std::int64_t{1}, 1.5) < 0);
    EXPECT_TRUE(compare_numbers(1.5, std::int64_t{2}) < 0);
    for (const auto order : {compare_numbers(std::int64_t{1}, std::nan("")),
                             compare_numbers(std::nan(""), std::uint64_t{1})}) {
        EXPECT_TRUE(order == std::partial_ordering::unordered);
    }
}

TEST(Numbers, LieWithinBoundsOfAnyType) {
    const ExactRange range{.gt = std::int64_t{1}, .lte = UINT64_MAX};
    EXPECT_FALSE(within(range, std::int64_t{1}));
    EXPECT_TRUE(within(range, 1.5));
    EXPECT_TRUE(within(range, UINT64_MAX));
    EXPECT_FALSE(within(range, 0x1p64));
    EXPECT_FALSE(within(Range{.gt = std::nan("")}, std::int64_t{1}));
}

TEST(TextMatcher, CountsTextsTogether) {
    TextMatcher matcher({MatchText::Kind::kText, "red shoes"});
    EXPECT_FALSE(matcher.matches("red"));
    EXPECT_FALSE(matcher.matches("shoes"));
    matcher.begin();
    EXPECT_FALSE(matcher.add("Red, red!"));
    EXPECT_TRUE(matcher.add("old shoes"));
}

TEST(TextMatcher, FindsPhrasesThatRepeatThemselves) {
    TextMatcher matcher({MatchText::Kind::kPhrase, "a b a c"});
    EXPECT_TRUE(matcher.matches("a b a b a c"));
    EXPECT_FALSE(matcher.matches("a b a b c a"));
    TextMatcher code({MatchText::Kind::kPhrase, "hashmap"},
                     std::make_shared<const text::Analyzer>(
                         *text::Analyzer::make({.tokenizer = text::Tokenizer::kCode})));
    EXPECT_TRUE(code.matches("HashMap::new"));
    TextMatcher prefixes({MatchText::Kind::kPhrase, "big house"},
                         std::make_shared<const text::Analyzer>(
                             *text::Analyzer::make({.tokenizer = text::Tokenizer::kPrefix})));
    EXPECT_TRUE(prefixes.matches("a big house"));
    EXPECT_FALSE(prefixes.matches("a big old house"));
}

}  // namespace
}  // namespace qdrantd::model
