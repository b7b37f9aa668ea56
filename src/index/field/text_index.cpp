// SPDX-License-Identifier: Apache-2.0
#include "index/field/text_index.hpp"

#include <algorithm>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::index {

namespace {

using TextKind = model::MatchText::Kind;

/// A sequence stores each word as the varint of its id plus 1, so only the last byte of a word is
/// below 128. A 0 separates two strings.
void append_word_id(std::uint32_t id_plus_one, std::string& sequence) {
    ByteWriter(sequence).varint(id_plus_one);
}

std::vector<std::string> unique(std::vector<std::string> words) {
    std::sort(words.begin(), words.end());
    words.erase(std::unique(words.begin(), words.end()), words.end());
    return words;
}

text::AnalysisMode analysis_mode_of(TextKind kind) {
    if (kind == TextKind::kPhrase) return text::AnalysisMode::kPhrase;
    return kind == TextKind::kText ? text::AnalysisMode::kFilter : text::AnalysisMode::kAnyWord;
}

const model::MatchText* tokenized_match(const FieldClause& clause) {
    const auto* text = match_of<model::MatchText>(clause);
    const bool by_bytes =
        text == nullptr || text->kind == TextKind::kPrefix || text->kind == TextKind::kSubstring;
    return by_bytes ? nullptr : text;
}

}  // namespace

void TextIndex::read(ExtractedField& extracted) const {
    extracted.text.read(extracted.values.elements, *analyzer_, features_.phrases);
}

void TextIndex::add_text(Slot slot, const TextDocument& text) {
    if (text.words.empty()) return;
    documents_.add(slot);
    auto length = std::uint32_t{1};
    if (features_.scores) {
        length_ -= lengths_.of(slot);
        lengths_.set(slot, text.length);
        length = lengths_.of(slot);
        length_ += length;
    }
    std::vector<WordId> ids;
    ids.reserve(text.words.size());
    for (const auto& word : text.words) {
        auto entry = words_.find(word.text);
        if (entry == words_.end()) {
            auto id = static_cast<WordId>(postings_.size());
            if (free_.empty()) {
                postings_.emplace_back();
            } else {
                id = free_.back();
                free_.pop_back();
            }
            entry = words_.emplace(word.text, id).first;
            text_bytes_ += heap_bytes(entry->first);
        }
        auto& postings = postings_[entry->second];
        list_bytes_ -= postings.heap_bytes();
        postings.add(slot, features_.scores ? word.count : 1, length);
        list_bytes_ += postings.heap_bytes();
        ids.push_back(entry->second);
    }
    if (!features_.phrases) return;
    if (slot >= sequences_.size()) sequences_.resize(slot + std::size_t{1});
    auto& sequence = sequences_[slot];
    text_bytes_ -= heap_bytes(sequence);
    sequence.clear();
    for (const auto word_index : text.sequence)
        append_word_id(word_index == TextDocument::kBreak ? 0 : ids[word_index] + 1, sequence);
    sequence.shrink_to_fit();
    text_bytes_ += heap_bytes(sequence);
}

void TextIndex::erase_text(Slot slot, const TextDocument& text) {
    documents_.remove(slot);
    if (features_.scores) {
        length_ -= lengths_.of(slot);
        lengths_.set(slot, 0);
    }
    if (slot < sequences_.size()) {
        text_bytes_ -= heap_bytes(sequences_[slot]);
        sequences_[slot] = std::string();
    }
    for (const auto& word : text.words) {
        const auto entry = words_.find(word.text);
        if (entry == words_.end()) continue;
        auto& postings = postings_[entry->second];
        list_bytes_ -= postings.heap_bytes();
        postings.remove(slot);
        if (postings.size() > 0) {
            list_bytes_ += postings.heap_bytes();
            continue;
        }
        postings = {};
        free_.push_back(entry->second);
        text_bytes_ -= heap_bytes(entry->first);
        words_.erase(entry);
    }
}

const PostingList* TextIndex::postings_of(std::string_view word) const {
    const auto found = words_.find(word);
    return found == words_.end() ? nullptr : &postings_[found->second];
}

std::vector<const PostingList*> TextIndex::all_lists(const std::vector<std::string>& words) const {
    std::vector<const PostingList*> lists;
    for (const auto& word : words) {
        const auto* postings = postings_of(word);
        if (postings == nullptr) return {};
        lists.push_back(postings);
    }
    std::sort(lists.begin(), lists.end(),
              [](const auto* a, const auto* b) { return a->size() < b->size(); });
    return lists;
}

Roaring TextIndex::with_all(const std::vector<std::string>& words) const {
    const auto lists = all_lists(words);
    if (lists.empty()) return {};
    auto slots = lists.front()->to_bitmap();
    for (std::size_t i = 1; i < lists.size(); ++i)
        slots = lists[i]->common_with(slots);
    return slots;
}

Roaring TextIndex::with_any(const std::vector<std::string>& words) const {
    std::vector<Roaring> bitmaps;
    for (const auto& word : words) {
        if (const auto* postings = postings_of(word)) bitmaps.push_back(postings->to_bitmap());
    }
    std::vector<const Roaring*> sets;
    for (const auto& bitmap : bitmaps)
        sets.push_back(&bitmap);
    return sets.empty() ? Roaring() : Roaring::fastunion(sets.size(), sets.data());
}

Roaring TextIndex::with_phrase(std::string_view phrase) const {
    if (!features_.phrases) return {};
    const auto words = analyzer_->tokens(phrase, text::AnalysisMode::kPhrase);
    auto candidates = with_all(unique(words));
    if (words.size() < 2 || candidates.isEmpty()) return candidates;
    std::string sequence;
    for (const auto& word : words)
        append_word_id(words_.find(word)->second + 1, sequence);
    std::vector<Slot> slots;
    for (const auto slot : candidates) {
        if (has_sequence(sequences_[slot], sequence)) slots.push_back(slot);
    }
    return {slots.size(), slots.data()};
}

bool TextIndex::has_sequence(std::string_view text, std::string_view sequence) {
    for (auto at = text.find(sequence); at != std::string_view::npos;
         at = text.find(sequence, at + 1)) {
        constexpr unsigned char kContinuationBit = 0x80;
        if (at == 0 || static_cast<unsigned char>(text[at - 1]) < kContinuationBit) return true;
    }
    return false;
}

MatchBounds TextIndex::find(const FieldClause& clause) const {
    // Any text may be a datetime.
    if (std::holds_alternative<model::DatetimeRange>(clause)) return any_value_may_match();
    const auto* text = tokenized_match(clause);
    if (text == nullptr) return find_by_original_text(clause);
    if (text->kind == TextKind::kPhrase) return MatchBounds::exactly(with_phrase(text->text));
    const auto words = unique(analyzer_->tokens(text->text, analysis_mode_of(text->kind)));
    return MatchBounds::exactly(text->kind == TextKind::kText ? with_all(words) : with_any(words));
}

CardinalityEstimate TextIndex::estimate(const FieldClause& clause) const {
    const auto* text = tokenized_match(clause);
    if (text == nullptr) return FieldIndex::estimate(clause);
    const bool phrase = text->kind == TextKind::kPhrase;
    if (phrase && !features_.phrases) return {};
    const auto words = unique(analyzer_->tokens(text->text, analysis_mode_of(text->kind)));
    if (text->kind == TextKind::kTextAny)
        return estimate_any(words, [this](const auto& word) { return postings_of(word); });
    const auto lists = all_lists(words);
    if (lists.empty()) return {};
    const std::uint64_t shortest = lists.front()->size();
    // A phrase may repeat its only word, so its estimate is never exact.
    if (lists.size() == 1 && !phrase) return {shortest, shortest, shortest};
    return {0, shortest / 2, shortest};
}

model::TermStatistics TextIndex::statistics(const RankQuery& query) const {
    return statistics(query, unique(analyzer_->tokens(query.text, text::AnalysisMode::kRanking)));
}

model::TermStatistics TextIndex::statistics(const RankQuery& query,
                                            const std::vector<std::string>& words) const {
    model::TermStatistics stats;
    const auto length_of = [this](const Roaring& documents) {
        std::uint64_t sum = 0;
        for (const auto document : documents)
            sum += lengths_.of(document);
        return sum;
    };
    const auto counted = documents_ & (query.corpus ? *query.corpus : *query.deleted);
    auto length = length_of(counted);
    stats.documents = counted.cardinality();
    if (query.corpus == nullptr) {
        stats.documents = documents_.cardinality() - stats.documents;
        length = length_ - length;
    }
    stats.total_length = length;
    for (const auto& word : words) {
        const auto* postings = postings_of(word);
        if (postings == nullptr) continue;
        const auto document_count = query.corpus
                                        ? postings->count_in(*query.corpus)
                                        : postings->size() - postings->count_in(*query.deleted);
        stats.frequencies.push_back({word, document_count});
    }
    return stats;
}

std::vector<ScoredDocument> TextIndex::rank(const RankQuery& query) const {
    const auto tokens = unique(analyzer_->tokens(query.text, text::AnalysisMode::kRanking));
    const auto stats = query.statistics ? *query.statistics : statistics(query, tokens);
    std::vector<QueryTerm> words;
    std::uint64_t postings_sum = 0;
    for (const auto& word : tokens) {
        const auto* postings = postings_of(word);
        if (postings == nullptr) continue;
        words.push_back(
            {postings, inverse_document_frequency(stats.documents, stats.frequency_of(word))});
        postings_sum += postings->size();
    }
    const double mean_length = stats.documents == 0 ? 0.0
                                                    : static_cast<double>(stats.total_length) /
                                                          static_cast<double>(stats.documents);
    const auto weights = Bm25Weights::of(query.k, query.b, mean_length);
    Bm25Search ranking(words, weights, lengths_, query.search);
    // Looking up one document costs about as much as accumulating this many postings.
    constexpr std::uint64_t kLookUpCost = 16;
    const bool scores_directly =
        query.among != nullptr &&
        query.among->cardinality() * kLookUpCost * words.size() < postings_sum;
    return scores_directly ? ranking.run_over(*query.among) : ranking.run();
}

std::size_t TextIndex::bytes() const {
    return FieldIndex::bytes() + table_bytes(words_) + postings_.capacity() * sizeof(PostingList) +
           sequences_.capacity() * sizeof(std::string) + lengths_.bytes() +
           documents_.getSizeInBytes(false) + text_bytes_ + list_bytes_;
}

}  // namespace qdrantd::index
