// SPDX-License-Identifier: Apache-2.0
#include "index/text/text_document.hpp"

#include "index/text/term_map.hpp"

namespace qdrantd::index {

void TextDocument::read(std::span<const model::ValueView> values, const text::Analyzer& analyzer,
                        bool phrases) {
    words.clear();
    sequence.clear();
    length = 0;
    TermMap<std::uint32_t> word_indexes;
    const auto add_token = [&](std::string_view token, std::uint32_t position) {
        auto entry = word_indexes.find(token);
        if (entry == word_indexes.end()) {
            entry = word_indexes.emplace(token, static_cast<std::uint32_t>(words.size())).first;
            words.push_back({std::string(token), 0});
        }
        ++words[entry->second].count;
        ++length;
        if (phrases && position != text::Analyzer::Token::kNoPosition)
            sequence.push_back(entry->second);
    };
    for (const auto& value : values) {
        if (value.kind != model::ValueView::Kind::kString) continue;
        if (!sequence.empty()) sequence.push_back(kBreak);
        analyzer.for_each_token(value.string, text::AnalysisMode::kDocument, add_token);
    }
}

}  // namespace qdrantd::index
