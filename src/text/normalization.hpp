// SPDX-License-Identifier: Apache-2.0
// Script detection and Unicode normalization for the tokenizers.
#pragma once

#include <string>
#include <string_view>

#include <unicode/uscript.h>

namespace qdrantd::text {

/// Returns the script of a character. Han, Hiragana and Katakana all count as USCRIPT_JAPANESE,
/// because they mix within a sentence. Digits and marks are USCRIPT_COMMON and take the surrounding
/// script.
UScriptCode script_of(UChar32 character);
/// Whether the script is written without spaces between words.
bool is_unspaced_script(UScriptCode script);

/// Returns `text` in Unicode normal form C: either `text` itself or a view of `buffer`. Bytes that
/// are not UTF-8 are kept.
std::string_view to_nfc(std::string_view text, std::string& buffer);
/// Writes `text` to `out` with kana and Han in their standard width (NFKC). REQUIRES: valid UTF-8.
void normalize_width(std::string_view text, std::string& out);
/// Writes `word` to `out` in lower case, unifying the letters that readers of `script` treat as
/// equivalent. REQUIRES: valid UTF-8.
void normalize_word(std::string_view word, UScriptCode script, std::string& out);

}  // namespace qdrantd::text
