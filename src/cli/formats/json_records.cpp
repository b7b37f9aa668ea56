// SPDX-License-Identifier: Apache-2.0
// Reads points from JSON Lines, from concatenated multi-line objects, or from one JSON array.
#include "cli/formats/file_records.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <simdjson.h>

#include "cli/formats/json.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/formats/raw_json.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kObjectBytesMax = std::size_t{64} << 20;
constexpr std::string_view kWhitespace = " \t\r\n";

/// Returns the end of the object that starts at `at`, or nullopt if the text ends first.
std::optional<std::size_t> end_of_object(std::string_view text, std::size_t at) {
    std::size_t depth = 0;
    bool in_string = false;
    for (; at < text.size(); ++at) {
        const char c = text[at];
        if (in_string) {
            if (c == '\\') ++at;
            in_string = c != '"';
        } else if (c == '"') {
            in_string = true;
        } else if (c == '{' || c == '[') {
            ++depth;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return at + 1;
        }
    }
    return std::nullopt;
}

std::string_view trim_trailing_whitespace(std::string_view text) {
    const auto end = text.find_last_not_of(kWhitespace);
    return end == std::string_view::npos ? std::string_view() : text.substr(0, end + 1);
}

/// Decodes a JSON string. Any other value is returned unchanged.
std::string unquote(std::string_view json) {
    if (!json.starts_with('"')) return std::string(json);
    const auto parsed = Json::parse(json);
    return parsed.ok() ? parsed->text() : std::string(json);
}

class JsonRecords : public RecordSource {
  public:
    JsonRecords(TextFile file, InputHints hints, NpyFile vectors)
        : file_(std::move(file)), hints_(std::move(hints)), vectors_(std::move(vectors)) {}

    Status start();
    Result<bool> next(Record& record) override;
    [[nodiscard]] double fraction() const override { return file_.input->fraction(); }
    [[nodiscard]] std::string collection() const override { return collection_; }
    [[nodiscard]] bool uses_row_numbers_as_ids() const override { return uses_row_numbers_; }

  private:
    Result<bool> fill();
    Result<bool> skip_whitespace();
    Result<std::string_view> take_object();
    Result<std::string_view> take_line();
    Status read_fields(std::string_view object);
    Status take_vector();
    Status make_point(Record& record);
    Status convert_api_point(Record& record, const RawMember* id, const RawMember* vector);
    Status check_api_point_fields(const RawMember* vector);
    Status put_vector(PointJsonBuilder& point, const RawMember& vector) const;
    [[nodiscard]] const RawMember* find(std::string_view name) const;
    Result<bool> take_export_marker();
    Result<bool> check_complete() const;

    TextFile file_;
    InputHints hints_;
    NpyFile vectors_;  // has no reader if the vectors are in the records
    std::string vector_of_row_;
    bool uses_row_numbers_ = false;
    std::string text_;
    std::size_t at_ = 0;
    std::uint64_t line_ = 1;
    std::uint64_t record_ = 0;
    bool multiline_ = false;  // objects are not delimited by line breaks
    simdjson::ondemand::parser parser_;
    std::string_view object_;  // the object that `fields_` belongs to
    std::vector<RawMember> fields_;
    std::string collection_;
    bool warned_about_result_fields_ = false;
    bool exported_ = false;  // the file came from `export`, so it must have an end marker
    std::optional<std::uint64_t> end_;
};

/// Reads more text. Returns false at the end of the file.
Result<bool> JsonRecords::fill() {
    text_.erase(0, at_);
    at_ = 0;
    if (text_.size() > kObjectBytesMax)
        return Error{
            ErrorCode::kBadInput,
            fmt::format("the object in line {} is unterminated or larger than 64 MiB", line_)};
    return file_.text.read(text_);
}

Result<bool> JsonRecords::skip_whitespace() {
    for (;;) {
        for (; at_ < text_.size(); ++at_) {
            const char c = text_[at_];
            if (c == '\n') ++line_;
            const bool between = multiline_ && (c == ',' || c == '[' || c == ']');
            if (kWhitespace.find(c) == std::string_view::npos && !between) return true;
        }
        QD_ASSIGN(const bool more, fill());
        if (!more) return false;
    }
}

Status JsonRecords::start() {
    uses_row_numbers_ = vectors_.reader && !hints_.first_id;
    if (uses_row_numbers_) hints_.first_id = 0;
    QD_ASSIGN(const bool has_content, skip_whitespace());
    if (!has_content) return {};
    multiline_ = text_[at_] == '[';
    // An object that does not end on its first line is pretty-printed.
    while (!multiline_) {
        const auto end = text_.find('\n', at_);
        if (end != std::string::npos) {
            multiline_ = !end_of_object(std::string_view(text_).substr(0, end), at_) &&
                         end_of_object(text_, at_).has_value();
            break;
        }
        QD_ASSIGN(const bool more, fill());
        if (!more) break;
    }
    return {};
}

Result<std::string_view> JsonRecords::take_line() {
    auto end = text_.find('\n', at_);
    for (bool more = true; end == std::string::npos && more;) {
        const auto searched = text_.size() - at_;
        QD_ASSIGN(more, fill());
        end = more ? text_.find('\n', searched) : text_.size();
    }
    const auto line = std::string_view(text_).substr(at_, end - at_);
    at_ = std::min(end, text_.size());  // skip_whitespace() counts the newline
    return trim_trailing_whitespace(line);
}

Result<std::string_view> JsonRecords::take_object() {
    if (!multiline_) return take_line();
    if (text_[at_] != '{')
        return Error{ErrorCode::kBadInput, fmt::format("expected a JSON object in line {}", line_)};
    for (;;) {
        if (const auto end = end_of_object(text_, at_)) {
            const auto object = std::string_view(text_).substr(at_, *end - at_);
            line_ += static_cast<std::uint64_t>(std::count(object.begin(), object.end(), '\n'));
            at_ = *end;
            return object;
        }
        QD_ASSIGN(const bool more, fill());
        if (!more)
            return Error{
                ErrorCode::kBadInput,
                fmt::format("the file ends inside the object that starts in line {}", line_)};
    }
}

Status JsonRecords::read_fields(std::string_view object) {
    fields_.clear();
    const auto fail = [](simdjson::error_code code) {
        return Error{ErrorCode::kFormat,
                     fmt::format("not a valid JSON object: {}", simdjson::error_message(code))};
    };
    // `object` points into text_, which needs spare capacity for simdjson's padding.
    const auto begin = static_cast<std::size_t>(object.data() - text_.data());
    text_.reserve(text_.size() + simdjson::SIMDJSON_PADDING);
    object_ = std::string_view(text_).substr(begin, object.size());
    const simdjson::padded_string_view padded(object_.data(), object_.size(),
                                              text_.capacity() - begin);
    simdjson::ondemand::document document;
    simdjson::ondemand::object members;
    if (const auto code = parser_.iterate(padded).get(document)) return fail(code);
    if (const auto code = document.get_object().get(members)) return fail(code);
    if (const auto code = read_members(members, fields_)) return fail(code);
    // current_location() fails only at the end of the text.
    if (document.current_location().error() == simdjson::SUCCESS)
        return Error{ErrorCode::kFormat, "unexpected text after the JSON object"};
    return {};
}

const RawMember* JsonRecords::find(std::string_view name) const {
    const auto found = std::find_if(fields_.begin(), fields_.end(),
                                    [&](const RawMember& field) { return field.key == name; });
    return found == fields_.end() ? nullptr : &*found;
}

/// Returns true if the current object is one of the markers that `export` writes around points.
Result<bool> JsonRecords::take_export_marker() {
    if (fields_.size() != 1) return false;
    const auto& field = fields_.front();
    if (field.key == "export_begin" && record_ == 0) {
        QD_ASSIGN(const auto marker, Json::parse(field.json));
        collection_ = marker["recipe"].given() ? marker["recipe"].dump() : "";
        exported_ = true;
        return true;
    }
    if (field.key != "export_end") return false;
    QD_ASSIGN(const auto marker, Json::parse(field.json));
    end_ = marker["points"].count();
    return true;
}

/// Checks at the end of the file that the input was complete.
Result<bool> JsonRecords::check_complete() const {
    const auto rows = vectors_.reader ? vectors_.reader->shape().rows : record_;
    if (rows != record_) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("the payload file has {}, but the vector array has {}",
                                 pluralize(record_, "record"), pluralize(rows, "row"))};
    }
    if (exported_ && !end_)
        return Error{ErrorCode::kBadInput, "the export is truncated: its end marker is missing"};
    if (exported_ && *end_ != record_) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("the export had {}, but the file contains {}",
                                 pluralize(*end_, "point"), format_count(record_))};
    }
    return false;
}

/// Reads the corresponding row of the vector file.
Status JsonRecords::take_vector() {
    const auto more = vectors_.reader->next(vector_of_row_);
    if (!more.ok()) return more.error();
    if (*more) return {};
    return Error{ErrorCode::kBadInput,
                 fmt::format("the payload file has more records than the {} of the vector array",
                             pluralize(record_, "row"))};
}

/// Rejects extra fields next to `payload`, which would otherwise be dropped silently.
Status JsonRecords::check_api_point_fields(const RawMember* vector) {
    constexpr std::array<std::string_view, 3> kSearchResultFields{"score", "version",
                                                                  "order_value"};
    for (const auto& field : fields_) {
        if (&field == vector || field.key == "id" || field.key == "payload" ||
            field.key == "shard_key" || (vectors_.reader && field.key == "vector"))
            continue;
        if (std::find(kSearchResultFields.begin(), kSearchResultFields.end(), field.key) ==
            kSearchResultFields.end()) {
            return Error{
                ErrorCode::kFormat,
                fmt::format("unexpected field '{}' next to `payload`; move it into `payload`",
                            field.key)};
        }
        if (!std::exchange(warned_about_result_fields_, true))
            note(fmt::format("ignoring fields that belong to a search result, not to a point: {}",
                             fmt::join(kSearchResultFields, ", ")));
    }
    return {};
}

Status JsonRecords::put_vector(PointJsonBuilder& point, const RawMember& vector) const {
    if (!vector.json.starts_with('"')) {
        point.vector(vector.json, vector.is_object() ? "" : hints_.vector_name);
        return {};
    }
    std::string numbers;
    QD_TRY(append_vector(numbers, unquote(vector.json)));
    point.vector(numbers, hints_.vector_name);
    return {};
}

/// Converts a record in the API's point format. Its vector and payload stay unchanged.
Status JsonRecords::convert_api_point(Record& record, const RawMember* id,
                                      const RawMember* vector) {
    QD_TRY(check_api_point_fields(vector));
    const auto point_id = imported_id(unquote(id->json));
    const auto* payload = find("payload");
    if (vector == nullptr && !vectors_.reader)
        return Error{ErrorCode::kFormat,
                     "the record has no vector, so importing it would erase the vector of an "
                     "existing point"};
    PointJsonBuilder point(record.json, point_id.json);
    if (vectors_.reader) {
        point.vector(vector_of_row_, hints_.vector_name);
    } else if (!vector->is_null()) {
        QD_TRY(put_vector(point, *vector));
    } else {
        point.vector("{}", "");
    }
    if (point_id.derived && (payload == nullptr || payload->is_null())) {
        point.payload(id->key, id->json);
    } else if (point_id.derived) {
        auto object = payload->json;
        object.remove_prefix(object.find_first_not_of(kWhitespace, 1));
        point.raw_payload(fmt::format("{{{}:{}{}{}", json_text(id->key), id->json,
                                      object.starts_with('}') ? "" : ",", object));
    } else if (payload != nullptr && !payload->is_null()) {
        point.raw_payload(payload->json);
    }
    point.done();
    const auto* shard_key = find("shard_key");
    if (shard_key != nullptr && !shard_key->is_null()) record.shard_key = shard_key->json;
    return {};
}

Status JsonRecords::make_point(Record& record) {
    const RawMember* id = nullptr;
    const RawMember* vector = nullptr;
    for (const auto& field : fields_) {
        if (hints_.id.empty() ? id == nullptr && is_id_column(field.key) : field.key == hints_.id)
            id = &field;
        if (vectors_.reader) continue;
        if (!hints_.text.empty()) {
            if (field.key == hints_.text) vector = &field;
        } else if (hints_.vector.empty() ? vector == nullptr && is_vector_column(field.key)
                                         : field.key == hints_.vector) {
            vector = &field;
        }
    }
    if (id == nullptr && !hints_.id.empty())
        return Error{ErrorCode::kFormat, fmt::format("the field '{}' is missing", hints_.id)};
    const auto* payload = find("payload");
    const bool is_api_point = id != nullptr && id->key == "id" && hints_.text.empty() &&
                              (payload != nullptr ? payload->is_object() || payload->is_null()
                                                  : fields_.size() == 2 && vector != nullptr);
    if (is_api_point) return convert_api_point(record, id, vector);
    if (vector == nullptr && !vectors_.reader) {
        const auto& required_field = hints_.text.empty() ? hints_.vector : hints_.text;
        return Error{ErrorCode::kFormat,
                     required_field.empty()
                         ? "no field `vector`; select another field with --vector, or use --text "
                           "to embed a text field"
                         : fmt::format("the field '{}' is missing", required_field)};
    }
    uses_row_numbers_ = uses_row_numbers_ && id == nullptr;
    const auto point_id =
        id != nullptr ? imported_id(unquote(id->json)) : record_id(object_, record_, hints_);
    PointJsonBuilder point(record.json, point_id.json);
    if (vectors_.reader) {
        point.vector(vector_of_row_, hints_.vector_name);
    } else if (!hints_.text.empty()) {
        point.vector(document_json(unquote(vector->json), hints_.model), hints_.vector_name);
    } else {
        QD_TRY(put_vector(point, *vector));
    }
    for (const auto& field : fields_) {
        const bool used =
            (&field == id && !point_id.derived) || (&field == vector && hints_.text.empty());
        if (!used) point.payload(field.key, field.json);
    }
    point.done();
    return {};
}

Result<bool> JsonRecords::next(Record& record) {
    for (;;) {
        QD_ASSIGN(const bool more, skip_whitespace());
        if (!more) return check_complete();
        if (end_)
            return Error{ErrorCode::kBadInput,
                         "unexpected data after the end marker of the export"};
        record.json.clear();
        record.shard_key.clear();
        record.line = line_;
        QD_ASSIGN(const auto object, take_object());
        const auto read = read_fields(object);
        if (read.ok()) {
            QD_ASSIGN(const bool is_marker, take_export_marker());
            if (is_marker) continue;
        }
        auto status = vectors_.reader ? take_vector() : Status();
        if (status.ok()) status = read.ok() ? make_point(record) : read;
        ++record_;  // invalid records count too, so that IDs match the array's rows
        if (!status.ok()) return status.error();
        return true;
    }
}

}  // namespace

Result<std::unique_ptr<RecordSource>> json_records(TextFile file, const InputHints& hints,
                                                   NpyFile vectors) {
    auto records = std::make_unique<JsonRecords>(std::move(file), hints, std::move(vectors));
    QD_TRY(records->start());
    return std::unique_ptr<RecordSource>(std::move(records));
}

}  // namespace qdrantd::cli
