// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/clock.hpp>

#include <ctime>

namespace qdrantd {

TimePoint SystemClock::now() const { return std::chrono::steady_clock::now(); }

TimePoint SystemClock::boot_now() {
    timespec time{};
    ::clock_gettime(CLOCK_BOOTTIME, &time);
    return TimePoint(std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec));
}

std::int64_t SystemClock::wall_micros() const {
    return std::chrono::duration_cast<std::chrono::microseconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
}

const SystemClock& SystemClock::instance() {
    static const SystemClock clock;
    return clock;
}

}  // namespace qdrantd
