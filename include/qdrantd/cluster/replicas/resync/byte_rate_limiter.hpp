// SPDX-License-Identifier: Apache-2.0
// Bytes per second that all who send files share. How to use: reserve() says how long to wait
// before the bytes go out; parts of at most part_bytes() keep that wait short. Thread safety: all
// methods. Errors: none.
#pragma once

#include <algorithm>
#include <cstdint>
#include <mutex>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

class ByteRateLimiter {
  public:
    /// 0: no limit.
    explicit ByteRateLimiter(std::uint64_t bytes_per_sec) : bytes_per_sec_(bytes_per_sec) {}

    /// An eighth of a second's bytes, and 4 KiB at least.
    [[nodiscard]] std::uint64_t part_bytes(std::uint64_t most) const {
        if (bytes_per_sec_ == 0) return most;
        return std::min(most, std::max<std::uint64_t>(bytes_per_sec_ / 8, 4096));
    }

    Duration reserve(std::uint64_t bytes, TimePoint now) {
        if (bytes_per_sec_ == 0) return Duration::zero();
        const auto seconds = static_cast<double>(bytes) / static_cast<double>(bytes_per_sec_);
        const std::lock_guard lock(mutex_);
        // What was not used before is not made up for.
        const auto begin = std::max(next_, now);
        next_ =
            begin + std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
        return begin - now;
    }

  private:
    const std::uint64_t bytes_per_sec_;
    std::mutex mutex_;
    TimePoint next_{};
};

}  // namespace qdrantd::cluster
