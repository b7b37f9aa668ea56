// SPDX-License-Identifier: Apache-2.0
#include "text/stemmer.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <string>

#include <fmt/core.h>
#include <libstemmer.h>

#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {

namespace {

struct Language {
    const char* name;
    std::string_view code;
};

constexpr std::array<Language, 19> kLanguages{{{"arabic", "ar"},
                                               {"armenian", "hy"},
                                               {"danish", "da"},
                                               {"dutch", "nl"},
                                               {"english", "en"},
                                               {"finnish", "fi"},
                                               {"french", "fr"},
                                               {"german", "de"},
                                               {"greek", "el"},
                                               {"hungarian", "hu"},
                                               {"italian", "it"},
                                               {"norwegian", "no"},
                                               {"portuguese", "pt"},
                                               {"romanian", "ro"},
                                               {"russian", "ru"},
                                               {"spanish", "es"},
                                               {"swedish", "sv"},
                                               {"tamil", "ta"},
                                               {"turkish", "tr"}}};
constexpr std::size_t kLongestWord = 1024;

/// libstemmer treats these letters differently from the Snowball version with which clients compute
/// sparse vectors. To get the same stems, each is replaced by a placeholder of the same class and
/// byte length that no stemming rule mentions.
struct Substitution {
    std::string_view language, letter, placeholder;
};
constexpr std::array<Substitution, 4> kSubstitutions{
    {{"french", "ë", "û"}, {"french", "ï", "ô"}, {"french", "H", "X"}, {"russian", "ё", "ѐ"}}};

/// Writes `word` with placeholders to `out`. Returns false, leaving `out` alone, if none is needed.
bool substitute_letters(std::string_view language, std::string_view word, std::string& out) {
    bool changed = false;
    for (const auto& rule : kSubstitutions) {
        if (rule.language != language) continue;
        for (auto at = word.find(rule.letter); at != std::string_view::npos;
             at = word.find(rule.letter, at + 1)) {
            // Both versions agree here: `ambiguë` is the feminine of `ambigu`.
            if (rule.letter == "ë" && word.substr(0, at).ends_with("gu")) continue;
            if (!changed) out.assign(word);
            changed = true;
            out.replace(at, rule.placeholder.size(), rule.placeholder);
        }
    }
    return changed;
}

/// Restores the original letters in `stem`. The stemmers of these languages change only suffixes,
/// so the letters keep their offsets.
void restore_letters(std::string_view language, std::string_view word, std::string& stem) {
    for (const auto& rule : kSubstitutions) {
        if (rule.language != language) continue;
        for (auto at = stem.find(rule.placeholder); at != std::string::npos;
             at = stem.find(rule.placeholder, at + 1)) {
            if (word.substr(at).starts_with(rule.letter))
                stem.replace(at, rule.letter.size(), rule.letter);
        }
    }
}

struct Delete {
    void operator()(sb_stemmer* stemmer) const { sb_stemmer_delete(stemmer); }
};

using Handle = std::unique_ptr<sb_stemmer, Delete>;

sb_stemmer& stemmer_of_this_thread(std::size_t language) {
    thread_local std::array<Handle, kLanguages.size()> stemmers;
    auto& stemmer = stemmers.at(language);
    if (!stemmer) stemmer.reset(sb_stemmer_new(kLanguages.at(language).name, "UTF_8"));
    // The languages are built into libstemmer, so it can only fail by running out of memory.
    if (!stemmer) throw std::bad_alloc();
    return *stemmer;
}

auto find_language(std::string_view name) {
    return std::find_if(kLanguages.begin(), kLanguages.end(), [name](const Language& language) {
        return language.name == name || language.code == name;
    });
}

}  // namespace

std::optional<std::string_view> stemmer_language(std::string_view name) {
    const auto* const found = find_language(name);
    if (found == kLanguages.end()) return std::nullopt;
    return found->name;
}

Result<Stemmer> Stemmer::make(std::string_view language) {
    const auto* const found = find_language(language);
    if (found == kLanguages.end())
        return Error{ErrorCode::kBadInput, fmt::format("unknown stemmer language `{}`", language)};
    return Stemmer(static_cast<std::size_t>(found - kLanguages.begin()));
}

std::string_view Stemmer::stem(std::string_view word) const {
    if (word.size() > kLongestWord) return word;
    const std::string_view language = kLanguages.at(language_).name;
    thread_local std::string buffer;
    const bool substituted = substitute_letters(language, word, buffer);
    const std::string_view input = substituted ? buffer : word;
    sb_stemmer& stemmer = stemmer_of_this_thread(language_);
    const auto* symbols = sb_stemmer_stem(
        &stemmer, reinterpret_cast<const sb_symbol*>(input.data()), static_cast<int>(input.size()));
    if (symbols == nullptr) throw std::bad_alloc();
    const std::string_view stem(reinterpret_cast<const char*>(symbols),
                                static_cast<std::size_t>(sb_stemmer_length(&stemmer)));
    if (stem.empty()) return word;
    if (!substituted) return stem;
    buffer.assign(stem);
    restore_letters(language, word, buffer);
    return buffer;
}

}  // namespace qdrantd::text
