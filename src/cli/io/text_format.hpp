// SPDX-License-Identifier: Apache-2.0
// Formats numbers, names and tables for a terminal. Control characters in text from servers and
// files are replaced, so that the terminal does not interpret them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace qdrantd::cli {

/// 63,666
std::string format_count(std::uint64_t count);
/// `1 point`, `63,666 points`
std::string pluralize(std::uint64_t count, std::string_view singular);
/// 1.5 GiB
std::string format_bytes(std::uint64_t bytes);
/// 850 ms, 7.1 s, 3 min 20 s, 2 h 5 min, 3 days
std::string format_duration(std::chrono::duration<double> time);
/// Replaces control characters. `keep_lines` preserves line breaks.
std::string sanitize(std::string_view text, bool keep_lines = false);
/// Truncates the text to `columns` terminal columns, and marks the truncation with `…`.
std::string truncate_to_width(std::string_view text, std::size_t columns);
/// Returns the approximate width in terminal columns. Wide characters count as two.
std::size_t display_width(std::string_view text);

/// A table with a header row. Numeric columns are right-aligned.
class Table {
  public:
    /// A title that begins with `>` marks a numeric column.
    explicit Table(std::vector<std::string> titles);
    void add(std::vector<std::string> row);
    [[nodiscard]] bool empty() const { return rows_.size() <= 1; }
    /// Renders the table with an indent of two spaces. Lines are truncated to `columns` unless 0.
    [[nodiscard]] std::string text(std::size_t columns = 0) const;

  private:
    std::vector<bool> numeric_columns_;
    std::vector<std::vector<std::string>> rows_;
};

}  // namespace qdrantd::cli
