// SPDX-License-Identifier: Apache-2.0
// Writes metrics in the Prometheus text format 0.0.4.
// Usage: begin() a family, add() its samples, then begin() the next one. A family without samples
// is omitted.
// Thread safety: not thread-safe.
#pragma once

#include <initializer_list>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace qdrantd {

using MetricLabels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

/// Appends `{name="value",…}`, or nothing if there are no labels. A label with an empty value is
/// omitted, which Prometheus treats as equivalent. Only backslashes, quotes and line feeds are
/// escaped, because parsers reject the whole page for any other escape sequence.
void append_labels(std::string& out, MetricLabels labels);

class MetricText {
  public:
    /// `prefix` is prepended to every metric name.
    explicit MetricText(std::string prefix = {}) : prefix_(std::move(prefix)) {}

    /// `type` is `counter`, `gauge` or `histogram`.
    void begin(std::string_view name, std::string_view type, std::string_view help) {
        name_ = prefix_;
        name_ += name;
        type_ = type;
        help_ = help;
        begun_ = false;
    }
    /// For histograms, `suffix` is `_bucket`, `_sum` or `_count`.
    template <typename Number>
    void add(MetricLabels labels, Number value, std::string_view suffix = {}) {
        std::string text;
        append_labels(text, labels);
        add_formatted(text, value, suffix);
    }
    template <typename Number>
    void add(Number value) {
        add_formatted({}, value, {});
    }
    /// REQUIRES: `labels` was produced by append_labels().
    template <typename Number>
    void add_formatted(std::string_view labels, Number value, std::string_view suffix = {}) {
        begin_family();
        fmt::format_to(std::back_inserter(text_), "{}{}{} {}\n", name_, suffix, labels, value);
    }
    /// Writes a family with a single sample.
    template <typename Number>
    void gauge(std::string_view name, std::string_view help, Number value) {
        begin(name, "gauge", help);
        add(value);
    }
    template <typename Number>
    void counter(std::string_view name, std::string_view help, Number value) {
        begin(name, "counter", help);
        add(value);
    }

    [[nodiscard]] const std::string& text() const { return text_; }
    [[nodiscard]] std::string take() { return std::move(text_); }

  private:
    void begin_family();

    const std::string prefix_;
    std::string text_;
    std::string name_, type_, help_;  // of the current family
    bool begun_ = false;
};

}  // namespace qdrantd
