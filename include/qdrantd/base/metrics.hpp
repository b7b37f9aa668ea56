// SPDX-License-Identifier: Apache-2.0
// A process-wide registry of counters and gauges, rendered in the Prometheus text format. Names
// follow the pattern qdrantd_<module>_<noun>_<unit>.
// Thread safety: all methods are thread-safe.
// Ownership: the registry keeps every counter and gauge until the process exits, so references stay
// valid. A CallbackGauge belongs to its creator.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <qdrantd/base/metric_text.hpp>

namespace qdrantd {

class Counter {
  public:
    void add(std::uint64_t by = 1) { value_.fetch_add(by, std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t value() const { return value_.load(std::memory_order_relaxed); }

  private:
    std::atomic<std::uint64_t> value_{0};
};

class Gauge {
  public:
    void set(std::int64_t v) { value_.store(v, std::memory_order_relaxed); }
    void add(std::int64_t by) { value_.fetch_add(by, std::memory_order_relaxed); }
    [[nodiscard]] std::int64_t value() const { return value_.load(std::memory_order_relaxed); }

  private:
    std::atomic<std::int64_t> value_{0};
};

/// Finds or creates the metric with this name and these labels. `help` is taken from the first
/// call. Labels must have a low cardinality, because a metric is never removed.
Counter& counter(std::string_view name, std::string_view help, MetricLabels labels = {});
Gauge& gauge(std::string_view name, std::string_view help, MetricLabels labels = {});

/// A gauge that is sampled only when metrics are rendered, such as a queue length or a cache size.
/// Gauges with the same name and labels are summed. `read` is called under a lock, from any thread,
/// until the destructor returns, so it must be fast and must not use other metrics.
class CallbackGauge {
  public:
    using Read = std::function<std::uint64_t()>;
    CallbackGauge(std::string_view name, std::string_view help, MetricLabels labels, Read read);
    ~CallbackGauge();
    CallbackGauge(const CallbackGauge&) = delete;
    CallbackGauge& operator=(const CallbackGauge&) = delete;

  private:
    std::string name_, labels_;
};

/// Returns the values of the callback gauges called `name`, by the value of their only label.
std::map<std::string, std::uint64_t> read_callback_gauges(std::string_view name);

/// Renders all metrics, sorted by name.
void render_metrics(MetricText& text);
std::string render_metrics(std::string_view prefix = "");

}  // namespace qdrantd
