// SPDX-License-Identifier: Apache-2.0
// Splits text into the tokens that full-text indexes store and queries look up. Call make() once
// with the options, then analyze() any number of texts. Text is UTF-8, and invalid bytes act as
// word separators. Canonically equivalent texts (NFC and NFD) give the same tokens.
//
// Thread safety: const methods are thread-safe.
// Errors: make() returns kBadInput for an unknown language.
// Units: token lengths count characters, not bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::text {

enum class Tokenizer : std::uint8_t { kWord, kWhitespace, kPrefix, kMultilingual, kCode };

struct Stopwords {
    std::vector<std::string> languages;
    std::vector<std::string> custom;
    /// The client gave a single language name rather than an object, and responses echo that form.
    bool plain = false;
    bool operator==(const Stopwords&) const = default;
};

struct AnalyzerOptions {
    Tokenizer tokenizer = Tokenizer::kWord;
    bool lowercase = true;
    bool ascii_folding = false;
    Stopwords stopwords;
    std::string stemmer;  // the language of a Snowball stemmer, or empty for no stemming
    std::optional<std::uint64_t> min_token_len, max_token_len;
    /// Produces Qdrant's tokens, which stored BM25 vectors may contain: text is not normalized,
    /// combining marks end words, `multilingual` drops numbers, and stop words are not folded.
    bool legacy_tokens = false;
    bool operator==(const AnalyzerOptions&) const = default;
};

/// The purpose of the tokens. Some tokenizers produce more tokens for documents than for queries.
enum class AnalysisMode : std::uint8_t {
    kDocument,
    kFilter,   // text conditions, which require all words
    kAnyWord,  // text_any conditions
    kRanking,  // BM25 queries
    kPhrase,   // phrase conditions: the tokens that are consecutive in a matching document
};

class Analyzer {
  public:
    static Result<Analyzer> make(AnalyzerOptions options);
    Analyzer(Analyzer&&) noexcept;
    Analyzer& operator=(Analyzer&&) noexcept;
    ~Analyzer();

    /// `position` counts the tokens of each text from 0. A joined identifier from the `code`
    /// tokenizer has kNoPosition instead: it never matches within a phrase of several tokens, and
    /// its neighbours are adjacent to each other.
    struct Token {
        static constexpr std::uint32_t kNoPosition = UINT32_MAX;
        std::string text;
        std::uint32_t position = 0;
    };
    /// Appends the tokens to `out` in text order, including repetitions.
    void analyze(std::string_view text, AnalysisMode mode, std::vector<Token>& out) const;
    /// Passes each token and its position to `sink` without copying; the view is valid only during
    /// the call. Indexing uses this form because the `prefix` tokenizer produces more bytes than
    /// the text has.
    using TokenSink = std::function<void(std::string_view token, std::uint32_t position)>;
    void for_each_token(std::string_view text, AnalysisMode mode, const TokenSink& sink) const;
    [[nodiscard]] std::vector<std::string> tokens(std::string_view text, AnalysisMode mode) const;
    [[nodiscard]] const AnalyzerOptions& options() const;

  private:
    struct Impl;
    explicit Analyzer(std::unique_ptr<const Impl> impl);
    std::unique_ptr<const Impl> impl_;
};

/// Returns the full name of a stemmer or stop word language, given its name or two-letter code, or
/// nullopt if the language is unknown.
std::optional<std::string_view> stemmer_language(std::string_view name);
std::optional<std::string_view> stopwords_language(std::string_view name);

}  // namespace qdrantd::text
