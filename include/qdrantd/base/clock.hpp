// SPDX-License-Identifier: Apache-2.0
// The only sources of time. Time-dependent components take a Clock; pure state machines take none.
// Thread safety: all methods may be called from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace qdrantd {

using Duration = std::chrono::nanoseconds;
/// A monotonic time, which is meaningless in other processes.
using TimePoint = std::chrono::time_point<std::chrono::steady_clock, Duration>;

class Clock {
  public:
    virtual ~Clock() = default;
    [[nodiscard]] virtual TimePoint now() const = 0;
    /// Wall-clock microseconds since the Unix epoch. Use it only for display and expiry.
    [[nodiscard]] virtual std::int64_t wall_micros() const = 0;
};

class SystemClock final : public Clock {
  public:
    [[nodiscard]] TimePoint now() const override;
    [[nodiscard]] std::int64_t wall_micros() const override;
    /// Unlike now(), this clock advances while the machine is suspended. Use it for guarantees that
    /// other peers rely on, such as leases. Its values are not comparable with now().
    [[nodiscard]] static TimePoint boot_now();
    static const SystemClock& instance();
};

/// A clock for tests, which moves only when advance() is called.
class ManualClock final : public Clock {
  public:
    [[nodiscard]] TimePoint now() const override { return TimePoint(Duration(nanos_.load())); }
    [[nodiscard]] std::int64_t wall_micros() const override { return nanos_.load() / 1000; }
    void advance(Duration by) { nanos_.fetch_add(by.count()); }

  private:
    std::atomic<std::int64_t> nanos_{1'000'000'000};
};

}  // namespace qdrantd
