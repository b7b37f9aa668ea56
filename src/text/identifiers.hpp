// SPDX-License-Identifier: Apache-2.0
// Cuts identifiers of source code into their words, for the tokenizer `code` (spec new-in-1.20.md
// §6).
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace qdrantd::text {

/// Is it part of an identifier: a letter, a digit, `_`?
bool is_identifier_character(std::int32_t character);

/// Gives the words of one identifier (`getUser_id`: `get`, `User`, `id`) to `word`, and what they
/// are joined (`getUser`, `getUserid`) to `joined`. REQUIRES: UTF-8 of characters that belong to
/// one.
void split_identifier(std::string_view identifier, const std::function<void(std::string_view)>& word,
                    const std::function<void(std::string_view)>& joined);

}  // namespace qdrantd::text
