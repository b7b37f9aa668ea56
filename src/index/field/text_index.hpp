// SPDX-License-Identifier: Apache-2.0
// The words of strings and the slots that have them; with scoring also how often, and how long the
// texts are, and with phrases in which order the words come (spec data.md §4.3, new-in-1.20.md §3).
// Thread safety: none; concurrent const calls are fine, and read() beside all others.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/query/term_statistics.hpp>
#include <qdrantd/text/analyzer.hpp>

#include "index/field/field_index.hpp"
#include "index/text/posting_list.hpp"
#include "index/text/document_lengths.hpp"
#include "index/text/bm25_search.hpp"
#include "index/text/term_map.hpp"

namespace qdrantd::index {

class TextIndex final : public FieldIndex {
  public:
    struct Features {
        bool phrases = false;
        bool scores = false;
    };
    TextIndex(std::shared_ptr<const text::Analyzer> analyzer, Features features)
        : analyzer_(std::move(analyzer)), features_(features) {}

    using FieldIndex::estimate;
    using FieldIndex::find;

    void read(ExtractedField& reading) const override;
    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    /// Any text may be a date.
    [[nodiscard]] MatchBounds find(const model::DatetimeRange& range) const override;
    [[nodiscard]] CardinalityEstimate estimate(const model::Match& match) const override;
    [[nodiscard]] const TextIndex* text() const override { return this; }
    [[nodiscard]] std::size_t bytes() const override;

    [[nodiscard]] const std::shared_ptr<const text::Analyzer>& analyzer() const {
        return analyzer_;
    }
    [[nodiscard]] Features features() const { return features_; }

    struct RankQuery {
        std::string_view text;
        float k = 0, b = 0;
        /// The documents that the statistics are of; null: all but `deleted`.
        const Roaring* corpus = nullptr;
        /// Documents that do not count any more; never null.
        const Roaring* deleted = nullptr;
        /// The only ones that are wanted, if they are known; null: those that `search.wanted` says.
        const Roaring* among = nullptr;
        /// Used instead of those of this index, if given.
        const model::TermStatistics* statistics = nullptr;
        Bm25Search::Options search;
    };
    /// Of the corpus in this index, for the words of the text. REQUIRES: it keeps scores.
    [[nodiscard]] model::TermStatistics statistics(const RankQuery& question) const;
    /// The best by BM25. REQUIRES: it keeps scores.
    [[nodiscard]] std::vector<ScoredDocument> rank(const RankQuery& question) const;

  private:
    using WordId = std::uint32_t;

    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override {
        return value.kind == model::ValueView::Kind::kString;
    }
    [[nodiscard]] bool counts_as_indexed(const model::ValueView& /*value*/) const override { return false; }
    void add(Slot /*slot*/, const model::ValueView& /*value*/) override {}
    void erase(Slot /*slot*/, const model::ValueView& /*value*/) override {}
    void add_text(Slot slot, const TextDocument& text) override;
    void erase_text(Slot slot, const TextDocument& text) override;

    /// Null when no text has the word.
    [[nodiscard]] const PostingList* postings_of(std::string_view word) const;
    /// The shortest first; none when a word is in no text.
    [[nodiscard]] std::vector<const PostingList*> all_lists(
        const std::vector<std::string>& words) const;
    /// Words are unique; without words there is nothing that has them.
    [[nodiscard]] Roaring with_all(const std::vector<std::string>& words) const;
    [[nodiscard]] Roaring with_any(const std::vector<std::string>& words) const;
    [[nodiscard]] Roaring with_phrase(std::string_view phrase) const;
    static bool has_sequence(std::string_view text, std::string_view sequence);

    /// `words`: sorted and unique.
    [[nodiscard]] model::TermStatistics statistics(const RankQuery& question,
                                                   const std::vector<std::string>& words) const;

    const std::shared_ptr<const text::Analyzer> analyzer_;
    const Features features_;
    Roaring documents_;  // slots with a word
    TermMap<WordId> words_;
    std::vector<PostingList> postings_;   // by word id
    std::vector<WordId> free_;            // ids without a word
    std::vector<std::string> sequences_;  // by slot, where phrases are kept: packed word ids
    DocumentLengths lengths_;                 // where scores are kept
    std::uint64_t length_ = 0;            // of all texts together
    std::size_t text_bytes_ = 0;          // of long words and of sequences
    std::size_t list_bytes_ = 0;          // of all posting lists
};

}  // namespace qdrantd::index
