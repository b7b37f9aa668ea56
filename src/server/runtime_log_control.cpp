// SPDX-License-Identifier: Apache-2.0
#include "server/runtime_log_control.hpp"

#include <fmt/format.h>

#include "server/log_setup.hpp"

namespace qdrantd {

namespace {

std::string format_name(LogFormat format) { return format == LogFormat::kJson ? "json" : "text"; }

Error no_such(std::string_view name, const std::string& value, std::string_view expected) {
    return {ErrorCode::kBadRequest,
            fmt::format("`{}`: expected {}, found `{}`", name, expected, value)};
}

Status take_level(std::string_view name, const std::optional<std::string>& from,
                  std::string& into) {
    if (!from) return {};
    if (!parse_log_levels(*from))
        return no_such(name, *from, "a level such as INFO or debug,target=trace");
    into = *from;
    return {};
}

Status take_format(std::string_view name, const std::optional<std::string>& from, LogFormat& into) {
    if (!from) return {};
    if (*from != "text" && *from != "json") return no_such(name, *from, "text or json");
    into = *from == "json" ? LogFormat::kJson : LogFormat::kText;
    return {};
}

}  // namespace

Result<LoggerSettings> apply_log_config(LoggerSettings settings, const rest::LogConfig& wanted) {
    QD_TRY(take_level("log_level", wanted.log_level, settings.log_level));
    QD_TRY(take_format("format", wanted.format, settings.format));
    if (wanted.color) {
        const auto& color = *wanted.color;
        if (color != "auto" && color != "true" && color != "false")
            return no_such("color", color, "auto, true or false");
        settings.color = color == "auto"   ? ColorMode::kAuto
                         : color == "true" ? ColorMode::kAlways
                                           : ColorMode::kNever;
    }
    const auto& file = wanted.on_disk;
    auto& on_disk = settings.on_disk;
    QD_TRY(take_level("on_disk.log_level", file.log_level, on_disk.log_level));
    QD_TRY(take_format("on_disk.format", file.format, on_disk.format));
    on_disk.buffer_size_bytes = file.buffer_size_bytes.value_or(on_disk.buffer_size_bytes);
    on_disk.enabled = file.enabled.value_or(on_disk.enabled);
    if (on_disk.enabled && on_disk.log_file.value_or("").empty()) {
        return Error{ErrorCode::kBadRequest,
                     "there is no file for the log: logger.on_disk.log_file is set by the "
                     "configuration alone"};
    }
    return settings;
}

rest::LogConfig RuntimeLogControl::config() const {
    const std::lock_guard lock(mutex_);
    constexpr std::array<const char*, 3> kColors{"auto", "true", "false"};
    const auto& file = settings_.on_disk;
    return {settings_.log_level,
            format_name(settings_.format),
            kColors[static_cast<std::size_t>(settings_.color)],
            {file.enabled, file.log_file, file.log_level, format_name(file.format),
             file.buffer_size_bytes}};
}

Status RuntimeLogControl::change(const rest::LogConfig& wanted) {
    const std::lock_guard lock(mutex_);
    QD_ASSIGN(settings_, apply_log_config(settings_, wanted));
    setup_log(settings_, terminal_);
    log_info("daemon", "log_changed", "level={:?}", settings_.log_level);
    return {};
}

}  // namespace qdrantd
