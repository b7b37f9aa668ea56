// SPDX-License-Identifier: Apache-2.0
#include "cli/io/text_format.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace qdrantd::cli {

namespace {

constexpr std::string_view kGap = "  ";

/// Returns the length of the first UTF-8 character, judging by its lead byte.
std::size_t bytes_of_character(std::string_view text) {
    const auto head = static_cast<unsigned char>(text.front());
    const std::size_t size = head < 0xC0 ? 1 : head < 0xE0 ? 2 : head < 0xF0 ? 3 : 4;
    return std::min(size, text.size());
}

/// Han, kana, Hangul and emoji.
bool is_wide(std::string_view character) {
    if (character.size() == 4) return character >= "\xF0\x9F\x8C\x80";
    return character.size() == 3 && ((character >= "\xE1\x84\x80" && character <= "\xE1\x85\x9F") ||
                                     (character >= "\xE2\xBA\x80" && character <= "\xEA\x93\x8F") ||
                                     (character >= "\xEA\xB0\x80" && character <= "\xED\x9E\xA3") ||
                                     (character >= "\xEF\xBC\x81" && character <= "\xEF\xBD\xA0"));
}

}  // namespace

std::string format_count(std::uint64_t count) {
    auto digits = fmt::format("{}", count);
    for (auto at = digits.size(); at > 3; at -= 3)
        digits.insert(at - 3, ",");
    return digits;
}

std::string pluralize(std::uint64_t count, std::string_view singular) {
    return fmt::format("{} {}{}", format_count(count), singular, count == 1 ? "" : "s");
}

std::string format_bytes(std::uint64_t bytes) {
    constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    auto amount = static_cast<double>(bytes);
    std::size_t unit = 0;
    for (; amount >= 1000 && unit + 1 < kUnits.size(); ++unit)
        amount /= 1024;
    return unit == 0 || amount >= 100 ? fmt::format("{:.0f} {}", amount, kUnits[unit])
                                      : fmt::format("{:.1f} {}", amount, kUnits[unit]);
}

std::string format_duration(std::chrono::duration<double> time) {
    const auto seconds = std::max(0.0, time.count());
    const auto whole_seconds = static_cast<std::uint64_t>(seconds);
    constexpr std::uint64_t kHour = 3600;
    constexpr std::uint64_t kDay = 24 * kHour;
    if (seconds < 1) return fmt::format("{:.0f} ms", seconds * 1000);
    if (seconds < 60) return fmt::format("{:.1f} s", seconds);
    if (whole_seconds < kHour)
        return fmt::format("{} min {} s", whole_seconds / 60, whole_seconds % 60);
    if (whole_seconds < 2 * kDay)
        return fmt::format("{} h {} min", whole_seconds / kHour, whole_seconds % kHour / 60);
    return fmt::format("{} days", whole_seconds / kDay);
}

std::string sanitize(std::string_view text, bool keep_lines) {
    std::string out;
    while (!text.empty()) {
        const auto character = text.substr(0, bytes_of_character(text));
        const auto head = static_cast<unsigned char>(character.front());
        // The C1 controls (U+0080 to U+009F) and the bidirectional overrides are unsafe too.
        const bool is_control = head < 0x20 || head == 0x7F ||
                                (character.size() == 2 && head == 0xC2 && character < "\xC2\xA0") ||
                                (character >= "\xE2\x80\xAA" && character <= "\xE2\x80\xAE") ||
                                (character >= "\xE2\x81\xA6" && character <= "\xE2\x81\xA9");
        if (!is_control || (keep_lines && head == '\n')) {
            out += character;
        } else if (head == '\n' || head == '\r' || head == '\t') {
            out.push_back(' ');
        } else {
            out += "\xEF\xBF\xBD";
        }
        text.remove_prefix(character.size());
    }
    return out;
}

std::size_t display_width(std::string_view text) {
    std::size_t columns = 0;
    while (!text.empty()) {
        const auto character = text.substr(0, bytes_of_character(text));
        columns += is_wide(character) ? 2U : 1U;
        text.remove_prefix(character.size());
    }
    return columns;
}

std::string truncate_to_width(std::string_view text, std::size_t columns) {
    if (display_width(text) <= columns) return std::string(text);
    std::string out;
    for (std::size_t used = 1; !text.empty();) {
        const auto character = text.substr(0, bytes_of_character(text));
        used += display_width(character);
        if (used > columns) break;
        out += character;
        text.remove_prefix(character.size());
    }
    return out + "…";
}

Table::Table(std::vector<std::string> titles) {
    for (auto& title : titles) {
        numeric_columns_.push_back(title.starts_with('>'));
        if (numeric_columns_.back()) title.erase(0, 1);
    }
    rows_.push_back(std::move(titles));
}

void Table::add(std::vector<std::string> row) {
    row.resize(numeric_columns_.size());
    for (auto& cell : row)
        cell = sanitize(cell);
    rows_.push_back(std::move(row));
}

std::string Table::text(std::size_t columns) const {
    std::vector<std::size_t> widths(numeric_columns_.size());
    for (const auto& row : rows_) {
        for (std::size_t i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], display_width(row[i]));
    }
    std::string out;
    for (const auto& row : rows_) {
        std::string line;
        for (std::size_t i = 0; i < row.size(); ++i) {
            const std::string padding(widths[i] - display_width(row[i]), ' ');
            line += kGap;
            line += numeric_columns_[i] ? padding + row[i] : row[i] + padding;
        }
        line.erase(line.find_last_not_of(' ') + 1);
        out += columns == 0 ? line : truncate_to_width(line, columns);
        out.push_back('\n');
    }
    return out;
}

}  // namespace qdrantd::cli
