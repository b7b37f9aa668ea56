// SPDX-License-Identifier: Apache-2.0
#include "text/word_segmenter.hpp"

#include <memory>
#include <new>
#include <string>

#include <unicode/brkiter.h>
#include <unicode/utext.h>

#include "text/characters.hpp"
#include "text/normalization.hpp"

namespace qdrantd::text {

namespace {

struct TakeSegment {
    const std::function<void(std::string_view)>& sink;
    NumberPolicy numbers;
    void operator()(std::string_view word) const { sink(word); }
};

/// The Arabic article is written in one with its word.
constexpr std::string_view kArabicArticle = "\u0627\u0644";

/// Making one reads rules, so every thread keeps its own.
icu::BreakIterator& breaks_of_this_thread() {
    thread_local std::unique_ptr<icu::BreakIterator> breaks;
    if (!breaks) {
        UErrorCode error = U_ZERO_ERROR;
        breaks.reset(icu::BreakIterator::createWordInstance(icu::Locale::getRoot(), error));
        // The rules are the library's own, so only memory can be missing.
        if (U_FAILURE(error) != 0 || !breaks) throw std::bad_alloc();
    }
    return *breaks;
}

bool is_word(std::string_view word, NumberPolicy numbers) {
    for (std::size_t at = 0; at < word.size();) {
        const auto character = next_character(word, at);
        if (numbers == NumberPolicy::kKept ? is_letter_or_number(character) : is_letter(character))
            return true;
    }
    return false;
}

void take_segment(std::string_view word, UScriptCode script, const TakeSegment& take) {
    if (!is_word(word, take.numbers)) return;
    std::string written;
    normalize_word(word, script, written);
    std::string_view rest = written;
    if (script == USCRIPT_ARABIC && rest.size() > kArabicArticle.size() &&
        rest.starts_with(kArabicArticle)) {
        take(kArabicArticle);
        rest.remove_prefix(kArabicArticle.size());
    }
    if (!rest.empty()) take(rest);
}

/// Cuts text of a script that has no spaces.
void cut_by_dictionary(std::string_view text, UScriptCode script, const TakeSegment& take) {
    std::string usual;
    if (script == USCRIPT_JAPANESE) {
        normalize_width(text, usual);
        text = usual;
    }
    UErrorCode error = U_ZERO_ERROR;
    UText source = UTEXT_INITIALIZER;
    utext_openUTF8(&source, text.data(), static_cast<std::int64_t>(text.size()), &error);
    auto& breaks = breaks_of_this_thread();
    breaks.setText(&source, error);
    if (U_FAILURE(error) != 0) throw std::bad_alloc();
    auto start = breaks.first();
    for (auto end = breaks.next(); end != icu::BreakIterator::DONE;
         start = end, end = breaks.next()) {
        const auto size = static_cast<std::size_t>(end - start);
        take_segment(text.substr(static_cast<std::size_t>(start), size), script, take);
    }
    utext_close(&source);
}

void take_run(std::string_view run, UScriptCode script, const TakeSegment& take) {
    if (run.empty()) return;
    if (!is_unspaced_script(script)) return take_segment(run, script, take);
    if (take.numbers == NumberPolicy::kDropped) return cut_by_dictionary(run, script, take);
    // ICU would attach a number to the Thai, Lao, Khmer or Burmese word beside it.
    while (!run.empty()) {
        std::size_t end = 0;
        const bool is_number = u_isdigit(next_character(run, end)) != 0;
        for (std::size_t at = end; at < run.size(); end = at) {
            if ((u_isdigit(next_character(run, at)) != 0) != is_number) break;
        }
        if (is_number) {
            take_segment(run.substr(0, end), USCRIPT_COMMON, take);
        } else {
            cut_by_dictionary(run.substr(0, end), script, take);
        }
        run.remove_prefix(end);
    }
}

/// Accents and other marks stand within words.
bool belongs_to_word(UChar32 character) {
    constexpr auto kMarks = U_GC_M_MASK;
    constexpr UChar32 kJoiner = 0x200D;  // within words of Indic scripts
    return is_letter_or_number(character) || character == kJoiner ||
           (character >= 0x80 && (U_GET_GC_MASK(character) & kMarks) != 0);
}

}  // namespace

void for_each_word(std::string_view text, NumberPolicy numbers,
                  const std::function<void(std::string_view)>& sink) {
    const TakeSegment take{sink, numbers};
    std::size_t start = 0;
    auto script = USCRIPT_COMMON;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t here = at;
        const auto character = next_character(text, at);
        // The variation selector and keycap of an emoji must not become part of a number.
        const bool decorates = numbers == NumberPolicy::kKept && script == USCRIPT_COMMON &&
                               !is_letter_or_number(character) && !is_combining_mark(character);
        const bool belongs = !decorates && belongs_to_word(character);
        const auto next = belongs ? script_of(character) : USCRIPT_COMMON;
        if (belongs && (next == script || next == USCRIPT_COMMON)) continue;
        if (belongs && script == USCRIPT_COMMON) {
            script = next;
            continue;
        }
        take_run(text.substr(start, here - start), script, take);
        start = belongs ? here : at;
        script = next;
    }
    take_run(text.substr(start), script, take);
}

}  // namespace qdrantd::text
