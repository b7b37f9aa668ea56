// SPDX-License-Identifier: Apache-2.0
#include "index/text/bm25_search.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

namespace qdrantd::index {

Bm25Weights Bm25Weights::of(float k, float b, double mean_length) {
    // Without a mean length, length normalization is disabled.
    if (!(mean_length > 0)) return {k, k, 0};
    return {k, k * (1 - b), static_cast<float>(k * b / mean_length)};
}

float inverse_document_frequency(std::uint64_t documents, std::uint64_t containing) {
    const auto with = static_cast<double>(containing);
    const auto without = static_cast<double>(documents) - with;
    return static_cast<float>(std::log1p((without + 0.5) / (with + 0.5)));
}

Bm25Search::Bm25Search(std::span<const QueryTerm> words, const Bm25Weights& weights,
                       const DocumentLengths& lengths, const Options& options)
    : weights_(weights),
      lengths_(lengths),
      options_(options),
      best_(options.limit),
      sums_(kWindow, 0.0F) {
    words_.reserve(words.size());
    for (const auto& word : words) {
        if (word.postings->size() == 0) continue;
        auto& added = words_.emplace_back();
        added.postings = word.postings;
        added.weight = word.weight;
    }
    for (auto& word : words_)
        by_upper_bound_.push_back(&word);
}

bool Bm25Search::may_enter(float upper_bound) const {
    // Summing in a different order changes the last digits.
    constexpr float kSlack = 1.00001F;
    upper_bound *= kSlack;
    return upper_bound > options_.above && (!best_.full() || upper_bound > best_.worst().score);
}

std::vector<ScoredDocument> Bm25Search::run() {
    if (options_.limit == 0) return {};
    for (auto begin = next_begin(0); begin && options_.should_continue();
         begin = next_begin(*begin + kWindow)) {
        compute_window_bounds(*begin);
        search_window(*begin);
    }
    return best_.release();
}

std::vector<ScoredDocument> Bm25Search::run_over(const Roaring& documents) {
    if (options_.limit == 0) return {};
    std::uint32_t scored_count = 0;
    for (const auto document : documents) {
        if (++scored_count % kWindow == 0 && !options_.should_continue()) break;
        consider(document);
    }
    return best_.release();
}

std::optional<std::uint64_t> Bm25Search::next_begin(std::uint64_t from) const {
    std::optional<std::uint64_t> next;
    if (from > UINT32_MAX) return next;
    for (const auto& word : words_) {
        const auto block = word.postings->block_at(static_cast<Document>(from), word.block);
        if (block == word.postings->blocks()) continue;
        const auto first = std::max<std::uint64_t>(from, word.postings->bounds(block).first);
        next = next ? std::min(*next, first) : first;
    }
    return next;
}

void Bm25Search::compute_window_bounds(std::uint64_t begin) {
    for (auto& word : words_) {
        const auto& postings = *word.postings;
        word.block = postings.block_at(static_cast<Document>(begin), word.block);
        word.upper_bound = 0;
        for (auto at = word.block; at < postings.blocks(); ++at) {
            const auto& bounds = postings.bounds(at);
            if (bounds.first >= begin + kWindow) break;
            word.upper_bound = std::max(
                word.upper_bound, word.weight * weights_.score(bounds.count_max, bounds.shortest));
        }
    }
    std::sort(by_upper_bound_.begin(), by_upper_bound_.end(),
              [](const Word* a, const Word* b) { return a->upper_bound < b->upper_bound; });
}

void Bm25Search::search_window(std::uint64_t begin) {
    // A document that has only the first `needed` words cannot enter the results.
    float rest = 0;
    std::size_t needed = 0;
    while (needed < by_upper_bound_.size() &&
           !may_enter(rest + by_upper_bound_[needed]->upper_bound))
        rest += by_upper_bound_[needed++]->upper_bound;
    if (needed == by_upper_bound_.size()) return;
    for (auto i = needed; i < by_upper_bound_.size(); ++i) {
        if (by_upper_bound_[i]->upper_bound > 0) accumulate_term(*by_upper_bound_[i], begin);
    }
    for (std::size_t i = 0; i < touched_.size(); ++i) {
        for (auto& bits = touched_[i]; bits != 0; bits &= bits - 1) {
            const auto offset = i * 64 + static_cast<std::size_t>(std::countr_zero(bits));
            const auto sum = std::exchange(sums_[offset], 0.0F);
            if (may_enter(sum + rest)) consider(static_cast<Document>(begin + offset));
        }
    }
}

void Bm25Search::accumulate_term(Word& word, std::uint64_t begin) {
    const auto& postings = *word.postings;
    const auto end = begin + kWindow;
    for (auto at = word.block; at < postings.blocks(); ++at) {
        if (postings.bounds(at).first >= end) return;
        if (word.unpacked != at) postings.unpack(at, word.documents);
        word.unpacked = at;
        const auto& block = word.documents;
        for (std::size_t i = 0; i < block.size; ++i) {
            const auto document = block.documents[i];
            if (document < begin) continue;
            if (document >= end) return;
            const auto offset = static_cast<std::size_t>(document - begin);
            sums_[offset] += word.weight * weights_.score(block.counts[i], lengths_.of(document));
            touched_[offset / 64] |= std::uint64_t{1} << (offset % 64);
        }
    }
}

float Bm25Search::score_of(Document document) {
    float sum = 0;
    const auto length = lengths_.of(document);
    for (auto& word : words_) {
        const auto at = word.postings->block_at(document, word.block);
        if (at == word.postings->blocks() || word.postings->bounds(at).first > document) continue;
        if (word.unpacked != at) word.postings->unpack(at, word.documents);
        word.unpacked = at;
        const auto& block = word.documents;
        const auto end = block.documents.begin() + static_cast<std::ptrdiff_t>(block.size);
        const auto found = std::lower_bound(block.documents.begin(), end, document);
        if (found == end || *found != document) continue;
        const auto offset = static_cast<std::size_t>(found - block.documents.begin());
        sum += word.weight * weights_.score(block.counts[offset], length);
    }
    return sum;
}

void Bm25Search::consider(Document document) {
    if (!options_.is_eligible(document)) return;
    const ScoredDocument scored{document, score_of(document)};
    if (scored.score > 0 && scored.score > options_.above) best_.insert(scored);
}

}  // namespace qdrantd::index
