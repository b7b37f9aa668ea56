// SPDX-License-Identifier: Apache-2.0
// Metrics as Prometheus reads them. How to use: begin() a family, add() its samples, and the next
// family; a family without samples leaves no trace. Thread safety: none; a value. Errors: none.
// Source: Prometheus' text format 0.0.4.
#pragma once

#include <initializer_list>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace qdrantd {

using MetricLabels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

/// `{name="value",…}`; nothing without labels. One with an empty value is left out, which means the
/// same. Of a value, only the backslash, the quote and the end of a line are written as escapes:
/// readers refuse a whole page for any other.
void append_labels(std::string& out, MetricLabels labels);

class MetricText {
  public:
    /// `prefix` is put before every name.
    explicit MetricText(std::string prefix = {}) : prefix_(std::move(prefix)) {}

    /// `type`: `counter`, `gauge`, `histogram`.
    void begin(std::string_view name, std::string_view type, std::string_view help) {
        name_ = prefix_;
        name_ += name;
        type_ = type;
        help_ = help;
        begun_ = false;
    }
    /// `part`: of a histogram, `_bucket`, `_sum` or `_count`.
    template <typename Number>
    void add(MetricLabels labels, Number value, std::string_view part = {}) {
        std::string text;
        append_labels(text, labels);
        add_formatted(text, value, part);
    }
    template <typename Number>
    void add(Number value) {
        add_formatted({}, value, {});
    }
    /// `labels` as append_labels() wrote them.
    template <typename Number>
    void add_formatted(std::string_view labels, Number value, std::string_view part = {}) {
        begin_family();
        fmt::format_to(std::back_inserter(text_), "{}{}{} {}\n", name_, part, labels, value);
    }
    /// A family with one sample.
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
    std::string name_, type_, help_;  // of the family
    bool begun_ = false;
};

}  // namespace qdrantd
