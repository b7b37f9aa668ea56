// SPDX-License-Identifier: Apache-2.0
#include "text/stopwords.hpp"

#include <algorithm>
#include <vector>

#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {

namespace {

constexpr std::string_view kLists =
#include "text/stopwords.inc"
    ;

struct List {
    std::string_view language, code, words;
};

/// Removes and returns the next whitespace-separated word of `rest`.
std::string_view next_word(std::string_view& rest) {
    rest.remove_prefix(std::min(rest.find_first_not_of(" \n"), rest.size()));
    const auto word = rest.substr(0, rest.find_first_of(" \n"));
    rest.remove_prefix(word.size());
    return word;
}

std::vector<List> read_lists() {
    constexpr std::string_view kHead = "\n= ";
    std::vector<List> lists;
    for (auto at = kLists.find(kHead); at != std::string_view::npos;) {
        const auto end = kLists.find(kHead, at + 1);
        auto rest = kLists.substr(at + kHead.size(), end - at - kHead.size());
        const auto language = next_word(rest);
        const auto code = next_word(rest);
        lists.push_back({language, code, rest});
        at = end;
    }
    return lists;
}

const List* find_list(std::string_view name) {
    static const std::vector<List> kParsedLists = read_lists();
    const auto found = std::find_if(
        kParsedLists.begin(), kParsedLists.end(),
        [name](const List& list) { return list.language == name || list.code == name; });
    return found == kParsedLists.end() ? nullptr : &*found;
}

}  // namespace

std::optional<std::string_view> stopwords_language(std::string_view name) {
    const List* list = find_list(name);
    if (list == nullptr) return std::nullopt;
    return list->language;
}

bool for_each_stopword(std::string_view language,
                       const std::function<void(std::string_view)>& sink) {
    const List* list = find_list(language);
    if (list == nullptr) return false;
    auto rest = list->words;
    for (auto word = next_word(rest); !word.empty(); word = next_word(rest))
        sink(word);
    return true;
}

}  // namespace qdrantd::text
