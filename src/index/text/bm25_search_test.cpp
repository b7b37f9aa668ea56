// SPDX-License-Identifier: Apache-2.0
#include "index/text/bm25_search.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

namespace qdrantd::index {
namespace {

/// Provides words of very different frequencies in documents of different lengths.
class Bm25SearchTest : public ::testing::Test {
  protected:
    static constexpr Document kDocuments = 30'000;
    static constexpr std::size_t kWords = 6;

    Bm25SearchTest() {
        const char* given = std::getenv("QDRANTD_SEED");
        seed_ = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
        Random random(seed_);
        for (Document document = 0; document < kDocuments; ++document)
            lengths_.set(document, static_cast<std::uint32_t>(5 + random.below(200)));
        double share = 0.8;
        for (auto& word : words_) {
            for (Document document = 0; document < kDocuments; ++document) {
                if (!random.chance(share)) continue;
                const auto count =
                    static_cast<std::uint32_t>(1 + random.below(4) * random.below(4));
                word.add(document, count, lengths_.of(document));
            }
            share /= 5;
        }
    }

    std::vector<QueryTerm> ranked() const {
        std::vector<QueryTerm> all;
        for (const auto& word : words_)
            all.push_back({&word, inverse_document_frequency(kDocuments, word.size())});
        return all;
    }
    Bm25Search::Options options(std::size_t limit) const {
        Bm25Search::Options options;
        options.limit = limit;
        options.is_eligible = [this](Document document) { return document % every_ == 0; };
        options.should_continue = [] { return true; };
        return options;
    }
    std::vector<ScoredDocument> brute_force(const Bm25Search::Options& options,
                                            const Bm25Weights& weights) const {
        std::vector<ScoredDocument> all;
        for (Document document = 0; document < kDocuments; document += every_) {
            float sum = 0;
            for (const auto& word : ranked()) {
                const auto count = word.postings->count_of(document);
                if (count > 0) sum += word.weight * weights.score(count, lengths_.of(document));
            }
            if (sum > options.above) all.push_back({document, sum});
        }
        std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
            return a.score != b.score ? a.score > b.score : a.document < b.document;
        });
        if (all.size() > options.limit) all.resize(options.limit);
        return all;
    }
    void expect_same(const std::vector<ScoredDocument>& found,
                     const std::vector<ScoredDocument>& expected) const {
        ASSERT_EQ(found.size(), expected.size()) << "replay: QDRANTD_SEED=" << seed_;
        for (std::size_t i = 0; i < found.size(); ++i) {
            ASSERT_EQ(found[i].document, expected[i].document) << "replay: QDRANTD_SEED=" << seed_;
            ASSERT_EQ(found[i].score, expected[i].score);
        }
    }

    std::uint64_t seed_ = 0;
    DocumentLengths lengths_;
    std::array<PostingList, kWords> words_;
    Document every_ = 1;
};

TEST_F(Bm25SearchTest, AgreesWithExhaustiveScoring) {
    const auto words = ranked();
    for (const auto& weights : {Bm25Weights::of(1.2F, 0.75F, 100), Bm25Weights::of(0, 0.75F, 100),
                                Bm25Weights::of(2, 1, 100), Bm25Weights::of(1.2F, 0.75F, 0)}) {
        for (const std::size_t limit : {1UL, 10UL, 1000UL, 100'000UL}) {
            for (const Document every : {1U, 97U}) {
                every_ = every;
                const auto search_options = options(limit);
                const auto expected = brute_force(search_options, weights);
                ASSERT_NO_FATAL_FAILURE(expect_same(
                    Bm25Search(words, weights, lengths_, search_options).run(), expected));
                Roaring documents;
                for (Document document = 0; document < kDocuments; document += every)
                    documents.add(document);
                ASSERT_NO_FATAL_FAILURE(expect_same(
                    Bm25Search(words, weights, lengths_, search_options).run_over(documents),
                    expected));
            }
        }
    }
}

TEST_F(Bm25SearchTest, AppliesTheScoreThreshold) {
    const auto words = ranked();
    const auto weights = Bm25Weights::of(1.2F, 0.75F, 100);
    auto search_options = options(100);
    const auto best = brute_force(search_options, weights);
    search_options.above = best[40].score;
    const auto found = Bm25Search(words, weights, lengths_, search_options).run();
    ASSERT_NO_FATAL_FAILURE(expect_same(found, brute_force(search_options, weights)));
    EXPECT_LE(found.size(), 40U);
}

TEST_F(Bm25SearchTest, StopsWhenCancelled) {
    const auto words = ranked();
    auto search_options = options(10);
    search_options.should_continue = [] { return false; };
    EXPECT_TRUE(
        Bm25Search(words, Bm25Weights::of(1, 1, 1), lengths_, search_options).run().empty());
}

}  // namespace
}  // namespace qdrantd::index
