// SPDX-License-Identifier: Apache-2.0
#include "server/config/settings_reader.hpp"

#include <cctype>
#include <charconv>
#include <cmath>
#include <map>

namespace qdrantd {

namespace {

/// Parses the boolean words, ignoring case.
std::optional<bool> to_bool(std::string_view text) {
    std::string word(text);
    for (char& c : word)
        c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (word == "1" || word == "true" || word == "on" || word == "yes") return true;
    if (word == "0" || word == "false" || word == "off" || word == "no") return false;
    return std::nullopt;
}

template <typename T>
std::optional<T> to_number(std::string_view text) {
    T number{};
    if (text.starts_with('+')) text.remove_prefix(1);
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    return number;
}

template <typename T>
std::optional<T> to_integer(std::string_view text) {
    if (const auto number = to_number<T>(text)) return number;
    // As in Qdrant, the boolean words count as 1 and 0.
    if (const auto word = to_bool(text)) return static_cast<T>(*word ? 1 : 0);
    return std::nullopt;
}

using Leaves = std::vector<std::pair<std::string, const ConfigValue*>>;

std::string json_of_scalar(const std::string& text) {
    double number = 0;
    const auto* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    const bool is_number = read.ec == std::errc() && read.ptr == end && std::isfinite(number) &&
                           std::isdigit(static_cast<unsigned char>(text.back())) != 0;
    if (is_number || text == "true" || text == "false") return text;
    std::string quoted = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\') quoted.push_back('\\');
        quoted.push_back(c);
    }
    return quoted + "\"";
}

/// Builds nested JSON objects from dotted keys.
std::string json_of(const Leaves& leaves) {
    std::map<std::string, Leaves> inner;
    for (const auto& [name, value] : leaves) {
        const auto dot = name.find('.');
        auto& below = inner[name.substr(0, dot)];
        below.emplace_back(dot == std::string::npos ? "" : name.substr(dot + 1), value);
    }
    std::string out = "{";
    for (const auto& [name, below] : inner) {
        const bool leaf = below.front().first.empty();
        out += fmt::format("{}\"{}\":{}", out.size() > 1 ? "," : "", name,
                           leaf ? json_of_scalar(below.front().second->text) : json_of(below));
    }
    return out + "}";
}

}  // namespace

const ConfigValue* SettingsReader::scalar(std::string_view key, std::string_view expected) {
    known_.emplace_back(key);
    const auto* value = tree_.find(key);
    if (value == nullptr) {
        // A map in place of a scalar is an error.
        const auto below = std::string(key) + ".";
        const auto it = tree_.values().lower_bound(below);
        if (it != tree_.values().end() && it->first.starts_with(below)) {
            add_error(it->second, key, fmt::format("expected {}, found keys below it", expected));
        }
        return nullptr;
    }
    if (value->kind == ConfigValue::Kind::kScalar) return value;
    add_error(*value, key,
              fmt::format("expected {}, found {}", expected,
                          value->kind == ConfigValue::Kind::kList ? "a list" : "null"));
    return nullptr;
}

void SettingsReader::read(std::string_view key, bool& out) {
    const auto* value = scalar(key, "true or false");
    if (value == nullptr) return;
    const auto word = to_bool(value->text);
    if (!word) {
        add_error(*value, key, fmt::format("expected true or false, found '{}'", value->text));
        return;
    }
    out = *word;
}

void SettingsReader::read(std::string_view key, std::string& out) {
    const auto* value = scalar(key, "text");
    if (value != nullptr) out = value->text;
}

void SettingsReader::read(std::string_view key, double& out, double lowest, double highest) {
    const auto* value = scalar(key, "a number");
    if (value == nullptr) return;
    const auto number = to_number<double>(value->text);
    if (!number || !std::isfinite(*number)) {
        add_error(*value, key, fmt::format("expected a number, found '{}'", value->text));
        return;
    }
    out = clamp_with_note(*value, key, *number, lowest, highest);
}

void SettingsReader::read_object(std::string_view key, std::string& out) {
    known_.emplace_back(key);
    if (const auto* value = tree_.find(key)) {
        if (value->kind != ConfigValue::Kind::kNull) add_error(*value, key, "expected a map");
        return;
    }
    const auto prefix = std::string(key) + ".";
    Leaves leaves;
    for (const auto& [name, value] : tree_.values()) {
        if (!name.starts_with(prefix)) continue;
        known_.push_back(name);
        if (value.kind == ConfigValue::Kind::kList) {
            add_error(value, name, "expected a single value");
        } else if (value.kind == ConfigValue::Kind::kScalar) {
            leaves.emplace_back(name.substr(prefix.size()), &value);
        }
    }
    if (!leaves.empty()) out = json_of(leaves);
}

std::optional<std::int64_t> SettingsReader::parse_integer(const ConfigValue& value,
                                                          std::string_view key, std::int64_t lowest,
                                                          std::int64_t highest) {
    const auto number = to_integer<std::int64_t>(value.text);
    if (number && *number >= lowest && *number <= highest) return number;
    add_error(
        value, key,
        fmt::format("expected an integer from {} to {}, found '{}'", lowest, highest, value.text));
    return std::nullopt;
}

std::optional<std::uint64_t> SettingsReader::parse_integer(const ConfigValue& value,
                                                           std::string_view key,
                                                           std::uint64_t lowest,
                                                           std::uint64_t highest) {
    const auto number = to_integer<std::uint64_t>(value.text);
    if (number && *number >= lowest && *number <= highest) return number;
    add_error(
        value, key,
        fmt::format("expected an integer from {} to {}, found '{}'", lowest, highest, value.text));
    return std::nullopt;
}

void SettingsReader::add_error(const ConfigValue& value, std::string_view key,
                               const std::string& text) {
    errors_.push_back(fmt::format("{}: {} ({})", key, text, value.origin));
}

void SettingsReader::add_error(std::string_view key, const std::string& text) {
    const auto* value = tree_.find(key);
    if (value != nullptr) {
        add_error(*value, key, text);
    } else {
        errors_.push_back(fmt::format("{}: {}", key, text));
    }
}

}  // namespace qdrantd
