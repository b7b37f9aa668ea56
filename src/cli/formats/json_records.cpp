// SPDX-License-Identifier: Apache-2.0
// Points from JSON: an object a line, or one list of all, on as many lines as it has.
#include "cli/formats/file_records.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <simdjson.h>

#include "cli/formats/json.hpp"
#include "cli/io/text_format.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/formats/raw_json.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kObjectBytesMax = std::size_t{64} << 20;
constexpr std::string_view kWhite = " \t\r\n";

/// Where the object that begins at `at` ends; nothing: behind the text.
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

std::string_view without_white(std::string_view text) {
    const auto end = text.find_last_not_of(kWhite);
    return end == std::string_view::npos ? std::string_view() : text.substr(0, end + 1);
}

/// Of a JSON string; the text itself where it is none.
std::string plain(std::string_view json) {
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
    [[nodiscard]] bool uses_row_numbers_as_ids() const override { return counts_ids_; }

  private:
    Result<bool> fill();
    Result<bool> skip_white();
    Result<std::string_view> take_object();
    Result<std::string_view> take_line();
    Status read_fields(std::string_view object);
    Status take_vector();
    Status make_point(Record& record);
    Status make_point_of_point(Record& record, const RawMember* id, const RawMember* vector);
    Status check_fields_of_point(const RawMember* vector);
    Status put_vector(PointJsonBuilder& point, const RawMember& vector) const;
    [[nodiscard]] const RawMember* find(std::string_view name) const;
    Result<bool> take_mark();
    Result<bool> ended() const;

    TextFile file_;
    InputHints hints_;
    NpyFile vectors_;  // without a reader: they are in the records
    std::string vector_of_row_;
    bool counts_ids_ = false;
    std::string text_;
    std::size_t at_ = 0;
    std::uint64_t line_ = 1;
    std::uint64_t record_ = 0;
    bool whole_objects_ = false;  // not each on a line of its own
    simdjson::ondemand::parser parser_;
    std::string_view object_;  // of which fields_ are
    std::vector<RawMember> fields_;
    std::string collection_;
    bool told_of_answers_ = false;
    bool exported_ = false;  // by this program, which marks the end
    std::optional<std::uint64_t> end_;
};

/// Reads more; false at the end.
Result<bool> JsonRecords::fill() {
    text_.erase(0, at_);
    at_ = 0;
    if (text_.size() > kObjectBytesMax)
        return Error{ErrorCode::kBadInput, fmt::format("the object in line {} has no end", line_)};
    return file_.text.read(text_);
}

Result<bool> JsonRecords::skip_white() {
    for (;;) {
        for (; at_ < text_.size(); ++at_) {
            const char c = text_[at_];
            if (c == '\n') ++line_;
            const bool between = whole_objects_ && (c == ',' || c == '[' || c == ']');
            if (kWhite.find(c) == std::string_view::npos && !between) return true;
        }
        QD_ASSIGN(const bool more, fill());
        if (!more) return false;
    }
}

Status JsonRecords::start() {
    counts_ids_ = vectors_.reader && !hints_.first_id;
    if (counts_ids_) hints_.first_id = 0;
    QD_ASSIGN(const bool some, skip_white());
    if (!some) return {};
    whole_objects_ = text_[at_] == '[';
    // An object that its line does not end is a pretty one, on several.
    while (!whole_objects_) {
        const auto end = text_.find('\n', at_);
        if (end != std::string::npos) {
            whole_objects_ = !end_of_object(std::string_view(text_).substr(0, end), at_) &&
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
        const auto looked = text_.size() - at_;
        QD_ASSIGN(more, fill());
        end = more ? text_.find('\n', looked) : text_.size();
    }
    const auto line = std::string_view(text_).substr(at_, end - at_);
    at_ = std::min(end, text_.size());  // its end is counted by skip_white()
    return without_white(line);
}

Result<std::string_view> JsonRecords::take_object() {
    if (!whole_objects_) return take_line();
    if (text_[at_] != '{')
        return Error{ErrorCode::kBadInput, fmt::format("line {} has no object where one should "
                                                       "begin",
                                                       line_)};
    for (;;) {
        if (const auto end = end_of_object(text_, at_)) {
            const auto object = std::string_view(text_).substr(at_, *end - at_);
            line_ += static_cast<std::uint64_t>(std::count(object.begin(), object.end(), '\n'));
            at_ = *end;
            return object;
        }
        QD_ASSIGN(const bool more, fill());
        if (!more)
            return Error{ErrorCode::kBadInput,
                         fmt::format("the file ends inside the object of line {}", line_)};
    }
}

Status JsonRecords::read_fields(std::string_view object) {
    fields_.clear();
    const auto fail = [](simdjson::error_code code) {
        return Error{ErrorCode::kFormat,
                     fmt::format("no JSON object: {}", simdjson::error_message(code))};
    };
    // `object` is in text_, which is given the room behind it that the parser reads.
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
    // Its error is the end of the text.
    if (document.current_location().error() == simdjson::SUCCESS)
        return Error{ErrorCode::kFormat, "more follows the object in its line"};
    return {};
}

const RawMember* JsonRecords::find(std::string_view name) const {
    const auto found = std::find_if(fields_.begin(), fields_.end(),
                                    [&](const RawMember& field) { return field.key == name; });
    return found == fields_.end() ? nullptr : &*found;
}

/// The lines that `export` writes around the points. True where this is one.
Result<bool> JsonRecords::take_mark() {
    if (fields_.size() != 1) return false;
    const auto& field = fields_.front();
    if (field.key == "export_begin" && record_ == 0) {
        QD_ASSIGN(const auto about, Json::parse(field.json));
        collection_ = about["recipe"].given() ? about["recipe"].dump() : "";
        exported_ = true;
        return true;
    }
    if (field.key != "export_end") return false;
    QD_ASSIGN(const auto about, Json::parse(field.json));
    end_ = static_cast<std::uint64_t>(about["points"].integer());
    return true;
}

/// Nothing more comes: is that right?
Result<bool> JsonRecords::ended() const {
    const auto rows = vectors_.reader ? vectors_.reader->shape().rows : record_;
    if (rows != record_) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("there are {} here, and {} of vectors", pluralize(record_, "record"),
                                 pluralize(rows, "row"))};
    }
    if (exported_ && !end_)
        return Error{ErrorCode::kBadInput,
                     "the export was cut off: the line that ends it is missing"};
    if (exported_ && *end_ != record_) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("the export had {}, and {} are here", pluralize(*end_, "point"),
                                 format_count(record_))};
    }
    return false;
}

/// Of the same place in the file of vectors.
Status JsonRecords::take_vector() {
    const auto more = vectors_.reader->next(vector_of_row_);
    if (!more.ok()) return more.error();
    if (*more) return {};
    return Error{ErrorCode::kBadInput, fmt::format("there are more records than the {} of vectors",
                                                   pluralize(record_, "row"))};
}

/// What stands beside a payload belongs to no point, and is not dropped in silence.
Status JsonRecords::check_fields_of_point(const RawMember* vector) {
    constexpr std::array<std::string_view, 3> kOfAnswers{"score", "version", "order_value"};
    for (const auto& field : fields_) {
        if (&field == vector || field.key == "id" || field.key == "payload" ||
            field.key == "shard_key" || (vectors_.reader && field.key == "vector"))
            continue;
        if (std::find(kOfAnswers.begin(), kOfAnswers.end(), field.key) == kOfAnswers.end()) {
            return Error{ErrorCode::kFormat,
                         fmt::format("the field '{}' stands beside `payload`, which has all fields "
                                     "of a point: move it there",
                                     field.key)};
        }
        if (!std::exchange(told_of_answers_, true))
            note(fmt::format("left out, as of an answer and not of its points: {}",
                             fmt::join(kOfAnswers, ", ")));
    }
    return {};
}

Status JsonRecords::put_vector(PointJsonBuilder& point, const RawMember& vector) const {
    if (!vector.json.starts_with('"')) {
        point.vector(vector.json, vector.is_object() ? "" : hints_.vector_name);
        return {};
    }
    std::string numbers;
    QD_TRY(append_vector(numbers, plain(vector.json)));
    point.vector(numbers, hints_.vector_name);
    return {};
}

/// A point as the API has it: its vector and payload stay as they are.
Status JsonRecords::make_point_of_point(Record& record, const RawMember* id,
                                        const RawMember* vector) {
    QD_TRY(check_fields_of_point(vector));
    const auto name = imported_id(plain(id->json));
    const auto* payload = find("payload");
    if (vector == nullptr && !vectors_.reader)
        return Error{ErrorCode::kFormat,
                     "no vector; a point that is there already would lose the one that it has"};
    PointJsonBuilder point(record.json, name.json);
    if (vectors_.reader) {
        point.vector(vector_of_row_, hints_.vector_name);
    } else if (!vector->is_null()) {
        QD_TRY(put_vector(point, *vector));
    } else {
        point.vector("{}", "");
    }
    if (name.made && (payload == nullptr || payload->is_null())) {
        point.payload(id->key, id->json);
    } else if (name.made) {
        auto object = payload->json;
        object.remove_prefix(object.find_first_not_of(kWhite, 1));
        point.raw_payload(fmt::format("{{{}:{}{}{}", json_string(id->key), id->json,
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
    const bool point_of_api = id != nullptr && id->key == "id" && hints_.text.empty() &&
                              (payload != nullptr ? payload->is_object() || payload->is_null()
                                                  : fields_.size() == 2 && vector != nullptr);
    if (point_of_api) return make_point_of_point(record, id, vector);
    if (vector == nullptr && !vectors_.reader) {
        const auto& wanted = hints_.text.empty() ? hints_.vector : hints_.text;
        return Error{ErrorCode::kFormat,
                     wanted.empty()
                         ? "no field `vector`; name the right one with --vector, or with "
                           "--text for a model to read"
                         : fmt::format("the field '{}' is missing", wanted)};
    }
    counts_ids_ = counts_ids_ && id == nullptr;
    const auto name =
        id != nullptr ? imported_id(plain(id->json)) : record_id(object_, record_, hints_);
    PointJsonBuilder point(record.json, name.json);
    if (vectors_.reader) {
        point.vector(vector_of_row_, hints_.vector_name);
    } else if (!hints_.text.empty()) {
        point.vector(document_json(plain(vector->json), hints_.model), hints_.vector_name);
    } else {
        QD_TRY(put_vector(point, *vector));
    }
    for (const auto& field : fields_) {
        const bool used = (&field == id && !name.made) || (&field == vector && hints_.text.empty());
        if (!used) point.payload(field.key, field.json);
    }
    point.done();
    return {};
}

Result<bool> JsonRecords::next(Record& record) {
    for (;;) {
        QD_ASSIGN(const bool more, skip_white());
        if (!more) return ended();
        if (end_) return Error{ErrorCode::kBadInput, "more follows the end of the export"};
        record.json.clear();
        record.shard_key.clear();
        record.line = line_;
        QD_ASSIGN(const auto object, take_object());
        const auto read = read_fields(object);
        if (read.ok()) {
            QD_ASSIGN(const bool mark, take_mark());
            if (mark) continue;
        }
        auto made = vectors_.reader ? take_vector() : Status();
        if (made.ok()) made = read.ok() ? make_point(record) : read;
        ++record_;  // also of a wrong one: ids go by the rows of the array
        if (!made.ok()) return made.error();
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
