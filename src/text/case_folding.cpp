// SPDX-License-Identifier: Apache-2.0
#include "text/case_folding.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <unicode/bytestream.h>
#include <unicode/casemap.h>

#include "text/characters.hpp"

namespace qdrantd::text {

namespace {

constexpr std::string_view kFolding =
#include "text/ascii_folding.inc"
    ;

using Replacement = std::pair<UChar32, std::string_view>;

/// Sorted by character.
std::vector<Replacement> read_folding() {
    std::vector<Replacement> replacements;
    for (std::size_t at = kFolding.find('\n') + 1; at < kFolding.size();) {
        const auto line = kFolding.substr(at, kFolding.find('\n', at) - at);
        const auto space = line.find(' ');
        for (std::size_t i = space + 1; i < line.size();)
            replacements.emplace_back(next_character(line, i), line.substr(0, space));
        at += line.size() + 1;
    }
    std::sort(replacements.begin(), replacements.end());
    return replacements;
}

void lower_ascii(std::string_view word, std::string& out) {
    out.resize(word.size());
    std::transform(word.begin(), word.end(), out.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
}

}  // namespace

void lower_case(std::string_view word, std::string& out) {
    if (is_ascii(word)) {
        lower_ascii(word, out);
        return;
    }
    out.clear();
    icu::StringByteSink<std::string> sink(&out);
    UErrorCode error = U_ZERO_ERROR;
    icu::CaseMap::utf8ToLower("", 0, {word.data(), static_cast<std::int32_t>(word.size())}, sink,
                              nullptr, error);
    // ICU fails only if memory runs out or the word exceeds 2 GiB.
    if (U_FAILURE(error)) out.assign(word);
}

void fold_to_ascii(std::string_view word, std::string& out) {
    static const std::vector<Replacement> kReplacements = read_folding();
    out.clear();
    for (std::size_t at = 0; at < word.size();) {
        const std::size_t start = at;
        const auto character = next_character(word, at);
        const auto found = std::lower_bound(
            kReplacements.begin(), kReplacements.end(), character,
            [](const Replacement& replacement, UChar32 c) { return replacement.first < c; });
        const bool folds =
            character >= 0x80 && found != kReplacements.end() && found->first == character;
        out.append(folds ? found->second : word.substr(start, at - start));
    }
}

void strip_marks_after_ascii(std::string& word) {
    std::size_t size = 0;
    bool follows_ascii = false;
    for (std::size_t at = 0; at < word.size();) {
        std::size_t start = at;
        const auto character = next_character(word, at);
        if (follows_ascii && is_combining_mark(character)) continue;
        follows_ascii = character < 0x80;
        while (start < at)
            word[size++] = word[start++];
    }
    word.resize(size);
}

}  // namespace qdrantd::text
