// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/text/analyzer.hpp>

#include <algorithm>
#include <unordered_set>
#include <utility>

#include <fmt/core.h>

#include "text/case_folding.hpp"
#include "text/characters.hpp"
#include "text/identifiers.hpp"
#include "text/normalization.hpp"
#include "text/stemmer.hpp"
#include "text/stopwords.hpp"
#include "text/word_segmenter.hpp"

namespace qdrantd::text {

namespace {

/// Prefixes are capped at this many characters, because all prefixes of a word take quadratic
/// space.
constexpr std::uint64_t kLongestPrefix = 128;

struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view word) const {
        return std::hash<std::string_view>{}(word);
    }
};

using WordSet = std::unordered_set<std::string, Hash, std::equal_to<>>;

/// Passes every maximal run of characters that `belongs` accepts to `sink`. With `keeps_marks`,
/// combining marks continue a run but never start one.
template <typename Belongs, typename TokenSink>
void split(std::string_view text, bool keeps_marks, const Belongs& belongs, const TokenSink& sink) {
    std::size_t start = 0;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t here = at;
        const auto character = next_character(text, at);
        if (belongs(character)) continue;
        if (keeps_marks && here > start && is_combining_mark(character)) continue;
        if (here > start) sink(text.substr(start, here - start));
        start = at;
    }
    if (start < text.size()) sink(text.substr(start));
}

}  // namespace

struct Analyzer::Impl {
    AnalyzerOptions options;
    WordSet stopwords;
    std::optional<Stemmer> stemmer;

    /// The state and scratch buffers of one pass over a text.
    struct Pass {
        const TokenSink& sink;
        std::uint32_t position = 0;
        std::string folded, lower;
    };

    /// Applies ASCII folding and lower case. The result is valid until the next call.
    [[nodiscard]] std::string_view fold(std::string_view word, Pass& pass) const {
        if (options.ascii_folding && !is_ascii(word)) {
            fold_to_ascii(word, pass.folded);
            if (!options.legacy_tokens) strip_marks_after_ascii(pass.folded);
            word = pass.folded;
        }
        if (options.lowercase) {
            lower_case(word, pass.lower);
            word = pass.lower;
        }
        return word;
    }

    /// Stop words are compared with folded tokens, so they go through the same steps as a text.
    void add_stopword(std::string_view word, Pass& pass) {
        stopwords.emplace(word);
        if (options.legacy_tokens) return;
        std::string buffer;
        word = to_nfc(word, buffer);
        stopwords.emplace(fold(word, pass));
        if (options.tokenizer != Tokenizer::kMultilingual) return;
        std::vector<std::string> segments;
        for_each_word(word, NumberPolicy::kKept,
                      [&](std::string_view segment) { segments.emplace_back(segment); });
        // The parts of a stop word are not stop words themselves.
        if (segments.size() == 1) stopwords.emplace(fold(segments.front(), pass));
    }

    Status read_stopwords() {
        const TokenSink unused;
        Pass pass{.sink = unused};
        for (const auto& language : options.stopwords.languages) {
            if (!for_each_stopword(language,
                                   [&](std::string_view word) { add_stopword(word, pass); }))
                return Error{ErrorCode::kBadInput,
                             fmt::format("unknown stopwords language `{}`", language)};
        }
        std::string lower;
        for (const auto& word : options.stopwords.custom) {
            if (options.lowercase) lower_case(word, lower);
            add_stopword(options.lowercase ? lower : word, pass);
        }
        return {};
    }

    /// Returns the token for a word, or an empty view if the word is dropped. The result is valid
    /// until the next call.
    [[nodiscard]] std::string_view normal_form(std::string_view word, bool with_stopwords,
                                               Pass& pass) const {
        word = fold(word, pass);
        if (with_stopwords && !stopwords.empty() && stopwords.contains(word)) return {};
        return stemmer ? stemmer->stem(word) : word;
    }

    [[nodiscard]] bool length_fits(std::string_view token) const {
        if (!options.min_token_len && !options.max_token_len) return true;
        const auto length = character_count(token);
        if (length < options.min_token_len.value_or(0)) return false;
        const auto longest = options.max_token_len.value_or(UINT64_MAX);
        if (length <= longest || options.legacy_tokens) return length <= longest;
        // `multilingual` decomposes its tokens, which triples the length of a Korean word.
        std::string buffer;
        return character_count(to_nfc(token, buffer)) <= longest;
    }

    void emit_word(std::string_view word, Pass& pass) const {
        const auto token = normal_form(word, true, pass);
        if (!token.empty() && length_fits(token)) pass.sink(token, pass.position++);
    }

    void emit_joined(std::string_view word, Pass& pass) const {
        const auto token = normal_form(word, true, pass);
        if (!token.empty() && length_fits(token)) pass.sink(token, Token::kNoPosition);
    }

    void emit_prefixes(std::string_view word, bool all_prefixes, bool with_stopwords,
                       Pass& pass) const {
        const auto token = normal_form(word, with_stopwords, pass);
        const auto shortest = std::max<std::uint64_t>(options.min_token_len.value_or(1), 1);
        const auto longest =
            std::min(options.max_token_len.value_or(kLongestPrefix), kLongestPrefix);
        const auto truncated = first_characters(token, longest);
        if (character_count(truncated) < shortest) return;
        if (!all_prefixes) {
            pass.sink(truncated, pass.position++);
            return;
        }
        for (auto end = first_characters(truncated, shortest).size();;) {
            pass.sink(truncated.substr(0, end), pass.position++);
            if (end == truncated.size()) return;
            end += first_characters(truncated.substr(end), 1).size();
        }
    }

    void emit_identifier(std::string_view identifier, bool joined, Pass& pass) const {
        split_identifier(
            identifier, [&](std::string_view word) { emit_word(word, pass); },
            [&](std::string_view word) {
                if (joined) emit_joined(word, pass);
            });
    }
};

Analyzer::Analyzer(std::unique_ptr<const Impl> impl) : impl_(std::move(impl)) {}
Analyzer::Analyzer(Analyzer&&) noexcept = default;
Analyzer& Analyzer::operator=(Analyzer&&) noexcept = default;
Analyzer::~Analyzer() = default;

Result<Analyzer> Analyzer::make(AnalyzerOptions options) {
    auto impl = std::make_unique<Impl>();
    impl->options = std::move(options);
    QD_TRY(impl->read_stopwords());
    if (!impl->options.stemmer.empty()) {
        QD_ASSIGN(impl->stemmer, Stemmer::make(impl->options.stemmer));
    }
    return Analyzer(std::move(impl));
}

void Analyzer::for_each_token(std::string_view text, AnalysisMode mode,
                              const TokenSink& sink) const {
    const bool legacy = impl_->options.legacy_tokens;
    std::string buffer;
    if (!legacy) text = to_nfc(text, buffer);
    Impl::Pass pass{.sink = sink};
    const auto word = [&](std::string_view run) { impl_->emit_word(run, pass); };
    switch (impl_->options.tokenizer) {
        case Tokenizer::kWord:
            split(text, !legacy, is_letter_or_number, word);
            return;
        case Tokenizer::kWhitespace:
            split(
                text, !legacy,
                [](UChar32 c) { return c != kInvalidCharacter && !is_white_space(c); }, word);
            return;
        case Tokenizer::kPrefix: {
            const bool all_prefixes =
                mode == AnalysisMode::kDocument || mode == AnalysisMode::kPhrase;
            const auto emit_all = [&](bool with_stopwords) {
                split(text, !legacy, is_letter_or_number, [&](std::string_view run) {
                    impl_->emit_prefixes(run, all_prefixes, with_stopwords, pass);
                });
            };
            // Documents lack their stop words, so a filter must not require them. Where that is
            // harmless, a stop word counts as the start of a longer word: "the" finds "theory".
            emit_all(all_prefixes || mode == AnalysisMode::kFilter);
            if (mode == AnalysisMode::kFilter && pass.position == 0) emit_all(false);
            return;
        }
        case Tokenizer::kMultilingual:
            for_each_word(text, legacy ? NumberPolicy::kDropped : NumberPolicy::kKept, word);
            return;
        case Tokenizer::kCode: {
            // Joined identifiers only help case-insensitive queries.
            const bool joined = impl_->options.lowercase &&
                                (mode == AnalysisMode::kDocument || mode == AnalysisMode::kRanking);
            split(text, !legacy, is_identifier_character,
                  [&](std::string_view run) { impl_->emit_identifier(run, joined, pass); });
            return;
        }
    }
}

void Analyzer::analyze(std::string_view text, AnalysisMode mode, std::vector<Token>& out) const {
    for_each_token(text, mode, [&out](std::string_view token, std::uint32_t position) {
        out.push_back({std::string(token), position});
    });
}

std::vector<std::string> Analyzer::tokens(std::string_view text, AnalysisMode mode) const {
    std::vector<std::string> out;
    for_each_token(text, mode,
                   [&out](std::string_view token, std::uint32_t) { out.emplace_back(token); });
    return out;
}

const AnalyzerOptions& Analyzer::options() const { return impl_->options; }

}  // namespace qdrantd::text
