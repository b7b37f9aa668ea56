// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/column_profile.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>
#include <simdjson.h>

#include <qdrantd/model/json/json_writer.hpp>

#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

/// Significant decimal digits that identify any double.
constexpr std::size_t kDigitsMax = 17;
/// The exact decimal expansion of a double has no more significant digits than this.
constexpr std::size_t kExactDigitsMax = 767;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::size_t digits_at(std::string_view text, std::size_t at) {
    std::size_t count = 0;
    while (at + count < text.size() && is_digit(text[at + count]))
        ++count;
    return count;
}

struct NumberShape {
    std::size_t integer_digits = 0, decimals = 0;
    char separator = 0;  // `.`, `,`, or 0 for none
    bool exponent = false;
    bool zero_at_end = false;  // at least two decimals, and the last is 0
    bool thousands = false;    // could be an integer with a thousands separator
    bool groups = false;       // certainly has thousands separators
};

/// Accepts only canonical numbers, without leading zeros, spaces or a plus sign.
std::optional<NumberShape> shape_of(std::string_view text) {
    NumberShape shape;
    std::size_t at = text.starts_with('-') ? 1 : 0;
    const auto begin = at;
    shape.integer_digits = digits_at(text, at);
    if (shape.integer_digits == 0 || (shape.integer_digits > 1 && text[at] == '0'))
        return std::nullopt;
    at += shape.integer_digits;
    if (at < text.size() && (text[at] == '.' || text[at] == ',')) {
        shape.separator = text[at];
        shape.decimals = digits_at(text, at + 1);
        if (shape.decimals == 0) return std::nullopt;
        at += 1 + shape.decimals;
        shape.zero_at_end = shape.decimals > 1 && text[at - 1] == '0';
        shape.thousands = shape.decimals == 3 && shape.integer_digits <= 3 && text[begin] != '0';
        while (shape.thousands && at < text.size() && text[at] == shape.separator &&
               digits_at(text, at + 1) == 3) {
            shape.groups = true;
            at += 4;
        }
    }
    if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
        // `12E4` may be a part number. Programs write exponents with a sign or after decimals.
        const bool sign = at + 1 < text.size() && (text[at + 1] == '-' || text[at + 1] == '+');
        if (!sign && shape.separator == 0) return std::nullopt;
        at += sign ? 2 : 1;
        const auto digits = digits_at(text, at);
        if (digits == 0 || digits > 3) return std::nullopt;
        at += digits;
        shape.exponent = true;
        shape.thousands = false;
    }
    return at == text.size() ? std::optional(shape) : std::nullopt;
}

/// Matches numbers such as 1.234,50 and 1,234.50.
bool has_both_separators(std::string_view text) {
    if (text.starts_with('-')) text.remove_prefix(1);
    auto at = digits_at(text, 0);
    if (at == 0 || at > 3 || at == text.size() || (text[at] != '.' && text[at] != ','))
        return false;
    const char thousands = text[at];
    while (at < text.size() && text[at] == thousands && digits_at(text, at + 1) == 3)
        at += 4;
    if (at == text.size() || text[at] != (thousands == '.' ? ',' : '.')) return false;
    const auto decimals = digits_at(text, at + 1);
    return decimals > 0 && at + 1 + decimals == text.size();
}

bool fits_integer(std::string_view text) {
    std::int64_t number = 0;
    std::uint64_t large = 0;
    const auto* end = text.data() + text.size();
    return text != "-0" && (std::from_chars(text.data(), end, number).ec == std::errc() ||
                            std::from_chars(text.data(), end, large).ec == std::errc());
}

/// The digits of the mantissa without leading and trailing zeros.
std::string significant_digits(std::string_view number) {
    std::string digits;
    for (const char c : number.substr(0, number.find_first_of("eE"))) {
        if (is_digit(c) && (c != '0' || !digits.empty())) digits.push_back(c);
    }
    digits.erase(digits.find_last_not_of('0') + 1);
    return digits;
}

/// A number with more than 17 significant digits still fits if it is the expansion of a double,
/// as in the `%.18e` format of numpy.savetxt.
bool fits_double(std::string_view text) {
    std::string number(text);
    std::replace(number.begin(), number.end(), ',', '.');
    double value = 0;
    if (std::from_chars(number.data(), number.data() + number.size(), value).ec != std::errc())
        return false;
    const auto digits = significant_digits(number);
    if (digits.size() <= kDigitsMax) return true;
    return digits.size() <= kExactDigitsMax &&
           significant_digits(fmt::format("{:.{}e}", value, digits.size() - 1)) == digits;
}

/// Whether storing the text as a number loses no digit.
bool fits_number(std::string_view text, const NumberShape& shape) {
    if (shape.separator == 0 && !shape.exponent) return fits_integer(text);
    return (!shape.exponent && shape.integer_digits + shape.decimals <= kDigitsMax) ||
           fits_double(text);
}

bool equals_word(std::string_view text, std::string_view word) {
    return std::equal(text.begin(), text.end(), word.begin(), word.end(),
                      [](char a, char b) { return (a | 0x20) == b; });
}

bool is_boolean(std::string_view text) {
    return equals_word(text, "true") || equals_word(text, "false");
}

bool is_json(std::string_view text) {
    if (!text.starts_with('[') && !text.starts_with('{')) return false;
    thread_local simdjson::dom::parser parser;
    simdjson::dom::element root;
    return parser.parse(text.data(), text.size()).get(root) == simdjson::SUCCESS;
}

std::string_view trimmed(std::string_view text, std::string_view characters = " \t\r\n") {
    const auto begin = text.find_first_not_of(characters);
    if (begin == std::string_view::npos) return {};
    return text.substr(begin, text.find_last_not_of(characters) - begin + 1);
}

/// Commas separate the elements, unless the list uses semicolons and decimal commas.
std::string_view separators_of(std::string_view list) {
    const bool points = list.find('.') != std::string_view::npos;
    const bool semicolons = list.find(';') != std::string_view::npos;
    if (semicolons) return points ? " ;,\t\r\n" : " ;\t\r\n";
    return " ,\t\r\n";
}

}  // namespace

std::string_view cell_type_name(CellType type) {
    constexpr std::array<std::string_view, 6> kNames{"text",    "integer",
                                                     "number",  "integer with thousands separators",
                                                     "boolean", "list or object"};
    return kNames[static_cast<std::size_t>(type)];
}

void ColumnProfile::observe(std::string_view cell, std::uint64_t line) {
    const auto text = trimmed(cell);
    if (text.empty()) return;
    ++cells_;
    const auto shape = shape_of(text);
    if (!shape) {
        if (is_boolean(text)) {
            ++booleans_;
        } else if (has_both_separators(text)) {
            ++mixed_separators_;
        } else if (jsons_ + 1 == cells_ && is_json(text)) {
            ++jsons_;
        }
        if (non_numeric_line_ == 0) {
            non_numeric_line_ = line;
            non_numeric_text_ = truncate_to_width(text, 40);
        }
        return;
    }
    if (!fits_number(text, *shape)) {
        if (inexact_++ == 0) {
            inexact_line_ = line;
            inexact_text_ = truncate_to_width(text, 40);
        }
        return;
    }
    if (shape->separator == 0 && !shape->exponent) {
        ++integers_;
        return;
    }
    ++(shape->separator == ',' ? commas_ : points_);
    ambiguous_thousands_ += shape->thousands ? 1U : 0U;
    decimals_min_ = std::min(decimals_min_, shape->decimals);
    decimals_max_ = std::max(decimals_max_, shape->decimals);
    trailing_zero_ = trailing_zero_ || shape->zero_at_end;
    thousands_groups_ = thousands_groups_ || shape->groups;
}

void ColumnProfile::add(const ColumnProfile& other) {
    cells_ += other.cells_;
    integers_ += other.integers_;
    points_ += other.points_;
    commas_ += other.commas_;
    booleans_ += other.booleans_;
    jsons_ += other.jsons_;
    ambiguous_thousands_ += other.ambiguous_thousands_;
    mixed_separators_ += other.mixed_separators_;
    decimals_min_ = std::min(decimals_min_, other.decimals_min_);
    decimals_max_ = std::max(decimals_max_, other.decimals_max_);
    trailing_zero_ = trailing_zero_ || other.trailing_zero_;
    thousands_groups_ = thousands_groups_ || other.thousands_groups_;
    if (other.inexact_ > 0 && (inexact_ == 0 || other.inexact_line_ < inexact_line_)) {
        inexact_line_ = other.inexact_line_;
        inexact_text_ = other.inexact_text_;
    }
    inexact_ += other.inexact_;
    if (other.non_numeric_line_ != 0 &&
        (non_numeric_line_ == 0 || other.non_numeric_line_ < non_numeric_line_)) {
        non_numeric_line_ = other.non_numeric_line_;
        non_numeric_text_ = other.non_numeric_text_;
    }
}

bool ColumnProfile::has_decimal_comma() const {
    return commas_ > ambiguous_thousands_ && all(integers_ + commas_);
}

/// Version numbers such as 1.9 and 1.10 must stay text, unlike prices such as 1.50 and 2.10.
bool ColumnProfile::looks_like_versions() const {
    return trailing_zero_ && decimals_min_ != decimals_max_;
}

CellType ColumnProfile::type(DecimalSeparator decimal) const {
    if (cells_ == 0) return CellType::kText;
    if (all(integers_)) return CellType::kInteger;
    if (all(booleans_)) return CellType::kBoolean;
    if (all(jsons_)) return CellType::kJson;
    if (!all(integers_ + points_) && !all(integers_ + commas_)) return CellType::kText;
    const bool comma = commas_ > 0;
    const bool like_thousands = ambiguous_thousands_ == points_ + commas_;
    if (like_thousands && (thousands_groups_ || decimal == (comma ? DecimalSeparator::kPoint
                                                                  : DecimalSeparator::kComma)))
        return CellType::kGroupedInteger;
    if (thousands_groups_ || looks_like_versions()) return CellType::kText;
    const bool matches_decimal =
        comma ? decimal == DecimalSeparator::kComma || decimal == DecimalSeparator::kCommaDetected
              : decimal == DecimalSeparator::kPoint || decimal == DecimalSeparator::kUnknown;
    return matches_decimal || !like_thousands ? CellType::kNumber : CellType::kText;
}

std::string ColumnProfile::ambiguity(DecimalSeparator decimal) const {
    if (type(decimal) != CellType::kText || cells_ == 0) return {};
    const auto numbers = integers_ + points_ + commas_;
    if (all(numbers)) {
        if (points_ > 0 && commas_ > 0)
            return "some numbers use a decimal comma and others a decimal point";
        if (looks_like_versions())
            return "its values look like version numbers, where 1.1 and 1.10 differ";
        return "the separator could mark decimals or thousands; use --decimal to specify it";
    }
    if (inexact_ > 0 && all(numbers + inexact_)) {
        return fmt::format("'{}' in line {} cannot be stored exactly as a 64-bit number",
                           inexact_text_, inexact_line_);
    }
    if (mixed_separators_ > 0 && all(numbers + mixed_separators_))
        return fmt::format("'{}' in line {} has both a thousands separator and a decimal separator",
                           non_numeric_text_, non_numeric_line_);
    if (numbers * 10 < cells_ * 9 || non_numeric_line_ == 0) return {};
    return fmt::format("'{}' in line {} is not a number", non_numeric_text_, non_numeric_line_);
}

void append_cell(std::string& out, std::string_view cell, CellType type) {
    const auto text = trimmed(cell);
    switch (type) {
        case CellType::kText: {
            thread_local model::JsonWriter writer;
            writer.reset();
            writer.string(cell);
            out += writer.text();
            return;
        }
        case CellType::kBoolean:
            out += equals_word(text, "true") ? "true" : "false";
            return;
        case CellType::kNumber:
            for (const char c : text)
                out.push_back(c == ',' ? '.' : c);
            return;
        case CellType::kGroupedInteger:
            std::copy_if(text.begin(), text.end(), std::back_inserter(out),
                         [](char c) { return c != ',' && c != '.'; });
            return;
        case CellType::kInteger:
        case CellType::kJson:
            out += text;
    }
}

bool is_json_number(std::string_view text) {
    std::size_t at = text.starts_with('-') ? 1 : 0;
    const auto integer_digits = digits_at(text, at);
    if (integer_digits == 0 || (integer_digits > 1 && text[at] == '0')) return false;
    at += integer_digits;
    if (at < text.size() && text[at] == '.') {
        const auto decimals = digits_at(text, at + 1);
        if (decimals == 0) return false;
        at += 1 + decimals;
    }
    if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
        ++at;
        if (at < text.size() && (text[at] == '-' || text[at] == '+')) ++at;
        const auto digits = digits_at(text, at);
        if (digits == 0) return false;
        at += digits;
    }
    return at == text.size();
}

Result<std::size_t> append_vector(std::string& out, std::string_view text) {
    const auto list = trimmed(text, " \t\r\n[](){}");
    const auto separators = separators_of(list);
    const bool comma_decimals = separators.find(',') == std::string_view::npos;
    std::size_t count = 0;
    out.push_back('[');
    for (auto at = list.find_first_not_of(separators); at != std::string_view::npos;) {
        const auto end = std::min(list.find_first_of(separators, at), list.size());
        auto word = list.substr(at, end - at);
        if (count++ > 0) out.push_back(',');
        std::string normalized;
        if (comma_decimals && word.find(',') != std::string_view::npos) {
            normalized = word;
            std::replace(normalized.begin(), normalized.end(), ',', '.');
            word = normalized;
        }
        if (is_json_number(word)) {
            out += word;
        } else {
            double number = 0;
            const auto* last = word.data() + word.size();
            const auto read = std::from_chars(word.data(), last, number);
            if (read.ec != std::errc() || read.ptr != last || !std::isfinite(number)) {
                if (word == "...")
                    return Error{ErrorCode::kFormat,
                                 "the vector was truncated ('...') by the program that saved it"};
                return Error{ErrorCode::kFormat,
                             fmt::format("element {} of the vector is not a number: '{}'", count,
                                         truncate_to_width(word, 40))};
            }
            fmt::format_to(std::back_inserter(out), "{}", number);
        }
        at = list.find_first_not_of(separators, end);
    }
    out.push_back(']');
    if (count == 0) return Error{ErrorCode::kFormat, "the vector is empty"};
    return count;
}

bool is_vector(std::string_view text) {
    std::string out;
    const auto count = append_vector(out, text);
    return count.ok() && *count >= 2;
}

}  // namespace qdrantd::cli
