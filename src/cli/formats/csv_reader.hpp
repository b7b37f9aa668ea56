// SPDX-License-Identifier: Apache-2.0
// A streaming CSV reader. It accepts LF, CRLF and CR line endings, also inside quoted cells.
// How to use: call next() until it returns false.
// Thread safety: not thread-safe.
// Errors: kFormat for a row with invalid quoting, after which next() continues with the following
// row; kBadInput if reading cannot continue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {

/// How a cell was quoted. kNeeded means that its content, such as a comma, required the quotes.
enum class Quotes : std::uint8_t { kNone, kNeeded, kExplicit };

class CsvRow {
  public:
    [[nodiscard]] std::span<const std::string> cells() const { return {cells_.data(), size_}; }
    [[nodiscard]] Quotes quotes(std::size_t cell) const { return quotes_[cell]; }
    /// The row's first line, counted from 1.
    [[nodiscard]] std::uint64_t line() const { return line_; }
    /// Whether every cell is empty or whitespace.
    [[nodiscard]] bool blank() const;

  private:
    friend class CsvReader;
    std::string& next_cell();

    std::vector<std::string> cells_;  // may exceed `size_`, so that the strings are reused
    std::vector<Quotes> quotes_;      // parallel to `cells_`
    std::size_t size_ = 0;
    std::uint64_t line_ = 0;
};

/// Whether the text needs quotes with any of the supported separators.
bool needs_quotes(std::string_view text);

class CsvReader {
  public:
    /// If `space_after_separator` is set, spaces after a separator are not part of the cell.
    CsvReader(TextSource text, char separator, bool space_after_separator = false)
        : text_(std::move(text)),
          separator_(separator),
          space_after_separator_(space_after_separator) {}

    Result<bool> next(CsvRow& row);

  private:
    enum class End { kCell, kRow, kText };

    bool has_more();
    Result<End> read_cell(std::string& cell, Quotes& quotes);
    Status read_quoted(std::string& cell);
    void read_plain(std::string& cell);
    End take_end();
    void skip_line();

    TextSource text_;
    char separator_;
    bool space_after_separator_;
    std::string buffer_;
    std::size_t at_ = 0;
    std::uint64_t line_ = 1;
    bool ended_ = false;
    std::optional<Error> failure_;  // an error returned by `text_`
};

}  // namespace qdrantd::cli
