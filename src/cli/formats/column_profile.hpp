// SPDX-License-Identifier: Apache-2.0
// Infers lossless types for CSV columns. A column stays text if it has leading zeros, more digits
// than a number can hold, or an ambiguous decimal separator.
// How to use: observe() every cell of a column, then call type().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

enum class CellType : std::uint8_t {
    kText,
    kInteger,
    kNumber,
    kGroupedInteger,  // integers with thousands separators: 1,234,567
    kBoolean,
    kJson,
};
std::string_view cell_type_name(CellType type);

/// The decimal separator of a file. kCommaDetected was inferred from a column, whereas kPoint and
/// kComma come from --decimal.
enum class DecimalSeparator : std::uint8_t { kUnknown, kPoint, kComma, kCommaDetected };

class ColumnProfile {
  public:
    void observe(std::string_view cell, std::uint64_t line);
    /// Merges the observations of `other` into this profile.
    void add(const ColumnProfile& other);

    /// Whether the column has numbers with a comma that cannot be a thousands separator.
    [[nodiscard]] bool has_decimal_comma() const;
    [[nodiscard]] CellType type(DecimalSeparator decimal) const;
    /// Explains why a column that looks numeric stays text. Returns "" for any other column.
    [[nodiscard]] std::string ambiguity(DecimalSeparator decimal) const;
    [[nodiscard]] bool empty() const { return cells_ == 0; }

  private:
    [[nodiscard]] bool all(std::uint64_t count) const { return count == cells_; }
    [[nodiscard]] bool looks_like_versions() const;

    std::uint64_t cells_ = 0;  // non-empty cells only
    std::uint64_t integers_ = 0, points_ = 0, commas_ = 0, booleans_ = 0, jsons_ = 0;
    std::uint64_t ambiguous_thousands_ = 0;  // those of points_ and commas_ that look like `1.234`
    std::uint64_t mixed_separators_ = 0;     // like 1.234,50, which no column type supports
    std::size_t decimals_min_ = SIZE_MAX, decimals_max_ = 0;
    bool trailing_zero_ = false;
    bool thousands_groups_ = false;       // saw 1,234,567, where the separator is unambiguous
    std::uint64_t non_numeric_line_ = 0;  // the line of the first non-numeric cell
    std::string non_numeric_text_;
    // The count of numbers that would lose digits, and the first such number.
    std::uint64_t inexact_ = 0, inexact_line_ = 0;
    std::string inexact_text_;
};

/// Appends a cell as JSON. REQUIRES: `type` is the inferred type of the cell's column.
void append_cell(std::string& out, std::string_view cell, CellType type);

/// Whether the text is a valid JSON number.
bool is_json_number(std::string_view text);

/// Appends a vector in a common notation (`[0.1, 0.2]`, `0.1 0.2` or `0,1;0,2`) as a JSON array,
/// and returns its dimensions. A kFormat error names the invalid element.
Result<std::size_t> append_vector(std::string& out, std::string_view text);
/// Whether a cell holds such a vector with at least two dimensions.
bool is_vector(std::string_view text);

}  // namespace qdrantd::cli
