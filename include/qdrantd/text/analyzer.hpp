// SPDX-License-Identifier: Apache-2.0
// Turns text into the tokens that a text index keeps and a query asks for (spec data.md §4.3,
// new-in-1.20.md §6). How to use: make() once from the options, then analyze() any number of texts.
// Thread safety: const methods. Errors: make() gives kBadInput for a language that is not known.
// Units: token lengths count characters, not bytes. Text is UTF-8; bytes that are none separate
// words. Canonically equivalent texts (NFC and NFD) give the same tokens.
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
    /// Given as the name of one language alone, and so echoed.
    bool plain = false;
    bool operator==(const Stopwords&) const = default;
};

struct AnalyzerOptions {
    Tokenizer tokenizer = Tokenizer::kWord;
    bool lowercase = true;
    bool ascii_folding = false;
    Stopwords stopwords;
    std::string stemmer;  // language of a Snowball stemmer; empty: none
    std::optional<std::uint64_t> min_token_len, max_token_len;
    /// Produces the tokens of Qdrant, which stored BM25 vectors may consist of: text is not
    /// normalized, combining marks end words, `multilingual` drops numbers, and stop words are not
    /// folded.
    bool legacy_tokens = false;
    bool operator==(const AnalyzerOptions&) const = default;
};

/// For what the tokens are: some tokenizers give documents more of them than queries.
enum class AnalysisMode : std::uint8_t {
    kDocument,
    kFilter,   // text conditions, which require all words
    kAnyWord,  // text_any conditions
    kRanking,  // BM25 queries
    kPhrase,   // phrase conditions: what stands in a row in a document that has the phrase
};

class Analyzer {
  public:
    static Result<Analyzer> make(AnalyzerOptions options);
    Analyzer(Analyzer&&) noexcept;
    Analyzer& operator=(Analyzer&&) noexcept;
    ~Analyzer();

    /// In the order of the text, repeated as often as they occur. `position` counts them from 0 in
    /// each text; a joined identifier of the tokenizer `code` has Token::kNoPosition instead: no phrase
    /// of several tokens finds it, and its neighbours stand side by side.
    struct Token {
        static constexpr std::uint32_t kNoPosition = UINT32_MAX;
        std::string text;
        std::uint32_t position = 0;
    };
    /// Adds the tokens to `out`.
    void analyze(std::string_view text, AnalysisMode use, std::vector<Token>& out) const;
    /// The same without copies: `take` gets each token with its position. The view ends with the
    /// call. A long text has more bytes of tokens than of its own with the tokenizer `prefix`, so
    /// whoever indexes texts takes them this way.
    using TokenSink = std::function<void(std::string_view token, std::uint32_t position)>;
    void for_each_token(std::string_view text, AnalysisMode use, const TokenSink& take) const;
    [[nodiscard]] std::vector<std::string> tokens(std::string_view text, AnalysisMode use) const;
    [[nodiscard]] const AnalyzerOptions& options() const;

  private:
    struct Impl;
    explicit Analyzer(std::unique_ptr<const Impl> impl);
    std::unique_ptr<const Impl> impl_;
};

/// The full name of a stemmer's or stop words' language, also from its two-letter code; nothing
/// when it is not known.
std::optional<std::string_view> stemmer_language(std::string_view name);
std::optional<std::string_view> stopwords_language(std::string_view name);

}  // namespace qdrantd::text
