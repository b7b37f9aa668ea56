// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <qdrantd/text/bm25.hpp>

namespace qdrantd::text {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(TokenId, IsTheAbsoluteMurmurHash) {
    EXPECT_EQ(token_id("hello"), 613153351);
    EXPECT_EQ(token_id("world"), 74040069);
    EXPECT_EQ(token_id("qdrant"), 802574768);
    EXPECT_EQ(token_id(""), 0);
}

TEST(Bm25Model, IsKnownByTwoNames) {
    EXPECT_TRUE(is_bm25_model("Qdrant/BM25"));
    EXPECT_TRUE(is_bm25_model("bm25"));
    EXPECT_FALSE(is_bm25_model("qdrant/bm25 "));
}

TEST(Bm25Embedder, WeighsDocumentsByFrequencyAndLength) {
    const auto embedder = Bm25Embedder::make({});
    ASSERT_TRUE(embedder.ok());
    const auto vector = embedder->document("Hello world, hello!");
    EXPECT_THAT(vector.indices, ElementsAre(74040069, 613153351));
    // n(k+1) / (n + k(1 - b + bL/avg_len)) with L = 3.
    const double length = 1.2 * (0.25 + 0.75 * 3 / 256);
    EXPECT_THAT(vector.values, ElementsAre(static_cast<float>(2.2 / (1 + length)),
                                           static_cast<float>(4.4 / (2 + length))));
    EXPECT_THAT(embedder->document("...").indices, IsEmpty());
}

TEST(Bm25Embedder, QueryHasEachTokenOnce) {
    const auto embedder = Bm25Embedder::make({});
    ASSERT_TRUE(embedder.ok());
    const auto vector = embedder->query("hello Hello world");
    EXPECT_THAT(vector.indices, ElementsAre(74040069, 613153351));
    EXPECT_THAT(vector.values, ElementsAre(1.0F, 1.0F));
}

TEST(Bm25Embedder, QueriesMatchVectorsWithCurrentAndLegacyTokens) {
    for (const auto tokenizer : {Tokenizer::kWord, Tokenizer::kMultilingual}) {
        Bm25Options options;
        options.analyzer = {
            .tokenizer = tokenizer, .ascii_folding = true, .stopwords = {{"german"}, {}}};
        const auto current = Bm25Embedder::make(options);
        options.analyzer.legacy_tokens = true;
        const auto legacy = Bm25Embedder::make(options);
        ASSERT_TRUE(current.ok() && legacy.ok());
        constexpr std::string_view kText = "für nai\u0308ve हिन्दी 404";
        EXPECT_NE(current->document(kText).indices, legacy->document(kText).indices);
        const auto query = current->query(kText).indices;
        EXPECT_THAT(query, testing::IsSupersetOf(current->document(kText).indices));
        EXPECT_THAT(query, testing::IsSupersetOf(legacy->document(kText).indices));
    }
}

TEST(Bm25Embedder, QueriesWithoutLegacyTokensHaveNoWordFragments) {
    constexpr std::string_view kDecomposed = "Mu\u0308ller";
    EXPECT_THAT(Bm25Embedder::make({})->query(kDecomposed).indices,
                testing::Contains(token_id("mu")));
    const auto embedder = Bm25Embedder::make({.match_legacy_tokens = false});
    ASSERT_TRUE(embedder.ok());
    EXPECT_THAT(embedder->query(kDecomposed).indices, ElementsAre(token_id("m\u00fcller")));
}

TEST(Bm25Embedder, RejectsParametersOutOfRange) {
    const auto message = [](const Bm25Options& options) {
        const auto embedder = Bm25Embedder::make(options);
        return embedder ? std::string() : embedder.error().message;
    };
    EXPECT_EQ(message({.k = -1}), "BM25 k1 must be finite and >= 0, got -1");
    EXPECT_EQ(message({.b = 1.5}), "BM25 b must be finite and within [0, 1], got 1.5");
    EXPECT_EQ(message({.avg_len = 0}), "BM25 avg_len must be finite and > 0, got 0");
}

}  // namespace
}  // namespace qdrantd::text
