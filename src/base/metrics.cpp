// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/metrics.hpp>

#include <map>
#include <memory>
#include <mutex>
#include <variant>

#include <qdrantd/base/assert.hpp>

namespace qdrantd {

namespace {

/// The callbacks of one series, keyed by the address of their gauge.
using Callbacks = std::map<const CallbackGauge*, CallbackGauge::Read>;
using Value = std::variant<std::unique_ptr<Counter>, std::unique_ptr<Gauge>, Callbacks>;

struct Family {
    std::string help;
    std::map<std::string, Value, std::less<>> by_labels;  // never empty
};

struct Registry {
    std::mutex mutex;
    std::map<std::string, Family, std::less<>> families;
};

Registry& registry() {
    static Registry instance;
    return instance;
}

/// REQUIRES: the registry is locked.
template <typename Kind>
Kind& find_or_create(std::string_view name, std::string_view help, const std::string& labels) {
    auto& families = registry().families;
    auto family = families.find(name);
    if (family == families.end())
        family = families.emplace(std::string(name), Family{std::string(help), {}}).first;
    auto& values = family->second.by_labels;
    auto value = values.find(labels);
    if (value == values.end()) value = values.emplace(labels, Kind()).first;
    auto* const found = std::get_if<Kind>(&value->second);
    QD_ASSERT(found != nullptr);  // a name must not be used for two kinds of metric
    return *found;
}

template <typename Metric>
Metric& find_metric(std::string_view name, std::string_view help, MetricLabels labels) {
    std::string label_text;
    append_labels(label_text, labels);
    const std::lock_guard lock(registry().mutex);
    auto& metric = find_or_create<std::unique_ptr<Metric>>(name, help, label_text);
    if (!metric) metric = std::make_unique<Metric>();
    return *metric;
}

struct SampleWriter {
    MetricText& text;
    std::string_view labels;

    void operator()(const std::unique_ptr<Counter>& metric) const {
        text.add_formatted(labels, metric->value());
    }
    void operator()(const std::unique_ptr<Gauge>& metric) const {
        text.add_formatted(labels, metric->value());
    }
    void operator()(const Callbacks& callbacks) const {
        std::uint64_t sum = 0;
        for (const auto& [gauge, read] : callbacks)
            sum += read();
        text.add_formatted(labels, sum);
    }
};

}  // namespace

Counter& counter(std::string_view name, std::string_view help, MetricLabels labels) {
    return find_metric<Counter>(name, help, labels);
}

Gauge& gauge(std::string_view name, std::string_view help, MetricLabels labels) {
    return find_metric<Gauge>(name, help, labels);
}

CallbackGauge::CallbackGauge(std::string_view name, std::string_view help, MetricLabels labels,
                             Read read)
    : name_(name) {
    append_labels(labels_, labels);
    const std::lock_guard lock(registry().mutex);
    find_or_create<Callbacks>(name, help, labels_).emplace(this, std::move(read));
}

CallbackGauge::~CallbackGauge() {
    const std::lock_guard lock(registry().mutex);
    auto& families = registry().families;
    const auto family = families.find(name_);
    auto& values = family->second.by_labels;
    const auto value = values.find(labels_);
    auto& callbacks = std::get<Callbacks>(value->second);
    callbacks.erase(this);
    if (callbacks.empty()) values.erase(value);
    if (values.empty()) families.erase(family);
}

std::map<std::string, std::uint64_t> read_callback_gauges(std::string_view name) {
    std::map<std::string, std::uint64_t> values;
    const std::lock_guard lock(registry().mutex);
    const auto family = registry().families.find(name);
    if (family == registry().families.end()) return values;
    for (const auto& [labels, value] : family->second.by_labels) {
        const auto begin = labels.find('"') + 1;
        auto& sum = values[labels.substr(begin, labels.rfind('"') - begin)];
        for (const auto& [gauge, read] : std::get<Callbacks>(value))
            sum += read();
    }
    return values;
}

void render_metrics(MetricText& text) {
    const std::lock_guard lock(registry().mutex);
    for (const auto& [name, family] : registry().families) {
        const bool is_counter =
            std::holds_alternative<std::unique_ptr<Counter>>(family.by_labels.begin()->second);
        text.begin(name, is_counter ? "counter" : "gauge", family.help);
        for (const auto& [labels, value] : family.by_labels)
            std::visit(SampleWriter{text, labels}, value);
    }
}

std::string render_metrics(std::string_view prefix) {
    MetricText text{std::string(prefix)};
    render_metrics(text);
    return text.take();
}

}  // namespace qdrantd
