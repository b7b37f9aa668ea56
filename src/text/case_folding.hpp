// SPDX-License-Identifier: Apache-2.0
// Changes of single letters: lower case and ASCII folding.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd::text {

/// Writes `word` in lower case to `out`, by the full mappings of Unicode, whatever the language.
/// REQUIRES: UTF-8.
void lower_case(std::string_view word, std::string& out);
/// Writes `word` to `out` with ASCII in place of the letters, digits and signs that Lucene's
/// ASCIIFoldingFilter replaces. REQUIRES: UTF-8.
void fold_to_ascii(std::string_view word, std::string& out);
/// Removes the combining marks that follow ASCII characters: after folding, these are the accents
/// for which Unicode has no precomposed letter. REQUIRES: UTF-8.
void strip_marks_after_ascii(std::string& word);

}  // namespace qdrantd::text
