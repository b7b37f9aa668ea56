// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_value.hpp>

#include <bit>
#include <charconv>
#include <limits>

#include <simdjson.h>

#include <fmt/core.h>

#include <qdrantd/model/json/json_depth.hpp>
#include <qdrantd/model/json/json_diagnostics.hpp>
#include <qdrantd/model/json/json_writer.hpp>
#include <qdrantd/model/point/parsed_payload.hpp>

namespace qdrantd::model {

namespace {

namespace dom = simdjson::dom;
using Handle = std::array<std::size_t, 2>;
static_assert(sizeof(dom::element) == sizeof(Handle));
static_assert(std::is_trivially_copyable_v<dom::element>);
static_assert(sizeof(dom::array::iterator) == sizeof(Handle));
static_assert(sizeof(dom::object::iterator) == sizeof(Handle));

dom::element element_of(const Handle& handle) { return std::bit_cast<dom::element>(handle); }
Handle handle_of(const dom::element& element) { return std::bit_cast<Handle>(element); }

/// trim() releases a parser whose capacity exceeds this.
constexpr std::size_t kReusedParserBytesMax = 1024 * 1024;

std::string describe_value(const JsonValue& value) {
    using Kind = JsonValue::Kind;
    constexpr std::size_t kQuotedBytesMax = 64;
    if (value.is(Kind::kArray)) return "sequence";
    if (value.is(Kind::kObject)) return "map";
    if (value.is_null()) return "null";
    if (value.is(Kind::kBool)) return fmt::format("boolean `{}`", value.text());
    if (value.is(Kind::kInteger)) return fmt::format("integer `{}`", value.text());
    if (value.is(Kind::kFloat)) return fmt::format("floating point `{}`", value.text());
    const auto text = *value.string();
    if (text.size() <= kQuotedBytesMax) return "string " + json_text(text);
    // Truncate a long string at a character boundary, so that the message stays readable.
    auto cut = kQuotedBytesMax;
    while (cut > 0 && (static_cast<unsigned char>(text[cut]) & 0xC0) == 0x80)
        --cut;
    return fmt::format("string {}…", json_text(text.substr(0, cut)));
}

/// REQUIRES: an element of the array is not a number.
__attribute__((noinline)) Error first_non_number(const JsonValue& array) {
    auto element = array.elements();
    while (element->number().ok())
        ++element;
    return element->wrong_type("a number");
}

Error format_error(bool is_request, std::string detail) {
    if (!is_request) return {ErrorCode::kFormat, std::move(detail)};
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      "Format error in JSON body: " + detail);
}

}  // namespace

void ValidationIssues::add(std::string issue) {
    // Only the first few issues are reported, even for a million invalid points.
    constexpr std::size_t kIssuesMax = 16;
    if (issues_.size() < kIssuesMax) issues_.push_back(std::move(issue));
}

Status ValidationIssues::status() const {
    if (issues_.empty()) return {};
    std::string text = "Validation error in JSON body: [";
    for (std::size_t i = 0; i < issues_.size(); ++i) {
        if (i > 0) text += "; ";
        text += issues_[i];
    }
    return make_error(ErrorCode::kValidation, ErrorReason::kPreformatted, text + "]");
}

JsonValue::Kind JsonValue::kind() const {
    switch (element_of(handle_).type()) {
        case dom::element_type::ARRAY:
            return Kind::kArray;
        case dom::element_type::OBJECT:
            return Kind::kObject;
        case dom::element_type::STRING:
            return Kind::kString;
        case dom::element_type::BOOL:
            return Kind::kBool;
        case dom::element_type::NULL_VALUE:
            return Kind::kNull;
        case dom::element_type::DOUBLE:
            return Kind::kFloat;
        case dom::element_type::INT64:
        case dom::element_type::UINT64:
            return Kind::kInteger;
    }
    return Kind::kNull;
}

Result<bool> JsonValue::boolean() const {
    bool value = false;
    if (element_of(handle_).get_bool().get(value) != simdjson::SUCCESS) {
        return wrong_type("a boolean");
    }
    return value;
}

Result<std::uint64_t> JsonValue::u64() const {
    std::uint64_t value = 0;
    if (element_of(handle_).get_uint64().get(value) != simdjson::SUCCESS) {
        if (is(Kind::kInteger)) {
            return fail(fmt::format("invalid value: {}, expected u64", describe_value(*this)));
        }
        return wrong_type("u64");
    }
    return value;
}

Result<std::uint32_t> JsonValue::u32() const {
    QD_ASSIGN(const auto value, u64());
    if (value > std::numeric_limits<std::uint32_t>::max()) {
        return fail(fmt::format("invalid value: integer `{}`, expected u32", value));
    }
    return static_cast<std::uint32_t>(value);
}

Result<std::int64_t> JsonValue::i64() const {
    std::int64_t value = 0;
    if (element_of(handle_).get_int64().get(value) != simdjson::SUCCESS) {
        return is(Kind::kInteger)
                   ? fail(fmt::format("invalid value: {}, expected i64", describe_value(*this)))
                   : wrong_type("i64");
    }
    return value;
}

Result<double> JsonValue::number() const {
    double value = 0;
    if (element_of(handle_).get_double().get(value) != simdjson::SUCCESS) {
        return wrong_type("a number");
    }
    return value;
}

Result<std::string_view> JsonValue::string() const {
    std::string_view value;
    if (element_of(handle_).get_string().get(value) != simdjson::SUCCESS) {
        return wrong_type("a string");
    }
    return value;
}

std::size_t JsonValue::size() const {
    const auto element = element_of(handle_);
    if (element.is_array()) return dom::array(element).size();
    if (element.is_object()) return dom::object(element).size();
    return 0;
}

// Without `flatten`, the compiler may emit a call for each number.
__attribute__((flatten)) Status JsonValue::append_floats(std::vector<float>& out) const {
    dom::array array;
    if (element_of(handle_).get_array().get(array) != simdjson::SUCCESS) {
        return wrong_type("a list of numbers");
    }
    // The rows of a multivector are appended one by one. Reserving the exact size each time would
    // copy all earlier rows again.
    if (const auto needed = out.size() + array.size(); needed > out.capacity()) {
        out.reserve(std::max(needed, 2 * out.capacity()));
    }
    for (const auto item : array) {
        double value = 0;
        if (item.get_double().get(value) != simdjson::SUCCESS) {
            return first_non_number(*this);
        }
        out.push_back(static_cast<float>(value));
    }
    return {};
}

Status JsonValue::append_u32(std::vector<std::uint32_t>& out) const {
    if (!is(Kind::kArray)) return wrong_type("a list of unsigned integers");
    out.reserve(out.size() + size());
    for (const auto& element : elements()) {
        QD_ASSIGN(const auto value, element.u32());
        out.push_back(value);
    }
    return {};
}

// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth.
void JsonValue::write(JsonWriter& out) const {
    const auto element = element_of(handle_);
    switch (element.type()) {
        case dom::element_type::ARRAY:
            out.begin_array();
            for (const auto& item : elements())
                item.write(out);
            return out.end_array();
        case dom::element_type::OBJECT:
            out.begin_object();
            for (const auto& member : members())
                member.write(out.key(member.key()));
            return out.end_object();
        case dom::element_type::STRING:
            return out.value(std::string_view(element));
        case dom::element_type::INT64:
            return out.value(std::int64_t(element));
        case dom::element_type::UINT64:
            return out.value(std::uint64_t(element));
        case dom::element_type::DOUBLE:
            return out.value(double(element));
        case dom::element_type::BOOL:
            return out.value(bool(element));
        case dom::element_type::NULL_VALUE:
            return out.value(nullptr);
    }
}

std::string JsonValue::text() const {
    JsonWriter out;
    write(out);
    return std::string(out.text());
}

JsonChildren JsonValue::elements() const { return {*this, Segment::kIndex}; }
JsonChildren JsonValue::members() const { return {*this, Segment::kKey}; }
JsonChildren JsonValue::map_entries() const { return {*this, Segment::kMapEntry}; }

std::optional<JsonValue> JsonValue::find(std::string_view name) const {
    for (const auto& member : members()) {
        if (member.key() == name) return member;
    }
    return std::nullopt;
}

Result<Payload> JsonValue::payload() const {
    if (!is(Kind::kObject)) return wrong_type("a map");
    auto payload = to_payload(element_of(handle_));
    if (!payload.ok()) return fail(payload.error().message);
    return payload;
}

JsonValue JsonValue::with_path_segment(std::string_view internal) const {
    return child(handle_, Segment::kInternal, internal);
}

JsonValue JsonValue::child(Handle handle, Segment segment, std::string_view name) const {
    JsonValue value;
    value.handle_ = handle;
    value.parent_ = this;
    value.issues_ = issues_;
    value.key_ = name;
    value.segment_ = segment;
    return value;
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by the depth of the document.
void JsonValue::append_path(std::string& out, bool validation) const {
    if (parent_ != nullptr) parent_->append_path(out, validation);
    if (segment_ == Segment::kIndex) {
        out += fmt::format("[{}]", index_);
        return;
    }
    if (segment_ == Segment::kNone || (segment_ == Segment::kInternal && !validation)) return;
    if (!out.empty()) out.push_back('.');
    if (segment_ == Segment::kMapEntry && validation) {
        out.push_back('?');
    } else {
        out += key_;
    }
}

Error JsonValue::fail(std::string_view detail) const {
    std::string path;
    append_path(path, false);
    if (!path.empty()) path += ": ";
    return format_error(is_request(), path.append(detail));
}

Error JsonValue::missing_field(std::string_view name) const {
    return fail(fmt::format("missing field `{}`", name));
}

Error JsonValue::wrong_type(std::string_view what) const {
    return fail(fmt::format("invalid type: {}, expected {}", describe_value(*this), what));
}

void JsonValue::issue(std::string_view detail) const { issue_at({}, detail); }

void JsonValue::issue_at(std::string_view below, std::string_view detail) const {
    if (!is_request()) return;
    std::string path;
    append_path(path, true);
    if (!below.empty()) {
        if (!path.empty()) path.push_back('.');
        path += below;
    }
    if (!path.empty()) path += ": ";
    issues_->add(path.append(detail));
}

JsonChildren::JsonChildren(const JsonValue& parent, JsonValue::Segment segment)
    : current_(parent.child({}, segment, {})) {
    const auto element = element_of(parent.handle_);
    if (segment == JsonValue::Segment::kIndex) {
        dom::array array;
        if (element.get(array) != simdjson::SUCCESS) return;
        at_ = std::bit_cast<Handle>(array.begin());
        end_ = std::bit_cast<Handle>(array.end());
    } else {
        dom::object object;
        if (element.get(object) != simdjson::SUCCESS) return;
        at_ = std::bit_cast<Handle>(object.begin());
        end_ = std::bit_cast<Handle>(object.end());
    }
    load();
}

void JsonChildren::operator++() {
    ++current_.index_;
    load();
}

/// Makes the child at `at_` the current one, and advances `at_`.
void JsonChildren::load() {
    done_ = at_ == end_;
    if (done_) return;
    if (current_.segment_ == JsonValue::Segment::kIndex) {
        auto at = std::bit_cast<dom::array::iterator>(at_);
        current_.handle_ = handle_of(*at);
        at_ = std::bit_cast<Handle>(++at);
    } else {
        auto at = std::bit_cast<dom::object::iterator>(at_);
        current_.key_ = at.key();
        current_.handle_ = handle_of(at.value());
        at_ = std::bit_cast<Handle>(++at);
    }
}

struct JsonParser::Impl {
    dom::parser parser;
    std::string stored_text;
};

JsonParser::JsonParser() : impl_(std::make_unique<Impl>()) {}
JsonParser::~JsonParser() = default;

void JsonParser::trim() {
    if (impl_->parser.capacity() > kReusedParserBytesMax) impl_ = std::make_unique<Impl>();
}

Result<JsonValue> JsonParser::parse(std::string& text, ValidationIssues& issues) {
    return parse_text(text, &issues);
}

Result<JsonValue> JsonParser::parse_stored(std::string_view text) {
    impl_->stored_text.reserve(text.size() + kJsonPadding);
    return parse_text(impl_->stored_text.assign(text), nullptr);
}

Result<JsonValue> JsonParser::parse_text(std::string& text, ValidationIssues* issues) {
    // The limit of simdjson counts the innermost scalar as a level.
    const auto depth_max = issues != nullptr ? kMaxJsonDepth : kStoredJsonDepthMax + 1;
    auto& parser = impl_->parser;
    if (parser.max_depth() != depth_max &&
        parser.allocate(std::max<std::size_t>(text.size(), 4096), depth_max) != simdjson::SUCCESS) {
        return Error{ErrorCode::kUnavailable, "out of memory while parsing the request body"};
    }
    // Some editors and clients prepend a byte order mark.
    if (text.starts_with("\xEF\xBB\xBF")) text.replace(0, 3, 3, ' ');
    dom::element root;
    auto code = simdjson::EMPTY;
    for (int round = 0; round < 2; ++round) {
        static_assert(kJsonPadding >= simdjson::SIMDJSON_PADDING);
        text.reserve(text.size() + kJsonPadding);
        code = parser.parse(text.data(), text.size(), false).get(root);
        // simdjson rejects only one kind of valid JSON: integers beyond 64 bits, which payloads
        // store as floats.
        if (code == simdjson::SUCCESS || round == 1 || !widen_integers(text)) break;
    }
    if (code == simdjson::MEMALLOC) {
        return Error{ErrorCode::kUnavailable, "out of memory while parsing the request body"};
    }
    if (code != simdjson::SUCCESS) {
        return format_error(issues != nullptr,
                            locate_json_error(text, depth_max)
                                .value_or(std::string(simdjson::error_message(code))));
    }
    JsonValue value;
    value.handle_ = handle_of(root);
    value.issues_ = issues;
    return value;
}

}  // namespace qdrantd::model
