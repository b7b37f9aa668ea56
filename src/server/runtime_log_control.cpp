// SPDX-License-Identifier: Apache-2.0
#include "server/runtime_log_control.hpp"

#include <fmt/format.h>

#include "server/log_setup.hpp"

namespace qdrantd {

namespace {

std::string format_name(LogFormat format) { return format == LogFormat::kJson ? "json" : "text"; }

Error invalid_value(std::string_view name, const std::string& value, std::string_view expected) {
    return {ErrorCode::kBadRequest,
            fmt::format("`{}`: expected {}, found `{}`", name, expected, value)};
}

Status update_level(std::string_view name, const std::optional<std::string>& requested,
                    std::string& out) {
    if (!requested) return {};
    if (!parse_log_levels(*requested))
        return invalid_value(name, *requested, "a level such as INFO or debug,target=trace");
    out = *requested;
    return {};
}

Status update_format(std::string_view name, const std::optional<std::string>& requested,
                     LogFormat& out) {
    if (!requested) return {};
    if (*requested != "text" && *requested != "json")
        return invalid_value(name, *requested, "text or json");
    out = *requested == "json" ? LogFormat::kJson : LogFormat::kText;
    return {};
}

}  // namespace

Result<LoggerSettings> apply_log_config(LoggerSettings settings, const rest::LogConfig& update) {
    QD_TRY(update_level("log_level", update.log_level, settings.log_level));
    QD_TRY(update_format("format", update.format, settings.format));
    if (update.color) {
        const auto& color = *update.color;
        if (color != "auto" && color != "true" && color != "false")
            return invalid_value("color", color, "auto, true or false");
        settings.color = color == "auto"   ? ColorMode::kAuto
                         : color == "true" ? ColorMode::kAlways
                                           : ColorMode::kNever;
    }
    const auto& file = update.on_disk;
    auto& on_disk = settings.on_disk;
    QD_TRY(update_level("on_disk.log_level", file.log_level, on_disk.log_level));
    QD_TRY(update_format("on_disk.format", file.format, on_disk.format));
    on_disk.buffer_size_bytes = file.buffer_size_bytes.value_or(on_disk.buffer_size_bytes);
    on_disk.enabled = file.enabled.value_or(on_disk.enabled);
    if (on_disk.enabled && on_disk.log_file.value_or("").empty()) {
        return Error{ErrorCode::kBadRequest,
                     "cannot enable file logging: logger.on_disk.log_file is not set, and it can "
                     "only be set in the configuration"};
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

Status RuntimeLogControl::change(const rest::LogConfig& update) {
    const std::lock_guard lock(mutex_);
    QD_ASSIGN(settings_, apply_log_config(settings_, update));
    setup_log(settings_, terminal_);
    log_info("daemon", "log_changed", "level={:?}", settings_.log_level);
    return {};
}

}  // namespace qdrantd
