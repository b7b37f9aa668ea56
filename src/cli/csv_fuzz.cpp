// SPDX-License-Identifier: Apache-2.0
// Tables that nobody would call one.
#include "cli/formats/cell_types.hpp"
#include "cli/formats/csv_layout.hpp"
#include "cli/formats/csv_reader.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::cli {
namespace {

using Rows = std::vector<std::vector<std::string>>;

/// `step`: how much of the text comes at a time.
Rows rows_of(std::string_view text, std::size_t step) {
    CsvReader reader(
        [&](std::string& out) -> Result<bool> {
            out += text.substr(0, step);
            text.remove_prefix(std::min(step, text.size()));
            return !out.empty();
        },
        ',');
    Rows rows;
    CsvRow row;
    for (;;) {
        const auto more = reader.next(row);
        if (!more.ok() && more.error().code != ErrorCode::kFormat) break;
        if (!more.ok()) continue;
        if (!*more) break;
        rows.emplace_back(row.cells().begin(), row.cells().end());
    }
    return rows;
}

std::string written(const Rows& rows) {
    std::string text;
    for (const auto& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) {
            text += i == 0 ? "\"" : ",\"";
            for (const char c : row[i]) {
                if (c == '"') text.push_back(c);
                text.push_back(c);
            }
            text.push_back('"');
        }
        text.push_back('\n');
    }
    return text;
}

}  // namespace

QD_FUZZ_TARGET(csv_fuzz) {
    const auto rows = rows_of(input, input.size() + 1);
    QD_HOLDS(rows == rows_of(input, 1));
    QD_HOLDS(rows == rows_of(written(rows), 7));
    ColumnProfile look;
    for (const auto& row : rows)
        look.look(row.front(), 1);
    for (const auto& row : rows) {
        if (look.empty() || row.front().find_first_not_of(" \t\r\n") == std::string::npos) continue;
        std::string json;
        append_cell(json, row.front(), look.type(DecimalSeparator::kUnknown));
        QD_HOLDS(!json.empty());
    }
    static_cast<void>(detect_layout(input, {}).ok());
}

}  // namespace qdrantd::cli
