// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/match.hpp>

#include <algorithm>

namespace qdrantd::model {

namespace {

/// Returns the analyzer for fields without a text index.
const std::shared_ptr<const text::Analyzer>& default_analyzer() {
    static const auto analyzer =
        std::make_shared<const text::Analyzer>(text::Analyzer::make({}).value());
    return analyzer;
}

/// Builds the failure table of Knuth, Morris and Pratt (1977): for each prefix of the phrase, the
/// length of its longest proper suffix that is also a prefix.
std::vector<std::size_t> failure_table_of(const std::vector<std::string>& phrase) {
    std::vector<std::size_t> borders(phrase.size(), 0);
    for (std::size_t end = 1, length = 0; end < phrase.size(); ++end) {
        while (length > 0 && phrase[end] != phrase[length])
            length = borders[length - 1];
        if (phrase[end] == phrase[length]) ++length;
        borders[end] = length;
    }
    return borders;
}

}  // namespace

TextMatcher::TextMatcher(const MatchText& match, std::shared_ptr<const text::Analyzer> analyzer)
    : kind_(match.kind) {
    if (kind_ == MatchText::Kind::kPrefix || kind_ == MatchText::Kind::kSubstring) {
        text_ = match.text;
        return;
    }
    analyzer_ = std::move(analyzer);
    if (!analyzer_) analyzer_ = default_analyzer();
    const bool phrase = kind_ == MatchText::Kind::kPhrase;
    const auto mode = kind_ == MatchText::Kind::kText ? text::AnalysisMode::kFilter
                                                      : text::AnalysisMode::kAnyWord;
    words_ = analyzer_->tokens(match.text, phrase ? text::AnalysisMode::kPhrase : mode);
    if (phrase) {
        failure_table_ = failure_table_of(words_);
    } else {
        std::sort(words_.begin(), words_.end());
        words_.erase(std::unique(words_.begin(), words_.end()), words_.end());
    }
    begin();
}

void TextMatcher::begin() {
    if (kind_ != MatchText::Kind::kText) return;
    found_.assign(words_.size(), false);
    missing_ = words_.size();
}

bool TextMatcher::matches(std::string_view value) {
    begin();
    return add(value);
}

bool TextMatcher::add(std::string_view value) {
    if (kind_ == MatchText::Kind::kPrefix) return value.starts_with(text_);
    if (kind_ == MatchText::Kind::kSubstring) return value.find(text_) != std::string_view::npos;
    if (words_.empty()) return false;
    return kind_ == MatchText::Kind::kPhrase ? has_phrase(value) : add_words(value);
}

bool TextMatcher::add_words(std::string_view value) {
    bool holds = false;
    analyzer_->for_each_token(
        value, text::AnalysisMode::kDocument, [&](std::string_view token, std::uint32_t) {
            if (holds) return;
            const auto word = std::lower_bound(words_.begin(), words_.end(), token);
            if (word == words_.end() || *word != token) return;
            const auto position = static_cast<std::size_t>(word - words_.begin());
            if (kind_ == MatchText::Kind::kText) {
                if (found_[position]) return;
                found_[position] = true;
                --missing_;
            }
            holds = missing_ == 0;
        });
    return holds;
}

bool TextMatcher::has_phrase(std::string_view value) const {
    bool holds = false;
    std::size_t length = 0;  // The length of the phrase prefix that ends at the current token.
    analyzer_->for_each_token(value, text::AnalysisMode::kDocument,
                              [&](std::string_view token, std::uint32_t position) {
                                  if (holds) return;
                                  if (position == text::Analyzer::Token::kNoPosition) {
                                      holds = words_.size() == 1 && words_.front() == token;
                                      return;
                                  }
                                  while (length > 0 && token != words_[length])
                                      length = failure_table_[length - 1];
                                  if (token == words_[length]) ++length;
                                  holds = length == words_.size();
                              });
    return holds;
}

}  // namespace qdrantd::model
