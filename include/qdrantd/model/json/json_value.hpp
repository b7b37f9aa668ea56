// SPDX-License-Identifier: Apache-2.0
// The JSON reader. Every value knows its path, so that errors can name it. JsonParser returns the
// root of a document, and json_fields.hpp decodes objects into structs.
// Thread safety: none; use one parser per thread.
// Ownership: a value borrows the parser's document, the text and its parent value. A parent must
// not move while its children are in use.
// Errors: kFormat. For a request, the message is the complete response text, `Format error in JSON
// body: …`.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/payload.hpp>

namespace qdrantd::model {

/// The nesting limit of a body, which equals that of a payload.
inline constexpr std::size_t kMaxJsonDepth = 128;

/// The spare capacity that a string needs to be parsed in place.
inline constexpr std::size_t kJsonPadding = 64;

/// Collects out-of-range values during decoding. They are reported only if decoding succeeds.
class ValidationIssues {
  public:
    void add(std::string issue);
    /// Returns kValidation as `Validation error in JSON body: [a; b]`, or success if there are no
    /// issues.
    [[nodiscard]] Status status() const;

  private:
    std::vector<std::string> issues_;
};

class JsonChildren;
class JsonWriter;

class JsonValue {
  public:
    enum class Kind { kNull, kBool, kInteger, kFloat, kString, kArray, kObject };

    JsonValue() = default;

    [[nodiscard]] Kind kind() const;
    [[nodiscard]] bool is(Kind expected) const { return kind() == expected; }
    [[nodiscard]] bool is_null() const { return is(Kind::kNull); }
    /// Whether a client sent the document. Otherwise it is stored JSON, which any version may have
    /// written, and decoders skip the checks that apply only to new input.
    [[nodiscard]] bool is_request() const { return issues_ != nullptr; }

    [[nodiscard]] Result<bool> boolean() const;
    [[nodiscard]] Result<std::uint64_t> u64() const;
    [[nodiscard]] Result<std::uint32_t> u32() const;
    [[nodiscard]] Result<std::int64_t> i64() const;
    /// Accepts integers as well as floats.
    [[nodiscard]] Result<double> number() const;
    /// The view is valid as long as the document.
    [[nodiscard]] Result<std::string_view> string() const;
    /// Returns the size of an array or object, and 0 for other values. It never exceeds the true
    /// size.
    [[nodiscard]] std::size_t size() const;

    /// These ranges are empty for a value of another type. The keys of an object may repeat.
    [[nodiscard]] JsonChildren elements() const;
    [[nodiscard]] JsonChildren members() const;
    /// Like members(), for keys that the client chooses. Validation errors show them as `?`.
    [[nodiscard]] JsonChildren map_entries() const;
    /// Returns the first member of an object with this key.
    [[nodiscard]] std::optional<JsonValue> find(std::string_view name) const;
    /// REQUIRES: the value is a member of an object.
    [[nodiscard]] std::string_view key() const { return key_; }
    /// REQUIRES: the value is an element of an array.
    [[nodiscard]] std::size_t index() const { return index_; }

    /// Appends an array of numbers. Fails if an element is not a number.
    Status append_floats(std::vector<float>& out) const;
    /// Appends an array of unsigned 32-bit integers.
    Status append_u32(std::vector<std::uint32_t>& out) const;
    void write(JsonWriter& out) const;
    /// Returns the value as minified JSON text.
    [[nodiscard]] std::string text() const;
    /// Converts an object to the stored form of Payload.
    [[nodiscard]] Result<Payload> payload() const;

    /// Returns the same value with an extra path segment, which appears only in validation errors.
    [[nodiscard]] JsonValue with_path_segment(std::string_view internal) const;

    [[nodiscard]] Error fail(std::string_view detail) const;
    /// Returns the error `invalid type: string "x", expected <what>`.
    [[nodiscard]] Error wrong_type(std::string_view what) const;
    [[nodiscard]] Error missing_field(std::string_view name) const;
    /// Records an out-of-range value as `<path>: <detail>`.
    void issue(std::string_view detail) const;
    /// Records an out-of-range value at the path `below`, relative to this value.
    void issue_at(std::string_view below, std::string_view detail) const;

  private:
    friend class JsonParser;
    friend class JsonChildren;
    friend class JsonFieldFinder;
    enum class Segment : std::uint8_t { kNone, kKey, kIndex, kMapEntry, kInternal };
    using Handle = std::array<std::size_t, 2>;

    JsonValue child(Handle handle, Segment segment, std::string_view name) const;
    void append_path(std::string& out, bool validation) const;

    Handle handle_{};
    const JsonValue* parent_ = nullptr;
    ValidationIssues* issues_ = nullptr;  // null for stored JSON
    std::string_view key_;
    std::size_t index_ = 0;
    Segment segment_ = Segment::kNone;
};

/// The children of an array or object, in order. It is its own iterator.
class JsonChildren {
  public:
    [[nodiscard]] JsonChildren begin() const { return *this; }
    [[nodiscard]] std::default_sentinel_t end() const { return {}; }
    [[nodiscard]] bool empty() const { return done_; }
    const JsonValue& operator*() const { return current_; }
    const JsonValue* operator->() const { return &current_; }
    void operator++();
    bool operator==(std::default_sentinel_t /*end*/) const { return done_; }

  private:
    friend class JsonValue;
    JsonChildren(const JsonValue& parent, JsonValue::Segment segment);
    void load();

    JsonValue current_;
    JsonValue::Handle at_{};
    JsonValue::Handle end_{};
    bool done_ = true;
};

class JsonParser {
  public:
    JsonParser();
    ~JsonParser();
    JsonParser(const JsonParser&) = delete;
    JsonParser& operator=(const JsonParser&) = delete;

    /// May rewrite `text`, because integers beyond 64 bits become floats. `text` and `issues` must
    /// outlive the values, and the next parse() invalidates all values.
    Result<JsonValue> parse(std::string& text, ValidationIssues& issues);
    /// Parses JSON that does not come from a client. It may nest kStoredJsonDepthMax levels deep,
    /// and error messages consist of the path and the problem.
    Result<JsonValue> parse_stored(std::string_view text);
    /// Releases the buffers after a large document, and invalidates all values.
    void trim();

  private:
    Result<JsonValue> parse_text(std::string& text, ValidationIssues* issues);

    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::model
