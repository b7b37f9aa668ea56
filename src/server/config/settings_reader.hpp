// SPDX-License-Identifier: Apache-2.0
// Reads typed values from a ConfigTree. Each read() keeps the default if the key is absent, records
// the key as known, and collects errors instead of stopping at the first.
// Thread safety: not thread-safe.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "server/config/config_tree.hpp"
#include "server/config/settings.hpp"

namespace qdrantd {

class SettingsReader {
  public:
    explicit SettingsReader(const ConfigTree& tree) : tree_(tree) {}

    void read(std::string_view key, bool& out);
    void read(std::string_view key, std::string& out);
    void read(std::string_view key, double& out, double lowest, double highest);

    /// Reads an integer. Non-numeric text, or a number that does not fit the type, is an error. A
    /// number outside [lowest, highest] is clamped and reported in a note.
    template <typename T>
    requires(std::is_integral_v<T> &&
             !std::is_same_v<T, bool>) void read(std::string_view key, T& out,
                                                 T lowest = std::numeric_limits<T>::min(),
                                                 T highest = std::numeric_limits<T>::max()) {
        const auto* value = scalar(key, "an integer");
        if (value == nullptr) return;
        using Wide = std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>;
        const auto number = parse_integer(*value, key, Wide{std::numeric_limits<T>::min()},
                                          Wide{std::numeric_limits<T>::max()});
        if (number)
            out =
                static_cast<T>(clamp_with_note(*value, key, *number, Wide{lowest}, Wide{highest}));
    }

    /// Null means "not set".
    template <typename T, typename... Range>
    void read(std::string_view key, std::optional<T>& out, Range... range) {
        const auto* value = tree_.find(key);
        if (value != nullptr && value->kind == ConfigValue::Kind::kNull) {
            known_.emplace_back(key);
            out.reset();
            return;
        }
        T inner = out.value_or(T{});
        const auto errors = errors_.size();
        read(key, inner, range...);
        if (value != nullptr && errors_.size() == errors) out = std::move(inner);
    }

    /// Reads one of the given names, which are case-sensitive.
    template <typename E>
    void read_enum(std::string_view key, E& out,
                   std::initializer_list<std::pair<std::string_view, E>> words) {
        const auto* value = scalar(key, "a word");
        if (value == nullptr) return;
        std::string allowed;
        for (const auto& [word, enumerator] : words) {
            if (value->text == word) {
                out = enumerator;
                return;
            }
            allowed += fmt::format("{}{}", allowed.empty() ? "" : ", ", word);
        }
        add_error(*value, key, fmt::format("expected one of {}, found '{}'", allowed, value->text));
    }

    /// Null means "not set".
    template <typename E>
    void read_enum(std::string_view key, std::optional<E>& out,
                   std::initializer_list<std::pair<std::string_view, E>> words) {
        const auto* value = tree_.find(key);
        if (value != nullptr && value->kind == ConfigValue::Kind::kNull) {
            known_.emplace_back(key);
            out.reset();
            return;
        }
        E word{};
        const auto errors = errors_.size();
        read_enum(key, word, words);
        if (value != nullptr && errors_.size() == errors) out = word;
    }

    /// Reads everything below a key as a JSON object; `out` stays empty if nothing is set. Numbers,
    /// `true` and `false` keep their type, and other scalars become strings.
    void read_object(std::string_view key, std::string& out);

    /// Records an error for a key, with the origin of its value if it has one.
    void add_error(std::string_view key, const std::string& text);

    [[nodiscard]] const ConfigTree& tree() const { return tree_; }
    std::vector<std::string>& errors() { return errors_; }
    std::vector<SettingsDiagnostic>& notes() { return notes_; }
    [[nodiscard]] const std::vector<std::string>& known() const { return known_; }

  private:
    /// Returns the scalar at a key, or null. A list, a map or a YAML null also records an error.
    const ConfigValue* scalar(std::string_view key, std::string_view expected);
    std::optional<std::int64_t> parse_integer(const ConfigValue& value, std::string_view key,
                                              std::int64_t lowest, std::int64_t highest);
    std::optional<std::uint64_t> parse_integer(const ConfigValue& value, std::string_view key,
                                               std::uint64_t lowest, std::uint64_t highest);
    template <typename T>
    T clamp_with_note(const ConfigValue& value, std::string_view key, T number, T lowest,
                      T highest) {
        if (number >= lowest && number <= highest) return number;
        const T clamped = number < lowest ? lowest : highest;
        notes_.push_back(
            {false, fmt::format("{}: {} is {} {}, which is used instead ({})", key, number,
                                number < lowest ? "below" : "above", clamped, value.origin)});
        return clamped;
    }
    void add_error(const ConfigValue& value, std::string_view key, const std::string& text);

    const ConfigTree& tree_;
    std::vector<std::string> errors_;
    std::vector<SettingsDiagnostic> notes_;
    std::vector<std::string> known_;
};

}  // namespace qdrantd
