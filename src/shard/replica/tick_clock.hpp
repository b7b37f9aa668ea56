// SPDX-License-Identifier: Apache-2.0
// When a copy's ticks are due. All copies of a process tick at the same instants, so that it wakes
// seldom, and what they send travels together. A tick that was carried out late is left out rather
// than made up for; only a copy that rested gets those of its rest at once, in front of whatever
// woke it. How to use: start(); then in each turn of the lane take() first, carry that many ticks
// out, handle the inputs, and ask finish_step() at the end. Thread safety: none. Ownership: a value.
// Invariant: n ticks that follow an event take at least n - 1 periods from it, and n from a tick,
// but for max_early() over all of them.
#pragma once

#include <cstdint>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::shard {

class TickClock {
  public:
    /// `phase`: of the process.
    TickClock(Duration tick, Duration phase) : tick_(tick), phase_(phase) {}

    /// By how much any number of ticks together may come early.
    static constexpr Duration max_early(Duration tick) { return tick / 10; }

    void start(TimePoint now);
    /// Ticks to carry out now, before any other input.
    std::uint32_t take(TimePoint now);
    /// The turn ended at `now`. When the next one must come: at the next tick, or where the copy
    /// rests for up to `quiesce_ticks` ticks (else 1) at the last of them.
    TimePoint finish_step(TimePoint now, std::uint32_t quiesce_ticks);

  private:
    /// The first instant for a tick after one that was carried out at `now`.
    [[nodiscard]] TimePoint after(TimePoint now) const;

    const Duration tick_;
    const Duration phase_;
    TimePoint next_{};
    TimePoint last_step_end_{};
    std::uint32_t quiesce_ticks_ = 1;
};

}  // namespace qdrantd::shard
