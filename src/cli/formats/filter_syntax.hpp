// SPDX-License-Identifier: Apache-2.0
// Filters as people type them: `city=Berlin year>=2020 tag!=old`. Thread safety: pure functions.
// Errors: kBadInput, naming the condition.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// The filter of the API as JSON. Text that begins with `{` is one already. Conditions are parted
/// by blanks, and all must hold; values with blanks stand in quotes, several ones for `=` are
/// parted by commas. A value that looks like a number or `true` is one; in quotes it is text.
Result<std::string> filter_json(std::string_view text);

}  // namespace qdrantd::cli
