// SPDX-License-Identifier: Apache-2.0
// Word segmentation for all scripts, for the `multilingual` tokenizer.
#pragma once

#include <functional>
#include <string_view>

namespace qdrantd::text {

enum class NumberPolicy : bool { kDropped, kKept };

/// Passes every word to `sink`, normalized: in lower case, without accents in scripts where they
/// are optional, and with one form for all variants of a Han character. A change of script also
/// ends a word. Scripts without spaces (Chinese, Japanese, Thai, Khmer, Lao, Burmese) are segmented
/// with ICU's dictionaries. `numbers` decides whether words without a letter are kept. Each view is
/// valid only during the call.
void for_each_word(std::string_view text, NumberPolicy numbers,
                   const std::function<void(std::string_view)>& sink);

}  // namespace qdrantd::text
