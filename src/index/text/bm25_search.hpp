// SPDX-License-Identifier: Apache-2.0
// The best documents for some words by BM25 (spec new-in-1.20.md §3.4). Exact: windows of documents
// whose bounds cannot reach the best ones so far are skipped, as are words that alone cannot lift a
// document to them. Sources: Robertson and Zaragoza, 2009; MaxScore, Turtle and Flood, 1995; bounds
// of blocks, Ding and Suel, 2011. Thread safety: none; borrows what it is given.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "index/text/posting_list.hpp"
#include "index/text/document_lengths.hpp"

namespace qdrantd::index {

struct ScoredDocument {
    Document document = 0;
    float score = 0;
};

/// How lengths and counts weigh, made from the statistics of a corpus.
struct Bm25Weights {
    float k = 0;
    float fixed = 0;       // part of k that does not depend on the length: k (1 - b)
    float per_length = 0;  // k b / mean length

    static Bm25Weights of(float k, float b, double mean_length);
    /// Without idf: between 0 and k + 1.
    [[nodiscard]] float score(std::uint32_t count, std::uint32_t length) const {
        const auto n = static_cast<float>(count);
        return n * (k + 1) / (n + fixed + per_length * static_cast<float>(length));
    }
};

/// ln(1 + (documents - having + 0.5) / (having + 0.5)).
float inverse_document_frequency(std::uint64_t documents, std::uint64_t having);

struct QueryTerm {
    const PostingList* postings = nullptr;
    float weight = 0;  // its inverse frequency
};

class Bm25Search {
  public:
    struct Options {
        std::size_t limit = 10;
        /// Documents with a score above it alone.
        float above = 0;
        bool has_threshold = false;
        /// Asked of documents that could be among the best; never null.
        std::function<bool(Document)> wanted;
        /// Asked now and then; false ends the search with what there is. Never null.
        std::function<bool()> should_continue;
    };
    Bm25Search(std::span<const QueryTerm> words, const Bm25Weights& weights,
                const DocumentLengths& lengths, const Options& options);

    /// Best first; of equal scores the lower document.
    std::vector<ScoredDocument> run();
    /// The same by asking each of `documents`, which are few and wanted.
    std::vector<ScoredDocument> run_over(const Roaring& documents);

  private:
    static constexpr std::uint32_t kWindow = 4096;

    struct Word {
        const PostingList* postings;
        float weight;
        std::size_t block = 0;  // the first that ends in or behind the window
        float most = 0;         // adds at most so much to a document of the window
        std::size_t unpacked = SIZE_MAX;
        PostingList::Unpacked documents;  // of the block `unpacked`
    };

    /// What the words can add in the window from `begin` on, the least first.
    void compute_window_bounds(std::uint64_t begin);
    void search_window(std::uint64_t begin);
    void accumulate_term(Word& word, std::uint64_t begin);
    /// The next document behind `from` that has a word; nothing at the end.
    [[nodiscard]] std::optional<std::uint64_t> next_begin(std::uint64_t from) const;
    [[nodiscard]] float score_of(Document document);
    void consider(Document document);
    [[nodiscard]] bool may_enter(float most) const;
    std::vector<ScoredDocument> take_best();

    std::vector<Word> words_;  // in a fixed order, so that equal texts have equal sums
    std::vector<Word*> by_upper_bound_;
    const Bm25Weights weights_;
    const DocumentLengths& lengths_;
    const Options& options_;
    std::vector<ScoredDocument> best_;  // a heap, the worst first
    std::vector<float> sums_;           // of the window
    std::array<std::uint64_t, kWindow / 64> touched_{};
};

}  // namespace qdrantd::index
