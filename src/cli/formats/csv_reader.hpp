// SPDX-License-Identifier: Apache-2.0
// Rows of a CSV file, whatever its size. How to use: next() until it gives false. Line ends are
// those of any system; cells in quotes may hold them. Thread safety: none. Errors: kFormat for a
// row that breaks the rules of quotes: next() goes on behind it; kBadInput where nothing can
// follow.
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

/// Whether a cell stood in quotes: kNeeded where it could not do without, as with a comma in it.
enum class Quotes : std::uint8_t { kNone, kNeeded, kExplicit };

class CsvRow {
  public:
    [[nodiscard]] std::span<const std::string> cells() const { return {cells_.data(), size_}; }
    [[nodiscard]] Quotes quotes(std::size_t cell) const { return quotes_[cell]; }
    [[nodiscard]] std::uint64_t line() const { return line_; }  // where it begins, from 1
    /// No cell has anything in it.
    [[nodiscard]] bool blank() const;

  private:
    friend class CsvReader;
    std::string& next_cell();

    std::vector<std::string> cells_;  // more than `size_`, for their memory
    std::vector<Quotes> quotes_;      // as many
    std::size_t size_ = 0;
    std::uint64_t line_ = 0;
};

/// In a file of any separator.
bool needs_quotes(std::string_view text);

class CsvReader {
  public:
    /// `space_after_separator`: one stands behind each separator, and belongs to no cell.
    CsvReader(TextSource text, char separator, bool space_after_separator = false)
        : text_(std::move(text)), separator_(separator), space_after_separator_(space_after_separator) {}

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
    std::optional<Error> failure_;  // of `text_`
};

}  // namespace qdrantd::cli
