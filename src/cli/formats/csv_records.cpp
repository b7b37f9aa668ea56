// SPDX-License-Identifier: Apache-2.0
// Points from a table. It is read twice: once to see what each column holds, all the way down, and
// once for the points.
#include "cli/formats/file_records.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include "cli/formats/csv_layout.hpp"
#include "cli/formats/csv_reader.hpp"
#include "cli/formats/formula_escape.hpp"
#include "cli/formats/json.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kNotThere = SIZE_MAX;
/// Fewer numbered columns are as often four quarters of a year.
constexpr std::size_t kNumbersOfAVectorMin = 16;
constexpr std::uint64_t kRowsBetweenLooks = 1000;

/// Which column is what.
struct Columns {
    std::size_t id = kNotThere;
    std::size_t vector = kNotThere;
    std::vector<std::size_t> numbers;  // of a vector, one in each
    std::size_t text = kNotThere;
    std::vector<CellType> types;
    std::vector<bool> skipped;      // of the payload
    std::vector<bool> quoted;        // whose cells in quotes are text
    std::vector<bool> like_numbers;  // of `quoted`: all cells are, and would be numbers without
};

/// What a column holds, by the quotes around it.
struct QuotedLook {
    ColumnProfile none, needed, meant;
    bool any_meant = false;  // also an empty one

    void look(const std::string& cell, Quotes quotes, std::uint64_t line) {
        any_meant = any_meant || quotes == Quotes::kExplicit;
        auto& part = quotes == Quotes::kNone ? none : quotes == Quotes::kExplicit ? meant : needed;
        part.look(cell, line);
    }
};

/// How databases write that there is nothing, also between cells that are all in quotes.
bool is_null_word(std::string_view cell) {
    constexpr std::array<std::string_view, 7> kWords{"NULL", "null", "\\N", "NA",
                                                     "N/A",  "None", "nan"};
    return std::find(kWords.begin(), kWords.end(), cell) != kWords.end();
}

std::size_t place_of(const std::vector<std::string>& names, std::string_view name) {
    const auto found = std::find(names.begin(), names.end(), name);
    return found == names.end() ? kNotThere : static_cast<std::size_t>(found - names.begin());
}

Result<std::size_t> asked_column(const CsvLayout& layout, const std::string& name) {
    const auto place = place_of(layout.columns, name);
    if (place != kNotThere) return place;
    return Error{ErrorCode::kBadInput, fmt::format("no column '{}'; there are: {}", name,
                                                   fmt::join(layout.columns, ", "))};
}

/// `dim_0`, `dim_1` …: columns of one name, and numbers that count up.
std::vector<std::size_t> numbered(const std::vector<std::string>& names, std::string_view prefix) {
    std::vector<std::size_t> places;
    for (const std::size_t first : {0U, 1U}) {
        places.clear();
        for (;;) {
            const auto place = place_of(names, fmt::format("{}{}", prefix, first + places.size()));
            if (place == kNotThere) break;
            places.push_back(place);
        }
        if (!places.empty()) break;
    }
    return places;
}

std::vector<std::size_t> find_numbered(const std::vector<std::string>& names) {
    std::set<std::string> prefixes;
    for (const auto& name : names)
        prefixes.insert(name.substr(0, name.find_last_not_of("0123456789") + 1));
    std::vector<std::size_t> best;
    for (const auto& prefix : prefixes) {
        auto places = numbered(names, prefix);
        if (places.size() > best.size()) best = std::move(places);
    }
    if (best.size() < kNumbersOfAVectorMin) best.clear();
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
    [[nodiscard]] bool uses_row_numbers_as_ids() const override { return counts_ids_; }

  private:
    Status open();
    Status look_at_columns();
    Status choose(const std::vector<ColumnProfile>& looks, const std::string& first_vector);
    void describe(const std::vector<ColumnProfile>& looks, DecimalSeparator mark) const;
    Result<bool> next_row();
    Status make_point(Record& record);
    Result<std::string> vector_of_row() const;

    std::string path_;
    std::string name_;  // for messages
    InputHints hints_;
    NpyFile vectors_;  // without a reader: they are in the table
    std::string vector_of_row_;
    bool counts_ids_ = false;
    std::shared_ptr<InputFile> input_;
    std::shared_ptr<TextInput> text_;
    CsvLayout layout_;
    std::optional<CsvReader> reader_;
    CsvRow row_;
    Columns columns_;
    std::uint64_t record_ = 0;
};

/// From the top, with the layout known or found.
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

/// The next one below the header that has anything in it.
Result<bool> CsvRecords::next_row() {
    for (;;) {
        QD_ASSIGN(const bool more, reader_->next(row_));
        if (!more) return false;
        if (row_.line() > layout_.header_line && !row_.blank()) return true;
    }
}

Status CsvRecords::look_at_columns() {
    std::vector<QuotedLook> columns(layout_.columns.size());
    std::string first_vector;
    bool some_without = false;
    Progress progress("rows looked at");
    for (std::uint64_t rows = 0;; ++rows) {
        if (rows % kRowsBetweenLooks == 0) progress.show(rows, 0, input_->fraction());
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
            columns[i].look(cells[i], quotes, row_.line());
            some_without = some_without || (quotes == Quotes::kNone && !cells[i].empty() &&
                                            !is_null_word(cells[i]));
        }
    }
    std::vector<ColumnProfile> looks;
    for (auto& column : columns) {
        // Where all cells are in quotes these say nothing; where some are that need none, they are
        // those of text.
        const bool text = some_without && column.any_meant;
        columns_.quoted.push_back(text);
        columns_.like_numbers.push_back(text && column.none.empty() && !column.meant.empty() &&
                                        column.meant.type(hints_.decimal) != CellType::kText);
        if (!text) {
            column.none.add(column.needed);
            column.none.add(column.meant);
        }
        looks.push_back(std::move(column.none));
    }
    return choose(looks, first_vector);
}

Status CsvRecords::choose(const std::vector<ColumnProfile>& looks, const std::string& first_vector) {
    const auto& names = layout_.columns;
    auto mark = hints_.decimal;
    if (mark == DecimalSeparator::kUnknown &&
        std::any_of(looks.begin(), looks.end(),
                    [](const auto& look) { return look.has_decimal_comma(); }))
        mark = DecimalSeparator::kCommaDetected;
    for (const auto& look : looks)
        columns_.types.push_back(look.type(mark));
    columns_.skipped.assign(names.size(), false);

    if (!hints_.id.empty()) {
        QD_ASSIGN(columns_.id, asked_column(layout_, hints_.id));
    } else {
        const auto found = std::find_if(names.begin(), names.end(), is_id_column);
        if (found != names.end()) columns_.id = static_cast<std::size_t>(found - names.begin());
    }
    if (vectors_.reader) {
        counts_ids_ = columns_.id == kNotThere && !hints_.first_id;
        if (counts_ids_) hints_.first_id = 0;
    } else if (!hints_.text.empty()) {
        QD_ASSIGN(columns_.text, asked_column(layout_, hints_.text));
    } else if (hints_.vector.ends_with('*')) {
        columns_.numbers =
            numbered(names, std::string_view(hints_.vector).substr(0, hints_.vector.size() - 1));
    } else if (!hints_.vector.empty()) {
        QD_ASSIGN(columns_.vector, asked_column(layout_, hints_.vector));
    } else {
        const auto found = std::find_if(names.begin(), names.end(), is_vector_column);
        if (found != names.end()) {
            columns_.vector = static_cast<std::size_t>(found - names.begin());
        } else if (!first_vector.empty()) {
            columns_.vector = place_of(names, first_vector);
        } else {
            columns_.numbers = find_numbered(names);
        }
    }
    if (columns_.vector == kNotThere && columns_.text == kNotThere && columns_.numbers.empty() &&
        !vectors_.reader) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("no column of vectors; name one with --vector (several: "
                                 "'dim_*'), or with --text for a model to read. There are: {}",
                                 fmt::join(names, ", "))};
    }
    if (columns_.vector != kNotThere) columns_.skipped[columns_.vector] = true;
    for (const auto place : columns_.numbers)
        columns_.skipped[place] = true;
    describe(looks, mark);
    return {};
}

void CsvRecords::describe(const std::vector<ColumnProfile>& looks, DecimalSeparator mark) const {
    for (const auto& line : layout_.skipped)
        note(fmt::format("{}: left out above the header: {}", name_, line));
    std::vector<std::string> columns;
    for (std::size_t i = 0; i < looks.size(); ++i) {
        const auto& name = layout_.columns[i];
        if (i == columns_.id) {
            columns.push_back(fmt::format("{} (id)", name));
        } else if (i == columns_.vector) {
            columns.push_back(fmt::format("{} (vector)", name));
        } else if (!columns_.skipped[i] && (columns_.quoted[i] || !looks[i].empty())) {
            const bool mixed = columns_.quoted[i] && columns_.types[i] != CellType::kText;
            columns.push_back(fmt::format("{} ({}{})", name, cell_type_name(columns_.types[i]),
                                          mixed ? ", text where in quotes" : ""));
        }
    }
    if (!columns_.numbers.empty()) {
        columns.push_back(fmt::format("{} to {} (vector)",
                                      layout_.columns[columns_.numbers.front()],
                                      layout_.columns[columns_.numbers.back()]));
    }
    note(fmt::format("{}: {}", name_, fmt::join(columns, ", ")));
    for (std::size_t i = 0; i < looks.size(); ++i) {
        if (columns_.skipped[i] || i == columns_.id) continue;
        const auto ambiguity = columns_.like_numbers[i] ? "it stands in quotes, which others do not"
                                                    : looks[i].ambiguity(mark);
        if (!ambiguity.empty())
            note(fmt::format("{}: {} stays text: {}", name_, layout_.columns[i], ambiguity));
    }
}

Status CsvRecords::start() {
    QD_TRY(open());
    QD_TRY(look_at_columns());
    const auto encoding = text_->encoding();
    if (!encoding.empty() && encoding != "UTF-8" && hints_.encoding.empty())
        note(fmt::format("{}: read as {}; --encoding names another", name_, encoding));
    return open();
}

Result<std::string> CsvRecords::vector_of_row() const {
    const auto cells = row_.cells();
    std::string json;
    if (vectors_.reader) return vector_of_row_;
    if (columns_.text != kNotThere)
        return document_json(unescape_formula(cells[columns_.text]), hints_.model);
    if (columns_.vector != kNotThere) {
        const auto& cell = cells[columns_.vector];
        const auto begin = cell.find_first_not_of(" \t\r\n");
        // Named, sparse and several vectors, as `export` writes them.
        if (begin != std::string::npos && (cell[begin] == '{' || cell.compare(begin, 2, "[[") == 0))
            return cell;
        const auto count = append_vector(json, cell);
        if (!count.ok())
            return Error{ErrorCode::kFormat, fmt::format("{}: {}", layout_.columns[columns_.vector],
                                                         count.error().message)};
        return json;
    }
    for (const auto place : columns_.numbers) {
        std::string cell(cells[place]);
        std::replace(cell.begin(), cell.end(), ',', '.');
        std::string one;
        const auto count = append_vector(one, cell);
        if (!count.ok() || *count != 1) {
            return Error{ErrorCode::kFormat,
                         fmt::format("{}: '{}' is no number", layout_.columns[place],
                                     truncate_to_width(cells[place], 40))};
        }
        json += json.empty() ? "[" : ",";
        json += std::string_view(one).substr(1, one.size() - 2);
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
        return Error{ErrorCode::kFormat, fmt::format("the row has {} cells, and the header {}",
                                                     cells.size(), names.size())};
    }
    if (cells.size() < names.size()) {
        return Error{ErrorCode::kFormat, fmt::format("the row has only {}, and the header {}",
                                                     pluralize(cells.size(), "cell"), names.size())};
    }
    QD_ASSIGN(const auto vector, vector_of_row());
    ImportedId name;
    if (columns_.id == kNotThere) {
        std::string content;
        for (const auto& cell : cells)
            content += json_string(cell);
        name = record_id(content, record_, hints_);
    } else {
        const auto& cell = cells[columns_.id];
        if (blank(cell))
            return Error{ErrorCode::kFormat,
                         fmt::format("{}: the id is missing", names[columns_.id])};
        const auto begin = cell.find_first_not_of(" \t\r\n");
        name = imported_id(
            std::string_view(cell).substr(begin, cell.find_last_not_of(" \t\r\n") - begin + 1));
    }
    PointJsonBuilder point(record.json, name.json);
    point.vector(vector,
                 vector.starts_with('{') && columns_.text == kNotThere ? "" : hints_.vector_name);
    std::string json;
    for (std::size_t i = 0; i < names.size(); ++i) {
        const bool text = columns_.quoted[i] && row_.quotes(i) != Quotes::kNone;
        if (columns_.skipped[i] || (blank(cells[i]) && !text) || (i == columns_.id && !name.made))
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
            ++record_;  // ids go by the rows of the array
            return row;
        }
        if (*row != (!more.ok() || *more))
            return Error{ErrorCode::kBadInput,
                         "the table and the array of vectors differ in length"};
    }
    if (!more.ok()) ++record_;
    if (!more.ok() || !*more) return more;
    const auto made = make_point(record);
    ++record_;
    if (!made.ok()) return made.error();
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
