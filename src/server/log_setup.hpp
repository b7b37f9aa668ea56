// SPDX-License-Identifier: Apache-2.0
// From settings to the log, and what the program prints before it logs.
//
// Thread safety: all functions. Errors: parse_log_levels() gives none for text that is no level.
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

/// Of a comma-separated directive list ("warn,qdrantd::consensus=debug"). For a record the closest
/// one counts: its target's, then `qdrantd=…`, then the bare level, then INFO. Targets of other
/// programs ("h2=error") are accepted and name nothing here.
std::optional<LogLevels> parse_log_levels(std::string_view directives);

/// `terminal` tells whether stdout is one. REQUIRES: settings came from load_settings().
LogOptions to_log_options(const LoggerSettings& settings, bool terminal);
/// Sets the log of this process up, at first or anew.
void setup_log(const LoggerSettings& settings, bool terminal);

/// The lines printed before the first log record: name, versions, where the REST API listens.
/// Colours on a terminal only.
std::string banner(const ServiceSettings& settings, bool terminal);

}  // namespace qdrantd
