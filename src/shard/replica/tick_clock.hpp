// SPDX-License-Identifier: Apache-2.0
// Schedules the ticks of a replica. All replicas of a process tick at the same instants, so that
// the process wakes rarely and their messages are batched. Missed ticks are skipped, except that a
// quiescent replica receives those of its sleep at once, before the input that woke it.
// Usage: call start() once. In each step call take(), process that many ticks, handle the inputs,
// and call finish_step().
// Thread safety: not thread-safe.
// Invariants: n ticks span at least n - 1 periods after an event, and n periods after a tick, less
// at most max_early() in total.
#pragma once

#include <cstdint>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::shard {

class TickClock {
  public:
    /// `phase` is the same for the whole process.
    TickClock(Duration tick, Duration phase) : tick_(tick), phase_(phase) {}

    /// The most by which any sequence of ticks may be early in total.
    static constexpr Duration max_early(Duration tick) { return tick / 10; }

    void start(TimePoint now);
    /// Returns the number of ticks to process now, before any other input.
    std::uint32_t take(TimePoint now);
    /// Ends a step and returns when the next one is due: at the next tick if `quiesce_ticks` is 1,
    /// and otherwise at most that many ticks later.
    TimePoint finish_step(TimePoint now, std::uint32_t quiesce_ticks);

  private:
    /// Returns the earliest instant for the tick that follows one processed at `now`.
    [[nodiscard]] TimePoint after(TimePoint now) const;

    const Duration tick_;
    const Duration phase_;
    TimePoint next_{};
    TimePoint last_step_end_{};
    std::uint32_t quiesce_ticks_ = 1;
};

}  // namespace qdrantd::shard
