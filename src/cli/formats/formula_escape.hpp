// SPDX-License-Identifier: Apache-2.0
// Keeps spreadsheets from evaluating exported text as a formula (CSV injection, CWE-1236), by
// prefixing it with an apostrophe. Text that already looks escaped gets another apostrophe, so
// unescape_formula(escape_formula(text)) == text for every text.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd::cli {

std::string escape_formula(std::string_view text);
/// Returns a view into `cell`.
std::string_view unescape_formula(std::string_view cell);

}  // namespace qdrantd::cli
