// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_writer.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>
#include <ctime>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/model/json/utf8.hpp>

#include "model/json/short_float.hpp"

namespace qdrantd::model {

namespace {

/// The buffer is extended in small steps, so that its unused capacity is never touched.
constexpr std::size_t kGrowthStepBytes = 1024;
constexpr std::size_t kStringChunkBytes = 4096;
constexpr std::size_t kRetainedCapacityMax = std::size_t{1} << 20;
constexpr std::size_t kNumberChars = 32;  // The longest double has 24 characters.
constexpr std::size_t kEscapeChars = 6;   // The length of an escape such as \u001f.
constexpr std::uint64_t kHighBits = 0x8080808080808080ULL;

bool needs_escape(unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; }

/// Whether any byte of the word must be escaped (bit tricks after Mycroft). A false positive only
/// costs time.
bool word_needs_escape(std::uint64_t word) {
    constexpr std::uint64_t kOnes = 0x0101010101010101ULL;
    const auto has_zero = [](std::uint64_t w) { return (w - kOnes) & ~w & kHighBits; };
    const auto below_space = (word - kOnes * 0x20) & ~word & kHighBits;
    return (below_space | has_zero(word ^ kOnes * '"') | has_zero(word ^ kOnes * '\\')) != 0;
}

char* write_escape(char* out, unsigned char c) {
    constexpr std::string_view kShortened = "\"\\\b\f\n\r\t";
    constexpr std::string_view kLetters = "\"\\bfnrt";
    constexpr std::string_view kHexDigits = "0123456789abcdef";
    *out++ = '\\';
    for (std::size_t i = 0; i < kShortened.size(); ++i) {
        if (kShortened[i] != static_cast<char>(c)) continue;
        *out++ = kLetters[i];
        return out;
    }
    out = std::copy_n("u00", 3, out);
    *out++ = kHexDigits[c >> 4U];
    *out++ = kHexDigits[c & 0xFU];
    return out;
}

/// Copies one multibyte character, or replaces one invalid byte with U+FFFD.
char* write_repaired(char* out, const char*& in, const char* end) {
    const auto code_point = first_code_point({in, end});
    if (!code_point) {
        ++in;
        return std::copy_n("\xEF\xBF\xBD", 3, out);
    }
    for (std::size_t i = 0; i < code_point->bytes; ++i)
        *out++ = *in++;
    return out;
}

/// Like Qdrant, uses fixed notation from 1e-5 to 1e16.
template <typename Float>
bool is_fixed_notation(Float value) {
    const auto magnitude = std::fabs(value);
    return value == 0 || (magnitude >= Float(1e-5) && magnitude < Float(1e16));
}

template <typename Float>
void write_float(JsonWriter& out, Float value) {
    if (!std::isfinite(value)) return out.text("null");
    char buffer[kNumberChars];
    const bool fixed = is_fixed_notation(value);
    const auto format = fixed ? std::chars_format::fixed : std::chars_format::scientific;
    const std::string_view digits(buffer,
                                  std::to_chars(buffer, std::end(buffer), value, format).ptr);
    if (fixed) {
        out.text(digits);
        if (digits.find('.') == std::string_view::npos) out.text(".0");
        return;
    }
    // Shorten the exponent: "1e-07" becomes "1e-7", and "1e+20" becomes "1e20".
    const auto sign = digits.find('e') + 1;
    out.text(digits.substr(0, digits[sign] == '-' ? sign + 1 : sign));
    out.text(digits.substr(digits[sign + 1] == '0' ? sign + 2 : sign + 1));
}

std::string quoted_timestamp(std::int64_t micros) {
    constexpr std::int64_t kMicrosPerSecond = 1'000'000;
    const auto seconds = static_cast<std::time_t>(micros / kMicrosPerSecond);
    std::tm parts{};
    gmtime_r(&seconds, &parts);
    return fmt::format("\"{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z\"", parts.tm_year + 1900,
                       parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                       micros % kMicrosPerSecond);
}

}  // namespace

void JsonWriter::reset() {
    size_ = 0;
    if (buffer_.capacity() > kRetainedCapacityMax) std::string().swap(buffer_);
}

std::string JsonWriter::take() {
    buffer_.resize(std::exchange(size_, 0));
    return std::exchange(buffer_, {});
}

void JsonWriter::grow(std::size_t bytes) {
    const auto needed = size_ + bytes;
    const auto ample = needed + kGrowthStepBytes;
    buffer_.resize(needed > buffer_.capacity() ? ample : std::min(ample, buffer_.capacity()));
}

// NOLINTNEXTLINE(misc-no-recursion): literals nest only as deeply as the source code.
void JsonWriter::value(const JsonLiteral& literal) {
    using Kind = JsonLiteral::Kind;
    separate();
    switch (literal.kind_) {
        case Kind::kAbsent:
            return text("null");
        case Kind::kRaw:
            return text(literal.text_);
        case Kind::kString:
            return quote(literal.text_, true);
        case Kind::kSigned:
            return integer(literal.signed_);
        case Kind::kUnsigned:
            return integer(literal.unsigned_);
        case Kind::kFloat:
            return single(literal.float_);
        case Kind::kDouble:
            return write_float(*this, literal.double_);
        case Kind::kTimestamp:
            return text(quoted_timestamp(literal.signed_));
        case Kind::kPointId:
            if (literal.id_->is_uuid()) return string(literal.id_->to_string());
            return integer(literal.id_->number());
        case Kind::kObject:
            begin_object(*literal.members_);
            return end_object();
    }
}

void JsonWriter::single(float value) {
    ensure(kShortFloatCharsMax);
    const char* const end = write_short_float(buffer_.data() + size_, value);
    if (end == nullptr) return write_float(*this, value);
    size_ = static_cast<std::size_t>(end - buffer_.data());
}

void JsonWriter::floats(std::span<const float> values) {
    begin_array();
    for (const float number : values) {
        single(number);
        character(',');
    }
    if (!values.empty()) --size_;
    end_array();
}

void JsonWriter::begin_object(JsonMembers first) {
    separate();
    character('{');
    members(first);
}

JsonWriter& JsonWriter::key(std::string_view name) {
    separate();
    quote(name, true);
    character(':');
    return *this;
}

void JsonWriter::member(std::string_view name, const JsonLiteral& literal) {
    if (!literal.is_absent()) key(name).value(literal);
}

void JsonWriter::members(JsonMembers all) {
    for (const auto& entry : all)
        member(entry.name, entry.value);
}

void JsonWriter::begin_array() {
    separate();
    character('[');
}

void JsonWriter::begin_list_object(std::string_view name) {
    begin_object();
    key(name).begin_array();
}

void JsonWriter::separate() {
    // No complete value ends with one of these characters, so the text itself is the state.
    const char last = size_ == 0 ? ',' : buffer_[size_ - 1];
    if (last != ':' && last != '[' && last != '{' && last != ',') character(',');
}

void JsonWriter::text(std::string_view plain) {
    if (plain.empty()) return;
    ensure(plain.size());
    std::memcpy(buffer_.data() + size_, plain.data(), plain.size());
    size_ += plain.size();
}

void JsonWriter::quote(std::string_view value, bool repair_utf8) {
    const std::uint64_t suspect_bits = repair_utf8 ? kHighBits : 0;
    const char* in = value.data();
    const char* const end = in + value.size();
    character('"');
    // Chunks bound the space that is set aside for the worst case.
    while (in < end) {
        const auto chunk = std::min(static_cast<std::size_t>(end - in), kStringChunkBytes);
        ensure(chunk * kEscapeChars);
        char* out = buffer_.data() + size_;
        for (const char* const stop = in + chunk; in < stop;) {
            const auto run = std::min<std::ptrdiff_t>(stop - in, 8);
            std::uint64_t word = 0;
            if (run == 8) std::memcpy(&word, in, sizeof word);
            if (run == 8 && !word_needs_escape(word) && (word & suspect_bits) == 0) {
                std::memcpy(out, &word, sizeof word);
                in += 8;
                out += 8;
                continue;
            }
            for (const char* const run_end = in + run; in < run_end;) {
                const auto c = static_cast<unsigned char>(*in);
                if (needs_escape(c)) {
                    out = write_escape(out, c);
                    ++in;
                } else if ((c & suspect_bits) != 0) {
                    out = write_repaired(out, in, end);
                } else {
                    *out++ = *in++;
                }
            }
        }
        size_ = static_cast<std::size_t>(out - buffer_.data());
    }
    character('"');
}

void JsonWriter::integer(std::int64_t value) {
    ensure(kNumberChars);
    char* const at = buffer_.data() + size_;
    size_ += static_cast<std::size_t>(std::to_chars(at, at + kNumberChars, value).ptr - at);
}

void JsonWriter::integer(std::uint64_t value) {
    ensure(kNumberChars);
    char* const at = buffer_.data() + size_;
    size_ += static_cast<std::size_t>(std::to_chars(at, at + kNumberChars, value).ptr - at);
}

void JsonWriter::real(double value) {
    ensure(kNumberChars + 2);
    char* const at = buffer_.data() + size_;
    const auto* end =
        is_fixed_notation(value)
            ? std::to_chars(at, at + kNumberChars, value, std::chars_format::fixed).ptr
            : std::to_chars(at, at + kNumberChars, value).ptr;
    const std::string_view digits(at, static_cast<std::size_t>(end - at));
    size_ += digits.size();
    if (digits.find_first_of(".e") == std::string_view::npos) text(".0");
}

std::string json_text(const JsonLiteral& literal) {
    JsonWriter out;
    out.value(literal);
    return std::string(out.text());
}

}  // namespace qdrantd::model
