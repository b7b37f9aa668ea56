// SPDX-License-Identifier: Apache-2.0
// Rate-limits the audit lines of rejected requests, because a client without a key can cause any
// number of them. Rejections above the limit are counted and summarized in one line.
// Thread safety: not thread-safe. The caller supplies the time.
// Limits: remembers at most kAddressesMax addresses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::audit {

class RejectionLimiter {
  public:
    static constexpr std::uint64_t kLoggedMax = 60;  // per kWindow
    static constexpr Duration kWindow = std::chrono::minutes(1);
    static constexpr std::size_t kAddressesMax = 1000;

    /// Returns whether the rejection gets its own line. If not, it is counted as suppressed.
    bool should_log(std::string_view remote, TimePoint now);
    /// When the summary is due, or TimePoint::max() while nothing is suppressed.
    [[nodiscard]] TimePoint due() const { return due_; }
    [[nodiscard]] std::uint64_t suppressed() const { return suppressed_; }
    /// Returns the summary and resets the count. REQUIRES: suppressed() > 0.
    std::string take();

  private:
    TimePoint begin_{};  // the start of the current window
    std::uint64_t logged_ = 0;
    TimePoint due_ = TimePoint::max();
    std::uint64_t suppressed_ = 0;
    std::unordered_set<std::string> addresses_;  // the sources of the suppressed rejections
};

}  // namespace qdrantd::audit
