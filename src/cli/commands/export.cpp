// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/export.hpp"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "cli/formats/npy_file.hpp"
#include "cli/client/collection_spec.hpp"
#include "cli/formats/csv_reader.hpp"
#include "cli/formats/filter_syntax.hpp"
#include "cli/formats/formula_escape.hpp"
#include "cli/formats/json.hpp"
#include "cli/io/output_file.hpp"
#include "cli/io/text_format.hpp"
#include "cli/client/point_scroller.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kColumnsMax = 10'000;

/// Takes the points in their order. A cut-off export is known by a mark that is missing, or is not
/// there at all.
class PointWriter {
  public:
    virtual ~PointWriter() = default;
    virtual Status write(const ScrolledPoint& point) = 0;
    virtual Status finish(std::uint64_t points) = 0;
};

class LineWriter : public PointWriter {
  public:
    LineWriter(OutputFile file, const ExportOptions& options)
        : file_(std::move(file)), plain_(options.plain), vectors_(!options.without_vectors) {}

    Status begin(const std::string& collection, const std::string& recipe) {
        if (plain_) return {};
        const auto about =
            JsonObjectBuilder().add("collection", collection).add_json("recipe", recipe).done();
        return file_.write(JsonObjectBuilder().add_json("export_begin", about).done() + "\n");
    }
    Status write(const ScrolledPoint& point) override {
        return file_.write(point.text(vectors_) + "\n");
    }
    Status finish(std::uint64_t points) override {
        const auto end = JsonObjectBuilder().add("points", points).done();
        if (!plain_) QD_TRY(file_.write(JsonObjectBuilder().add_json("export_end", end).done() + "\n"));
        return file_.finish();
    }

  private:
    OutputFile file_;
    bool plain_, vectors_;
};

std::string in_quotes(std::string_view text) {
    std::string cell = "\"";
    for (const char c : text) {
        if (c == '"') cell.push_back(c);
        cell.push_back(c);
    }
    return cell + "\"";
}

/// In quotes only where it needs them.
std::string csv_cell(const std::string& text) {
    return needs_quotes(text) ? in_quotes(text) : text;
}

/// Text is always in quotes: `import` tells `"12345"` from a number by them, and `""` from nothing.
std::string csv_value(const Json& value) {
    if (!value.given()) return {};
    return value.is_string() ? in_quotes(escape_formula(value.text())) : csv_cell(value.dump());
}

class CsvWriter : public PointWriter {
  public:
    CsvWriter(OutputFile file, std::vector<std::string> fields, bool vectors)
        : file_(std::move(file)), fields_(std::move(fields)), vectors_(vectors) {}

    Status begin() {
        std::string line = vectors_ ? "id,vector" : "id";
        for (const auto& field : fields_)
            line += "," + csv_cell(escape_formula(field));
        return file_.write(line + "\n");
    }
    Status write(const ScrolledPoint& point) override {
        QD_ASSIGN(const auto id, Json::parse(point.id));
        auto line = id.is_string() ? id.text() : id.dump();
        if (vectors_) line += "," + csv_cell(std::string(point.vector));
        QD_ASSIGN(const auto payload, Json::parse(point.payload.empty() ? "{}" : point.payload));
        for (const auto& field : fields_)
            line += "," + csv_value(payload[field]);
        return file_.write(line + "\n");
    }
    Status finish(std::uint64_t) override { return file_.finish(); }

  private:
    OutputFile file_;
    std::vector<std::string> fields_;
    bool vectors_;
};

/// Vectors in one file, ids and payloads in another one beside it.
class ArrayWriter : public PointWriter {
  public:
    ArrayWriter(OutputFile vectors, OutputFile payloads, std::string name)
        : vectors_(std::move(vectors)), payloads_(std::move(payloads)), name_(std::move(name)) {}

    Status write(const ScrolledPoint& point) override {
        QD_ASSIGN(const auto parsed, Json::parse(point.vector.empty() ? "null" : point.vector));
        const auto vector = name_.empty() ? parsed : parsed[name_];
        std::vector<float> numbers;
        for (const auto& number : vector.items())
            numbers.push_back(static_cast<float>(number.number()));
        if (rows_ == 0) {
            columns_ = numbers.size();
            QD_TRY(vectors_.write(npy_header(0, columns_)));
        }
        if (numbers.empty() || numbers.size() != columns_ || vector.items().front().is_array()) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("point {} has no vector that fits into the array; name one of "
                                     "several with --using, or export to .jsonl",
                                     point.id)};
        }
        ++rows_;
        std::string bytes(numbers.size() * sizeof(float), '\0');
        std::memcpy(bytes.data(), numbers.data(), bytes.size());
        QD_TRY(vectors_.write(bytes));
        return payloads_.write(fmt::format("{{\"id\":{},\"payload\":{}}}\n", point.id,
                                           point.payload.empty() ? "null" : point.payload));
    }
    Status finish(std::uint64_t points) override {
        QD_TRY(vectors_.write_at_start(npy_header(points, columns_)));
        QD_TRY(payloads_.finish());
        return vectors_.finish();
    }

  private:
    OutputFile vectors_, payloads_;
    std::string name_;
    std::uint64_t rows_ = 0;
    std::size_t columns_ = 0;
};

/// The fields of all payloads, which a table names before its first row.
Result<std::vector<std::string>> payload_fields(RestClient& server, const std::string& collection,
                                                const std::string& filter) {
    std::vector<std::string> fields;
    std::set<std::string> known;
    PointScroller pages(server, {collection, filter, false, true, 2000, {}});
    for (;;) {
        QD_ASSIGN(const bool more, pages.next());
        if (!more) return fields;
        for (const auto& point : pages.points()) {
            QD_ASSIGN(const auto payload,
                      Json::parse(point.payload.empty() ? "{}" : point.payload));
            for (const auto& [key, value] : payload.members()) {
                if (known.insert(key).second) fields.push_back(key);
            }
        }
        if (fields.size() > kColumnsMax)
            return Error{ErrorCode::kBadInput,
                         "the payloads have too many fields for a table; export to .jsonl"};
    }
}

std::string format_of(const ExportOptions& options) {
    if (!options.format.empty()) return options.format;
    const auto ending = std::filesystem::path(options.file).extension().string();
    return ending == ".csv" || ending == ".npy" ? ending.substr(1) : "jsonl";
}

Result<std::unique_ptr<PointWriter>> make_writer(RestClient& server, const ExportOptions& options,
                                                 const std::string& filter,
                                                 const std::string& recipe) {
    const auto format = format_of(options);
    if (format != "jsonl" && options.file == "-" && (format == "npy" || !options.plain)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("{} has no mark of its end, so that a part may be taken for the "
                        "whole: name a file{}",
                        format,
                        format == "csv" ? ", or add --plain and look at the exit status" : "")};
    }
    if (format == "csv") {
        QD_ASSIGN(auto fields, payload_fields(server, options.collection, filter));
        QD_ASSIGN(auto file, OutputFile::open(options.file));
        auto writer = std::make_unique<CsvWriter>(std::move(file), std::move(fields),
                                                  !options.without_vectors);
        QD_TRY(writer->begin());
        return std::unique_ptr<PointWriter>(std::move(writer));
    }
    QD_ASSIGN(auto file, OutputFile::open(options.file));
    if (format == "npy") {
        auto beside =
            std::filesystem::path(options.file).replace_extension(".payload.jsonl").string();
        QD_ASSIGN(auto payloads, OutputFile::open(beside));
        return std::unique_ptr<PointWriter>(std::make_unique<ArrayWriter>(
            std::move(file), std::move(payloads), options.using_vector));
    }
    auto writer = std::make_unique<LineWriter>(std::move(file), options);
    QD_TRY(writer->begin(options.collection, recipe));
    return std::unique_ptr<PointWriter>(std::move(writer));
}

}  // namespace

Result<int> export_points(const Context& context, const ExportOptions& options) {
    RestClient server(context.server);
    std::string filter;
    if (!options.filter.empty()) {
        QD_ASSIGN(filter, filter_json(fmt::format("{}", fmt::join(options.filter, " "))));
    }
    QD_ASSIGN(const auto recipe, fetch_collection_spec(server, options.collection));
    QD_ASSIGN(const auto expected, count_points(server, options.collection, filter));
    QD_ASSIGN(auto writer, make_writer(server, options, filter, recipe));
    Progress progress("points");
    std::uint64_t points = 0;
    PointScroller pages(server, {options.collection, filter, !options.without_vectors, true, 500, {}});
    for (;;) {
        QD_ASSIGN(const bool more, pages.next());
        if (!more) break;
        for (const auto& point : pages.points())
            QD_TRY(writer->write(point));
        points += pages.points().size();
        progress.show(points, expected);
    }
    QD_TRY(writer->finish(points));
    const auto time = progress.time();
    const auto rate = static_cast<std::uint64_t>(static_cast<double>(points) / time.count());
    if (context.json && options.file != "-") {
        print(JsonObjectBuilder()
                  .add("points", points)
                  .add("seconds", time.count())
                  .add("points_per_second", rate)
                  .done() +
              "\n");
    } else {
        note(fmt::format("{} in {} ({}/s)", pluralize(points, "point"), format_duration(time),
                         format_count(rate)));
    }
    return kDone;
}

}  // namespace qdrantd::cli
