// SPDX-License-Identifier: Apache-2.0
// The server log. A record is an event name followed by key=value pairs: `log_info("shard",
// "opened", "collection={} points={}", c, n)`. All records go through one type-erased call, so the
// formatting code is compiled once.
// Thread safety: all functions are thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <fmt/core.h>

namespace qdrantd {

enum class LogLevel { kTrace, kDebug, kInfo, kWarn, kError, kOff };

/// Overrides the log level for individual targets (the first argument of log_info()).
using TargetLevels = std::map<std::string, LogLevel, std::less<>>;

struct LogOptions {
    LogLevel level = LogLevel::kInfo;
    TargetLevels targets;
    bool json = false;  // one JSON object per line: timestamp, level, target, fields.message
    bool color = false;
    std::string file;  // if not empty, records are also appended to this file
    bool file_json = false;
    LogLevel file_level = LogLevel::kInfo;
    TargetLevels file_targets;
};

/// Replaces the sinks. Before the first call, warnings and errors go to stderr as text. A file that
/// cannot be opened is skipped with a message on stderr.
void configure_log(const LogOptions& options);
/// Sets the console level for targets that have no override.
void set_log_level(LogLevel level);
/// Returns whether any target logs at this level, at the cost of one comparison. vlog() checks the
/// target's own level before it formats anything.
bool log_enabled(LogLevel level);
/// If `flush` is false, the record stays buffered until the next flushed record or flush_log().
void vlog(LogLevel level, std::string_view target, std::string_view event, fmt::string_view format,
          fmt::format_args args, bool flush = true);
void flush_log();

template <typename... Args>
void log_at(LogLevel level, std::string_view target, std::string_view event,
            fmt::format_string<Args...> format, Args&&... args) {
    if (log_enabled(level)) vlog(level, target, event, format, fmt::make_format_args(args...));
}
template <typename... Args>
void log_debug(std::string_view target, std::string_view event, fmt::format_string<Args...> format,
               Args&&... args) {
    log_at(LogLevel::kDebug, target, event, format, std::forward<Args>(args)...);
}
template <typename... Args>
void log_info(std::string_view target, std::string_view event, fmt::format_string<Args...> format,
              Args&&... args) {
    log_at(LogLevel::kInfo, target, event, format, std::forward<Args>(args)...);
}
template <typename... Args>
void log_warn(std::string_view target, std::string_view event, fmt::format_string<Args...> format,
              Args&&... args) {
    log_at(LogLevel::kWarn, target, event, format, std::forward<Args>(args)...);
}
/// For high-volume events. The caller must ensure that flush_log() runs a few times per second.
template <typename... Args>
void log_info_buffered(std::string_view target, std::string_view event,
                       fmt::format_string<Args...> format, Args&&... args) {
    if (!log_enabled(LogLevel::kInfo)) return;
    vlog(LogLevel::kInfo, target, event, format, fmt::make_format_args(args...), false);
}
/// For conditions that need an operator's attention.
template <typename... Args>
void log_error(std::string_view target, std::string_view event, fmt::format_string<Args...> format,
               Args&&... args) {
    log_at(LogLevel::kError, target, event, format, std::forward<Args>(args)...);
}

}  // namespace qdrantd
