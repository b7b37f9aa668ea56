// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/formula_escape.hpp"

#include <algorithm>
#include <array>

namespace qdrantd::cli {

namespace {

/// Spreadsheets may trim leading spaces, and East Asian locales also accept the full-width signs.
bool is_formula_after_apostrophes(std::string_view text) {
    constexpr std::array<std::string_view, 11> kTriggers{
        "=", "+", "-", "@", "\t", "\r", "\n", "\uFF1D", "\uFF0B", "\uFF0D", "\uFF20"};
    for (const char skipped : {'\'', ' '})
        text.remove_prefix(std::min(text.find_first_not_of(skipped), text.size()));
    return std::any_of(kTriggers.begin(), kTriggers.end(),
                       [text](std::string_view trigger) { return text.starts_with(trigger); });
}

}  // namespace

std::string escape_formula(std::string_view text) {
    return std::string(is_formula_after_apostrophes(text) ? "'" : "").append(text);
}

std::string_view unescape_formula(std::string_view cell) {
    return cell.starts_with('\'') && is_formula_after_apostrophes(cell) ? cell.substr(1) : cell;
}

}  // namespace qdrantd::cli
