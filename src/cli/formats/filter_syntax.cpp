// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/filter_syntax.hpp"

#include <array>
#include <charconv>
#include <vector>

#include <fmt/format.h>

#include "cli/formats/column_profile.hpp"
#include "cli/formats/json.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct Value {
    std::string text;
    bool quoted = false;
};

struct Condition {
    std::string key, op;
    std::vector<Value> values;
};

struct Operator {
    std::string_view text, range;
};
// Longer operators come first, so that `>=` is not parsed as `>`.
constexpr std::array<Operator, 6> kOperators{
    {{"!=", ""}, {">=", "gte"}, {"<=", "lte"}, {"=", ""}, {">", "gt"}, {"<", "lt"}}};

std::string_view range_key(std::string_view op) {
    for (const auto& known : kOperators) {
        if (known.text == op) return known.range;
    }
    return {};
}

/// Consumes one value, which is either quoted or ends at whitespace or a comma.
Result<Value> take_value(std::string_view& rest) {
    if (rest.empty() || (rest.front() != '"' && rest.front() != '\'')) {
        const auto end = std::min(rest.find_first_of(" \t\r\n,"), rest.size());
        Value value{std::string(rest.substr(0, end)), false};
        rest.remove_prefix(end);
        return value;
    }
    const auto end = rest.find(rest.front(), 1);
    if (end == std::string_view::npos)
        return Error{ErrorCode::kBadInput, fmt::format("the quote in {} is never closed", rest)};
    Value value{std::string(rest.substr(1, end - 1)), true};
    rest.remove_prefix(end + 1);
    return value;
}

Result<Condition> take_condition(std::string_view& rest) {
    const auto at = rest.find_first_of("=<>!");
    const auto space = rest.find_first_of(kBlanks);
    Condition condition;
    if (at != std::string_view::npos && at < space) {
        for (const auto& known : kOperators) {
            if (rest.substr(at).starts_with(known.text)) {
                condition.op = known.text;
                break;
            }
        }
    }
    if (condition.op.empty() || at == 0) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("'{}' is not a condition; examples: city=Berlin, year>=2020, tag!=old",
                        rest.substr(0, space))};
    }
    condition.key = rest.substr(0, at);
    rest.remove_prefix(at + condition.op.size());
    for (;;) {
        QD_ASSIGN(auto value, take_value(rest));
        if (value.text.empty() && !value.quoted) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("{}{} has no value", condition.key, condition.op)};
        }
        condition.values.push_back(std::move(value));
        if (!rest.starts_with(',')) return condition;
        rest.remove_prefix(1);
    }
}

bool is_integer(const std::string& text) {
    std::int64_t number = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    return is_json_number(text) && read.ec == std::errc() && read.ptr == text.data() + text.size();
}

std::string match_of(const Value& value) {
    const bool plain =
        !value.quoted && (is_integer(value.text) || value.text == "true" || value.text == "false");
    return plain ? value.text : json_text(value.text);
}

std::string with_key(const Condition& condition, std::string_view kind, model::JsonMembers clause) {
    return json_text({{"key", condition.key}, {kind, clause}});
}

/// Converts `=` or `!=` with one or more values.
std::string equal_json(const Condition& condition) {
    const auto& first = condition.values.front();
    if (condition.values.size() > 1) {
        std::vector<std::string> alternatives;
        for (const auto& value : condition.values)
            alternatives.push_back(match_of(value));
        return with_key(condition, "match", {{"any", RawJson{json_array(alternatives)}}});
    }
    // The API cannot match floats, so use a range that contains only this value.
    if (!first.quoted && is_json_number(first.text) && !is_integer(first.text)) {
        return with_key(condition, "range",
                        {{"gte", RawJson{first.text}}, {"lte", RawJson{first.text}}});
    }
    return with_key(condition, "match", {{"value", RawJson{match_of(first)}}});
}

Result<std::string> range_json(const Condition& condition) {
    const auto& value = condition.values.front();
    if (condition.values.size() > 1) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("{}{} takes one value", condition.key, condition.op)};
    }
    // Anything but a number is sent as a datetime, which the server validates.
    const auto text =
        !value.quoted && is_json_number(value.text) ? value.text : json_text(value.text);
    return with_key(condition, "range", {{range_key(condition.op), RawJson{text}}});
}

}  // namespace

Result<std::string> filter_json(std::string_view text) {
    auto rest = text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
    if (rest.starts_with('{')) {
        const auto parsed = Json::parse(rest);
        if (parsed.ok()) return std::string(rest);
        return Error{ErrorCode::kBadInput,
                     fmt::format("the filter is not valid JSON: {}", parsed.error().message)};
    }
    std::vector<std::string> must;
    std::vector<std::string> must_not;
    while (!rest.empty()) {
        QD_ASSIGN(const auto condition, take_condition(rest));
        if (condition.op == "=" || condition.op == "!=") {
            (condition.op == "=" ? must : must_not).push_back(equal_json(condition));
        } else {
            QD_ASSIGN(auto range, range_json(condition));
            must.push_back(std::move(range));
        }
        const auto next = rest.find_first_not_of(kBlanks);
        if (next == 0)
            return Error{ErrorCode::kBadInput, fmt::format("a space is missing before '{}'", rest)};
        rest.remove_prefix(std::min(next, rest.size()));
    }
    return json_text({{"must", only_if(!must.empty(), RawJson{json_array(must)})},
                      {"must_not", only_if(!must_not.empty(), RawJson{json_array(must_not)})}});
}

}  // namespace qdrantd::cli
