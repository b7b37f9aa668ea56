// SPDX-License-Identifier: Apache-2.0
// Figures, names and tables as a person reads them in a terminal. Thread safety: pure functions and
// values. Text from servers and files stays text: control characters are shown, not obeyed.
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
std::string pluralize(std::uint64_t count, std::string_view one);
/// 1.5 GiB
std::string format_bytes(std::uint64_t bytes);
/// 850 ms, 7.1 s, 3 min 20 s, 2 h 5 min, 3 days
std::string format_duration(std::chrono::duration<double> time);
/// Without what a terminal would obey; `keep_lines` leaves line breaks.
std::string sanitize(std::string_view text, bool keep_lines = false);
/// At most so many columns of a terminal, `…` where it was cut.
std::string truncate_to_width(std::string_view text, std::size_t columns);
/// Columns that it takes in a terminal, about: wide letters take two.
std::size_t display_width(std::string_view text);

/// Columns under their titles; those of figures end at the same place.
class Table {
  public:
    /// A title that begins with `>` makes a column of figures.
    explicit Table(std::vector<std::string> titles);
    void add(std::vector<std::string> row);
    [[nodiscard]] bool empty() const { return rows_.size() <= 1; }
    /// Lines with two blanks in front; the last column is cut at `columns`, 0: nowhere.
    [[nodiscard]] std::string text(std::size_t columns = 0) const;

  private:
    std::vector<bool> numeric_columns_;
    std::vector<std::vector<std::string>> rows_;
};

}  // namespace qdrantd::cli
