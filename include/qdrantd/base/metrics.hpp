// SPDX-License-Identifier: Apache-2.0
// Process-wide counters and gauges by name, written out in the Prometheus text format. Names:
// qdrantd_<module>_<noun>_<unit>. Thread safety: all methods. Ownership: the registry keeps every
// counter and gauge until the process ends; references stay valid. A CallbackGauge is its owner's.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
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

/// Finds or makes the metric of that name and those labels. `help` is taken from the first call.
/// Labels are for values that are few and stay the same: there is no way to take a metric back.
Counter& counter(std::string_view name, std::string_view help, MetricLabels labels = {});
Gauge& gauge(std::string_view name, std::string_view help, MetricLabels labels = {});

/// Something that is measured only when metrics are written: the length of a queue, the size of a
/// cache. Several of the same name and labels are shown as their sum. `read` is called from any
/// thread until the destructor returns, under a lock: it must be quick, and use no other metric.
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

/// All metrics, sorted by name.
void render_metrics(MetricText& text);
std::string render_metrics(std::string_view prefix = "");

}  // namespace qdrantd
