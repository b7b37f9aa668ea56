// SPDX-License-Identifier: Apache-2.0
// The shorthand syntax for filters: `city=Berlin year>=2020 tag!=old`.
// Errors: kBadInput, which names the invalid condition.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// Converts the shorthand to a JSON filter. Text that begins with `{` is passed through. Conditions
/// are separated by whitespace, and all must match. Values with spaces must be quoted, and commas
/// separate alternatives for `=`. An unquoted number or boolean keeps its type.
Result<std::string> filter_json(std::string_view text);

}  // namespace qdrantd::cli
