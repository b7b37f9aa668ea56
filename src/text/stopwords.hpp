// SPDX-License-Identifier: Apache-2.0
// The lists of stop words that come with the program.
#pragma once

#include <functional>
#include <string_view>

namespace qdrantd::text {

/// Gives every word of a language, by its full name; false when there is no such list.
bool for_each_stopword(std::string_view language, const std::function<void(std::string_view)>& take);

}  // namespace qdrantd::text
