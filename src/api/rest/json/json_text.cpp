// SPDX-License-Identifier: Apache-2.0
#include "api/rest/json/json_text.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <ctime>

#include <fmt/core.h>

#include "api/rest/json/short_float.hpp"

namespace qdrantd::rest {

namespace {

/// Like Qdrant, uses fixed notation from 1e-5 to 1e16 and scientific notation otherwise.
template <typename Float>
void append_float(std::string& out, Float value) {
    if (!std::isfinite(value)) {
        out += "null";
        return;
    }
    std::array<char, 64> text{};
    const auto size = std::fabs(value);
    const bool plain = value == Float(0) || (size >= Float(1e-5) && size < Float(1e16));
    const auto* end =
        std::to_chars(text.data(), text.data() + text.size(), value,
                      plain ? std::chars_format::fixed : std::chars_format::scientific)
            .ptr;
    const std::string_view digits(text.data(), static_cast<std::size_t>(end - text.data()));
    if (plain) {
        out += digits;
        if (digits.find('.') == std::string_view::npos) out += ".0";
        return;
    }
    // Shorten the exponent: "1e-07" becomes "1e-7", and "1e+20" becomes "1e20".
    const auto exponent = digits.find('e');
    out += digits.substr(0, exponent + 1);
    auto rest = digits.substr(exponent + 1);
    if (rest.front() == '-') out.push_back('-');
    rest.remove_prefix(1);
    while (rest.size() > 1 && rest.front() == '0')
        rest.remove_prefix(1);
    out += rest;
}

template <typename Integer>
void append_integer(std::string& out, Integer value) {
    std::array<char, 24> text{};
    const auto* end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
    out.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

/// Returns the length of the UTF-8 sequence at the start of `text`, or 0 if it is malformed.
std::size_t sequence_length(std::string_view text) {
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    const auto tail = [&](std::size_t i) { return (byte(i) & 0xC0) == 0x80; };
    const auto lead = byte(0);
    if (lead < 0x80) return 1;
    if (lead >= 0xC2 && lead <= 0xDF) return text.size() >= 2 && tail(1) ? 2 : 0;
    if ((lead & 0xF0) == 0xE0) {
        if (text.size() < 3 || !tail(1) || !tail(2)) return 0;
        if (lead == 0xE0 && byte(1) < 0xA0) return 0;
        return lead == 0xED && byte(1) > 0x9F ? 0 : 3;
    }
    if (lead < 0xF0 || lead > 0xF4) return 0;
    if (text.size() < 4 || !tail(1) || !tail(2) || !tail(3)) return 0;
    if (lead == 0xF0 && byte(1) < 0x90) return 0;
    return lead == 0xF4 && byte(1) > 0x8F ? 0 : 4;
}

void append_escape(std::string& out, unsigned char c) {
    constexpr std::string_view kHex = "0123456789abcdef";
    switch (c) {
        case '"':
            out += "\\\"";
            return;
        case '\\':
            out += "\\\\";
            return;
        case '\n':
            out += "\\n";
            return;
        case '\r':
            out += "\\r";
            return;
        case '\t':
            out += "\\t";
            return;
        case '\b':
            out += "\\b";
            return;
        case '\f':
            out += "\\f";
            return;
        default:
            break;
    }
    out += "\\u00";
    out.push_back(kHex[c >> 4U]);
    out.push_back(kHex[c & 15U]);
}

}  // namespace

void append_f32(std::string& out, float value) { append_f32s(out, {&value, 1}); }

void append_f32s(std::string& out, std::span<const float> values) {
    std::array<char, 16 * kShortFloatCharsMax> text{};
    auto* end = text.data();
    const auto flush = [&] {
        out.append(text.data(), static_cast<std::size_t>(end - text.data()));
        end = text.data();
    };
    for (std::size_t i = 0; i < values.size(); ++i) {
        if (i > 0) *end++ = ',';
        if (auto* written = write_short_float(end, values[i])) {
            end = written;
        } else {
            flush();
            append_float(out, values[i]);
        }
        if (end > text.data() + text.size() - 2 * kShortFloatCharsMax) flush();
    }
    flush();
}

void append_f64(std::string& out, double value) { append_float(out, value); }
void append_int(std::string& out, std::uint64_t value) { append_integer(out, value); }
void append_int(std::string& out, std::int64_t value) { append_integer(out, value); }

void append_timestamp(std::string& out, std::int64_t micros) {
    constexpr std::int64_t kSecond = 1'000'000;
    const auto seconds = static_cast<std::time_t>(micros / kSecond);
    std::tm parts{};
    gmtime_r(&seconds, &parts);
    out += fmt::format("\"{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z\"", parts.tm_year + 1900,
                       parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                       micros % kSecond);
}

void append_json_string(std::string& out, std::string_view text) {
    out.push_back('"');
    std::size_t copied = 0;
    for (std::size_t i = 0; i < text.size();) {
        const auto c = static_cast<unsigned char>(text[i]);
        if (c >= 0x20 && c < 0x80 && c != '"' && c != '\\') {
            ++i;
            continue;
        }
        const auto length = c < 0x80 ? 0 : sequence_length(text.substr(i, 4));
        if (length > 0) {
            i += length;
            continue;
        }
        out.append(text, copied, i - copied);
        if (c < 0x80) {
            append_escape(out, c);
        } else {
            out += "\xEF\xBF\xBD";
        }
        copied = ++i;
    }
    out.append(text, copied);
    out.push_back('"');
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const auto length = sequence_length(text.substr(0, 4));
        if (length == 0) return false;
        text.remove_prefix(length);
    }
    return true;
}

}  // namespace qdrantd::rest
