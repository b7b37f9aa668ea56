// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/tick_clock.hpp"

#include <algorithm>

namespace qdrantd::shard {

TimePoint TickClock::after(TimePoint now) const {
    const auto earliest = now.time_since_epoch() + tick_ - max_early(tick_) - phase_;
    const auto number = (earliest + tick_ - Duration(1)) / tick_;
    return TimePoint(number * tick_ + phase_);
}

void TickClock::start(TimePoint now) {
    next_ = after(now);
    last_step_end_ = now;
    quiesce_ticks_ = 1;
}

std::uint32_t TickClock::take(TimePoint now) {
    if (now < next_) return 0;
    std::uint32_t ticks = 1;
    // The inputs of the last step may have arrived after the first of these ticks was due.
    const auto second = std::max(next_ + tick_, after(last_step_end_));
    if (quiesce_ticks_ > 1 && now >= second) {
        const auto more = (now - second) / tick_ + 1;
        ticks += static_cast<std::uint32_t>(std::min<Duration::rep>(more, quiesce_ticks_ - 1));
    }
    // Count from now instead of from the due time, because ticks may be late but never early.
    next_ = after(now);
    return ticks;
}

TimePoint TickClock::finish_step(TimePoint now, std::uint32_t quiesce_ticks) {
    last_step_end_ = now;
    quiesce_ticks_ = quiesce_ticks;
    const auto number = (next_.time_since_epoch() - phase_) / tick_;
    const Duration::rep every = quiesce_ticks;
    const auto left = (every - number % every) % every;
    return next_ + left * tick_;
}

}  // namespace qdrantd::shard
