// SPDX-License-Identifier: Apache-2.0
#include "text/normalization.hpp"

#include <algorithm>
#include <array>
#include <new>
#include <utility>
#include <vector>

#include <unicode/bytestream.h>
#include <unicode/normalizer2.h>

#include "text/case_folding.hpp"
#include "text/characters.hpp"

namespace qdrantd::text {

namespace {

constexpr std::string_view kHanVariants =
#include "text/han_variants.inc"
    ;

using Pair = std::pair<UChar32, UChar32>;

/// Sorted by the first character.
std::vector<Pair> read_variants() {
    std::vector<UChar32> characters;
    for (std::size_t at = 0; at < kHanVariants.size();) {
        const auto character = next_character(kHanVariants, at);
        if (character != '\n') characters.push_back(character);
    }
    std::vector<Pair> pairs;
    for (std::size_t i = 0; i + 1 < characters.size(); i += 2)
        pairs.emplace_back(characters[i], characters[i + 1]);
    std::sort(pairs.begin(), pairs.end());
    return pairs;
}

UChar32 main_variant(UChar32 character) {
    static const std::vector<Pair> kVariants = read_variants();
    const auto found = std::lower_bound(kVariants.begin(), kVariants.end(), Pair{character, 0});
    return found != kVariants.end() && found->first == character ? found->second : character;
}

void append(UChar32 character, std::string& out) {
    std::array<std::uint8_t, U8_MAX_LENGTH> bytes{};
    std::size_t size = 0;
    U8_APPEND_UNSAFE(bytes, size, static_cast<std::uint32_t>(character));
    out.append(bytes.begin(), bytes.begin() + size);
}

void normalize(const icu::Normalizer2* form, UErrorCode error, std::string_view text,
               std::string& out) {
    // Sorting a run of combining marks takes quadratic time, so runs that no language has are
    // normalized in pieces (compare the Stream-Safe Text Format of Unicode Standard Annex 15).
    constexpr std::size_t kMarksPerPiece = 64;
    out.clear();
    icu::StringByteSink<std::string> sink(&out);
    std::size_t start = 0;
    std::size_t marks = 0;
    for (std::size_t at = 0; at < text.size() && U_SUCCESS(error) != 0;) {
        const auto character = next_character(text, at);
        marks = character < 0x300 || form->hasBoundaryBefore(character) != 0 ? 0 : marks + 1;
        if (marks < kMarksPerPiece && at < text.size()) continue;
        form->normalizeUTF8(0, {text.data() + start, static_cast<std::int32_t>(at - start)}, sink,
                            nullptr, error);
        start = at;
        marks = 0;
    }
    // The tables are built into ICU, so it can only fail by running out of memory.
    if (U_FAILURE(error) != 0) throw std::bad_alloc();
}

/// Whether words of the script are recognizable without their accents or vowel points.
bool has_optional_marks(UScriptCode script) {
    return script == USCRIPT_LATIN || script == USCRIPT_GREEK || script == USCRIPT_ARABIC ||
           script == USCRIPT_HEBREW || script == USCRIPT_THAI;
}

/// Returns zero for a letter that is dropped.
UChar32 canonical_letter(UChar32 character) {
    switch (character) {
        case 0x3C2:
            return 0x3C3;  // final sigma to sigma
        case 0x629:
            return 0x647;  // teh marbuta to heh
        case 0x649:
            return 0x64A;  // alef maksura to yeh
        case 0x671:
            return 0x627;  // alef wasla to alef
        case 0x640:
            return 0;  // tatweel only elongates a word
        default:
            return character;
    }
}

}  // namespace

UScriptCode script_of(UChar32 character) {
    if (character < 0x80) return is_letter(character) ? USCRIPT_LATIN : USCRIPT_COMMON;
    UErrorCode error = U_ZERO_ERROR;
    const auto script = uscript_getScript(character, &error);
    if (script == USCRIPT_HAN || script == USCRIPT_HIRAGANA || script == USCRIPT_KATAKANA)
        return USCRIPT_JAPANESE;
    return script == USCRIPT_INHERITED ? USCRIPT_COMMON : script;
}

bool is_unspaced_script(UScriptCode script) {
    return script == USCRIPT_JAPANESE || script == USCRIPT_THAI || script == USCRIPT_LAO ||
           script == USCRIPT_KHMER || script == USCRIPT_MYANMAR;
}

std::string_view to_nfc(std::string_view text, std::string& buffer) {
    // Text below U+0300, whose UTF-8 bytes are all below 0xCC, is always in NFC.
    const auto may_change = [](char byte) { return static_cast<unsigned char>(byte) >= 0xCC; };
    if (is_ascii(text) || std::none_of(text.begin(), text.end(), may_change)) return text;
    UErrorCode error = U_ZERO_ERROR;
    const auto* form = icu::Normalizer2::getNFCInstance(error);
    normalize(form, error, text, buffer);
    return buffer;
}

void normalize_width(std::string_view text, std::string& out) {
    UErrorCode error = U_ZERO_ERROR;
    const auto* form = icu::Normalizer2::getNFKCInstance(error);
    normalize(form, error, text, out);
}

void normalize_word(std::string_view word, UScriptCode script, std::string& out) {
    if (is_ascii(word)) {
        lower_case(word, out);
        return;
    }
    out.clear();
    if (script == USCRIPT_JAPANESE) {
        for (std::size_t at = 0; at < word.size();)
            append(main_variant(next_character(word, at)), out);
        return;
    }
    UErrorCode error = U_ZERO_ERROR;
    const auto* form = icu::Normalizer2::getNFKDInstance(error);
    std::string decomposed, lower;
    normalize(form, error, word, decomposed);
    lower_case(decomposed, lower);
    const bool drops_marks = has_optional_marks(script);
    for (std::size_t at = 0; at < lower.size();) {
        const auto character = next_character(lower, at);
        if (drops_marks && u_charType(character) == U_NON_SPACING_MARK) continue;
        if (character == 0xE6 || character == 0x153) {
            out += character == 0xE6 ? "ae" : "oe";
            continue;
        }
        const auto letter = canonical_letter(character);
        if (letter != 0) append(letter, out);
    }
}

}  // namespace qdrantd::text
