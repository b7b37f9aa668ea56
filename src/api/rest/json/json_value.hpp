// SPDX-License-Identifier: Apache-2.0
// The parsed request body that the decoders read. Every value knows its path, so that errors can
// name it. `JsonParser::parse(text, issues)` returns the root, and read_fields() extracts the
// fields of an object. Only json_value.cpp depends on simdjson.
// Thread safety: none; use one parser per thread.
// Ownership: a value borrows the parser's document, the text and its parent value. A parent must
// not move while its children are in use.
// Errors: kFormat with the complete response text, `Format error in JSON body: …`.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/payload.hpp>

namespace qdrantd::rest {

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

class JsonValue {
  public:
    enum class Kind { kNull, kBool, kInteger, kFloat, kString, kArray, kObject };

    JsonValue() = default;

    [[nodiscard]] Kind kind() const;
    [[nodiscard]] bool is(Kind expected) const { return kind() == expected; }
    [[nodiscard]] bool is_null() const { return is(Kind::kNull); }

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

    /// Appends an array of numbers. Fails if an element is not a number.
    Status append_floats(std::vector<float>& out) const;
    /// Appends an array of unsigned 32-bit integers.
    Status append_u32(std::vector<std::uint32_t>& out) const;
    /// Appends the value as minified JSON text.
    void append_text(std::string& out) const;
    /// Converts an object to the stored form of model::Payload.
    [[nodiscard]] Result<model::Payload> payload() const;

    /// Returns the same value with an extra path segment, which appears only in validation errors.
    [[nodiscard]] JsonValue with_path_segment(std::string_view internal) const;

    [[nodiscard]] Error fail(std::string_view detail) const;
    /// Returns the error `invalid type: string "x", expected <what>`.
    [[nodiscard]] Error wrong_type(std::string_view what) const;
    /// Records an out-of-range value as `<path>: <detail>`.
    void issue(std::string_view detail) const;
    /// Records an out-of-range value at the path `below`, relative to this value.
    void issue_at(std::string_view below, std::string_view detail) const;

  private:
    friend class JsonParser;
    friend class JsonArray;
    friend class JsonObject;
    enum class Segment : std::uint8_t { kNone, kKey, kIndex, kMapEntry, kInternal };
    using Handle = std::array<std::size_t, 2>;

    JsonValue child(Handle handle, Segment segment) const;
    void append_path(std::string& out, bool validation) const;

    Handle handle_{};
    const JsonValue* parent_ = nullptr;
    ValidationIssues* issues_ = nullptr;
    std::string_view key_;
    std::size_t index_ = 0;
    Segment segment_ = Segment::kNone;
};

/// Iterates over an array with `while (array.next(element))`. REQUIRES: the value is an array.
class JsonArray {
  public:
    explicit JsonArray(const JsonValue& array);
    bool next(JsonValue& element);

  private:
    const JsonValue& array_;
    JsonValue::Handle at_;
    JsonValue::Handle end_;
    std::size_t index_ = 0;
};

/// Iterates over the entries of an object in order. Keys may repeat. REQUIRES: the value is an
/// object.
class JsonObject {
  public:
    /// Set `map` if the client chooses the keys. Validation errors then show a key as `?`.
    explicit JsonObject(const JsonValue& object, bool map = false);
    bool next(std::string_view& key, JsonValue& value);

  private:
    const JsonValue& object_;
    JsonValue::Handle at_;
    JsonValue::Handle end_;
    bool map_;
};

/// The name of a field, with an optional alias.
struct Field {
    std::string_view name;
    std::string_view alias = {};
};

/// The fields of an object, indexed like the list of names that read_fields() received.
template <std::size_t N>
class Fields {
  public:
    /// Returns null if the field is absent or a JSON null.
    const JsonValue* operator[](std::size_t at) const {
        return slots_[at] && !slots_[at]->is_null() ? &*slots_[at] : nullptr;
    }
    /// Returns null only if the field is absent.
    const JsonValue* given(std::size_t at) const { return slots_[at] ? &*slots_[at] : nullptr; }
    std::span<std::optional<JsonValue>> slots() { return slots_; }

  private:
    std::array<std::optional<JsonValue>, N> slots_;
};

enum class UnknownFields { kIgnore, kReject };

/// The non-template part of read_fields().
Status collect_fields(const JsonValue& object, std::span<const Field> names,
                      std::span<std::optional<JsonValue>> out, UnknownFields unknown,
                      std::string_view what);

/// Finds the named fields of `object`. Fails if it is not an object or if a known field repeats.
/// REQUIRES: `object` outlives the result.
template <std::size_t N>
Result<Fields<N>> read_fields(const JsonValue& object, const std::array<Field, N>& names,
                              std::string_view what,
                              UnknownFields unknown = UnknownFields::kIgnore) {
    Fields<N> fields;
    QD_TRY(collect_fields(object, names, fields.slots(), unknown, what));
    return fields;
}

class JsonParser {
  public:
    JsonParser();
    ~JsonParser();
    JsonParser(const JsonParser&) = delete;
    JsonParser& operator=(const JsonParser&) = delete;

    /// May rewrite `text`, because integers beyond 64 bits become floats. `text` and `issues` must
    /// outlive the values, and the next parse() invalidates all values.
    Result<JsonValue> parse(std::string& text, ValidationIssues& issues);
    /// Releases the buffers after a large document, and invalidates all values.
    void trim();

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::rest
