// SPDX-License-Identifier: Apache-2.0
// Splits source code identifiers into words, for the `code` tokenizer.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace qdrantd::text {

/// True for letters, digits and `_`.
bool is_identifier_character(std::int32_t character);

/// Passes the words of an identifier to `word` (`getUser_id` gives `get`, `User` and `id`) and
/// their joined forms to `joined` (`getUser` and `getUserid`).
/// REQUIRES: valid UTF-8 that contains only identifier characters.
void split_identifier(std::string_view identifier,
                      const std::function<void(std::string_view)>& word,
                      const std::function<void(std::string_view)>& joined);

}  // namespace qdrantd::text
