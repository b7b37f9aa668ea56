// SPDX-License-Identifier: Apache-2.0
// Writes minified JSON. Only the characters that JSON requires are escaped, and a float takes the
// shortest form that round-trips and cannot be mistaken for an integer.
// How to use: `out.value({{"name", name}, {"limits", {{"max", 5}}}})` writes a whole object. For
// lists and loops, use begin_object(), key() and begin_array(). The writer places the commas.
// Thread safety: none. Call reset() to reuse a writer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::model {

/// Text that is already JSON, and is copied verbatim.
struct RawJson {
    std::string_view text;
};

/// Microseconds since the Unix epoch, which are written as an RFC 3339 timestamp in UTC.
struct JsonTimestamp {
    std::int64_t micros = 0;
};

struct JsonMember;
using JsonMembers = std::initializer_list<JsonMember>;

/// A value to write. An empty optional is absent: it is omitted as a member of an object, and is
/// null elsewhere. NaN and infinities are null, and invalid UTF-8 bytes become U+FFFD.
/// Ownership: borrows strings and members, so use it only within the expression that creates it.
class JsonLiteral {
  public:
    JsonLiteral(std::nullopt_t /*absent*/) {}
    JsonLiteral(std::nullptr_t) : JsonLiteral(RawJson{"null"}) {}
    JsonLiteral(RawJson json) : kind_(Kind::kRaw), text_(json.text) {}
    JsonLiteral(std::string_view text) : kind_(Kind::kString), text_(text) {}
    JsonLiteral(const char* text) : JsonLiteral(std::string_view(text)) {}
    JsonLiteral(const std::string& text) : JsonLiteral(std::string_view(text)) {}
    JsonLiteral(JsonTimestamp time) : kind_(Kind::kTimestamp), signed_(time.micros) {}
    JsonLiteral(const PointId& id) : kind_(Kind::kPointId), id_(&id) {}
    JsonLiteral(const JsonMembers& object) : kind_(Kind::kObject), members_(&object) {}

    template <typename T>
    requires std::is_arithmetic_v<T> JsonLiteral(T number) {
        if constexpr (std::is_same_v<T, bool>) {
            kind_ = Kind::kRaw;
            text_ = number ? std::string_view("true") : std::string_view("false");
        } else if constexpr (std::is_same_v<T, float>) {
            kind_ = Kind::kFloat;
            float_ = number;
        } else if constexpr (std::is_floating_point_v<T>) {
            kind_ = Kind::kDouble;
            double_ = number;
        } else if constexpr (std::is_signed_v<T>) {
            kind_ = Kind::kSigned;
            signed_ = number;
        } else {
            kind_ = Kind::kUnsigned;
            unsigned_ = number;
        }
    }
    template <typename Tag, typename Value>
    JsonLiteral(StrongId<Tag, Value> id) : JsonLiteral(id.value) {}
    template <typename T>
    JsonLiteral(const std::optional<T>& value) {
        if (value) *this = JsonLiteral(*value);
    }
    template <typename... T>
    JsonLiteral(const std::variant<T...>& value)
        : JsonLiteral(std::visit([](const auto& held) { return JsonLiteral(held); }, value)) {}

    [[nodiscard]] bool is_absent() const { return kind_ == Kind::kAbsent; }

  private:
    friend class JsonWriter;
    enum class Kind : std::uint8_t {
        kAbsent,
        kRaw,
        kString,
        kSigned,
        kUnsigned,
        kFloat,
        kDouble,
        kTimestamp,
        kPointId,
        kObject,
    };

    Kind kind_ = Kind::kAbsent;
    std::string_view text_;
    union {
        std::uint64_t unsigned_ = 0;
        std::int64_t signed_;
        float float_;
        double double_;
        const PointId* id_;
        const JsonMembers* members_;
    };
};

struct JsonMember {
    std::string_view name;
    JsonLiteral value;
};

/// Returns `value`, or an absent value if `condition` is false.
inline JsonLiteral only_if(bool condition, const JsonLiteral& value) {
    return condition ? value : JsonLiteral(std::nullopt);
}
inline JsonLiteral unless_empty(std::string_view text) { return only_if(!text.empty(), text); }
/// Turns an absent value into null, so that its member is not omitted.
inline JsonLiteral or_null(const JsonLiteral& value) {
    return value.is_absent() ? JsonLiteral(nullptr) : value;
}

class JsonWriter {
  public:
    void reset();
    void reserve(std::size_t bytes) { buffer_.reserve(bytes); }
    [[nodiscard]] std::string_view text() const { return {buffer_.data(), size_}; }
    /// Moves the text out, with the spare capacity of the buffer.
    std::string take();
    /// Discards everything after the first `size` bytes.
    void truncate(std::size_t size) { size_ = size; }

    void value(const JsonLiteral& literal);
    /// Writes an array of floats.
    void floats(std::span<const float> values);

    void begin_object(JsonMembers first = {});
    /// Starts a member. The caller writes its value next.
    JsonWriter& key(std::string_view name);
    void member(std::string_view name, const JsonLiteral& literal);
    void members(JsonMembers all);
    void end_object() { character('}'); }

    void begin_array();
    void end_array() { character(']'); }
    /// Open and close an object whose only member is an array: `{"name":[` and `]}`.
    void begin_list_object(std::string_view name);
    void end_list_object() { text("]}"); }
    /// Writes an array of literals.
    template <typename Range>
    void array(const Range& items) {
        begin_array();
        for (const auto& item : items)
            value(item);
        end_array();
    }
    /// Writes an array by calling `write(*this, item)` for each item.
    template <typename Range, typename Write>
    void array(const Range& items, const Write& write) {
        begin_array();
        for (const auto& item : items)
            write(*this, item);
        end_array();
    }

    // The methods below write single tokens and place no commas. They produce the canonical form in
    // which payloads are stored.

    /// Writes a comma unless the next value is the first of its container, or follows its key.
    void separate();
    void character(char c) {
        ensure(1);
        buffer_[size_++] = c;
    }
    void text(std::string_view plain);
    /// REQUIRES: `value` is valid UTF-8.
    void string(std::string_view value) { quote(value, false); }
    void integer(std::int64_t value);
    void integer(std::uint64_t value);
    /// Unlike value(), writes exponents as printf does: `1e-07`. REQUIRES: `value` is finite.
    void real(double value);

  private:
    void ensure(std::size_t bytes) {
        if (buffer_.size() - size_ < bytes) grow(bytes);
    }
    void grow(std::size_t bytes);
    void quote(std::string_view value, bool repair_utf8);
    void single(float value);

    std::string buffer_;  // The text, followed by space for the next tokens.
    std::size_t size_ = 0;
};

/// Returns the JSON text of a value.
std::string json_text(const JsonLiteral& literal);

}  // namespace qdrantd::model
