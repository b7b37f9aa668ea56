// SPDX-License-Identifier: Apache-2.0
// Exact top-k search by BM25. It skips windows of documents whose upper bounds cannot reach the
// current results, and words that alone cannot lift a document into them.
// Sources: Robertson and Zaragoza, 2009; MaxScore by Turtle and Flood, 1995; block-max bounds by
// Ding and Suel, 2011.
// Ownership: borrows the posting lists, the lengths and the options.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include <qdrantd/index/bounded_heap.hpp>

#include "index/text/document_lengths.hpp"
#include "index/text/posting_list.hpp"

namespace qdrantd::index {

struct ScoredDocument {
    Document document = 0;
    float score = 0;
    /// Better documents come first, and ties go to the lower document.
    bool operator<(const ScoredDocument& other) const {
        return score != other.score ? score > other.score : document < other.document;
    }
};

/// The BM25 weighting of term frequency and document length, derived from corpus statistics.
struct Bm25Weights {
    float k = 0;
    float fixed = 0;       // The part that is independent of the length: k * (1 - b).
    float per_length = 0;  // k * b / mean length.

    static Bm25Weights of(float k, float b, double mean_length);
    /// Returns the score without IDF, between 0 and k + 1.
    [[nodiscard]] float score(std::uint32_t count, std::uint32_t length) const {
        const auto n = static_cast<float>(count);
        return n * (k + 1) / (n + fixed + per_length * static_cast<float>(length));
    }
};

/// Returns ln(1 + (documents - containing + 0.5) / (containing + 0.5)).
float inverse_document_frequency(std::uint64_t documents, std::uint64_t containing);

struct QueryTerm {
    const PostingList* postings = nullptr;
    float weight = 0;  // The inverse document frequency.
};

class Bm25Search {
  public:
    struct Options {
        std::size_t limit = 10;
        float above = 0;  // Only documents that score above this value, and above 0, are returned.
        /// Filters the documents that could enter the results. Must not be empty.
        std::function<bool(Document)> is_eligible;
        /// Polled periodically; false ends the search with the results so far. Must not be empty.
        std::function<bool()> should_continue;
    };
    Bm25Search(std::span<const QueryTerm> words, const Bm25Weights& weights,
               const DocumentLengths& lengths, const Options& options);

    /// Returns the best documents first.
    std::vector<ScoredDocument> run();
    /// Like run(), but scores each of `documents` directly, which is faster if they are few.
    std::vector<ScoredDocument> run_over(const Roaring& documents);

  private:
    static constexpr std::uint32_t kWindow = 4096;

    struct Word {
        const PostingList* postings;
        float weight;
        std::size_t block = 0;  // The first block that ends in or after the window.
        float upper_bound = 0;  // The word's maximum score within the window.
        std::size_t unpacked = SIZE_MAX;
        PostingList::Unpacked documents;  // The contents of block `unpacked`.
    };

    /// Computes each word's upper bound for the window at `begin`, and sorts the words by it.
    void compute_window_bounds(std::uint64_t begin);
    void search_window(std::uint64_t begin);
    void accumulate_term(Word& word, std::uint64_t begin);
    /// Returns a lower bound, at least `from`, on the next document with a query word, if any.
    [[nodiscard]] std::optional<std::uint64_t> next_begin(std::uint64_t from) const;
    [[nodiscard]] float score_of(Document document);
    void consider(Document document);
    [[nodiscard]] bool may_enter(float upper_bound) const;

    std::vector<Word> words_;  // The order is fixed, so that equal texts get equal sums.
    std::vector<Word*> by_upper_bound_;
    const Bm25Weights weights_;
    const DocumentLengths& lengths_;
    const Options& options_;
    BoundedHeap<ScoredDocument> best_;
    std::vector<float> sums_;  // The accumulators of the current window.
    std::array<std::uint64_t, kWindow / 64> touched_{};
};

}  // namespace qdrantd::index
