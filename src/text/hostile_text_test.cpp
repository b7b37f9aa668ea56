// SPDX-License-Identifier: Apache-2.0
// Analyzers must take bounded time and space on arbitrary input.
#include <array>
#include <cstdlib>
#include <string>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {
namespace {

constexpr std::array kTokenizers{Tokenizer::kWord, Tokenizer::kWhitespace, Tokenizer::kPrefix,
                                 Tokenizer::kMultilingual, Tokenizer::kCode};
constexpr std::array kModes{AnalysisMode::kDocument, AnalysisMode::kFilter, AnalysisMode::kAnyWord,
                            AnalysisMode::kRanking, AnalysisMode::kPhrase};
constexpr std::array<std::string_view, 20> kPieces{
    "a",  "B",  "_",      "9",      " ",    "\u0301",   "\u00df", "\u0130", "\u05d0", "\u0643",
    "漢", "カ", "\u0e01", "\u0e33", "\xff", "\xe2\x82", "\xf0",   "\u200d", "\ufdfa", "\U0001d400"};

std::uint64_t text_seed() {
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured == nullptr ? Random::entropy() : std::strtoull(configured, nullptr, 10);
}

std::string random_text(Random& random) {
    std::string text;
    for (auto left = random.below(60); left > 0; --left) {
        if (random.below(4) == 0) {
            text += static_cast<char>(random.below(256));
            continue;
        }
        text += kPieces.at(random.below(kPieces.size()));
    }
    return text;
}

AnalyzerOptions random_options(Random& random, Tokenizer tokenizer) {
    constexpr std::array kStemmers{"", "arabic", "english", "finnish", "french", "turkish"};
    AnalyzerOptions options{.tokenizer = tokenizer};
    options.lowercase = random.below(4) != 0;
    options.ascii_folding = random.below(2) == 0;
    options.stemmer = kStemmers.at(random.below(kStemmers.size()));
    return options;
}

TEST(HostileText, TokenCountIsBoundedByInputSize) {
    const auto seed = text_seed();
    SCOPED_TRACE(
        fmt::format("replay: QDRANTD_SEED={} text_test --gtest_filter=HostileText.*", seed));
    Random random(seed);
    for (int round = 0; round < 200; ++round) {
        const auto options =
            random_options(random, kTokenizers.at(random.below(kTokenizers.size())));
        const auto analyzer = Analyzer::make(options);
        ASSERT_TRUE(analyzer.ok());
        for (int i = 0; i < 20; ++i) {
            const auto text = random_text(random);
            for (const auto mode : kModes) {
                std::size_t tokens = 0, joined = 0;
                analyzer->for_each_token(
                    text, mode, [&](std::string_view token, std::uint32_t position) {
                        EXPECT_FALSE(token.empty());
                        ++(position == Analyzer::Token::kNoPosition ? joined : tokens);
                    });
                ASSERT_LE(tokens, text.size());
                ASSERT_LE(joined, tokens);
            }
        }
    }
}

/// A quadratic algorithm would take minutes on these inputs.
TEST(HostileText, TakesLinearTimeForVeryLongWords) {
    constexpr std::size_t kSize = 1 << 18;
    for (const std::string_view piece : {"a", "aB", "a_", "\u00df", "e\u0301", "\u0301\u0323", "a ",
                                         "漢", "カ", "\u0e01", "\u0643", "\xff"}) {
        std::string text;
        while (text.size() < kSize)
            text += piece;
        for (const auto tokenizer : kTokenizers) {
            const auto analyzer = Analyzer::make({.tokenizer = tokenizer, .stemmer = "german"});
            ASSERT_TRUE(analyzer.ok());
            std::size_t tokens = 0;
            analyzer->for_each_token(text, AnalysisMode::kDocument,
                                     [&](std::string_view, std::uint32_t) { ++tokens; });
            EXPECT_LE(tokens, 2 * text.size());
        }
    }
}

}  // namespace
}  // namespace qdrantd::text
