// SPDX-License-Identifier: Apache-2.0
// Detects the separator and the header row of a CSV file.
// How to use: pass the beginning of the text to detect_layout().
// Errors: kBadInput, with a hint, if the text has no rows or no header.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

struct CsvLayout {
    char separator = ',';
    bool space_after_separator = false;  // as in `a, b, c`
    std::vector<std::string> columns;    // unique names
    std::uint64_t header_line = 0;       // 0 if the file has no header and the names were given
    std::vector<std::string> skipped;    // lines above the header, such as a title
};

struct CsvHints {
    std::optional<char> separator;
    std::vector<std::string> columns;  // if set, the file has no header
};

/// The size of the sample that detect_layout() needs.
inline constexpr std::size_t kLayoutSampleBytes = std::size_t{1} << 20;

Result<CsvLayout> detect_layout(std::string_view beginning, const CsvHints& hints);

}  // namespace qdrantd::cli
