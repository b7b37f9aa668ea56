// SPDX-License-Identifier: Apache-2.0
// Decides when an unreachable peer deserves a warning in the log. Short outages are normal while
// peers restart or join.
// Thread safety: none.
#pragma once

#include <optional>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::p2p {

class OutageTracker {
  public:
    /// Longer than a restart takes.
    static constexpr Duration kWarnAfter = std::chrono::seconds(30);

    /// Call it after each failed attempt. Returns true once per outage, after kWarnAfter.
    bool should_warn(TimePoint now) {
        if (!since_) since_ = now;
        if (warned_ || now - *since_ < kWarnAfter) return false;
        warned_ = true;
        return true;
    }
    void end() {
        since_.reset();
        warned_ = false;
    }

  private:
    std::optional<TimePoint> since_;
    bool warned_ = false;
};

}  // namespace qdrantd::p2p
