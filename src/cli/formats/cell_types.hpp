// SPDX-License-Identifier: Apache-2.0
// What the text of cells may be read as without a loss: what has leading zeros, more digits than a
// number keeps, or an unclear decimal mark stays text. How to use: look() at every cell of a
// column, then type(). Thread safety: values, pure functions.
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
    kGroupedInteger,  // whole numbers with parted thousands, 1,234,567
    kBoolean,
    kJson,
};
std::string_view cell_type_name(CellType type);

/// What parts decimals in a file: kCommaDetected was found in some column, the others were told.
enum class DecimalSeparator : std::uint8_t { kUnknown, kPoint, kComma, kCommaDetected };

class ColumnProfile {
  public:
    void look(std::string_view cell, std::uint64_t line);
    /// As if all that the other one saw had been seen here, too.
    void add(const ColumnProfile& other);

    /// Has numbers with a comma that cannot part thousands.
    [[nodiscard]] bool has_decimal_comma() const;
    [[nodiscard]] CellType type(DecimalSeparator mark) const;
    /// Why a column that looks like one of numbers stays text; empty: it does not.
    [[nodiscard]] std::string ambiguity(DecimalSeparator mark) const;
    [[nodiscard]] bool empty() const { return cells_ == 0; }

  private:
    [[nodiscard]] bool all(std::uint64_t some) const { return some == cells_; }
    [[nodiscard]] bool versions() const;

    std::uint64_t cells_ = 0;  // that are not empty
    std::uint64_t integers_ = 0, points_ = 0, commas_ = 0, booleans_ = 0, jsons_ = 0;
    std::uint64_t ambiguous_thousands_ = 0;  // of points_ and commas_: `1.234`
    std::uint64_t mixed_separators_ = 0;      // 1.234,50, which no column type has
    std::size_t decimals_min_ = SIZE_MAX, decimals_max_ = 0;
    bool trailing_zero_ = false;
    bool thousands_groups_ = false;           // 1,234,567: nothing but thousands
    std::uint64_t non_numeric_line_ = 0;  // the first that is no number
    std::string non_numeric_text_;
    // Numbers that would lose digits, and the first of them.
    std::uint64_t inexact_ = 0, inexact_line_ = 0;
    std::string inexact_text_;
};

/// A cell as JSON. REQUIRES: a look at its column said `type`.
void append_cell(std::string& out, std::string_view cell, CellType type);

/// Whether it is a number as JSON has them.
bool is_json_number(std::string_view text);

/// A list of numbers as people save them, `[0.1, 0.2]`, `0.1 0.2` or `0,1;0,2`, as a JSON array;
/// returns how many there are. kFormat: names what is no number.
Result<std::size_t> append_vector(std::string& out, std::string_view text);
/// Whether a cell is such a list of two or more.
bool is_vector(std::string_view text);

}  // namespace qdrantd::cli
