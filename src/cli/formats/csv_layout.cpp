// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/csv_layout.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "cli/formats/column_profile.hpp"
#include "cli/formats/csv_reader.hpp"
#include "cli/formats/formula_escape.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kSampleRows = 200;
constexpr std::string_view kSeparators = ",;\t|";

struct SampleRow {
    std::vector<std::string> cells;
    std::uint64_t line = 0;

    [[nodiscard]] std::size_t filled() const {
        return static_cast<std::size_t>(std::count_if(
            cells.begin(), cells.end(), [](const std::string& cell) { return !cell.empty(); }));
    }
};

/// Returns the first non-blank rows. The last row of a full sample may be truncated, so it is
/// dropped if enough others remain.
std::vector<SampleRow> sample_rows(std::string_view text, char separator,
                                   bool space_after_separator = false) {
    bool consumed = false;
    CsvReader reader(
        [&](std::string& out) -> Result<bool> {
            if (std::exchange(consumed, true)) return false;
            out = text;
            return true;
        },
        separator, space_after_separator);
    std::vector<SampleRow> rows;
    CsvRow row;
    for (std::size_t errors = 0; rows.size() < kSampleRows && errors < kSampleRows;) {
        const auto more = reader.next(row);
        if (!more.ok() && more.error().code != ErrorCode::kFormat) break;
        if (!more.ok()) {
            ++errors;
            continue;
        }
        if (!*more) break;
        if (!row.blank()) rows.push_back({{row.cells().begin(), row.cells().end()}, row.line()});
    }
    if (text.size() >= kLayoutSampleBytes && rows.size() > 2 && rows.size() < kSampleRows)
        rows.pop_back();
    return rows;
}

/// The most common number of cells per row.
struct Width {
    std::size_t cells = 0;
    double fraction = 0;  // the fraction of rows that have this width
};

Width width_of_rows(const std::vector<SampleRow>& rows) {
    std::map<std::size_t, std::size_t> widths;
    for (const auto& row : rows)
        ++widths[row.cells.size()];
    Width best;
    for (const auto& [cells, count] : widths) {
        const auto fraction = static_cast<double>(count) / static_cast<double>(rows.size());
        if (fraction >= best.fraction) best = {cells, fraction};
    }
    return best;
}

/// Picks the separator that gives the most consistent row width. For a file with a single column,
/// any separator works.
char find_separator(std::string_view text) {
    char best = ',';
    double best_score = 0;
    for (const char separator : kSeparators) {
        const auto rows = sample_rows(text, separator);
        if (rows.empty()) continue;
        const auto width = width_of_rows(rows);
        if (width.cells < 2) continue;
        // The cell count only breaks ties, because commas inside text also add cells.
        const auto score =
            width.fraction + 0.01 * static_cast<double>(std::min<std::size_t>(width.cells, 10));
        if (score > best_score) {
            best_score = score;
            best = separator;
        }
    }
    return best;
}

/// Whether a space follows every separator, except before a quoted cell.
bool has_space_after_separator(std::string_view text, char separator) {
    if (text.empty()) return false;
    std::size_t checked = 0;
    bool found = false;
    for (auto at = text.find(separator); at < text.size() - 1 && checked < kSampleRows;
         at = text.find(separator, at + 1), ++checked) {
        const char next = text[at + 1];
        if (next != ' ' && next != '"') return false;
        found = found || next == ' ';
    }
    return found;
}

/// Whether the cells are 0, 1, 2, …, which are the default column names of pandas.
bool is_pandas_default_header(const std::vector<std::string>& cells) {
    std::size_t next = 0;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        if (i == 0 && cells[i].empty()) continue;
        if (cells[i] != fmt::format("{}", next++)) return false;
    }
    return next > 0;
}

bool looks_like_data(const std::vector<std::string>& cells) {
    const bool named = std::any_of(cells.begin(), cells.end(), [](const std::string& cell) {
        return is_id_column(cell) || is_vector_column(cell);
    });
    if (named || is_pandas_default_header(cells)) return false;
    return std::any_of(cells.begin(), cells.end(), [](const std::string& cell) {
        return is_json_number(cell) || (cell.starts_with('[') && is_vector(cell));
    });
}

std::vector<std::string> names_of(const std::vector<std::string>& cells) {
    std::vector<std::string> names;
    std::set<std::string> taken;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        const auto begin = cells[i].find_first_not_of(" \t\r\n");
        auto name = begin == std::string::npos
                        ? fmt::format("column_{}", i + 1)
                        : cells[i].substr(begin, cells[i].find_last_not_of(" \t\r\n") - begin + 1);
        name = std::string(unescape_formula(name));
        const auto base = name;
        for (int suffix = 2; !taken.insert(name).second; ++suffix)
            name = fmt::format("{}_{}", base, suffix);
        names.push_back(std::move(name));
    }
    return names;
}

/// Excel declares the separator in a first line of the form `sep=;`.
std::optional<char> declared_separator(std::string_view& text) {
    if (!text.starts_with("sep=") || text.size() < 6 || (text[5] != '\n' && text[5] != '\r'))
        return std::nullopt;
    return text[4];
}

}  // namespace

Result<CsvLayout> detect_layout(std::string_view beginning, const CsvHints& hints) {
    CsvLayout layout;
    const auto declared = declared_separator(beginning);
    layout.separator = hints.separator        ? *hints.separator
                       : declared.has_value() ? *declared
                                              : find_separator(beginning);
    layout.space_after_separator = has_space_after_separator(beginning, layout.separator);
    const auto rows = sample_rows(beginning, layout.separator, layout.space_after_separator);
    if (!hints.columns.empty()) {
        layout.columns = names_of(hints.columns);
        return layout;
    }
    if (rows.empty()) return Error{ErrorCode::kBadInput, "the file has no rows"};
    const auto width = width_of_rows(rows);
    for (const auto& row : rows) {
        const bool excel = declared.has_value() && row.line == 1;
        // A title fills only one or two cells, even if its line has all the separators.
        if (excel || row.cells.size() != width.cells || row.filled() * 2 < width.cells) {
            if (!excel)
                layout.skipped.push_back(
                    truncate_to_width(fmt::format("{}", fmt::join(row.cells, " ")), 60));
            continue;
        }
        if (looks_like_data(row.cells)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("line {} should be the header but looks like data; name the "
                                     "columns with --columns a,b,c",
                                     row.line)};
        }
        layout.columns = names_of(row.cells);
        layout.header_line = row.line;
        return layout;
    }
    return Error{ErrorCode::kBadInput,
                 "no header row found; name the columns with --columns a,b,c"};
}

}  // namespace qdrantd::cli
