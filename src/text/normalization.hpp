// SPDX-License-Identifier: Apache-2.0
// Scripts, and forms of words without differences of writing, for the tokenizer `multilingual`.
#pragma once

#include <string>
#include <string_view>

#include <unicode/uscript.h>

namespace qdrantd::text {

/// The script of a character, where Han and both kana count as one (USCRIPT_JAPANESE) since they
/// stand in one sentence. USCRIPT_COMMON for digits and marks, which take the script around them.
UScriptCode script_of(UChar32 character);
/// Has it no spaces between words?
bool is_unspaced_script(UScriptCode script);

/// Returns `text` in Unicode normal form C: either `text` itself or a view of `buffer`. Bytes that
/// are not UTF-8 are kept.
std::string_view to_nfc(std::string_view text, std::string& buffer);
/// Kana and Han in their usual width. Writes to `out`. REQUIRES: UTF-8.
void normalize_width(std::string_view text, std::string& out);
/// Writes `word` to `out` in lower case, with one letter for those that the readers of `script`
/// take for one. REQUIRES: UTF-8.
void normalize_word(std::string_view word, UScriptCode script, std::string& out);

}  // namespace qdrantd::text
