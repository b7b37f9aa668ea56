// SPDX-License-Identifier: Apache-2.0
// Encodes and decodes a binary message from one description of its fields.
// How to use: define `void serialize(WireCodec&, T&)` in the namespace of T, and name each field in
// order with its encoding. to_wire() and from_wire() run that function in either direction. While
// encoding, serialize() must not change the value.
// Errors: after the first malformed field, a decoder reads zeros and from_wire() fails with
// kFormat. A list grows as its elements are read, never by its declared length.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd {

class WireCodec {
  public:
    explicit WireCodec(std::string& out) : out_(&out), in_({}) {}
    explicit WireCodec(std::string_view in) : in_(in) {}

    [[nodiscard]] bool decoding() const { return out_ == nullptr; }
    [[nodiscard]] bool ok() const { return ok_ && in_.ok(); }
    /// Guards trailing fields that older versions do not send. Always true while encoding.
    [[nodiscard]] bool has_more() const { return !decoding() || (ok() && !in_.at_end()); }
    /// Rejects the message that is being decoded unless `condition` holds.
    void require(bool condition) { ok_ = ok_ && (condition || !decoding()); }
    void require_end() { require(in_.at_end()); }
    /// A byte that must have this value, such as a format version.
    void constant(std::uint8_t value) {
        auto byte = value;
        u8(byte);
        require(byte == value);
    }

    // Each takes any number of integers, booleans, enums, strong ids or durations.
    void u8(auto&... fields) { (number(fields, Width::kU8), ...); }
    void u32(auto&... fields) { (number(fields, Width::kU32), ...); }
    void u64(auto&... fields) { (number(fields, Width::kU64), ...); }
    void varint(auto&... fields) { (number(fields, Width::kVarint), ...); }
    /// One byte, between 0 and `last`.
    template <typename Enum>
    void enumeration(Enum& value, Enum last) {
        u8(value);
        require(value <= last);
        if (!ok()) value = Enum{};
    }
    /// Strings with their length before them.
    void str(auto&... fields) { (text(fields), ...); }
    /// The remaining bytes of the message.
    void rest(std::string& bytes);
    /// Fields that have their own serialize().
    void nested(auto&... fields) { (serialize(*this, fields), ...); }

    /// A byte that says whether the value follows.
    template <typename T>
    void optional(std::optional<T>& value, const auto& field) {
        bool present = value.has_value();
        u8(present);
        if (!present && decoding()) value.reset();
        if (present) field(value ? *value : value.emplace());
    }
    /// A varint count, then the elements. Each element takes at least one byte.
    template <typename List>
    void list(List& items, const auto& element) {
        std::uint64_t count = items.size();
        varint(count);
        if (!decoding()) {
            for (auto& item : items)
                element(item);
            return;
        }
        require(count <= in_.left());
        items.clear();
        for (; count > 0 && ok(); --count)
            element(items.emplace_back());
    }
    template <typename List>
    void list(List& items) {
        list(items, [this](auto& item) { serialize(*this, item); });
    }
    /// Like list(); `entry` receives the key and the value. The last of equal keys wins.
    template <typename Map>
    void map(Map& items, const auto& entry) {
        std::uint64_t count = items.size();
        varint(count);
        if (!decoding()) {
            for (auto& item : items) {
                auto key = item.first;
                entry(key, item.second);
            }
            return;
        }
        require(count <= in_.left());
        items.clear();
        for (; count > 0 && ok(); --count) {
            std::pair<typename Map::key_type, typename Map::mapped_type> item{};
            entry(item.first, item.second);
            items.insert_or_assign(std::move(item.first), std::move(item.second));
        }
    }
    /// A value that travels as a string. `parse` returns a Result.
    template <typename T>
    void as_str(T& value, const auto& print, const auto& parse) {
        std::string bytes = decoding() ? std::string() : std::string(print(value));
        text(bytes);
        if (!decoding() || !ok()) return;
        auto parsed = parse(bytes);
        require(parsed.ok());
        if (parsed.ok()) value = *std::move(parsed);
    }

  private:
    enum class Width : std::uint8_t { kU8, kU32, kU64, kVarint };

    /// Writes and returns `value`, or returns what it reads.
    std::uint64_t transfer(std::uint64_t value, Width width);
    void text(std::string& value);

    template <typename T>
    void number(T& field, Width width) {
        if constexpr (requires { field.value; }) {
            number(field.value, width);
        } else if constexpr (requires { field.count(); }) {
            auto count = field.count();
            number(count, width);
            if (decoding()) field = T(count);
        } else {
            static_assert(std::is_integral_v<T> || std::is_enum_v<T>);
            const auto value = transfer(static_cast<std::uint64_t>(field), width);
            if (decoding()) field = static_cast<T>(value);
        }
    }

    std::string* out_ = nullptr;
    ByteReader in_;
    bool ok_ = true;
};

/// A message without fields. Whatever bytes arrive are ignored.
struct NoFields {};
inline void serialize(WireCodec& /*codec*/, NoFields& /*message*/) {}

template <typename T>
std::string to_wire(const T& message) {
    std::string bytes;
    WireCodec codec(bytes);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): encoding only reads the message.
    serialize(codec, const_cast<T&>(message));
    return bytes;
}

/// Ignores trailing bytes, which a newer version may send, unless serialize() calls require_end().
template <typename T>
Result<T> from_wire(std::string_view bytes) {
    T message{};
    WireCodec codec(bytes);
    serialize(codec, message);
    if (!codec.ok()) return Error{ErrorCode::kFormat, "malformed binary message"};
    return message;
}

}  // namespace qdrantd
