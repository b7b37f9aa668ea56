// SPDX-License-Identifier: Apache-2.0
// The built-in stop word lists.
#pragma once

#include <functional>
#include <string_view>

namespace qdrantd::text {

/// Passes every stop word of a language to `sink`. Returns false if the language has no list.
bool for_each_stopword(std::string_view language,
                       const std::function<void(std::string_view)>& sink);

}  // namespace qdrantd::text
