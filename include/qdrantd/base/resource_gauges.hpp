// SPDX-License-Identifier: Apache-2.0
// Names that several modules share in GET /metrics: what waits for threads, and what memory is for.
// How to use: a member beside what is measured, declared after it. Ownership: borrows the pool,
// which must outlive it. Thread safety: see CallbackGauge.
#pragma once

#include <string_view>
#include <utility>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd {

class QueueGauge {
  public:
    QueueGauge(std::string_view queue, const ThreadPool& pool)
        : gauge_("qdrantd_queue_length", "Tasks that wait for a thread", {{"queue", queue}},
                 [&pool] { return pool.queued(); }) {}

  private:
    const CallbackGauge gauge_;
};

/// `read` gives bytes.
class MemoryGauge {
  public:
    MemoryGauge(std::string_view kind, CallbackGauge::Read read)
        : gauge_("qdrantd_memory_bytes", "Memory by what it is for", {{"kind", kind}},
                 std::move(read)) {}

  private:
    const CallbackGauge gauge_;
};

}  // namespace qdrantd
