// SPDX-License-Identifier: Apache-2.0
// Lets the REST API read and change the log configuration at run time.
// Thread safety: all methods are thread-safe.
// Errors: see rest::LogControl.
#pragma once

#include <mutex>

#include <qdrantd/api/rest/log_control.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

class RuntimeLogControl final : public rest::LogControl {
  public:
    /// `terminal` is true if stdout is a terminal.
    RuntimeLogControl(LoggerSettings settings, bool terminal)
        : settings_(std::move(settings)), terminal_(terminal) {}

    [[nodiscard]] rest::LogConfig config() const override;
    Status change(const rest::LogConfig& update) override;

  private:
    mutable std::mutex mutex_;
    LoggerSettings settings_;
    const bool terminal_;
};

/// Returns `settings` with every field that is set in `update` replaced.
Result<LoggerSettings> apply_log_config(LoggerSettings settings, const rest::LogConfig& update);

}  // namespace qdrantd
