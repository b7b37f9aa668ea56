// SPDX-License-Identifier: Apache-2.0
// Gauges that several modules share in GET /metrics: queue lengths and memory usage by purpose.
// Usage: declare the gauge as a member after the object that it measures.
// Ownership: QueueGauge borrows the pool, which must outlive it.
// Thread safety: see CallbackGauge.
#pragma once

#include <string_view>
#include <utility>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd {

class QueueGauge {
  public:
    /// `pool` is a ThreadPool or a TaskQueue.
    QueueGauge(std::string_view queue, const auto& pool)
        : gauge_("qdrantd_queue_length", "Tasks waiting for a thread", {{"queue", queue}},
                 [&pool] { return pool.queued(); }) {}

  private:
    const CallbackGauge gauge_;
};

/// `read` returns bytes.
class MemoryGauge {
  public:
    MemoryGauge(std::string_view kind, CallbackGauge::Read read)
        : gauge_("qdrantd_memory_bytes", "Memory usage by purpose", {{"kind", kind}},
                 std::move(read)) {}
    /// Returns the bytes by kind.
    static auto read_all() { return read_callback_gauges("qdrantd_memory_bytes"); }

  private:
    const CallbackGauge gauge_;
};

}  // namespace qdrantd
