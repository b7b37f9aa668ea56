// SPDX-License-Identifier: Apache-2.0
// The log of this process as its API shows and changes it. Thread safety: all methods. Errors: see
// rest::LogControl.
#pragma once

#include <mutex>

#include <qdrantd/api/rest/log_control.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

class RuntimeLogControl final : public rest::LogControl {
  public:
    /// `terminal` tells whether stdout is one.
    RuntimeLogControl(LoggerSettings settings, bool terminal)
        : settings_(std::move(settings)), terminal_(terminal) {}

    [[nodiscard]] rest::LogConfig config() const override;
    Status change(const rest::LogConfig& wanted) override;

  private:
    mutable std::mutex mutex_;
    LoggerSettings settings_;
    const bool terminal_;
};

/// What is set in `wanted` replaces the same in `settings`.
Result<LoggerSettings> apply_log_config(LoggerSettings settings, const rest::LogConfig& wanted);

}  // namespace qdrantd
