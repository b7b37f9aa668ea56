// SPDX-License-Identifier: Apache-2.0
// Per-character mappings: lower case and ASCII folding.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd::text {

/// Writes `word` to `out` in lower case, using Unicode's full, locale-independent mappings.
/// REQUIRES: valid UTF-8.
void lower_case(std::string_view word, std::string& out);
/// Writes `word` to `out`, replacing the same letters, digits and symbols with ASCII as Lucene's
/// ASCIIFoldingFilter does. REQUIRES: valid UTF-8.
void fold_to_ascii(std::string_view word, std::string& out);
/// Removes the combining marks that follow ASCII characters: after folding, these are the accents
/// for which Unicode has no precomposed letter. REQUIRES: UTF-8.
void strip_marks_after_ascii(std::string& word);

}  // namespace qdrantd::text
