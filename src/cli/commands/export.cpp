// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/export.hpp"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/client/point_scroller.hpp"
#include "cli/formats/csv_reader.hpp"
#include "cli/formats/filter_syntax.hpp"
#include "cli/formats/formula_escape.hpp"
#include "cli/formats/json.hpp"
#include "cli/formats/npy_file.hpp"
#include "cli/io/output_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kCsvColumnsMax = 10'000;

/// Writes points in order. An interrupted export leaves either no file, or a stream that lacks its
/// end marker.
class PointWriter {
  public:
    virtual ~PointWriter() = default;
    virtual Status write(const ScrolledPoint& point) = 0;
    virtual Status finish(std::uint64_t points) = 0;
};

class JsonLinesWriter : public PointWriter {
  public:
    JsonLinesWriter(OutputFile file, const ExportOptions& options)
        : file_(std::move(file)), plain_(options.plain), vectors_(!options.without_vectors) {}

    Status begin(const std::string& collection, const std::string& spec) {
        if (plain_) return {};
        return file_.write(
            json_line({{"export_begin", {{"collection", collection}, {"recipe", RawJson{spec}}}}}));
    }
    Status write(const ScrolledPoint& point) override {
        return file_.write(point.text(vectors_) + "\n");
    }
    Status finish(std::uint64_t points) override {
        if (!plain_) QD_TRY(file_.write(json_line({{"export_end", {{"points", points}}}})));
        return file_.finish();
    }

  private:
    OutputFile file_;
    bool plain_, vectors_;
};

std::string csv_quote(std::string_view text) {
    std::string cell = "\"";
    for (const char c : text) {
        if (c == '"') cell.push_back(c);
        cell.push_back(c);
    }
    return cell + "\"";
}

/// Quotes the text only if necessary.
std::string csv_cell(const std::string& text) {
    return needs_quotes(text) ? csv_quote(text) : text;
}

/// Strings are always quoted, so that `import` can distinguish `"12345"` from a number and `""`
/// from a missing value.
std::string csv_value(const Json& value) {
    if (!value.given()) return {};
    return value.is_string() ? csv_quote(escape_formula(value.text())) : csv_cell(value.dump());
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

/// Writes vectors to a .npy file, and IDs and payloads to a JSON Lines file next to it.
class NpyWriter : public PointWriter {
  public:
    NpyWriter(OutputFile vectors, OutputFile payloads, std::string name)
        : vectors_(std::move(vectors)), payloads_(std::move(payloads)), name_(std::move(name)) {}

    Status write(const ScrolledPoint& point) override {
        QD_ASSIGN(const auto parsed, Json::parse(point.vector.empty() ? "null" : point.vector));
        const auto vector = name_.empty() ? parsed : parsed[name_];
        std::vector<float> components;
        for (const auto& number : vector.items())
            components.push_back(static_cast<float>(number.number()));
        if (rows_ == 0) {
            columns_ = components.size();
            QD_TRY(vectors_.write(npy_header(0, columns_)));
        }
        if (components.empty() || components.size() != columns_ ||
            vector.items().front().is_array()) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("point {} has no dense vector that fits the array; select a "
                                     "named vector with --using, or export to .jsonl",
                                     point.id)};
        }
        ++rows_;
        std::string bytes(components.size() * sizeof(float), '\0');
        std::memcpy(bytes.data(), components.data(), bytes.size());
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

/// Collects the keys of all payloads in a first pass, because the CSV header must list them.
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
        if (fields.size() > kCsvColumnsMax)
            return Error{ErrorCode::kBadInput,
                         "the payloads have too many fields for CSV; export to .jsonl"};
    }
}

std::string format_of(const ExportOptions& options) {
    if (!options.format.empty()) return options.format;
    const auto extension = std::filesystem::path(options.file).extension().string();
    return extension == ".csv" || extension == ".npy" ? extension.substr(1) : "jsonl";
}

Result<std::unique_ptr<PointWriter>> make_writer(RestClient& server, const ExportOptions& options,
                                                 const std::string& filter,
                                                 const std::string& spec) {
    const auto format = format_of(options);
    if (format != "jsonl" && options.file == "-" && (format == "npy" || !options.plain)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format(
                "{} has no end marker, so truncated output would go unnoticed: write to a file{}",
                format, format == "csv" ? ", or add --plain and check the exit status" : "")};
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
        auto payload_path =
            std::filesystem::path(options.file).replace_extension(".payload.jsonl").string();
        QD_ASSIGN(auto payloads, OutputFile::open(payload_path));
        return std::unique_ptr<PointWriter>(std::make_unique<NpyWriter>(
            std::move(file), std::move(payloads), options.using_vector));
    }
    auto writer = std::make_unique<JsonLinesWriter>(std::move(file), options);
    QD_TRY(writer->begin(options.collection, spec));
    return std::unique_ptr<PointWriter>(std::move(writer));
}

}  // namespace

Result<int> export_points(const Context& context, const ExportOptions& options) {
    RestClient server(context.server);
    std::string filter;
    if (!options.filter.empty()) {
        QD_ASSIGN(filter, filter_json(fmt::format("{}", fmt::join(options.filter, " "))));
    }
    QD_ASSIGN(const auto spec, fetch_collection_spec(server, options.collection));
    QD_ASSIGN(const auto expected, count_points(server, options.collection, filter));
    QD_ASSIGN(auto writer, make_writer(server, options, filter, spec));
    Progress progress("points");
    std::uint64_t points = 0;
    PointScroller pages(server,
                        {options.collection, filter, !options.without_vectors, true, 500, {}});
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
        print(json_line(
            {{"points", points}, {"seconds", time.count()}, {"points_per_second", rate}}));
    } else {
        note(fmt::format("{} in {} ({}/s)", pluralize(points, "point"), format_duration(time),
                         format_count(rate)));
    }
    return kDone;
}

}  // namespace qdrantd::cli
