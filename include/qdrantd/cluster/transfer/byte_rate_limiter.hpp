// SPDX-License-Identifier: Apache-2.0
// Limits the byte rate that all outgoing file transfers share.
// How to use: reserve() returns how long to wait before sending the bytes. Parts of at most
// part_bytes() keep that wait short.
// Thread safety: all methods.
#pragma once

#include <algorithm>
#include <cstdint>
#include <mutex>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

class ByteRateLimiter {
  public:
    /// A rate of 0 means unlimited.
    explicit ByteRateLimiter(std::uint64_t bytes_per_sec) : bytes_per_sec_(bytes_per_sec) {}

    /// Returns the bytes of an eighth of a second, at least 4 KiB, but no more than `limit`.
    [[nodiscard]] std::uint64_t part_bytes(std::uint64_t limit) const {
        if (bytes_per_sec_ == 0) return limit;
        return std::min(limit, std::max<std::uint64_t>(bytes_per_sec_ / 8, 4096));
    }

    Duration reserve(std::uint64_t bytes, TimePoint now) {
        if (bytes_per_sec_ == 0) return Duration::zero();
        const auto seconds = static_cast<double>(bytes) / static_cast<double>(bytes_per_sec_);
        const std::lock_guard lock(mutex_);
        // Unused capacity does not accumulate.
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
