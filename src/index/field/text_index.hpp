// SPDX-License-Identifier: Apache-2.0
// The full-text index of a field: a posting list per word. With scoring it also stores term
// frequencies and document lengths, and with phrase matching the word sequence of each document.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/query/term_statistics.hpp>
#include <qdrantd/text/analyzer.hpp>

#include "index/field/field_index.hpp"
#include "index/text/bm25_search.hpp"
#include "index/text/document_lengths.hpp"
#include "index/text/posting_list.hpp"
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

    void read(ExtractedField& extracted) const override;
    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override;
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override;
    [[nodiscard]] const TextIndex* text() const override { return this; }
    [[nodiscard]] std::size_t bytes() const override;

    [[nodiscard]] const std::shared_ptr<const text::Analyzer>& analyzer() const {
        return analyzer_;
    }
    [[nodiscard]] Features features() const { return features_; }

    struct RankQuery {
        std::string_view text;
        float k = 0, b = 0;
        /// The documents from which statistics are computed. Null selects all but `deleted`.
        const Roaring* corpus = nullptr;
        /// Documents to exclude from the statistics. Must not be null.
        const Roaring* deleted = nullptr;
        /// The eligible documents, if known. If null, `search.is_eligible` decides.
        const Roaring* among = nullptr;
        /// If set, replaces the statistics of this index.
        const model::TermStatistics* statistics = nullptr;
        Bm25Search::Options search;
    };
    /// Returns the corpus statistics for the query's words. REQUIRES: features().scores.
    [[nodiscard]] model::TermStatistics statistics(const RankQuery& query) const;
    /// Returns the best documents by BM25. REQUIRES: features().scores.
    [[nodiscard]] std::vector<ScoredDocument> rank(const RankQuery& query) const;

  private:
    using WordId = std::uint32_t;

    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override {
        return value.kind == model::ValueView::Kind::kString;
    }
    [[nodiscard]] bool counts_as_indexed(const model::ValueView& /*value*/) const override {
        return false;
    }
    void add(Slot /*slot*/, const model::ValueView& /*value*/) override {}
    void erase(Slot /*slot*/, const model::ValueView& /*value*/) override {}
    void add_text(Slot slot, const TextDocument& text) override;
    void erase_text(Slot slot, const TextDocument& text) override;

    /// Returns null if no text contains the word.
    [[nodiscard]] const PostingList* postings_of(std::string_view word) const;
    /// Returns the posting lists, shortest first, or none if some word occurs in no text.
    [[nodiscard]] std::vector<const PostingList*> all_lists(
        const std::vector<std::string>& words) const;
    /// `words` must be unique. An empty list matches nothing.
    [[nodiscard]] Roaring with_all(const std::vector<std::string>& words) const;
    [[nodiscard]] Roaring with_any(const std::vector<std::string>& words) const;
    [[nodiscard]] Roaring with_phrase(std::string_view phrase) const;
    static bool has_sequence(std::string_view text, std::string_view sequence);

    /// `words` must be sorted and unique.
    [[nodiscard]] model::TermStatistics statistics(const RankQuery& query,
                                                   const std::vector<std::string>& words) const;

    const std::shared_ptr<const text::Analyzer> analyzer_;
    const Features features_;
    Roaring documents_;  // Slots with at least one word.
    TermMap<WordId> words_;
    std::vector<PostingList> postings_;   // Indexed by word id.
    std::vector<WordId> free_;            // Unused word ids.
    std::vector<std::string> sequences_;  // Packed word ids by slot, for phrase matching.
    DocumentLengths lengths_;             // Maintained only with scoring.
    std::uint64_t length_ = 0;            // The total length of all documents.
    std::size_t text_bytes_ = 0;          // The heap memory of long words and of sequences.
    std::size_t list_bytes_ = 0;          // The heap memory of all posting lists.
};

}  // namespace qdrantd::index
