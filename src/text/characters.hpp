// SPDX-License-Identifier: Apache-2.0
// Decodes UTF-8 and classifies characters using ICU's tables, with fast paths for ASCII.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <unicode/uchar.h>
#include <unicode/utf8.h>

namespace qdrantd::text {

/// Returned by next_character() for invalid UTF-8. It belongs to no character class.
inline constexpr UChar32 kInvalidCharacter = -1;

/// Decodes the character at `at` and advances `at` past it. REQUIRES: at < text.size().
inline UChar32 next_character(std::string_view text, std::size_t& at) {
    const auto first = static_cast<unsigned char>(text[at]);
    if (first < 0x80) {
        ++at;
        return first;
    }
    // U8_NEXT needs signed indices.
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(text.data());
    auto i = static_cast<std::int64_t>(at);
    const auto size = static_cast<std::int64_t>(text.size());
    UChar32 character = kInvalidCharacter;
    U8_NEXT(bytes, i, size, character);  // NOLINT(bugprone-inc-dec-in-conditions): a macro of ICU.
    at = static_cast<std::size_t>(i);
    return character < 0 ? kInvalidCharacter : character;
}

inline bool is_ascii_digit(UChar32 c) { return c >= '0' && c <= '9'; }

/// Tests the Unicode Alphabetic property, which includes vowel signs and some other marks.
inline bool is_letter(UChar32 c) {
    if (c < 0x80) return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    return u_isUAlphabetic(c) != 0;
}

inline bool is_letter_or_number(UChar32 c) {
    constexpr auto kNumbers = U_GC_N_MASK;
    return is_letter(c) || is_ascii_digit(c) || (c >= 0x80 && (U_GET_GC_MASK(c) & kNumbers) != 0);
}

/// An accent, virama or tone mark, which is part of the word that it follows. Variation selectors
/// and enclosing marks only choose how a character is drawn, and do not count.
inline bool is_combining_mark(UChar32 c) {
    constexpr auto kMarks = U_GC_MN_MASK | U_GC_MC_MASK;
    return c >= 0x300 && (U_GET_GC_MASK(c) & kMarks) != 0 &&
           u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT) == 0;
}

inline bool is_white_space(UChar32 c) {
    if (c < 0x80) return c == ' ' || (c >= '\t' && c <= '\r');
    return u_isUWhiteSpace(c) != 0;
}

inline bool is_upper_case(UChar32 c) {
    if (c < 0x80) return c >= 'A' && c <= 'Z';
    return u_isUUppercase(c) != 0;
}

inline bool is_ascii(std::string_view text) {
    unsigned char combined_bits = 0;
    for (const char c : text)
        combined_bits |= static_cast<unsigned char>(c);
    return combined_bits < 0x80;
}

/// REQUIRES: valid UTF-8.
inline std::size_t character_count(std::string_view text) {
    std::size_t length = 0;
    for (const char c : text)
        length += (static_cast<unsigned char>(c) & 0xC0U) != 0x80U ? 1 : 0;
    return length;
}

/// Returns the first `count` characters, or the whole text if it is shorter. REQUIRES: valid UTF-8.
inline std::string_view first_characters(std::string_view text, std::size_t count) {
    std::size_t at = 0;
    while (at < text.size() && count-- > 0) {
        ++at;
        while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U)
            ++at;
    }
    return text.substr(0, at);
}

}  // namespace qdrantd::text
