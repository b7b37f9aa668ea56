// SPDX-License-Identifier: Apache-2.0
// Words of text in any script, for the tokenizer `multilingual`.
#pragma once

#include <functional>
#include <string_view>

namespace qdrantd::text {

enum class NumberPolicy : bool { kDropped, kKept };

/// Gives every word, in lower case and without differences of writing: no accents
/// where a script's readers do without them, one form for the variants of a Han character. Words
/// end where the script changes, too. Scripts without spaces between words (Chinese, Japanese,
/// Thai, Khmer, Lao, Burmese) are cut by ICU's dictionaries. The view ends with the call.
/// `numbers` decides about words without a letter.
void for_each_word(std::string_view text, NumberPolicy numbers,
                  const std::function<void(std::string_view)>& sink);

}  // namespace qdrantd::text
