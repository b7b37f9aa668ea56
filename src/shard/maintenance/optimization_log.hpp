// SPDX-License-Identifier: Apache-2.0
// A bounded, in-memory history of a shard's finished optimizations.
// Usage: call now() when an optimization starts, and add() when it ends.
// Thread safety: all methods are thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/report/optimization.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::shard {

class OptimizationLog {
  public:
    static constexpr std::size_t kEntriesMax = 64;
    /// Indexing runs that are at most this far apart are merged into one entry.
    static constexpr std::int64_t kCoalesceMicros = 1'000'000;

    explicit OptimizationLog(const Clock& clock = SystemClock::instance()) : clock_(clock) {}

    [[nodiscard]] std::int64_t now() const { return clock_.wall_micros(); }
    /// Records an optimization that ends now. `state` describes the segment afterwards.
    void add(model::Optimization::Kind kind, std::int64_t started, const Status& end,
             const segment::IndexingProgress& state);
    /// Returns the newest entry first.
    [[nodiscard]] std::vector<model::Optimization> list() const;

  private:
    const Clock& clock_;
    Guarded<std::deque<model::Optimization>> ended_;  // newest first
};

}  // namespace qdrantd::shard
