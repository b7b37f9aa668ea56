// SPDX-License-Identifier: Apache-2.0
// Reads and counts code points of UTF-8 text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace qdrantd::model {

struct CodePoint {
    std::uint32_t value = 0;
    std::size_t bytes = 0;
};

/// Returns the first code point of `text`. Returns nullopt if the text is empty or starts with
/// invalid UTF-8, which includes overlong forms and surrogates.
inline std::optional<CodePoint> first_code_point(std::string_view text) {
    if (text.empty()) return std::nullopt;
    const auto byte = [&](std::size_t i) { return static_cast<std::uint8_t>(text[i]); };
    const std::uint32_t head = byte(0);
    if (head < 0x80) return CodePoint{head, 1};
    std::size_t size = 0;
    std::uint32_t value = 0;
    std::uint32_t smallest = 0;
    if (head >= 0xC2 && head <= 0xDF) {
        size = 2, value = head & 0x1F, smallest = 0x80;
    } else if (head >= 0xE0 && head <= 0xEF) {
        size = 3, value = head & 0x0F, smallest = 0x800;
    } else if (head >= 0xF0 && head <= 0xF4) {
        size = 4, value = head & 0x07, smallest = 0x10000;
    } else {
        return std::nullopt;
    }
    if (text.size() < size) return std::nullopt;
    for (std::size_t i = 1; i < size; ++i) {
        if ((byte(i) & 0xC0U) != 0x80) return std::nullopt;
        value = value << 6 | (byte(i) & 0x3FU);
    }
    const bool surrogate = value >= 0xD800 && value <= 0xDFFF;
    if (value < smallest || value > 0x10FFFF || surrogate) return std::nullopt;
    return CodePoint{value, size};
}

/// Whether `text` is well-formed UTF-8 (RFC 3629).
inline bool is_utf8(std::string_view text) {
    while (const auto code_point = first_code_point(text))
        text.remove_prefix(code_point->bytes);
    return text.empty();
}

/// REQUIRES: `text` is valid UTF-8.
inline std::size_t count_characters(std::string_view text) {
    std::size_t count = 0;
    for (const char c : text)
        count += (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
    return count;
}

}  // namespace qdrantd::model
