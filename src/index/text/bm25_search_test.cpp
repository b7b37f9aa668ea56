// SPDX-License-Identifier: Apache-2.0
#include "index/text/bm25_search.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

namespace qdrantd::index {
namespace {

/// Words of very different frequency in documents of different length.
class TextRankingTest : public ::testing::Test {
  protected:
    static constexpr Document kDocuments = 30'000;
    static constexpr std::size_t kWords = 6;

    TextRankingTest() {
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
        options.wanted = [this](Document document) { return document % every_ == 0; };
        options.should_continue = [] { return true; };
        return options;
    }
    std::vector<ScoredDocument> by_hand(const Bm25Search::Options& options,
                                        const Bm25Weights& weights) const {
        std::vector<ScoredDocument> all;
        for (Document document = 0; document < kDocuments; document += every_) {
            float sum = 0;
            for (const auto& word : ranked()) {
                const auto count = word.postings->count_of(document);
                if (count > 0) sum += word.weight * weights.score(count, lengths_.of(document));
            }
            if (sum > (options.has_threshold ? options.above : 0)) all.push_back({document, sum});
        }
        std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
            return a.score != b.score ? a.score > b.score : a.document < b.document;
        });
        if (all.size() > options.limit) all.resize(options.limit);
        return all;
    }
    void expect_same(const std::vector<ScoredDocument>& found,
                     const std::vector<ScoredDocument>& wanted) const {
        ASSERT_EQ(found.size(), wanted.size()) << "replay: QDRANTD_SEED=" << seed_;
        for (std::size_t i = 0; i < found.size(); ++i) {
            ASSERT_EQ(found[i].document, wanted[i].document) << "replay: QDRANTD_SEED=" << seed_;
            ASSERT_EQ(found[i].score, wanted[i].score);
        }
    }

    std::uint64_t seed_ = 0;
    DocumentLengths lengths_;
    std::array<PostingList, kWords> words_;
    Document every_ = 1;
};

TEST_F(TextRankingTest, FindsTheSameAsScoringEverything) {
    const auto words = ranked();
    for (const auto& weights : {Bm25Weights::of(1.2F, 0.75F, 100), Bm25Weights::of(0, 0.75F, 100),
                                Bm25Weights::of(2, 1, 100), Bm25Weights::of(1.2F, 0.75F, 0)}) {
        for (const std::size_t limit : {1UL, 10UL, 1000UL, 100'000UL}) {
            for (const Document every : {1U, 97U}) {
                every_ = every;
                const auto asked = options(limit);
                const auto wanted = by_hand(asked, weights);
                ASSERT_NO_FATAL_FAILURE(
                    expect_same(Bm25Search(words, weights, lengths_, asked).run(), wanted));
                Roaring few;
                for (Document document = 0; document < kDocuments; document += every)
                    few.add(document);
                ASSERT_NO_FATAL_FAILURE(expect_same(
                    Bm25Search(words, weights, lengths_, asked).run_over(few), wanted));
            }
        }
    }
}

TEST_F(TextRankingTest, LeavesOutWhatDoesNotPassTheThreshold) {
    const auto words = ranked();
    const auto weights = Bm25Weights::of(1.2F, 0.75F, 100);
    auto asked = options(100);
    const auto best = by_hand(asked, weights);
    asked.has_threshold = true;
    asked.above = best[40].score;
    const auto found = Bm25Search(words, weights, lengths_, asked).run();
    ASSERT_NO_FATAL_FAILURE(expect_same(found, by_hand(asked, weights)));
    EXPECT_LE(found.size(), 40U);
}

TEST_F(TextRankingTest, EndsWhenToldTo) {
    const auto words = ranked();
    auto asked = options(10);
    asked.should_continue = [] { return false; };
    EXPECT_TRUE(Bm25Search(words, Bm25Weights::of(1, 1, 1), lengths_, asked).run().empty());
}

}  // namespace
}  // namespace qdrantd::index
