// SPDX-License-Identifier: Apache-2.0
// How a table was saved: what parts its cells, and where its header stands. How to use:
// detect_layout() of the first part of the text. Thread safety: pure functions. Errors: kBadInput
// where there is no table, or no header; they say what to do.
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
    bool space_after_separator = false;                // behind each separator, as in `a, b, c`
    std::vector<std::string> columns;   // each with a name of its own
    std::uint64_t header_line = 0;      // 0: the names were given, and rows begin at the top
    std::vector<std::string> skipped;  // lines above the header, such as a title
};

struct CsvHints {
    std::optional<char> separator;
    std::vector<std::string> columns;  // given: the file has no header
};

/// How much of a text is looked at.
inline constexpr std::size_t kLayoutSampleBytes = std::size_t{1} << 20;

Result<CsvLayout> detect_layout(std::string_view beginning, const CsvHints& hints);

}  // namespace qdrantd::cli
