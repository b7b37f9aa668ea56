// SPDX-License-Identifier: Apache-2.0
// What the background did for the points of a shard, as far back as there is room; gone when the
// shard is closed. How to use: ask now() when work begins and add() it when it has ended. Thread
// safety: all methods. Ownership: owns the list.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/segment.hpp>
#include <qdrantd/model/report/optimization.hpp>

namespace qdrantd::shard {

class OptimizationLog {
  public:
    static constexpr std::size_t kEntriesMax = 64;
    /// Indexing goes on by itself as points come: turns with no longer a pause count as one.
    static constexpr std::int64_t kCoalesceMicros = 1'000'000;

    explicit OptimizationLog(const Clock& clock = SystemClock::instance()) : clock_(clock) {}

    [[nodiscard]] std::int64_t now() const { return clock_.wall_micros(); }
    /// What began at `started` and ends now; `state`: the segment after it.
    void add(model::Optimization::Kind kind, std::int64_t started, const Status& end,
             const segment::IndexingProgress& state);
    /// The newest first.
    [[nodiscard]] std::vector<model::Optimization> list() const;

  private:
    const Clock& clock_;
    Guarded<std::deque<model::Optimization>> ended_;  // the newest first
};

}  // namespace qdrantd::shard
