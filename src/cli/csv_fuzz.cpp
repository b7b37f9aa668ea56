// SPDX-License-Identifier: Apache-2.0
// Fuzzes the CSV reader, column type inference and layout detection.
#include "cli/formats/column_profile.hpp"
#include "cli/formats/csv_layout.hpp"
#include "cli/formats/csv_reader.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::cli {
namespace {

using Rows = std::vector<std::vector<std::string>>;

/// Feeds the text to the reader in chunks of `step` bytes.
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

std::string to_csv(const Rows& rows) {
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
    QD_HOLDS(rows == rows_of(to_csv(rows), 7));
    ColumnProfile profile;
    for (const auto& row : rows)
        profile.observe(row.front(), 1);
    for (const auto& row : rows) {
        if (profile.empty() || row.front().find_first_not_of(" \t\r\n") == std::string::npos)
            continue;
        std::string json;
        append_cell(json, row.front(), profile.type(DecimalSeparator::kUnknown));
        QD_HOLDS(!json.empty());
    }
    static_cast<void>(detect_layout(input, {}).ok());
}

}  // namespace qdrantd::cli
