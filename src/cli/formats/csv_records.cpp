// SPDX-License-Identifier: Apache-2.0
// Reads points from a CSV file in two passes. The first pass infers the column types from all rows,
// and the second produces the points.
#include "cli/formats/file_records.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include "cli/formats/csv_layout.hpp"
#include "cli/formats/csv_reader.hpp"
#include "cli/formats/formula_escape.hpp"
#include "cli/formats/json.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kNoColumn = SIZE_MAX;
/// Fewer numbered columns are more likely something else, such as the quarters of a year.
constexpr std::size_t kVectorColumnsMin = 16;
constexpr std::uint64_t kProgressIntervalRows = 1000;

/// The role and the type of each column.
struct Columns {
    std::size_t id = kNoColumn;
    std::size_t vector = kNoColumn;
    std::vector<std::size_t> dimensions;  // the vector's columns, one per dimension
    std::size_t text = kNoColumn;
    std::vector<CellType> types;
    std::vector<bool> skipped;       // not stored in the payload
    std::vector<bool> quoted;        // quoted cells in these columns are text
    std::vector<bool> like_numbers;  // every cell is quoted, but would be a number otherwise
};

/// The profiles of one column, by how its cells are quoted.
struct QuotingProfile {
    ColumnProfile none, needed, explicitly_quoted;
    bool any_explicit = false;  // empty cells count too

    void observe(const std::string& cell, Quotes quotes, std::uint64_t line) {
        any_explicit = any_explicit || quotes == Quotes::kExplicit;
        auto& part = quotes == Quotes::kNone       ? none
                     : quotes == Quotes::kExplicit ? explicitly_quoted
                                                   : needed;
        part.observe(cell, line);
    }
};

/// Databases write these words for NULL, and leave them unquoted even if they quote all else.
bool is_null_word(std::string_view cell) {
    constexpr std::array<std::string_view, 7> kWords{"NULL", "null", "\\N", "NA",
                                                     "N/A",  "None", "nan"};
    return std::find(kWords.begin(), kWords.end(), cell) != kWords.end();
}

std::size_t column_index(const std::vector<std::string>& names, std::string_view name) {
    const auto found = std::find(names.begin(), names.end(), name);
    return found == names.end() ? kNoColumn : static_cast<std::size_t>(found - names.begin());
}

Result<std::size_t> require_column(const CsvLayout& layout, const std::string& name) {
    const auto index = column_index(layout.columns, name);
    if (index != kNoColumn) return index;
    return Error{ErrorCode::kBadInput, fmt::format("no column '{}'; the columns are: {}", name,
                                                   fmt::join(layout.columns, ", "))};
}

/// Finds the columns `dim_0`, `dim_1`, … that consist of `prefix` and consecutive numbers.
std::vector<std::size_t> numbered_columns(const std::vector<std::string>& names,
                                          std::string_view prefix) {
    std::vector<std::size_t> indexes;
    for (const std::size_t first : {0U, 1U}) {
        indexes.clear();
        for (;;) {
            const auto index =
                column_index(names, fmt::format("{}{}", prefix, first + indexes.size()));
            if (index == kNoColumn) break;
            indexes.push_back(index);
        }
        if (!indexes.empty()) break;
    }
    return indexes;
}

std::vector<std::size_t> find_numbered(const std::vector<std::string>& names) {
    std::set<std::string> prefixes;
    for (const auto& name : names)
        prefixes.insert(name.substr(0, name.find_last_not_of("0123456789") + 1));
    std::vector<std::size_t> best;
    for (const auto& prefix : prefixes) {
        auto indexes = numbered_columns(names, prefix);
        if (indexes.size() > best.size()) best = std::move(indexes);
    }
    if (best.size() < kVectorColumnsMin) best.clear();
    return best;
}

class CsvRecords : public RecordSource {
  public:
    CsvRecords(std::string path, std::string name, InputHints hints, NpyFile vectors)
        : path_(std::move(path)),
          name_(std::move(name)),
          hints_(std::move(hints)),
          vectors_(std::move(vectors)) {}

    Status start();
    Result<bool> next(Record& record) override;
    [[nodiscard]] double fraction() const override { return input_->fraction(); }
    [[nodiscard]] bool uses_row_numbers_as_ids() const override { return uses_row_numbers_; }

  private:
    Status open();
    Status profile_columns();
    Status assign_roles(const std::vector<ColumnProfile>& profiles,
                        const std::string& first_vector);
    void describe(const std::vector<ColumnProfile>& profiles, DecimalSeparator decimal) const;
    Result<bool> next_row();
    Status make_point(Record& record);
    Result<std::string> vector_of_row() const;

    std::string path_;
    std::string name_;  // for messages
    InputHints hints_;
    NpyFile vectors_;  // has no reader if the vectors are in the CSV file
    std::string vector_of_row_;
    bool uses_row_numbers_ = false;
    std::shared_ptr<InputFile> input_;
    std::shared_ptr<TextInput> text_;
    CsvLayout layout_;
    std::optional<CsvReader> reader_;
    CsvRow row_;
    Columns columns_;
    std::uint64_t record_ = 0;
};

/// Opens the file at its start, and detects the layout on the first call.
Status CsvRecords::open() {
    QD_ASSIGN(auto text, open_text(path_, hints_.encoding));
    input_ = text.input;
    text_ = std::make_shared<TextInput>(std::move(text.text));
    auto beginning = std::make_shared<std::string>();
    if (layout_.columns.empty()) {
        for (bool more = true; more && beginning->size() < kLayoutSampleBytes;) {
            QD_ASSIGN(more, text_->read(*beginning));
        }
        QD_ASSIGN(layout_, detect_layout(*beginning, {hints_.separator, hints_.columns}));
    }
    reader_.emplace(
        [source = text_, beginning](std::string& out) -> Result<bool> {
            if (beginning->empty()) return source->read(out);
            out = std::exchange(*beginning, {});
            return true;
        },
        layout_.separator, layout_.space_after_separator);
    return {};
}

/// Reads the next non-blank row below the header.
Result<bool> CsvRecords::next_row() {
    for (;;) {
        QD_ASSIGN(const bool more, reader_->next(row_));
        if (!more) return false;
        if (row_.line() > layout_.header_line && !row_.blank()) return true;
    }
}

Status CsvRecords::profile_columns() {
    std::vector<QuotingProfile> columns(layout_.columns.size());
    std::string first_vector;
    bool any_unquoted = false;
    Progress progress("rows analyzed");
    for (std::uint64_t rows = 0;; ++rows) {
        if (rows % kProgressIntervalRows == 0) progress.show(rows, 0, input_->fraction());
        const auto more = next_row();
        if (!more.ok() && more.error().code == ErrorCode::kFormat) continue;
        QD_TRY(more);
        if (!*more) break;
        const auto cells = row_.cells();
        for (std::size_t i = 0; i < std::min(cells.size(), columns.size()); ++i) {
            if (rows == 0 && first_vector.empty() && cells[i].starts_with('[') &&
                is_vector(cells[i]))
                first_vector = layout_.columns[i];
            const auto quotes = row_.quotes(i);
            columns[i].observe(cells[i], quotes, row_.line());
            any_unquoted = any_unquoted || (quotes == Quotes::kNone && !cells[i].empty() &&
                                            !is_null_word(cells[i]));
        }
    }
    std::vector<ColumnProfile> profiles;
    for (auto& column : columns) {
        // Quotes carry no information if every cell has them. Otherwise, quotes that the content
        // does not require mark a cell as text.
        const bool text = any_unquoted && column.any_explicit;
        columns_.quoted.push_back(text);
        columns_.like_numbers.push_back(
            text && column.none.empty() && !column.explicitly_quoted.empty() &&
            column.explicitly_quoted.type(hints_.decimal) != CellType::kText);
        if (!text) {
            column.none.add(column.needed);
            column.none.add(column.explicitly_quoted);
        }
        profiles.push_back(std::move(column.none));
    }
    return assign_roles(profiles, first_vector);
}

Status CsvRecords::assign_roles(const std::vector<ColumnProfile>& profiles,
                                const std::string& first_vector) {
    const auto& names = layout_.columns;
    auto decimal = hints_.decimal;
    if (decimal == DecimalSeparator::kUnknown &&
        std::any_of(profiles.begin(), profiles.end(),
                    [](const auto& profile) { return profile.has_decimal_comma(); }))
        decimal = DecimalSeparator::kCommaDetected;
    for (const auto& profile : profiles)
        columns_.types.push_back(profile.type(decimal));
    columns_.skipped.assign(names.size(), false);

    if (!hints_.id.empty()) {
        QD_ASSIGN(columns_.id, require_column(layout_, hints_.id));
    } else {
        const auto found = std::find_if(names.begin(), names.end(), is_id_column);
        if (found != names.end()) columns_.id = static_cast<std::size_t>(found - names.begin());
    }
    if (vectors_.reader) {
        uses_row_numbers_ = columns_.id == kNoColumn && !hints_.first_id;
        if (uses_row_numbers_) hints_.first_id = 0;
    } else if (!hints_.text.empty()) {
        QD_ASSIGN(columns_.text, require_column(layout_, hints_.text));
    } else if (hints_.vector.ends_with('*')) {
        columns_.dimensions = numbered_columns(
            names, std::string_view(hints_.vector).substr(0, hints_.vector.size() - 1));
    } else if (!hints_.vector.empty()) {
        QD_ASSIGN(columns_.vector, require_column(layout_, hints_.vector));
    } else {
        const auto found = std::find_if(names.begin(), names.end(), is_vector_column);
        if (found != names.end()) {
            columns_.vector = static_cast<std::size_t>(found - names.begin());
        } else if (!first_vector.empty()) {
            columns_.vector = column_index(names, first_vector);
        } else {
            columns_.dimensions = find_numbered(names);
        }
    }
    if (columns_.vector == kNoColumn && columns_.text == kNoColumn && columns_.dimensions.empty() &&
        !vectors_.reader) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("no vector column found; select one with --vector ('dim_*' for several), "
                        "or use --text to embed a text column. The columns are: {}",
                        fmt::join(names, ", "))};
    }
    if (columns_.vector != kNoColumn) columns_.skipped[columns_.vector] = true;
    for (const auto index : columns_.dimensions)
        columns_.skipped[index] = true;
    describe(profiles, decimal);
    return {};
}

void CsvRecords::describe(const std::vector<ColumnProfile>& profiles,
                          DecimalSeparator decimal) const {
    for (const auto& line : layout_.skipped)
        note(fmt::format("{}: skipped a line above the header: {}", name_, line));
    std::vector<std::string> columns;
    for (std::size_t i = 0; i < profiles.size(); ++i) {
        const auto& name = layout_.columns[i];
        if (i == columns_.id) {
            columns.push_back(fmt::format("{} (id)", name));
        } else if (i == columns_.vector) {
            columns.push_back(fmt::format("{} (vector)", name));
        } else if (!columns_.skipped[i] && (columns_.quoted[i] || !profiles[i].empty())) {
            const bool mixed = columns_.quoted[i] && columns_.types[i] != CellType::kText;
            columns.push_back(fmt::format("{} ({}{})", name, cell_type_name(columns_.types[i]),
                                          mixed ? ", text where quoted" : ""));
        }
    }
    if (!columns_.dimensions.empty()) {
        columns.push_back(fmt::format("{} to {} (vector)",
                                      layout_.columns[columns_.dimensions.front()],
                                      layout_.columns[columns_.dimensions.back()]));
    }
    note(fmt::format("{}: {}", name_, fmt::join(columns, ", ")));
    for (std::size_t i = 0; i < profiles.size(); ++i) {
        if (columns_.skipped[i] || i == columns_.id) continue;
        const auto ambiguity = columns_.like_numbers[i]
                                   ? "its values are quoted, unlike those of other columns"
                                   : profiles[i].ambiguity(decimal);
        if (!ambiguity.empty())
            note(fmt::format("{}: {} stays text: {}", name_, layout_.columns[i], ambiguity));
    }
}

Status CsvRecords::start() {
    QD_TRY(open());
    QD_TRY(profile_columns());
    const auto encoding = text_->encoding();
    if (!encoding.empty() && encoding != "UTF-8" && hints_.encoding.empty())
        note(fmt::format("{}: read as {}; use --encoding to override", name_, encoding));
    return open();
}

Result<std::string> CsvRecords::vector_of_row() const {
    const auto cells = row_.cells();
    std::string json;
    if (vectors_.reader) return vector_of_row_;
    if (columns_.text != kNoColumn)
        return document_json(unescape_formula(cells[columns_.text]), hints_.model);
    if (columns_.vector != kNoColumn) {
        const auto& cell = cells[columns_.vector];
        const auto begin = cell.find_first_not_of(" \t\r\n");
        // `export` writes named vectors, sparse vectors and multivectors as JSON.
        if (begin != std::string::npos && (cell[begin] == '{' || cell.compare(begin, 2, "[[") == 0))
            return cell;
        const auto count = append_vector(json, cell);
        if (!count.ok())
            return Error{ErrorCode::kFormat, fmt::format("{}: {}", layout_.columns[columns_.vector],
                                                         count.error().message)};
        return json;
    }
    for (const auto index : columns_.dimensions) {
        std::string cell(cells[index]);
        std::replace(cell.begin(), cell.end(), ',', '.');
        std::string element;
        const auto count = append_vector(element, cell);
        if (!count.ok() || *count != 1) {
            return Error{ErrorCode::kFormat,
                         fmt::format("{}: '{}' is not a number", layout_.columns[index],
                                     truncate_to_width(cells[index], 40))};
        }
        json += json.empty() ? "[" : ",";
        json += std::string_view(element).substr(1, element.size() - 2);
    }
    return json + "]";
}

Status CsvRecords::make_point(Record& record) {
    const auto cells = row_.cells();
    const auto& names = layout_.columns;
    const auto blank = [](const std::string& cell) {
        return cell.find_first_not_of(" \t\r\n") == std::string::npos;
    };
    if (cells.size() > names.size() &&
        !std::all_of(cells.begin() + static_cast<std::ptrdiff_t>(names.size()), cells.end(),
                     blank)) {
        return Error{ErrorCode::kFormat, fmt::format("the row has {} cells, but the header has {}",
                                                     cells.size(), names.size())};
    }
    if (cells.size() < names.size()) {
        return Error{ErrorCode::kFormat,
                     fmt::format("the row has only {}, but the header has {}",
                                 pluralize(cells.size(), "cell"), names.size())};
    }
    QD_ASSIGN(const auto vector, vector_of_row());
    ImportedId id;
    if (columns_.id == kNoColumn) {
        std::string content;
        for (const auto& cell : cells)
            content += json_text(cell);
        id = record_id(content, record_, hints_);
    } else {
        const auto& cell = cells[columns_.id];
        if (blank(cell))
            return Error{ErrorCode::kFormat,
                         fmt::format("{}: the ID is missing", names[columns_.id])};
        const auto begin = cell.find_first_not_of(" \t\r\n");
        id = imported_id(
            std::string_view(cell).substr(begin, cell.find_last_not_of(" \t\r\n") - begin + 1));
    }
    PointJsonBuilder point(record.json, id.json);
    point.vector(vector,
                 vector.starts_with('{') && columns_.text == kNoColumn ? "" : hints_.vector_name);
    std::string json;
    for (std::size_t i = 0; i < names.size(); ++i) {
        const bool text = columns_.quoted[i] && row_.quotes(i) != Quotes::kNone;
        if (columns_.skipped[i] || (blank(cells[i]) && !text) || (i == columns_.id && !id.derived))
            continue;
        json.clear();
        append_cell(json, unescape_formula(cells[i]),
                    i == columns_.id || text ? CellType::kText : columns_.types[i]);
        point.payload(names[i], json);
    }
    point.done();
    return {};
}

Result<bool> CsvRecords::next(Record& record) {
    record.json.clear();
    auto more = next_row();
    record.line = row_.line();
    if (!more.ok() && more.error().code != ErrorCode::kFormat) return more;
    if (vectors_.reader) {
        auto row = vectors_.reader->next(vector_of_row_);
        if (!row.ok()) {
            ++record_;  // IDs follow the row numbers of the array
            return row;
        }
        if (*row != (!more.ok() || *more))
            return Error{ErrorCode::kBadInput,
                         "the CSV file and the vector array have different numbers of rows"};
    }
    if (!more.ok()) ++record_;
    if (!more.ok() || !*more) return more;
    const auto status = make_point(record);
    ++record_;
    if (!status.ok()) return status.error();
    return true;
}

}  // namespace

Result<std::unique_ptr<RecordSource>> csv_records(const std::string& path, const std::string& name,
                                                  const InputHints& hints, NpyFile vectors) {
    auto records = std::make_unique<CsvRecords>(path, name, hints, std::move(vectors));
    QD_TRY(records->start());
    return std::unique_ptr<RecordSource>(std::move(records));
}

}  // namespace qdrantd::cli
