// SPDX-License-Identifier: Apache-2.0
// Configures the log from its settings, and formats the start-up banner.
// Thread safety: all functions are thread-safe.
// Errors: parse_log_levels() returns nullopt for an invalid directive.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/log.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

struct LogLevels {
    LogLevel level = LogLevel::kInfo;
    TargetLevels targets;
    bool operator==(const LogLevels&) const = default;
};

/// Parses a comma-separated directive list ("warn,qdrantd::consensus=debug"). The most specific
/// directive applies to a record: its target's, then `qdrantd=…`, then the bare level, then INFO.
/// Targets of other programs ("h2=error") are accepted and ignored.
std::optional<LogLevels> parse_log_levels(std::string_view directives);

/// `terminal` is true if stdout is a terminal. REQUIRES: `settings` came from load_settings().
LogOptions to_log_options(const LoggerSettings& settings, bool terminal);
/// Configures or reconfigures the log of this process.
void setup_log(const LoggerSettings& settings, bool terminal);

/// Returns the lines printed before the first log record: the logo, the versions and the address of
/// the REST API. Escape sequences are used only on a terminal.
std::string banner(const ServiceSettings& settings, bool terminal);

}  // namespace qdrantd
