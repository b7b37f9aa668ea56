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

struct SegmentSink {
    const std::function<void(std::string_view)>& sink;
    NumberPolicy numbers;
    void operator()(std::string_view word) const { sink(word); }
};

/// The Arabic article is attached to its word.
constexpr std::string_view kArabicArticle = "\u0627\u0644";

/// Creating an iterator loads its rules, so each thread caches one.
icu::BreakIterator& breaks_of_this_thread() {
    thread_local std::unique_ptr<icu::BreakIterator> breaks;
    if (!breaks) {
        UErrorCode error = U_ZERO_ERROR;
        breaks.reset(icu::BreakIterator::createWordInstance(icu::Locale::getRoot(), error));
        // The rules are built into ICU, so it can only fail by running out of memory.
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

void emit_segment(std::string_view word, UScriptCode script, const SegmentSink& emit) {
    if (!is_word(word, emit.numbers)) return;
    std::string normalized;
    normalize_word(word, script, normalized);
    std::string_view rest = normalized;
    if (script == USCRIPT_ARABIC && rest.size() > kArabicArticle.size() &&
        rest.starts_with(kArabicArticle)) {
        emit(kArabicArticle);
        rest.remove_prefix(kArabicArticle.size());
    }
    if (!rest.empty()) emit(rest);
}

/// Segments text in a script that has no spaces.
void segment_by_dictionary(std::string_view text, UScriptCode script, const SegmentSink& emit) {
    std::string standard_width;
    if (script == USCRIPT_JAPANESE) {
        normalize_width(text, standard_width);
        text = standard_width;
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
        emit_segment(text.substr(static_cast<std::size_t>(start), size), script, emit);
    }
    utext_close(&source);
}

void emit_run(std::string_view run, UScriptCode script, const SegmentSink& emit) {
    if (run.empty()) return;
    if (!is_unspaced_script(script)) return emit_segment(run, script, emit);
    if (emit.numbers == NumberPolicy::kDropped) return segment_by_dictionary(run, script, emit);
    // ICU would attach a number to the Thai, Lao, Khmer or Burmese word beside it.
    while (!run.empty()) {
        std::size_t end = 0;
        const bool is_number = u_isdigit(next_character(run, end)) != 0;
        for (std::size_t at = end; at < run.size(); end = at) {
            if ((u_isdigit(next_character(run, at)) != 0) != is_number) break;
        }
        if (is_number) {
            emit_segment(run.substr(0, end), USCRIPT_COMMON, emit);
        } else {
            segment_by_dictionary(run.substr(0, end), script, emit);
        }
        run.remove_prefix(end);
    }
}

/// Accents and other marks are part of their word.
bool belongs_to_word(UChar32 character) {
    constexpr auto kMarks = U_GC_M_MASK;
    constexpr UChar32 kJoiner = 0x200D;  // occurs within words of Indic scripts
    return is_letter_or_number(character) || character == kJoiner ||
           (character >= 0x80 && (U_GET_GC_MASK(character) & kMarks) != 0);
}

}  // namespace

void for_each_word(std::string_view text, NumberPolicy numbers,
                   const std::function<void(std::string_view)>& sink) {
    const SegmentSink emit{sink, numbers};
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
        emit_run(text.substr(start, here - start), script, emit);
        start = belongs ? here : at;
        script = next;
    }
    emit_run(text.substr(start), script, emit);
}

}  // namespace qdrantd::text
