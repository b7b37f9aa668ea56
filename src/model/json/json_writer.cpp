// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_writer.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>

namespace qdrantd::model {

namespace {

constexpr std::size_t kFirstCapacity = 4096;
constexpr std::size_t kRetainedCapacityMax = std::size_t{1} << 20;
constexpr std::size_t kNumberChars = 32;  // The longest double has 24 characters.
constexpr std::size_t kEscapeChars = 6;   // The length of an escape such as \u001f.

bool needs_escape(unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; }

/// Whether any byte of the word must be escaped (bit tricks after Mycroft). A false positive only
/// costs time.
bool word_needs_escape(std::uint64_t word) {
    constexpr std::uint64_t kOnes = 0x0101010101010101ULL;
    constexpr std::uint64_t kHighs = 0x8080808080808080ULL;
    const auto has_zero = [](std::uint64_t w) { return (w - kOnes) & ~w & kHighs; };
    const auto below_space = (word - kOnes * 0x20) & ~word & kHighs;
    return (below_space | has_zero(word ^ kOnes * '"') | has_zero(word ^ kOnes * '\\')) != 0;
}

}  // namespace

void JsonWriter::reset() {
    size_ = 0;
    if (capacity_ > kRetainedCapacityMax) {
        buffer_.reset();
        capacity_ = 0;
    }
}

void JsonWriter::grow(std::size_t bytes) {
    const auto capacity = std::max({kFirstCapacity, size_ + bytes, capacity_ * 2});
    auto bigger = std::make_unique_for_overwrite<char[]>(capacity);
    if (size_ != 0) std::memcpy(bigger.get(), buffer_.get(), size_);
    buffer_ = std::move(bigger);
    capacity_ = capacity;
}

void JsonWriter::text(std::string_view plain) {
    if (plain.empty()) return;
    ensure(plain.size());
    std::memcpy(buffer_.get() + size_, plain.data(), plain.size());
    size_ += plain.size();
}

char* JsonWriter::escaped(char* out, unsigned char c) {
    constexpr char kDigits[] = "0123456789abcdef";
    *out++ = '\\';
    switch (c) {
        case '"':
        case '\\':
            *out++ = static_cast<char>(c);
            return out;
        case '\b':
            *out++ = 'b';
            return out;
        case '\f':
            *out++ = 'f';
            return out;
        case '\n':
            *out++ = 'n';
            return out;
        case '\r':
            *out++ = 'r';
            return out;
        case '\t':
            *out++ = 't';
            return out;
        default:
            out[0] = 'u';
            out[1] = '0';
            out[2] = '0';
            out[3] = kDigits[c >> 4];
            out[4] = kDigits[c & 0xF];
            return out + 5;
    }
}

void JsonWriter::string(std::string_view value) {
    ensure(value.size() * kEscapeChars + 2);
    char* out = buffer_.get() + size_;
    *out++ = '"';
    const char* in = value.data();
    const char* const end = in + value.size();
    const auto copy_byte = [&] {
        const auto c = static_cast<unsigned char>(*in++);
        if (needs_escape(c)) {
            out = escaped(out, c);
        } else {
            *out++ = static_cast<char>(c);
        }
    };
    while (end - in >= 8) {
        std::uint64_t word;
        std::memcpy(&word, in, sizeof word);
        if (!word_needs_escape(word)) {
            std::memcpy(out, &word, sizeof word);
            in += 8;
            out += 8;
            continue;
        }
        for (int i = 0; i < 8; ++i)
            copy_byte();
    }
    while (in != end)
        copy_byte();
    *out++ = '"';
    size_ = static_cast<std::size_t>(out - buffer_.get());
}

void JsonWriter::integer(std::int64_t value) {
    ensure(kNumberChars);
    char* const at = buffer_.get() + size_;
    size_ += static_cast<std::size_t>(std::to_chars(at, at + kNumberChars, value).ptr - at);
}

void JsonWriter::integer(std::uint64_t value) {
    ensure(kNumberChars);
    char* const at = buffer_.get() + size_;
    size_ += static_cast<std::size_t>(std::to_chars(at, at + kNumberChars, value).ptr - at);
}

void JsonWriter::real(double value) {
    ensure(kNumberChars + 2);
    char* const at = buffer_.get() + size_;
    // Use fixed notation for ordinary magnitudes.
    const auto magnitude = std::fabs(value);
    const bool plain = value == 0 || (magnitude >= 1e-5 && magnitude < 1e16);
    const auto* end =
        plain ? std::to_chars(at, at + kNumberChars, value, std::chars_format::fixed).ptr
              : std::to_chars(at, at + kNumberChars, value).ptr;
    const auto written = static_cast<std::size_t>(end - at);
    size_ += written;
    const std::string_view digits(at, written);
    if (digits.find_first_of(".e") == std::string_view::npos) text(".0");
}

}  // namespace qdrantd::model
