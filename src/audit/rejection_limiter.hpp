// SPDX-License-Identifier: Apache-2.0
// Which refused requests get a line of their own: so many a minute, since whoever has no key can be
// refused as often as he likes. The others are counted, and told of by one line. Thread safety:
// none. Limits: remembers kAddressesMax addresses. Times are arguments.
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
    static constexpr std::uint64_t kLoggedMax = 60;  // within kWindow
    static constexpr Duration kWindow = std::chrono::minutes(1);
    static constexpr std::size_t kAddressesMax = 1000;

    /// Whether the request gets a line. If not, it is counted.
    bool should_log(std::string_view remote, TimePoint now);
    /// When take() has something to tell; TimePoint::max() while nothing is counted.
    [[nodiscard]] TimePoint due() const { return due_; }
    [[nodiscard]] std::uint64_t suppressed() const { return suppressed_; }
    /// What the line says of those counted, which are forgotten with that. REQUIRES: there are any.
    std::string take();

  private:
    TimePoint begin_{};  // of the window
    std::uint64_t logged_ = 0;
    TimePoint due_ = TimePoint::max();
    std::uint64_t suppressed_ = 0;
    std::unordered_set<std::string> addresses_;  // of those counted
};

}  // namespace qdrantd::audit
