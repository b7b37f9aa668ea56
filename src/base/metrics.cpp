// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/metrics.hpp>

#include <map>
#include <memory>
#include <mutex>
#include <variant>

#include <qdrantd/base/assert.hpp>

namespace qdrantd {

namespace {

/// By the address of the gauge.
using Watched = std::map<const CallbackGauge*, CallbackGauge::Read>;
using Value = std::variant<std::unique_ptr<Counter>, std::unique_ptr<Gauge>, Watched>;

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
Kind& find_or_make(std::string_view name, std::string_view help, const std::string& labels) {
    auto& families = registry().families;
    auto family = families.find(name);
    if (family == families.end())
        family = families.emplace(std::string(name), Family{std::string(help), {}}).first;
    auto& values = family->second.by_labels;
    auto value = values.find(labels);
    if (value == values.end()) value = values.emplace(labels, Kind()).first;
    auto* const found = std::get_if<Kind>(&value->second);
    QD_ASSERT(found != nullptr);  // one name, one kind
    return *found;
}

template <typename Metric>
Metric& find_metric(std::string_view name, std::string_view help, MetricLabels labels) {
    std::string written;
    append_labels(written, labels);
    const std::lock_guard lock(registry().mutex);
    auto& metric = find_or_make<std::unique_ptr<Metric>>(name, help, written);
    if (!metric) metric = std::make_unique<Metric>();
    return *metric;
}

struct AddTo {
    MetricText& text;
    std::string_view labels;

    void operator()(const std::unique_ptr<Counter>& one) const {
        text.add_formatted(labels, one->value());
    }
    void operator()(const std::unique_ptr<Gauge>& one) const {
        text.add_formatted(labels, one->value());
    }
    void operator()(const Watched& all) const {
        std::uint64_t sum = 0;
        for (const auto& [gauge, read] : all)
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
    find_or_make<Watched>(name, help, labels_).emplace(this, std::move(read));
}

CallbackGauge::~CallbackGauge() {
    const std::lock_guard lock(registry().mutex);
    auto& families = registry().families;
    const auto family = families.find(name_);
    auto& values = family->second.by_labels;
    const auto value = values.find(labels_);
    auto& watched = std::get<Watched>(value->second);
    watched.erase(this);
    if (watched.empty()) values.erase(value);
    if (values.empty()) families.erase(family);
}

void render_metrics(MetricText& text) {
    const std::lock_guard lock(registry().mutex);
    for (const auto& [name, family] : registry().families) {
        const bool counts =
            std::holds_alternative<std::unique_ptr<Counter>>(family.by_labels.begin()->second);
        text.begin(name, counts ? "counter" : "gauge", family.help);
        for (const auto& [labels, value] : family.by_labels)
            std::visit(AddTo{text, labels}, value);
    }
}

std::string render_metrics(std::string_view prefix) {
    MetricText text{std::string(prefix)};
    render_metrics(text);
    return text.take();
}

}  // namespace qdrantd
