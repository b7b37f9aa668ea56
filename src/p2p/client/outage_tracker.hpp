// SPDX-License-Identifier: Apache-2.0
// When the log says that a peer is out of reach. Peers are restarted and join without anybody's
// doing wrong, so what ends soon is no warning. Thread safety: none.
#pragma once

#include <optional>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::p2p {

class OutageTracker {
  public:
    /// Longer than a restart takes.
    static constexpr Duration kWarnAfter = std::chrono::seconds(30);

    /// After each try that failed. True once: it has become long.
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
